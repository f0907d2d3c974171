package compare

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// datesGroup selects datesSuite in Options.Only.
const datesGroup = "dates"

const (
	rankingRoute = "/api/v2/snapshot"

	noRankingsLabel = "no rankings"
	noNewDayLabel   = "no new day"
	timeIndexCached = "the time index"
)

// datesSuite reads the market of the trading day at past dates. No time repeats.
var datesSuite = []*benchmark{
	freshValues.benchmark("dates-fresh", "P/E and market value at a new date, with fresh"),
	datesLibrary,
	topicRanking.benchmark("dates-ranking", "a ranking of a topic by P/E at a new date"),
	pastScreener.benchmark("dates-screener", "the example's screener at a new date, with its windows"),
	formulaChart.benchmark("dates-chart", "a chart of the example's P/E for a year"),
	{
		name: "dates-memory", what: "the node's RSS after those loads and the screener", rounds: DefaultLargeRounds,
		cached: "what those loads left",
		sides:  []side{sideFunc{subject, openDatesMemory}},
		builds: noWorse(size),
	},
	{
		name: "dates-quote", what: "a quote after rankings by P/E at new dates", alone: true, parts: 3,
		cached: "what the rankings left",
		sides:  []side{quotesAfterRankings(subject, 40), quotesAfterRankings(noRankingsLabel, 0)},
		ratios: []ratio{{key: "before", of: serverCPU, peers: []string{noRankingsLabel}, floor: 1.5, aim: 1}},
		builds: cpuInSlices,
	},
	{
		name: "dates-new-day", what: "the first 50 screens of dates-fresh after a new day's bars", alone: true,
		cached: "the time index from before the bars",
		sides:  []side{screensAfterBars(subject, true), screensAfterBars(noNewDayLabel, false)},
		ratios: []ratio{{key: "before", of: serverCPU, peers: []string{noNewDayLabel}, floor: 1.5, aim: 1}},
		builds: cpuInSlices,
	},
}

var datesLibrary = &benchmark{
	name: "dates-library", what: "the example's P/E and market value at a new date",
	cached: timeIndexCached,
	sides:  []side{sideFunc{subject, libraryValues.open}},
	builds: cpuAtMost(0.7, 0.4),
}

// pastLoad is a kind of request that an admin sends with a new past time each time.
type pastLoad struct {
	route string
	body  func(a *appMarket, rnd *rand.Rand, at int64) string
	// warmup is the number of requests that fill the time index, whatever their speed.
	warmup int
}

var (
	freshValues   = valuesAtDate("pe", "cap")
	libraryValues = valuesAtDate("p_e", "market_cap")

	topicRanking = pastLoad{rankingRoute, func(_ *appMarket, _ *rand.Rand, at int64) string {
		return fmt.Sprintf(`{"table":"px","topic":"listed","ids":["pe"],"field":"pe","limit":%d,"timestamp":%d,"known_at":%[2]d}`, screenPage, at)
	}, 30}

	pastScreener = pastLoad{screenRoute, func(a *appMarket, rnd *rand.Rand, at int64) string {
		return withFields(a.screener(rnd).body, fmt.Sprintf(`"at":%d,"known_at":"at"`, at))
	}, 60}

	// The time only moves the start of the chart, so that no response comes from the reply cache.
	formulaChart = pastLoad{periodRoute, func(a *appMarket, rnd *rand.Rand, at int64) string {
		today := a.LastDay() + protocol.SecondsPerDay
		from := today - (360+rnd.Int64N(10))*protocol.SecondsPerDay - at%protocol.SecondsPerDay
		return fmt.Sprintf(`{"table":"px","subjects":[%q],"ids":["p_e"],"from":%d,"to":%d}`, a.someKeys(rnd, 1)[0], from, today)
	}, 40}
)

// valuesAtDate is the screen of app-past with fresh, for two formulas of P/E and market value.
func valuesAtDate(pe, value string) pastLoad {
	return pastLoad{screenRoute, func(_ *appMarket, rnd *rand.Rand, at int64) string {
		where := fmt.Sprintf("%s > 0 and %[1]s < %s and %s > %s", pe, upToTwice(rnd, 20), value, upToTwice(rnd, 1e8))
		return fmt.Sprintf(`{%s,"fresh":"10d","limit":%d,"at":%d,"known_at":"at"}`, priceFields(where, value, "close", pe), screenPage, at)
	}, 60}
}

// withFields adds fields to a JSON object that is not empty.
func withFields(object, fields string) string { return "{" + fields + "," + object[1:] }

func (p pastLoad) benchmark(name, what string) *benchmark {
	return &benchmark{name: name, what: what, cached: timeIndexCached, sides: []side{sideFunc{subject, p.open}},
		builds: cpuInSlices}
}

// caller derives the constants of a request from its time, so that both builds get the same ones.
func (p pastLoad) caller(n *appNode) caller {
	return n.atNewDates(n.data.pastDates(), func(ctx context.Context, at int64) error {
		return n.web.send(ctx, p.route, p.body(n.data, seededRand(at), at))
	})
}

