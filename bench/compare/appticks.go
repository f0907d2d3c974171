package compare

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	watchingUsers  = 200
	stepsPerSecond = 7 // of Options.Time, in rounds that consist of writes
	// settleTime is how long a node must be idle for the work of a write to count as finished.
	settleTime = 20 * time.Millisecond
)

// quote replaces the last bars of some stocks, with closes within 2 % of those of the market.
func (a *appNode) quote(ctx context.Context, rnd *rand.Rand, stocks []liveStock) error {
	if len(stocks) == 0 {
		return nil
	}
	put := &protocol.Put{Table: "px", IDs: generator.BarIndicators()}
	for _, s := range stocks {
		b := s.bar
		b.Close = math.Round(b.Close*(98+4*rnd.Float64())) / 100
		b.High, b.Low, b.Volume = max(b.High, b.Close), min(b.Low, b.Close), b.Volume+float64(rnd.IntN(1e4))
		put.Reports = append(put.Reports, protocol.Report{Subject: s.key, ReportDate: b.Day, Values: b.Values()})
	}
	index, err := a.sdk.Put(ctx, put)
	if err == nil {
		a.index = index
	}
	return err
}

func (a *appNode) tick(ctx context.Context) error { return a.quote(ctx, newRand(), a.data.live) }

func (a *appNode) settle(ctx context.Context) error { return a.awaitIdleFor(ctx, settleTime) }

// then returns a caller that calls next if c succeeds.
func (c caller) then(next caller) caller {
	return func(ctx context.Context) error {
		if err := c(ctx); err != nil {
			return err
		}
		return next(ctx)
	}
}

// medianStep alternates between prepare and step for a round, and returns the step with the median
// CPU time. A mean would charge the flushes and compactions of all writes to one side. A slice is a
// single step.
func (t *trial) medianStep(ctx context.Context, n *appNode, prepare, step caller) (*sample, error) {
	steps := make([]*sample, max(1, t.o.Time*stepsPerSecond/time.Second))
	if t.slices != nil {
		steps = steps[:1]
	}
	for i := range steps {
		if err := prepare(ctx); err != nil {
			return nil, err
		}
		var took time.Duration
		s, err := once(ctx, n.PID(), func(ctx context.Context) error {
			began := time.Now()
			err := step(ctx)
			took = time.Since(began)
			return cmp.Or(err, pause.For(ctx, clockLag))
		})
		if err != nil {
			return nil, err
		}
		steps[i], s.Elapsed = s, took
	}
	slices.SortFunc(steps, func(a, b *sample) int { return cmp.Compare(a.ServerCPU, b.ServerCPU) })
	return steps[len(steps)/2], nil
}

// firstAfter measures the first request after a write. The CPU time of the writes is a figure of
// its own, so that work which moves into them stays visible.
func (t *trial) firstAfter(ctx context.Context, n *appNode, write, request caller) (meter, error) {
	return func(ctx context.Context) (*sample, error) {
		if err := request(ctx); err != nil { // another side has written meanwhile
			return nil, err
		}
		var writing []float64
		s, err := t.medianStep(ctx, n, func(ctx context.Context) error {
			written, err := once(ctx, n.PID(), write.then(n.settle))
			writing = append(writing, written.CPUMicros())
			return err
		}, request)
		if err == nil {
			s.note(writeFigure, bench.SpreadOf(writing).Median)
		}
		return s, err
	}, repeat(ctx, 3, write.then(request))
}

// priceScreen returns a screen of most stocks, sorted by a formula.
func priceScreen(formula string) appScreen {
	return appScreen{columns: []string{formula}, fields: func(rnd *rand.Rand) string { return priceFields("close > "+upToTwice(rnd, 5), formula) }}
}

