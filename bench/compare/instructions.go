package compare

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// instructionsGroup selects instructionsSuite in Options.Only.
const instructionsGroup = "instructions"

const instructionsFigure = "instructions_per_request"

// These are the numbers of requests in a round. They are large enough that the node's periodic work
// adds little to a count.
const (
	countedScenarios = 12_000
	countedPages     = 100
	countedMovers    = 600 // Most of these are answered from the reply cache.
	countedTicks     = 20
)

// instructionsSuite is what `make bench-instructions` runs. Both builds get the same requests on
// one connection, so the counts depend little on other load. They leave out the kernel, the
// garbage collector and the processor's caches.
var instructionsSuite = []*benchmark{
	countedScenario("period", "scenario 1", nothingCached, bench.PeriodOfSome),
	countedScenario("recent", "scenario 2", nothingCached, bench.RecentOfOne),
	countedScenario("ranking", "scenario 3", "sort order", bench.RankingOfMany),
	countedScenario("as-of", "scenario 4", "as-of views", bench.SnapshotAtDate),
	countedPage("screener", "the example's screener", countedPages, (*appMarket).screener),
	countedPage("movers", "the example's movers", countedMovers, (*appMarket).movers),
	countedPage("watchlist", "the example's watchlist", countedPages, (*appMarket).personalList),
	countedPage("chart", "the example's chart", countedPages, (*appMarket).historyChart),
	counted("tick", "a write of 100 quotes, and the example's screener after it", "the columns from before the write", openCountedTicks),
}

// countedSettings also silence the warnings about slow requests, whose instructions would count.
var countedSettings = slices.Concat(daySettings, []string{"log.level=error"})

var instructions = metric{name: "instructions", take: func(s *sample) float64 { return s.figures[instructionsFigure][0] }}

func counted(name, what, cached string, open func(context.Context, *trial) (meter, error)) *benchmark {
	return &benchmark{
		name: instructionsGroup + "-" + name, what: what, cached: cached,
		sides:  []side{sideFunc{subject, open}},
		builds: ratio{of: instructions, floor: 1.03, strict: true, anyBuild: true},
	}
}

// instructionsMeter returns a meter for work that consists of some requests. It first does the work
// once, to fill the node's caches and to let callgrind translate the code.
func (t *trial) instructionsMeter(ctx context.Context, n *node, requests int, work caller) (meter, error) {
	if err := t.tellCallgrind(ctx, n, "instrumentation", "on"); err != nil {
		return nil, err
	}
	return func(ctx context.Context) (*sample, error) {
		total, err := t.countInstructions(ctx, n, work)
		s := &sample{Outcome: &bench.Outcome{Requests: requests, Latency: bench.NewLatency()}}
		s.note(instructionsFigure, total/float64(requests))
		return s, err
	}, work(ctx)
}

var errFailedRequests = errors.New("some requests failed")

func countedScenario(name, what, cached string, scenario bench.Scenario) *benchmark {
	return counted(name, what, cached, func(ctx context.Context, t *trial) (meter, error) {
		var n *node
		err := t.underCallgrind(ctx, func() (err error) {
			n, err = t.marketNode(ctx, nodeSpec{market: marketSize{subjects: t.o.Subjects}, counted: true}, countedSettings...)
			return err
		})
		if err != nil {
			return nil, err
		}
		load := n.load(shape{scenario: scenario, conns: 1}, "")
		load.Requests = t.scaled(countedScenarios)
		return t.instructionsMeter(ctx, n, load.Requests, func(ctx context.Context) error {
			outcome, err := bench.Run(ctx, load)
			if err == nil && outcome.Failed > 0 {
				return errFailedRequests
			}
			return err
		})
	})
}

func countedPage(name, what string, count int, next requestMaker) *benchmark {
	return counted(name, what, "columns, and the responses to repeated requests", func(ctx context.Context, t *trial) (meter, error) {
		d, err := t.countedDayNode(ctx)
		if err != nil {
			return nil, err
		}
		// A page without rows would be too cheap to compare.
		first := next(d.data, seededRand(1))
		if _, err := d.web.rows(ctx, first.route, first.body); err != nil {
			return nil, err
		}
		requests := t.scaled(count)
		send := d.customers(d.newRand(), next)
		return t.instructionsMeter(ctx, d.node, requests, func(ctx context.Context) error { return repeat(ctx, requests, send) })
	})
}

func openCountedTicks(ctx context.Context, t *trial) (meter, error) {
	d, err := t.countedDayNode(ctx)
	if err != nil {
		return nil, err
	}
	rnd := d.newRand()
	write := caller(func(ctx context.Context) error { return d.writeQuotes(ctx, rnd, quotesPerWrite) })
	tick := write.then(d.customers(rnd, (*appMarket).screener))
	ticks := t.scaled(countedTicks)
	return t.instructionsMeter(ctx, d.node, ticks, func(ctx context.Context) error { return repeat(ctx, ticks, tick) })
}

// countedDayNode returns a node of the trading day that runs under callgrind. It is started on
// first use.
func (l *lab) countedDayNode(ctx context.Context) (*dayNode, error) {
	if d := l.app.counted; d != nil {
		l.renewClient(d.appNode)
		return d, nil
	}
	if err := l.compactApp(ctx, l.daySpec()); err != nil {
		return nil, err
	}
	err := l.underCallgrind(ctx, func() (err error) {
		l.app.counted, err = l.startWarmDay(ctx, countedSettings)
		return err
	})
	return l.app.counted, err
}

// compactApp imports a market, and lets a node do the compactions that follow an import. Under
// callgrind they would take minutes.
func (l *lab) compactApp(ctx context.Context, spec appSpec) (err error) {
	const idle = 2 * time.Second // A node delays its compactions for a second after its start.
	a, err := l.appMarket(spec)
	if err != nil {
		return err
	}
	dir, err := l.importApp(ctx, spec, a)
	if err != nil {
		return err
	}
	var ends []func() error
	defer func() { err = errors.Join(err, closeAll(&ends)) }()
	n, err := l.startNode(ctx, &ends, dir)
	if err != nil {
		return err
	}
	return n.awaitIdleFor(ctx, idle)
}
