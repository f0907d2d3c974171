package compare

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// sampleDates is the year from 2016-04-01, in which the bundled filings have a year of history.
var sampleDates = dateSpan{first: 16_892, days: 365}

// sampleScreen returns a screen of the bundled filings as JSON. /api/v2 adds notices by default.
func sampleScreen(rnd *rand.Rand, at int64) string {
	return fmt.Sprintf(`{"where":"net_margin > %.6f and yoy(operating_revenue) > %.6f","columns":["revenue_ttm","net_margin"],`+
		`"sort":[{"of":"revenue_ttm"}],"at":%d,"known_at":"at","fresh":"200d","limit":%d}`,
		0.05+rnd.Float64()/20, rnd.Float64()/100-0.1, at, screenPage)
}

func openSampleScreens(ctx context.Context, t *trial) (meter, error) {
	n, err := t.runNode(ctx, &t.ends, append(child.NodeArgs(t.newDir("sample"), patientQueue), "-sample"))
	if err != nil {
		return nil, err
	}
	if err := t.shareSample(ctx, n); err != nil {
		return nil, err
	}
	if err := n.awaitIdle(ctx); err != nil {
		return nil, err
	}
	web := t.web(n.Addrs["http"])
	for i := range int64(checkedScreens) {
		if err := t.checkSampleScreen(ctx, web, sampleDates.checkTime(i)); err != nil {
			return nil, err
		}
	}
	return t.callersMeter(ctx, screeners, t.o.Time, []int{n.PID()}, func() caller {
		rnd := newRand()
		return n.atNewDates(sampleDates, func(ctx context.Context, at int64) error {
			return web.copy(ctx, io.Discard, "/api/v2/screen", sampleScreen(rnd, at))
		})
	})
}

// shareSample gives the other build the reports of this one, whose node starts first. Releases
// differ in the implausible values that their samples omit.
func (l *lab) shareSample(ctx context.Context, n *node) (err error) {
	if l.sampleFile == "" {
		l.sampleFile = l.newDir("reports") + ".csv"
		_, err = l.command(ctx, nil, "export", "-addr", n.Addrs["native"], l.sampleFile)
	} else {
		_, err = l.command(ctx, nil, "import", "-addr", n.Addrs["native"], "-mirror", l.sampleFile)
	}
	return err
}

// checkSampleScreen checks that a response has a list of notices, and the rows of the other build.
func (t *trial) checkSampleScreen(ctx context.Context, web webClient, at int64) error {
	cells, err := web.screenCells(ctx, sampleScreen(seededRand(at), at), []string{"revenue_ttm", "net_margin"})
	if err != nil {
		return err
	}
	return t.agree(at, cells)
}

// seededRand returns a generator that gives every side the same numbers.
func seededRand(seed int64) *rand.Rand { return rand.New(rand.NewPCG(uint64(seed), 1)) }

// measureScreen measures one screen at a time, and returns its result.
func (n *node) measureScreen(ctx context.Context, build screenBuilder, at int64) (*sample, *protocol.ScreenResult, error) {
	q, r := build(seededRand(at), at), new(protocol.ScreenResult)
	s, err := once(ctx, n.PID(), func(ctx context.Context) error { return n.sdk.Screen(ctx, q, r) })
	return s, r, err
}

// screenOnce measures one screen, and compares its result with that of the other build.
func (t *trial) screenOnce(ctx context.Context, n *node, build screenBuilder, at int64) (*sample, error) {
	s, r, err := n.measureScreen(ctx, build, at)
	if err != nil {
		return nil, err
	}
	return s, t.agree(at, screenCells(r))
}

func openFirstScreen(ctx context.Context, t *trial) (meter, error) {
	if _, err := (ours{wide: true}).node(ctx, t, 0); err != nil { // peers check their results against it
		return nil, err
	}
	dir, err := t.importMarket(ctx, t.wideMarket())
	return t.onNewNode(dir, func(ctx context.Context, n *node) (*sample, error) {
		// A screen of the newest reports opens the connection, and reads no history.
		if err := n.screener(newestScreen.build)(ctx, 0); err != nil {
			return nil, err
		}
		return t.screenOnce(ctx, n, pastScreen.build, pastScreen.at(0))
	}), err
}

