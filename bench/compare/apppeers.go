package compare

import (
	"bytes"
	"context"
	_ "embed" // the screens
	"errors"
	"fmt"
	"os"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

//go:embed application.py
var applicationScreens string

// libraries returns the screen in polars and NumPy. They start from the market's true figures, so
// their results also check the node's arithmetic.
func (a appScreen) libraries() (sides []side) {
	for _, d := range []*database{polarsDatabase, numpyDatabase} {
		sides = append(sides, sideFunc{d.name, func(ctx context.Context, t *trial) (meter, error) {
			market, err := t.appMarket(appSpec{subjects: t.o.Subjects})
			if err != nil {
				return nil, err
			}
			s, err := t.appLibrary(ctx, d, market)
			if err != nil {
				return nil, err
			}
			dates := market.pastDates()
			for i := range int64(checkedScreens) {
				at := dates.checkTime(i)
				if err := s.expect(a.call(seededRand(at), at/protocol.SecondsPerDay), t.screened[at]); err != nil {
					return nil, err
				}
			}
			rnd := newRand()
			return t.libraryMeter(ctx, s, func() string { return a.call(rnd, dates.first+rnd.Int64N(dates.days)) })
		}})
	}
	return sides
}

// appLibrary returns a library with the market. It is started and filled on first use.
func (l *lab) appLibrary(ctx context.Context, d *database, market *appMarket) (*shell, error) {
	if s := l.app.peers[d]; s != nil {
		return s, nil
	}
	s, err := d.start(ctx, l)
	if err != nil {
		return nil, err
	}
	l.closers = append(l.closers, s.stop)
	if len(l.app.peers) == 0 {
		if err := market.writePeerFiles(); err != nil {
			return nil, err
		}
	}
	if _, err := s.ask(fmt.Sprintf("exec(%+q); peer = %s(%+q)", applicationScreens, d.class, market.dir)); err != nil {
		return nil, err
	}
	l.app.peers[d] = s
	return s, nil
}

// writePeerFiles writes the three files that application.py describes.
func (a *appMarket) writePeerFiles() error {
	newest := bytes.NewBufferString("subject,sector,close,move,pe,cap,growth,report_date\n")
	closes := bytes.NewBufferString("day,close,factor\n")
	filed := bytes.NewBufferString("stock,known,eps,shares\n")
	dates, stock := a.pastDates(), 0
	for c := range a.Companies() {
		a.writeNewest(newest, c)
		for day := dates.first; day < dates.first+dates.days; day++ {
			last := generator.Bar{Close: protocol.Missing, SplitFactor: 1}
			bars := c.BarsUntil(day * protocol.SecondsPerDay)
			if len(bars) > 0 && a.isScreened(c, bars[len(bars)-1].Day, day*protocol.SecondsPerDay) {
				last = bars[len(bars)-1]
			}
			fmt.Fprintf(closes, "%d,%s,%v\n", day, valueText(last.Close), last.SplitFactor)
		}
		for _, s := range c.Statements {
			f, factor := c.FiguresOn(s.Declared), c.SplitFactor(s.Declared)
			fmt.Fprintf(filed, "%d,%d,%s,%v\n", stock, s.Declared/protocol.SecondsPerDay, valueText(f.Trailing.EPS*factor), f.Shares/factor)
		}
		stock++
	}
	return errors.Join(os.WriteFile(a.file("newest.csv"), newest.Bytes(), 0o600), os.WriteFile(a.file("closes.csv"), closes.Bytes(), 0o600),
		os.WriteFile(a.file("filed.csv"), filed.Bytes(), 0o600))
}

// isScreened reports whether a screen on a day has a stock by default, given the day of its last
// bar. The peers get no values for the other stocks, which are overdue or delisted.
func (a *appMarket) isScreened(c *generator.Company, lastBar, day int64) bool {
	isDelisted := c.Delisted.Given && c.Delisted.Seconds <= day
	return !isDelisted && lastBar >= a.firstFreshDay(day)
}

func (a *appMarket) writeNewest(w *bytes.Buffer, c *generator.Company) {
	last, before, f := &c.Bars[len(c.Bars)-1], &c.Bars[len(c.Bars)-2], c.FiguresOn(a.LastDay())
	fmt.Fprintf(w, "%s,%s,", c.Key, c.Sector)
	isScreened := a.isScreened(c, last.Day, a.LastDay())
	for _, v := range []float64{last.Close, last.Close/before.AdjustedClose(last) - 1, last.Close / f.Trailing.EPS, last.Close * f.Shares,
		(f.Trailing.Revenue - f.YearBefore.Revenue) / f.YearBefore.Revenue} {
		if isScreened {
			w.WriteString(valueText(v))
		}
		w.WriteString(",")
	}
	fmt.Fprintln(w, times.Format(last.Day))
}
