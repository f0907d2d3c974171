package compare

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// caller calls a server through an SDK for one goroutine, and returns when it has the answer.
type caller func(ctx context.Context) error

// recordedAtOnce is how many latencies a goroutine adds to the histogram at a time. A histogram
// for each goroutine would miss the CPU caches on every call.
const recordedAtOnce = 64

// extent is the length of a measurement: a number of calls, or a time if that number is 0.
type extent struct {
	calls int
	time  time.Duration
}

// callers measures goroutines that call a server, each as soon as it has its answer. If the extent
// is a time, each calls at least once. next returns the caller of a new goroutine.
func callers(ctx context.Context, goroutines int, length extent, pids []int, next func() caller) (*bench.Outcome, error) {
	o := &bench.Outcome{Latency: bench.NewLatency()}
	var (
		wg      sync.WaitGroup
		mu      sync.Mutex
		stop    atomic.Bool
		claimed atomic.Int64
		failed  error
	)
	record := func(took []time.Duration, err error) {
		mu.Lock()
		defer mu.Unlock()
		o.Requests, failed = o.Requests+len(took), cmp.Or(failed, err)
		for _, t := range took {
			_ = o.Latency.RecordValue(max(1, t.Microseconds()))
		}
	}
	mayCall := func(isFirst bool) bool {
		if length.calls > 0 {
			return claimed.Add(1) <= int64(length.calls)
		}
		return isFirst || !stop.Load()
	}
	used, known := cpuOf(pids)
	start := time.Now()
	timer := time.AfterFunc(length.time, func() { stop.Store(true) })
	defer timer.Stop()
	for range goroutines {
		call := next()
		wg.Go(func() {
			took := make([]time.Duration, 0, recordedAtOnce)
			var err error
			for began := time.Duration(0); err == nil && mayCall(began == 0) && ctx.Err() == nil; {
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
	if length.calls > 0 {
		time.Sleep(clockLag) // Such a measurement is short enough for the lag to matter.
	}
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

// callersMeter warms the servers up and returns the function that measures callers for the time d,
// or for a slice.
func (t *trial) callersMeter(ctx context.Context, goroutines int, d time.Duration, pids []int, next func() caller) (meter, error) {
	warmup := extent{time: max(d/2, minWarmup)}
	if t.slices != nil {
		warmup.calls = t.slices.warmup
	}
	warm, err := callers(ctx, goroutines, warmup, pids, next)
	if err != nil {
		return nil, err
	}
	if t.slices != nil {
		t.slices.calibrate(warm, goroutines)
	}
	return func(ctx context.Context) (*sample, error) {
		length := extent{time: d}
		if t.slices != nil {
			length.calls = t.slices.requests
		}
		o, err := callers(ctx, goroutines, length, pids, next)
		if err != nil {
			return nil, err
		}
		return &sample{Outcome: o}, nil
	}, nil
}