func dailyScreen(rnd *rand.Rand, at int64) *protocol.Screen {
	q := &protocol.Screen{Table: dailyTable, Where: fmt.Sprintf("close > open * %.6f and volume > %d", 0.97+rnd.Float64()/100, 1e4+rnd.IntN(1e4)),
		Columns: []protocol.ScreenColumn{{Of: "close"}}, Sort: []protocol.ScreenKey{{Of: "high / low"}}, Limit: screenPage}
	q.At = protocol.At(at)
	q.KnownAt = q.At
	return q
}

func openDailyScreens(ctx context.Context, t *trial) (meter, error) {
	const days = 3_000 // calendar days; the history has about 3,500
	_, next := dailyDates(dailyDays)
	span := dateSpan{first: next/protocol.SecondsPerDay - days - 7, days: days}
	n, err := t.startDaily(ctx, &t.ends, dailyDays)
	if err != nil {
		return nil, err
	}
	if err := n.checkDateCache(ctx, span, n.screener(dailyScreen)); err != nil {
		return nil, err
	}
	for i := range int64(checkedScreens) {
		if _, err := t.screenOnce(ctx, n, dailyScreen, span.checkTime(i)); err != nil {
			return nil, err
		}
	}
	return t.callersMeter(ctx, screeners, t.o.Time, []int{n.PID()}, func() caller { return n.atNewDates(span, n.screener(dailyScreen)) })
}

const (
	correctionsPerWrite = 20
	correctedScreens    = 20 // in a round, each after a write
	writeFigure         = "write_cpu_us"
)

// corrections makes the same sequence of writes for each build.
type corrections struct {
	ids     []string
	reports []protocol.Report // a random report of each subject
	rnd     *rand.Rand
}

func newCorrections(market marketSize) (*corrections, error) {
	m, err := generator.New(market.options())
	if err != nil {
		return nil, err
	}
	c := &corrections{ids: m.Columns(), rnd: seededRand(1)}
	for m.Advance() {
		if s, reports := m.Subject(); len(reports) > 0 {
			r := reports[c.rnd.IntN(len(reports))]
			r.Subject, r.Values = s.Key, slices.Clone(r.Values)
			c.reports = append(c.reports, r)
		}
	}
	return c, nil
}

// next returns a write that changes all values of some reports. Half of them replace their report,
// and half are later declarations.
func (c *corrections) next() *protocol.Put {
	put := &protocol.Put{IDs: c.ids}
	for i, pick := range c.rnd.Perm(len(c.reports))[:correctionsPerWrite] {
		r := &c.reports[pick]
		for column := range r.Values {
			r.Values[column] *= 0.5 + c.rnd.Float64()
		}
		if i%2 == 1 {
			r.DeclareDate = protocol.At(max(r.ReportDate, r.DeclareDate.Seconds) + (1+c.rnd.Int64N(60))*protocol.SecondsPerDay)
		}
		put.Reports = append(put.Reports, *r)
	}
	return put
}

// openCorrectedScreens measures the screens alone. The CPU time of the writes is a figure of its
// own, so that work which moves into them stays visible.
func openCorrectedScreens(ctx context.Context, t *trial) (meter, error) {
	n, err := ours{wide: true, written: true}.node(ctx, t, 0)
	if err != nil {
		return nil, err
	}
	c, err := newCorrections(t.wideMarket())
	if err != nil {
		return nil, err
	}
	if err := n.checkDateCache(ctx, marketDates, n.screener(newDateScreen.build)); err != nil {
		return nil, err
	}
	write := func(ctx context.Context) error {
		_, err := n.sdk.Put(ctx, c.next())
		return err
	}
	var round int64
	return func(ctx context.Context) (*sample, error) {
		total := &sample{Outcome: &bench.Outcome{Requests: correctedScreens, Latency: bench.NewLatency()}}
		var writing float64
		for range correctedScreens {
			written, err := once(ctx, n.PID(), write)
			if err != nil {
				return nil, err
			}
			at, err := n.dates.take(marketDates)
			if err != nil {
				return nil, err
			}
			s, _, err := n.measureScreen(ctx, newDateScreen.build, at)
			if err != nil {
				return nil, err
			}
			writing += written.CPUMicros()
			total.Elapsed += s.Elapsed
			total.ServerCPU += s.ServerCPU
		}
		total.note(writeFigure, writing/correctedScreens)
		// The measured times lie within a day, for which releases have different rules.
		round++
		_, err := t.screenOnce(ctx, n, newDateScreen.build, marketDates.checkTime(round))
		return total, err
	}, n.awaitIdle(ctx)
}
