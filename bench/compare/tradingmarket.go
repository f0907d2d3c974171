package compare

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	tradingDays    = 300
	burstTicks     = 60
	tickPeriod     = 500 * time.Millisecond
	unrelatedTable = "notes"

	// Standard deviations of the relative change of a price.
	dayMove  = 0.02
	tickMove = 0.001
)

// tradingLimits admit the watches of every benchmark, at a node or gateway. A request that is
// delayed waits and counts as latency, instead of being rejected or logged as slow.
var tradingLimits = []string{"limits.max_watches=65536", "limits.max_watches_total=131072", "limits.max_watch_bytes=8GiB",
	"limits.idle_timeout=0s", "limits.max_queue_age=0s", "server.admin_port=0", "log.level=error"}

// quote is the day of a subject, in cents.
type quote struct{ previous, open, high, low, close float64 }

// move changes the price by at least a cent, so that every tick changes every row of a list.
func (q *quote) move(rnd *rand.Rand, deviation float64) {
	step := q.close * deviation * rnd.NormFloat64()
	if step = math.Copysign(math.Ceil(math.Abs(step)), step); q.close+step < 1 {
		step = 1
	}
	q.close += step
	q.high, q.low = max(q.high, q.close), min(q.low, q.close)
}

// report returns the quote with the values of storedColumns.
func (q *quote) report(key string, date int64) protocol.Report {
	return protocol.Report{Subject: key, ReportDate: date, Values: []float64{q.close / 100, q.open / 100, q.high / 100, q.low / 100}}
}

// tradingNode is a node with quarterly reports, daily prices and listFormulas.
type tradingNode struct {
	*node
	today  int64
	quotes []quote // today's, in the order of market.Keys
	rnd    *rand.Rand
	index  uint64 // of the last tick
}

// tradingNode returns the node of the trading day, which is started on first use. All builds get
// the same history.
func (l *lab) tradingNode(ctx context.Context) (*tradingNode, error) {
	if l.trading != nil {
		return l.trading, nil
	}
	n, err := l.marketNode(ctx, nodeSpec{market: marketSize{subjects: l.o.Subjects}, trading: true}, tradingLimits...)
	if err != nil {
		return nil, err
	}
	if l.trading, err = newTradingNode(ctx, n); err != nil {
		return nil, err
	}
	l.logf("profiles of %s: http://%s/debug/pprof/", l.o.Program, n.Addrs["admin"])
	return l.trading, n.awaitIdle(ctx)
}

// newTradingNode adds prices and formulas to a node with a market.
func newTradingNode(ctx context.Context, n *node) (*tradingNode, error) {
	t := &tradingNode{node: n, rnd: rand.New(rand.NewPCG(1, 1))}
	if err := t.putHistory(ctx); err != nil {
		return nil, fmt.Errorf("write the prices: %w", err)
	}
	return t, nil
}

func (t *tradingNode) putHistory(ctx context.Context) error {
	prices := protocol.Table{Name: dailyTable, Cadence: protocol.CadenceDay, Formulas: listFormulas}
	for _, id := range storedColumns {
		prices.Indicators = append(prices.Indicators, protocol.Indicator{ID: id})
	}
	tables := []protocol.Table{prices, {Name: unrelatedTable, Indicators: []protocol.Indicator{{ID: "score"}}}}
	if _, err := t.sdk.PutTables(ctx, &protocol.PutTables{Tables: tables}); err != nil {
		return err
	}
	days := generator.TradingDays(tradingDays)
	t.today = days[tradingDays-1]
	for keys := range slices.Chunk(t.market.Keys, 25) {
		w := &protocol.Put{Table: dailyTable, IDs: storedColumns}
		for _, key := range keys {
			q := quote{close: float64(500 + t.rnd.IntN(20_000))}
			for _, day := range days {
				q = quote{q.close, q.close, q.close, q.close, q.close}
				q.move(t.rnd, dayMove)
				w.Reports = append(w.Reports, q.report(key, day))
			}
			t.quotes = append(t.quotes, q)
		}
		if _, err := t.sdk.Put(ctx, w); err != nil {
			return err
		}
	}
	return nil
}

// tick replaces today's prices of all subjects in one durable write.
func (t *tradingNode) tick(ctx context.Context) (err error) {
	w := &protocol.Put{Table: dailyTable, IDs: storedColumns, Reports: make([]protocol.Report, len(t.quotes))}
	for i, key := range t.market.Keys {
		t.quotes[i].move(t.rnd, tickMove)
		w.Reports[i] = t.quotes[i].report(key, t.today)
	}
	t.index, err = t.sdk.Put(ctx, w)
	return err
}

// whileTicking measures m under ticks.
func (t *tradingNode) whileTicking(m meter) meter {
	return func(ctx context.Context) (*sample, error) {
		measuring, stop := context.WithCancel(ctx)
		done := make(chan error)
		began, ticks := time.Now(), 0
		go func() {
			var err error
			for ; err == nil && awaitTick(measuring, began, ticks) == nil; ticks++ {
				err = t.tick(ctx)
			}
			done <- err
		}()
		s, err := m(ctx)
		elapsed := time.Since(began)
		stop()
		if err := errors.Join(err, <-done); err != nil {
			return nil, err
		}
		s.fault = lateTicks(ticks, elapsed)
		return s, nil
	}
}

// awaitTick waits until a tick is due, counted from 0.
func awaitTick(ctx context.Context, began time.Time, tick int) error {
	return errors.Join(pause.For(ctx, time.Duration(tick)*tickPeriod-time.Since(began)), ctx.Err())
}

