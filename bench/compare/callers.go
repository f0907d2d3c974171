package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/rueidis"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/bench/redis"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// caller calls a server through an SDK for one goroutine, and returns when it has the answer.
type caller func(ctx context.Context) error

// recordedAtOnce is how many latencies a goroutine adds to the histogram at a time. With a
// histogram for each goroutine, every call missed the caches there: 7 % of a client's CPU time.
const recordedAtOnce = 64

// callers measures goroutines that call a server, each as soon as it has its answer, for about the
// time d. next returns the caller of a new goroutine.
func callers(ctx context.Context, goroutines int, d time.Duration, pids []int, next func() caller) (*bench.Outcome, error) {
	o := &bench.Outcome{Latency: bench.NewLatency()}
	var (
		wg     sync.WaitGroup
		mu     sync.Mutex
		stop   atomic.Bool
		failed error
	)
	record := func(took []time.Duration, err error) {
		mu.Lock()
		defer mu.Unlock()
		o.Requests, failed = o.Requests+len(took), cmp.Or(failed, err)
		for _, t := range took {
			_ = o.Latency.RecordValue(max(1, t.Microseconds()))
		}
	}
	used, known := cpuOf(pids)
	start := time.Now()
	timer := time.AfterFunc(d, func() { stop.Store(true) })
	defer timer.Stop()
	for range goroutines {
		call := next()
		wg.Go(func() {
			took := make([]time.Duration, 0, recordedAtOnce)
			var err error
			for began := time.Duration(0); err == nil && !stop.Load() && ctx.Err() == nil; {
				err = call(ctx)
				now := time.Since(start)
				if took, began = append(took, now-began), now; len(took) == cap(took) {
					record(took, nil)
					took = took[:0]
				}
			}
			record(took, err)
		})
	}
	wg.Wait()
	o.Elapsed = time.Since(start)
	if after, still := cpuOf(pids); known && still {
		o.ServerCPU = after - used
	}
	return o, errors.Join(failed, ctx.Err())
}

// cpuOf returns the CPU time of processes so far. known reports whether the system has it for all
// of them.
func cpuOf(pids []int) (used time.Duration, known bool) {
	for _, pid := range pids {
		one, err := bench.ProcessCPU(pid)
		if err != nil {
			return 0, false
		}
		used += one
	}
	return used, len(pids) > 0
}

// sdkCallers are goroutines that query the recent reports of a subject (scenario 2) through our
// SDK.
type sdkCallers struct{ goroutines int }

func (sdkCallers) label() string { return "kamaitachi SDK" }

func (s sdkCallers) open(ctx context.Context, b *bout) (meter, error) {
	n, err := b.lab.node(ctx, nodeSpec{subjects: b.o.Subjects})
	if err != nil {
		return nil, err
	}
	// The size of the answers is measured first, with the native protocol.
	load := shape{scenario: bench.RecentOfOne}.load(n.market, n.deck(bench.RecentOfOne))
	load.Addresses = []bench.Address{n.address("")}
	_, warm, err := b.meter(ctx, load)
	if err != nil {
		return nil, err
	}
	b.node, b.replySize = n, warm.ReplySize
	next := func() caller {
		queries := bench.Queries(bench.RecentOfOne, n.market, 0, n.deck(bench.RecentOfOne))
		var r protocol.Result
		return func(ctx context.Context) error {
			if err := n.sdk.Recent(ctx, &queries().Recent, &r); err != nil {
				return err
			}
			if r.Rows() == 0 {
				return fmt.Errorf("an answer without rows")
			}
			return nil
		}
	}
	return b.callersMeter(ctx, s.goroutines, []int{n.PID()}, next)
}

// rueidisCallers are goroutines that GET payloads of the same size through rueidis.
type rueidisCallers struct{ goroutines int }

func (rueidisCallers) label() string { return "rueidis" }

func (r rueidisCallers) open(ctx context.Context, b *bout) (meter, error) {
	p, err := b.startRedis(ctx)
	if err != nil {
		return nil, err
	}
	size := int(b.replySize)
	if err := p.fillReady(ctx, size); err != nil {
		return nil, err
	}
	c, err := rueidis.NewClient(rueidis.ClientOption{InitAddress: []string{p.Addr()}, DisableCache: true})
	if err != nil {
		return nil, fmt.Errorf("rueidis: %w", err)
	}
	b.ends = append(b.ends, func() error { c.Close(); return nil })
	next := func() caller {
		return func(ctx context.Context) error {
			payload, err := c.Do(ctx, c.B().Get().Key(redis.ReadyKey(size, rand.IntN(redis.ReadyKeys))).Build()).AsBytes()
			if err == nil && len(payload) != size {
				err = fmt.Errorf("a payload of %d bytes, want %d", len(payload), size)
			}
			return err
		}
	}
	return b.callersMeter(ctx, r.goroutines, []int{p.PID()}, next)
}

// callersMeter warms the server up and returns the function that measures.
func (b *bout) callersMeter(ctx context.Context, goroutines int, pids []int, next func() caller) (meter, error) {
	if _, err := callers(ctx, goroutines, max(b.o.Time/3, leastWarmup), pids, next); err != nil {
		return nil, err
	}
	return func(ctx context.Context) (*sample, error) {
		o, err := callers(ctx, goroutines, b.o.Time, pids, next)
		if err != nil {
			return nil, err
		}
		o.ReplySize = b.replySize
		return &sample{Outcome: o}, nil
	}, nil
}