// checkAtFixedPrices is check after a tick that is the same for each side and build.
func (a appScreen) checkAtFixedPrices(ctx context.Context, t *trial, n *appNode) error {
	if err := n.quote(ctx, seededRand(1), n.data.live); err != nil {
		return err
	}
	return a.check(ctx, t, n)
}

func screensAfterTicks(label, formula string) side {
	screen := priceScreen(formula)
	return sideFunc{label, func(ctx context.Context, t *trial) (meter, error) {
		n, err := t.sharedApp(ctx)
		if err != nil {
			return nil, err
		}
		m, err := t.firstAfter(ctx, n, n.tick, screen.caller(n))
		if err != nil || label != subject {
			return m, err
		}
		return m, screen.checkAtFixedPrices(ctx, t, n)
	}}
}

func rankCharts(label string, quotes int) side {
	return sideFunc{label, func(ctx context.Context, t *trial) (meter, error) {
		n, err := t.sharedApp(ctx)
		if err != nil {
			return nil, err
		}
		rnd := newRand()
		write := func(ctx context.Context) error { return n.quote(ctx, rnd, n.data.someStocks(rnd, quotes)) }
		chart := func(ctx context.Context) error {
			return n.web.send(ctx, periodRoute, n.data.chart(rnd, "pe_place"))
		}
		if _, err := n.web.rows(ctx, periodRoute, n.data.chart(rnd, "pe_place")); err != nil {
			return nil, err
		}
		m, err := t.firstAfter(ctx, n, write, chart)
		return func(ctx context.Context) (*sample, error) {
			const warmup = 20 // charts, so that the days of all exchanges are ranked
			if err := repeat(ctx, warmup, chart); err != nil {
				return nil, err
			}
			return m(ctx)
		}, err
	}}
}

// openWatchedScreeners measures what each watch adds to the CPU time of a tick.
func openWatchedScreeners(ctx context.Context, t *trial) (meter, error) {
	n, err := t.sharedApp(ctx)
	if err != nil {
		return nil, err
	}
	users := t.scaled(watchingUsers)
	return func(ctx context.Context) (s *sample, err error) {
		if err := repeat(ctx, settlingTicks, n.tick); err != nil {
			return nil, err
		}
		bare, err := t.medianStep(ctx, n, n.settle, caller(n.tick).then(n.settle))
		if err != nil {
			return nil, err
		}
		err = n.whileWatched(ctx, users, func(ctx context.Context, deliver caller) (err error) {
			s, err = t.medianStep(ctx, n, n.settle, deliver.then(n.settle))
			return err
		})
		if err != nil {
			return nil, err
		}
		s.Requests = users
		s.subtract(bare.ServerCPU)
		s.note(bareFigure, bare.CPUMicros()/1000)
		return s, nil
	}, nil
}

// whileWatched calls f while users watch the screener on one stream, and then waits until the node
// has released the watches. deliver ticks, and waits for the event of every user.
func (a *appNode) whileWatched(ctx context.Context, users int, f func(ctx context.Context, deliver caller) error) error {
	watches, rnd := make([]string, users), newRand()
	for i := range watches {
		watches[i] = fmt.Sprintf(`{"id":"%d","screen":%s}`, i, savedScreener.body(rnd, 0))
	}
	c := &crowd{followers: make([]follower, users)}
	defer c.readers.Wait()
	watching, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	body, err := a.web.open(watching, "/api/v2/watch", `{"watches":[`+strings.Join(watches, ",")+"]}")
	if err != nil {
		return err
	}
	c.readers.Go(func() { stop(fmt.Errorf("a watch ended: %w", c.readSSE(body, c.followers))) })
	delivered := func(ctx context.Context) error { return awaitIndex(ctx, c.followers, max(1, a.index)) }
	if err := delivered(watching); err != nil {
		return err
	}
	if err := f(watching, caller(a.tick).then(delivered)); err != nil {
		return cmp.Or(context.Cause(watching), err)
	}
	stop(nil)
	return a.awaitUnwatched(ctx)
}
