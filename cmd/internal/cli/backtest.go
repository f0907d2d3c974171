package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// dateFlags holds the flags -at, -every and -known-at. They depend on each other, so resolve reads
// them after all flags are parsed.
type dateFlags struct {
	at    string
	every protocol.Every
	known protocol.Knowledge
	lag   int

	allowsTrading, trading bool // -every may be trading-day, and it is
}

// defineDates defines -at and -every of a command that can run a back-test.
func (d *dateFlags) defineDates(f *pflag.FlagSet) {
	f.Func("at", "the newest reports as of this `date` or UTC second; several dates, comma separated, or a range such as "+
		"2015-01..2024-12, are queried in turn", func(v string) error {
		noteWritten(f, "at", v)
		if d.at = v; strings.Contains(v, "..") {
			return nil
		}
		_, err := times.Dates(v, 0)
		return err
	})
	f.Func("every", "the `step` of a range in -at: day, week (Sundays) or month (default)", func(v string) (err error) {
		if d.allowsTrading {
			d.every, d.trading, err = times.ParseStep(v)
		} else {
			d.every, err = protocol.ParseEvery(v)
		}
		return err
	})
	choices(f, "every", "day", "week", "month")
}

// allowTradingDays adds the step of backtests to -every.
func (d *dateFlags) allowTradingDays(f *pflag.FlagSet) {
	d.allowsTrading = true
	f.Lookup("every").Usage = "the `step` of a range in -at: trading-day, day, week (Sundays) or month (default)"
	choices(f, "every", times.TradingDay, "day", "week", "month")
}

// dates returns those of -at, or with trading-day the ends of its range.
func (d *dateFlags) dates() ([]int64, error) {
	if d.trading {
		return times.TradingRange(d.at)
	}
	return times.Dates(d.at, d.every)
}

// defineKnownAt defines -known-at, which sets q.KnownAt if it is a date.
func (d *dateFlags) defineKnownAt(f *pflag.FlagSet, q *protocol.Screen) {
	f.Func("known-at", "only reports declared by this `date` or UTC second, or by \"at\" (default), \"at+30d\" or \"at-1d\"; \"latest\" sees all",
		func(v string) error {
			noteWritten(f, "known-at", v)
			var ok bool
			if d.known, d.lag, ok = protocol.ParseKnowledge(v); ok {
				q.KnownAt = protocol.Instant{}
				return nil
			}
			seconds, err := times.AsOf(v)
			d.known, d.lag, q.KnownAt = protocol.KnownUnsaid, 0, protocol.At(seconds)
			return err
		})
}

// resolve sets the dates of a back-test, or else the times of a single screen.
func (d *dateFlags) resolve(q *protocol.Backtest) error {
	if d.at != "" || d.every != 0 || d.trading {
		dates, err := d.dates()
		if err != nil {
			return usageError("-at: %v", err)
		}
		if len(dates) > 1 || strings.Contains(d.at, "..") {
			q.Dates, q.Known, q.Lag = dates, d.known, d.lag
			return nil
		}
		q.At = protocol.At(dates[0])
	}
	if q.Saved != "" { // a relative -known-at also applies to the saved dates
		q.Known, q.Lag = d.known, d.lag
		return nil
	}
	return d.resolveKnownAt(&q.Screen)
}

// resolveKnownAt sets KnownAt of a single screen if -known-at is not a date.
func (d *dateFlags) resolveKnownAt(q *protocol.Screen) error {
	if q.SetKnowledge(d.known, d.lag) != nil {
		return usageError("-known-at: a time relative to \"at\" requires a date in -at")
	}
	return nil
}

// screenAtDates asks a screen at many dates and prints the answers as one.
func screenAtDates(ctx context.Context, l *link, format string, q *protocol.Backtest) error {
	a := asked{screen: &q.Screen}
	var results []*protocol.ScreenResult
	err := a.run(ctx, l, format, func(ctx context.Context, c *client.Client) (_ *grid, err error) {
		if results, err = fetchBacktest(ctx, c, *q); err != nil {
			return nil, err
		}
		all := &grid{notices: noticesOfDates(q.Dates, results)}
		for date, r := range results {
			g, day := screenGrid(r, q.TopPer.By != ""), textCell(string(protocol.AppendDay(nil, q.Dates[date])))
			all.renamed = addRenamed(all.renamed, r.Renamed)
			all.more = all.more || q.Limit == 0 && r.Kept-max(q.Offset, 0) > len(r.Rows)
			all.columns = append([]string{"at"}, g.columns...)
			for _, row := range g.rows {
				all.rows = append(all.rows, append([]cell{day}, row...))
			}
		}
		isRenamed := func(key string) bool { return protocol.CurrentKey(all.renamed, key) != key } // a.run warns of these.
		keys := slices.DeleteFunc(slices.Clone(q.Subjects), isRenamed)
		return all, warnOfUnknown(ctx, c, "query", unnoticedKeys(ctx, c, keys, all.notices), l.Err)
	})
	if err == nil && format == "table" {
		printMostUnknown(l.Err, q.Dates, results)
		printMostLeftOut(l.Err, q.Dates, func(date int) int { return results[date].LeftOut })
	}
	return err
}

// printMostUnknown prints the counts of the date at which the most subjects lack data, if any do.
func printMostUnknown(w io.Writer, dates []int64, results []*protocol.ScreenResult) {
	affected, worst := 0, 0
	for i, r := range results {
		if r.Unknown > 0 {
			affected++
		}
		if r.Unknown > results[worst].Unknown {
			worst = i
		}
	}
	if affected > 0 {
		fmt.Fprintf(w, "data is missing at %d of %d dates, most on %s: %s\n", affected, len(dates), protocol.AppendDay(nil, dates[worst]), screenCounts(results[worst]))
	}
}

// printMostLeftOut names the date at which the most subjects are overdue or delisted, if any are.
func printMostLeftOut(w io.Writer, dates []int64, leftOut func(date int) int) {
	affected, worst := 0, 0
	for i := range dates {
		if leftOut(i) > 0 {
			affected++
		}
		if leftOut(i) > leftOut(worst) {
			worst = i
		}
	}
	if affected > 0 {
		fmt.Fprintf(w, "overdue or delisted subjects are left out at %d of %d dates, most on %s: %d (-fresh none keeps them)\n",
			affected, len(dates), protocol.AppendDay(nil, dates[worst]), leftOut(worst))
	}
}