// check compares some results with those of the other build. Some may be empty, because the
// earliest dates have too short a history for some filters.
func (p pastLoad) check(ctx context.Context, t *trial, n *appNode) error {
	outcome := errNoRows
	for i := range int64(checkedScreens) {
		at := n.data.pastDates().checkTime(i)
		rows, err := n.web.rows(ctx, p.route, p.body(n.data, seededRand(at), at))
		switch {
		case err == nil:
			outcome = nil
		case errors.Is(err, errNoRows):
			rows = []string{"no rows"}
		default:
			return err
		}
		if err := t.agree(at, rows); err != nil {
			return err
		}
	}
	return outcome
}

// open begins each round with a write of quotes. The write is not timed, so the round pays only for
// what it has invalidated.
func (p pastLoad) open(ctx context.Context, t *trial) (meter, error) {
	d, err := t.restartedDay(ctx)
	if err != nil {
		return nil, err
	}
	if err := repeat(ctx, t.scaled(p.warmup), p.caller(d.appNode)); err != nil {
		return nil, err
	}
	if err := p.check(ctx, t, d.appNode); err != nil {
		return nil, err
	}
	m, err := t.callersMeter(ctx, pastScreeners, t.o.Time, []int{d.PID()}, func() caller { return p.caller(d.appNode) })
	write := func(ctx context.Context) error { return d.writeQuotes(ctx, d.newRand(), quotesPerWrite) }
	return t.beforeEachRound(write, m), err
}

// openDatesMemory sends fixed numbers of requests in each round, so that the loads have run even if
// their own benchmarks have not.
func openDatesMemory(ctx context.Context, t *trial) (meter, error) {
	const requests = 30
	d, err := t.dayNode(ctx)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (*sample, error) {
		loads := []caller{d.customers(d.newRand(), (*appMarket).screener)}
		for _, p := range []pastLoad{freshValues, libraryValues, topicRanking, pastScreener, formulaChart} {
			loads = append(loads, p.caller(d.appNode))
		}
		for _, call := range loads {
			if err := repeat(ctx, t.scaled(requests), call); err != nil {
				return nil, err
			}
		}
		s := &sample{Outcome: &bench.Outcome{Requests: 1, Latency: bench.NewLatency()}}
		return s, d.web.readMetrics(ctx, map[string]*float64{rssMetric: &s.size})
	}, nil
}

// afterPreparing returns a side that has a node of its own. In each round or slice it calls
// prepare, and then measures a fixed number of calls.
func afterPreparing(label string, calls int, prepare func(context.Context, *trial, *appNode) error, load func(*appNode) caller) side {
	return sideFunc{label, func(ctx context.Context, t *trial) (meter, error) {
		n, err := t.startApp(ctx, &t.ends, t.daySpec(), "", daySettings...)
		if err != nil {
			return nil, err
		}
		measured := load(n)
		all := func() caller { return func(ctx context.Context) error { return repeat(ctx, calls, measured) } }
		m := func(ctx context.Context) (*sample, error) {
			if err := prepare(ctx, t, n); err != nil {
				return nil, err
			}
			o, err := callers(ctx, 1, extent{calls: 1}, []int{n.PID()}, all)
			return &sample{Outcome: o}, err
		}
		_, err = m(ctx) // The first round is the warm-up.
		return countedAs(calls, m), err
	}}
}

// quotesAfterRankings measures writes of one quote, after a number of rankings at new dates.
func quotesAfterRankings(label string, rankings int) side {
	const quotes = 20
	prepare := func(ctx context.Context, t *trial, n *appNode) error {
		return repeat(ctx, min(rankings, t.scaled(rankings)), topicRanking.caller(n))
	}
	return afterPreparing(label, quotes, prepare, func(n *appNode) caller {
		rnd := newRand()
		return func(ctx context.Context) error { return n.web.send(ctx, rowsRoute, n.data.quotes(rnd, 1)) }
	})
}

// screensAfterBars measures screens on a warm node. With newDay, they follow the first bars of the
// day after the market's last day. Each round begins by removing those bars.
func screensAfterBars(label string, newDay bool) side {
	const screens = 50
	prepare := func(ctx context.Context, t *trial, n *appNode) error {
		day := n.data.LastDay() + protocol.SecondsPerDay
		added := &protocol.Remove{Kind: protocol.RemoveReports, Table: "px", AllSubjects: true, Range: protocol.Range{From: protocol.At(day)}}
		if _, err := n.sdk.Remove(ctx, added); err != nil {
			return err
		}
		if err := repeat(ctx, t.scaled(freshValues.warmup), freshValues.caller(n)); err != nil || !newDay {
			return err
		}
		bars := &protocol.Put{Table: "px", IDs: []string{"close"}}
		for _, s := range n.data.live {
			bars.Reports = append(bars.Reports, protocol.Report{Subject: s.key, ReportDate: day, Values: []float64{s.bar.Close}})
		}
		_, err := n.sdk.Put(ctx, bars)
		return err
	}
	return afterPreparing(label, screens, prepare, freshValues.caller)
}
