package cli

import (
	"context"
	"fmt"
	"io"
	"iter"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var panelText = command.Text{
	Name: "panel", Args: "[flags] [FILE]", Short: "write the columns of a screen for all subjects on many days",
	Long: "Writes the rows of each day's screen, as known on that day, to standard output or to FILE, whose extension selects CSV,\n" +
		"NDJSON, Arrow or Parquet. A subject has no rows while it is overdue or delisted. With -rows it is an as-of join.\n" +
		"docs/reference/queries.md#panels has the rules.",
	FlagGroups: panelGroups,
	Examples: `
  kamaitachi panel -table finance -columns revenue_ttm,net_margin -from 2016 -to 2016 -every month monthly.csv
  printf 'ticker,day\nus:AAPL,2016-11-15\n' | kamaitachi panel -table finance -columns revenue_ttm -rows - -on ticker,day
  kamaitachi generate -daily -subjects 50 -days 500 | kamaitachi import - -create -table px -cadence day  # fictional prices
  kamaitachi panel -table px -columns 'close, trend = close / mean(close, 20d)' -fresh 0d -from 2023 -to 2023 factors.parquet
`}

// panelCommand is `kamaitachi panel`.
func panelCommand(l link) *cobra.Command {
	return command.New(panelText, 1, func(f *pflag.FlagSet) command.Run {
		var (
			q     = protocol.Panel{Screen: protocol.Screen{Notices: true}}
			dates dateFlags
			join  joinFile
			out   frameOutput
		)
		l.flags(f)
		out.flags(f)
		columnFlags(f, &q.Screen)
		f.StringVar(&q.Where, "where", "", "only rows that satisfy this `condition`")
		f.StringVar(&q.Saved, "saved", "", "take the table, columns, universe and condition from the saved screen of this `name`")
		momentVar(f, &q.From, "from", panelBound(times.Span.Lower), "the first `date` (default: the table's first)")
		momentVar(f, &q.To, "to", panelBound(times.Span.Upper), "the last `date` (default: the table's last)")
		f.StringVar(&dates.at, "dates", "", "these `dates` instead of the table's days, comma separated, or a range such as 2015-01..2024-12")
		f.Func("every", "the end of each `step` instead of the table's days: day, week (Sundays) or month", func(v string) (err error) {
			dates.every, dates.trading, err = times.ParseStep(v) // trading days are the default
			return err
		})
		choices(f, "every", "day", "week", "month")
		dates.defineKnownAt(f, &q.Screen)
		join.flags(f)
		return func(ctx context.Context, args []string) error {
			if file := command.First(args); strings.ContainsAny(file, "<>") || strings.Contains(file, " = ") {
				return usageError("%q looks like a condition, but stands for the output file; pass a condition with -where", file)
			}
			if dates.trading && dates.at != "" {
				return usageError("-every trading-day takes its range from -from and -to, not from -dates")
			}
			if err := out.choose(command.First(args), l.Out); err != nil {
				return err
			}
			if err := join.read(ctx, f, l.In, &q); err != nil {
				return err
			}
			if err := convertPanel(ctx, &l, &q, &join.found); err != nil {
				return err
			}
			if err := times.SetPanelDates(&q, dates.at, dates.every); err != nil {
				return usageError("%v", err)
			}
			q.Known, q.Lag = dates.known, dates.lag
			failure := writePanel(ctx, &l, &q, &join.found, &out)
			return l.withOtherTables(ctx, atExpression(failure, &q.Screen), q.Table)
		}
	})
}

func writePanel(ctx context.Context, l *link, q *protocol.Panel, join *times.Join, out *frameOutput) error {
	c, done, err := l.connect(ctx)
	if err != nil {
		return err
	}
	defer done()
	ctx, delay := watchDelay(ctx)
	pull, stop := iter.Pull2(c.Panel(ctx, q))
	defer stop()
	unit, status := "days", l.Err
	if len(q.RowTimes) > 0 {
		unit = "rows"
	}
	if isOutput(out.path) && progress.OnTerminal(l.Out) {
		status = io.Discard // the bar would overwrite the rows
	}
	began, rows, frameOf, bar := time.Now(), 0, dataframe.OfPanel(q, join.Days), progress.NewBar(status, 1, "panel", unit)
	var notices []protocol.Notice
	var renamed []protocol.Renamed
	err = out.write(ctx, nil, func(context.Context) (*dataframe.Frame, error) {
		batch, err, ok := pull()
		if !ok {
			return nil, io.EOF
		}
		if err != nil {
			return nil, err
		}
		renamed = batch.Renamed
		if rows, notices = rows+len(batch.Subjects), batch.Notices; bar != nil {
			bar.ChangeMax(max(batch.Total, 1))
			_ = bar.Set(batch.Done) // only a terminal's error
		}
		return frameOf(batch)
	})
	if bar != nil {
		_ = bar.Finish() // likewise
	}
	if err == nil {
		warnOfRenamed(l.Err, "panel", renamed)
		printNotices(l.Err, delay.addTo(notices))
		fmt.Fprintf(l.Err, "wrote %d rows in %.2f s\n", rows, time.Since(began).Seconds())
	}
	return err
}
