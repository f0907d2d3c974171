package compare

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

const (
	quotesPerWrite = 100
	// spansPerRound is the number of spans of which a round of writes takes the median. A mean
	// would charge a compaction to whichever load it meets.
	spansPerRound = 3
	// minSpan is longer than the interval between the events of a watch.
	minSpan = 100 * time.Millisecond
)

// timetable spreads calls evenly over time, and over some goroutines that wait for their responses.
type timetable struct {
	perSecond, goroutines int
	// length is the time in which calls are due; 0 = until run is stopped. Calls that are late are
	// still made, since leaving them out would hide the longest latencies.
	length time.Duration
}

// run makes calls until the timetable or stop ends, and then waits for those in progress. next
// returns the caller of a new goroutine. record gets the latency of each call, counted from when
// the call was due.
func (t timetable) run(ctx, stop context.Context, next func() caller, record func(time.Duration)) error {
	start, period := time.Now(), time.Second/time.Duration(t.perSecond)
	errs := make([]error, t.goroutines)
	var all sync.WaitGroup
	for i := range t.goroutines {
		call := next()
		all.Go(func() {
			due := period/2 + time.Duration(i)*period
			for errs[i] == nil && (t.length == 0 || due < t.length) && stop.Err() == nil {
				if pause.For(stop, due-time.Since(start)) == nil {
					errs[i] = call(ctx)
					record(time.Since(start) - due)
				}
				due += time.Duration(t.goroutines) * period
			}
		})
	}
	all.Wait()
	return cmp.Or(errs...)
}

// besideWrites returns the sample of measure, during which quotes are written at a rate per second.
func (d *dayNode) besideWrites(ctx context.Context, rate int, measure meter) (*sample, error) {
	if rate == 0 {
		return measure(ctx)
	}
	writes := timetable{perSecond: rate, goroutines: 1}
	if rate > usualWrites {
		writes.goroutines = 4
	}
	stop, cancel := context.WithCancel(ctx)
	defer cancel()
	var written atomic.Int64
	done, began := make(chan error, 1), time.Now()
	go func() {
		done <- writes.run(ctx, stop, func() caller {
			rnd := d.newRand()
			return func(ctx context.Context) error { return d.writeQuotes(ctx, rnd, quotesPerWrite) }
		}, func(time.Duration) { written.Add(1) })
	}()
	s, err := measure(ctx)
	due := time.Since(began).Seconds() * float64(rate)
	cancel()
	if err := errors.Join(err, <-done); err != nil {
		return nil, err
	}
	if float64(written.Load()+1) < (1-tolerance)*due {
		s.fault = "the writes fell behind their rate"
	}
	return s, nil
}

// spanOfWrites returns about the time of a round, as a whole number of periods between writes.
func (t *trial) spanOfWrites(rate int) time.Duration {
	period := time.Second / time.Duration(rate)
	return max(t.o.Time.Round(period), period, minSpan)
}

// medianSpan measures consecutive spans of time, and returns the span with the median CPU time. Its
// requests are the increase of count.
func (d *dayNode) medianSpan(ctx context.Context, span time.Duration, count func() int64) (*sample, error) {
	spans := make([]*sample, spansPerRound)
	for i := range spans {
		before := count()
		s, err := once(ctx, d.PID(), func(ctx context.Context) error { return pause.For(ctx, span) })
		if err != nil {
			return nil, err
		}
		spans[i], s.Requests = s, int(count()-before)
	}
	slices.SortFunc(spans, func(a, b *sample) int { return cmp.Compare(a.ServerCPU, b.ServerCPU) })
	return spans[len(spans)/2], nil
}

// writeCost is what some writes a second cost without any other load.
type writeCost struct {
	cores float64
	fault string // This is the fault of the sample that measured the cost, if any.
}

// writeCost returns the cost of a rate of writes. It is measured on first use, when nothing else
// may run.
func (d *dayNode) writeCost(ctx context.Context, t *trial, rate int) (writeCost, error) {
	if cost, ok := d.writeCosts[rate]; ok {
		return cost, nil
	}
	if err := d.awaitIdle(ctx); err != nil {
		return writeCost{}, err
	}
	s, err := d.besideWrites(ctx, rate, func(ctx context.Context) (*sample, error) {
		return d.medianSpan(ctx, t.spanOfWrites(rate), func() int64 { return 0 })
	})
	if err != nil {
		return writeCost{}, err
	}
	d.writeCosts[rate] = writeCost{s.ServerCPU.Seconds() / s.Elapsed.Seconds(), s.fault}
	return d.writeCosts[rate], nil
}

// subtractWrites takes the CPU time of the writes out of a sample.
func (s *sample) subtractWrites(cost writeCost) {
	s.subtract(time.Duration(cost.cores * float64(s.Elapsed)))
	s.fault = cmp.Or(cost.fault, s.fault)
	if cost.cores > 0 {
		s.note(writesShareFigure, 100*cost.cores)
	}
}
