package compare

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// shape describes a load: a closed loop of conns connections with pipeline requests in flight on
// each.
type shape struct {
	scenario        bench.Scenario
	conns, pipeline int // default 8 x 16
	repeat          int // distinct requests that are repeated; 0 = no request is ever repeated
}

// load returns the load of a shape.
func (s shape) load(m *bench.Market, deck *bench.Deck) bench.Load {
	return bench.Load{Scenario: s.scenario, Market: m, Conns: s.conns, Pipeline: s.pipeline, Repeat: s.repeat,
		Seed: uint64(s.repeat), Deck: deck}
}

// Bounds of a measurement.
const (
	leastWarmup  = 50 * time.Millisecond
	mostRequests = 400_000 // which are encoded in advance, about a kilobyte each
	leastCycles  = 4       // of all requests in flight
	mostWarmups  = 12
	stillWarming = 1.25 // a warm-up that was this much faster than the previous one is followed by another
)

// meter warms a server up and returns the function that measures it, with as many requests as take
// about Options.Time, encoded in advance.
func (b *bout) meter(ctx context.Context, load bench.Load) (meter, *bench.Outcome, error) {
	warmup := load
	warmup.Duration = max(b.o.Time/3, leastWarmup)
	warm, err := settled(ctx, warmup)
	if err != nil {
		return nil, nil, err
	}
	load.Requests = min(mostRequests, max(leastRequests(&load), int(warm.QPS()*b.o.Time.Seconds())))
	load.Ready = true
	b.opened = load
	return running(load), warm, nil
}

// leastRequests returns the fewest requests that measure a closed loop.
func leastRequests(load *bench.Load) int {
	return leastCycles * or(load.Conns, bench.DefaultConns) * or(load.Pipeline, bench.DefaultPipeline)
}

// running returns the function that measures a load.
func running(load bench.Load) meter {
	return func(ctx context.Context) (*sample, error) {
		o, err := bench.Run(ctx, load)
		if err != nil {
			return nil, err
		}
		return &sample{Outcome: o}, nil
	}
}

// settled loads a server until it gets no faster, and returns the last outcome.
//
// The first requests build data (the orders of a topic of 500,000 subjects take a whole warm-up)
// and must not determine the number of requests. After a single warm-up P7 had 512 requests, which
// took 5 ms and measured a processor with cold caches: 7.6 us of CPU for a request, against 4.9 us
// in a run of a second.
func settled(ctx context.Context, warmup bench.Load) (*bench.Outcome, error) {
	last, err := bench.Run(ctx, warmup)
	for range mostWarmups - 1 {
		if err != nil {
			return nil, err
		}
		before := last.QPS()
		if last, err = bench.Run(ctx, warmup); err == nil && last.QPS() < stillWarming*before {
			break
		}
	}
	return last, err
}

// or returns n, or standby if n is 0.
func or(n, standby int) int {
	if n == 0 {
		return standby
	}
	return n
}