// lateTicks returns the fault of a round whose ticks fell behind their schedule, or "".
func lateTicks(ticks int, elapsed time.Duration) string {
	if float64(ticks+1) >= leastWritten*float64(elapsed)/float64(tickPeriod) {
		return ""
	}
	return fmt.Sprintf("%d ticks took %s", ticks, elapsed.Round(time.Millisecond))
}

// schedule is the duration of a round in which something happens once per tickPeriod.
type schedule time.Duration

// schedule returns that of a round. It is twice Options.Time, since a second has only two ticks.
func (l *lab) schedule() schedule { return schedule(2 * l.o.Time) }

func (s schedule) ticks() int { return max(1, int(time.Duration(s)/tickPeriod)) }

// run calls step for each tick and then finish, unless that is nil. The sample counts steps, and
// has the CPU time of a process until the end of the schedule, including work that a step deferred.
func (s schedule) run(ctx context.Context, pid int, step, finish caller) (*sample, error) {
	r := &sample{Outcome: &bench.Outcome{Requests: s.ticks(), Latency: bench.NewLatency()}}
	server, _ := cpuOf([]int{pid}) // 0 where the system does not provide it
	own, _ := cpuOf([]int{os.Getpid()})
	began := time.Now()
	for i := range s.ticks() {
		if err := awaitTick(ctx, began, i); err != nil {
			return nil, err
		}
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	r.fault = lateTicks(s.ticks(), time.Since(began))
	if finish != nil {
		if err := finish(ctx); err != nil {
			return nil, err
		}
	}
	err := pause.For(ctx, time.Duration(s)-time.Since(began))
	serverAfter, _ := cpuOf([]int{pid})
	ownAfter, _ := cpuOf([]int{os.Getpid()})
	r.Elapsed, r.ServerCPU, r.ClientCPU = time.Since(began), serverAfter-server, ownAfter-own
	return r, err
}

// meter returns the function that measures a step of some requests.
func (s schedule) meter(pid, requests int, step caller) meter {
	return func(ctx context.Context) (*sample, error) {
		r, err := s.run(ctx, pid, step, nil)
		if err == nil {
			r.Requests *= requests
		}
		return r, err
	}
}

// settlingTicks is how many ticks make a node drop the formula views of the previous round. Their
// upkeep belongs to the load, so bare ticks must not include it.
const settlingTicks = 5

// lessTicks subtracts from each round of m the CPU time of as many bare ticks just before it.
func (t *tradingNode) lessTicks(s schedule, m meter) meter {
	return func(ctx context.Context) (*sample, error) {
		for range settlingTicks {
			if err := t.tick(ctx); err != nil {
				return nil, err
			}
		}
		if err := awaitTick(ctx, time.Now(), 1); err != nil {
			return nil, err
		}
		bare, err := s.run(ctx, t.PID(), t.tick, nil)
		if err != nil {
			return nil, err
		}
		r, err := m(ctx)
		if err == nil {
			r.subtract(bare.ServerCPU)
			r.note(bareFigure, bare.CPUMicros()/1000)
		}
		return r, err
	}
}

// subtract removes the CPU time of bare ticks. If noise would leave nothing, the round keeps its
// whole time, so that it cannot improve the median.
func (s *sample) subtract(bare time.Duration) {
	if bare > 0 && bare >= s.ServerCPU {
		s.fault = "the load costs less than the noise of the ticks; raise -time or -scale"
		return
	}
	s.ServerCPU -= bare
}

// openTicks measures bare ticks, per row.
func openTicks(ctx context.Context, t *trial) (meter, error) {
	n, err := t.tradingNode(ctx)
	if err != nil {
		return nil, err
	}
	return checked(t.schedule().meter(n.PID(), len(n.quotes), n.tick), n.checkPrices), n.tick(ctx)
}

// openBurst measures ticks without pauses, per row, with the CPU time until the node is idle again.
// Flushes and compactions are too rare to appear in the median of rounds of a few ticks.
func openBurst(ctx context.Context, t *trial) (meter, error) {
	n, err := t.tradingNode(ctx)
	if err != nil {
		return nil, err
	}
	ticks := t.scaled(burstTicks)
	return checked(func(ctx context.Context) (*sample, error) {
		var writing time.Duration
		s, err := schedule(0).run(ctx, n.PID(), func(ctx context.Context) (err error) {
			began := time.Now()
			for i := 0; i < ticks && err == nil; i++ {
				err = n.tick(ctx)
			}
			writing = time.Since(began)
			return err
		}, n.awaitIdle)
		if err != nil {
			return nil, err
		}
		s.Requests, s.Elapsed = ticks*len(n.quotes), writing
		return &sample{Outcome: s.Outcome}, nil // without a schedule, no tick is late
	}, n.checkPrices), nil
}

// checkPrices returns an error unless a random list shows the last tick.
func (t *tradingNode) checkPrices(ctx context.Context) error {
	_, err := t.page(ctx, t.newList(storedColumns, false))
	return err
}

// checked calls check after each round of m.
func checked(m meter, check caller) meter {
	return func(ctx context.Context) (*sample, error) {
		s, err := m(ctx)
		if err != nil {
			return nil, err
		}
		return s, check(ctx)
	}
}

// awaitState polls until reached reports true. what describes that state.
func awaitState(ctx context.Context, what string, reached func() (bool, error)) error {
	const limit = 2 * time.Minute
	for began := time.Now(); time.Since(began) < limit; {
		if ok, err := reached(); ok || err != nil {
			return err
		}
		if pause.For(ctx, 5*time.Millisecond) != nil {
			return context.Cause(ctx)
		}
	}
	return fmt.Errorf("timed out after %s waiting until %s", limit, what)
}
