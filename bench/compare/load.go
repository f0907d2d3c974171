package compare

import (
	"cmp"
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// shape describes a closed loop of conns connections with pipeline requests in flight on each. No
// request is repeated.
type shape struct {
	scenario        bench.Scenario
	conns, pipeline int // default 8 x 16
}

// load returns the load of a shape for the server process pid.
func (s shape) load(m *bench.Market, a bench.Address, pid int) bench.Load {
	return bench.Load{Scenario: s.scenario, Market: m, Conns: s.conns, Pipeline: s.pipeline, Deck: &bench.Deck{},
		Addresses: []bench.Address{a}, ServerPID: pid}
}

// loadParts is benchmark.parts for loads.
const loadParts = 3

// Limits of a measurement.
const (
	minWarmup    = 10 * time.Millisecond
	maxRequests  = 400_000 // which are encoded in advance, about a kilobyte each
	minCycles    = 4       // of all requests in flight
	maxWarmups   = 12
	stillWarming = 1.25 // a warm-up that was this much faster than the previous one is followed by another
)

// warmup returns the duration of one warm-up.
func (l *lab) warmup() time.Duration { return max(l.o.Time/2, minWarmup) }

// meter warms a server up and returns the function that measures it, with as many requests as take
// about Options.Time or as a slice has, encoded in advance. The first load of a trial sets the
// response size.
func (t *trial) meter(ctx context.Context, load bench.Load) (meter, error) {
	warmup := load
	warmup.Duration = t.warmup()
	warm, err := settled(ctx, warmup)
	if err != nil {
		return nil, err
	}
	load.Requests = min(maxRequests, max(minRequests(&load), int(warm.QPS()*t.o.Time.Seconds())))
	load.Ready = true
	t.opened, t.replySize = load, cmp.Or(t.replySize, warm.ReplySize)
	if t.slices != nil {
		t.slices.calibrate(warm, minRequests(&load))
	}
	return func(ctx context.Context) (*sample, error) {
		measured := load
		if t.slices != nil {
			measured.Requests = t.slices.requests
			measured.Settle = clockLag
		}
		return running(measured)(ctx)
	}, nil
}

// minRequests returns the fewest requests that measure a closed loop.
func minRequests(load *bench.Load) int {
	return minCycles * cmp.Or(load.Conns, bench.DefaultConns) * cmp.Or(load.Pipeline, bench.DefaultPipeline)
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

// settled loads a server until it gets no faster, and returns the last outcome. The first requests
// fill caches, and must not determine the number of requests in a round.
func settled(ctx context.Context, warmup bench.Load) (*bench.Outcome, error) {
	last, err := bench.Run(ctx, warmup)
	for range maxWarmups - 1 {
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
