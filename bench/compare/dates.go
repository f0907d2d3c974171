package compare

import (
	"context"
	"errors"
	"sync"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// dateSpan is a range of days through which requests move. Its length must not be a multiple of
// dateStride.
type dateSpan struct {
	first int64 // in days since 1970
	days  int64
}

const (
	dateStride = 223 // a prime number of days, so that a few requests cover a whole span
	// checkSeconds at the end of each day are left to the checks, which repeat their times.
	checkSeconds = 60
	maxPasses    = protocol.SecondsPerDay - 1 - checkSeconds
)

var errNoNewDate = errors.New("the node has been asked about every second of the history; use fewer or shorter rounds")

// at returns the time of request n, in seconds since 1970. A run has more requests than a span has
// days, so each pass over the days is one second later than the last.
func (d dateSpan) at(n int64) int64 {
	return (d.first+n*dateStride%d.days)*protocol.SecondsPerDay + 1 + n/d.days
}

// checkTime returns the last second of the day of request n, which a dateSource never returns. It
// stands for the whole day in every release, so peers need only the day.
func (d dateSpan) checkTime(n int64) int64 {
	return protocol.DayStart(d.at(n)) + protocol.SecondsPerDay - 1
}

// dateSource hands out the times of one node's requests. No time repeats, not even between
// benchmarks whose spans overlap.
type dateSource struct {
	mu   sync.Mutex
	span dateSpan // of the latest request
	next int64    // the number of the next request in that span
}

// take returns a new time in a span.
func (d *dateSource) take(span dateSpan) (int64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.next > 0 && span != d.span {
		d.next = (d.next/d.span.days + 1) * span.days // the first pass that is wholly unused
	}
	d.span = span
	if d.next/span.days >= maxPasses {
		return 0, errNoNewDate
	}
	d.next++
	return span.at(d.next - 1), nil
}

// datedCaller sends a screen at a time, for one goroutine.
type datedCaller func(ctx context.Context, at int64) error

// atNewDates returns a caller that sends each screen at a new date.
func (n *node) atNewDates(span dateSpan, send datedCaller) caller {
	return func(ctx context.Context) error {
		at, err := n.dates.take(span)
		if err != nil {
			return err
		}
		return send(ctx, at)
	}
}

// checkDateCache runs expectExactDates once for a node, before a load can fill its cache.
func (n *node) checkDateCache(ctx context.Context, span dateSpan, send datedCaller) error {
	if n.dates.next > 0 {
		return nil
	}
	return expectExactDates(ctx, func() (float64, error) { return n.stat(ctx, columnsMetric) }, span, send)
}

// expectExactDates returns an error if requests at different seconds of a day fill the column cache
// for each other, because a new date could then hit the cache. A node may admit a date at its first
// or its second use. So after two seconds of a day, a third one that is sent twice must still add
// columns. A screen on another day first builds the indexes.
func expectExactDates(ctx context.Context, cachedBytes func() (float64, error), span dateSpan, send datedCaller) error {
	twice := func(ctx context.Context, at int64) error { return errors.Join(send(ctx, at), send(ctx, at)) }
	if err := twice(ctx, span.checkTime(0)); err != nil {
		return err
	}
	indexes, err := cachedBytes()
	if err != nil {
		return err
	}
	growth := func() (float64, error) {
		bytes, err := cachedBytes()
		return bytes - indexes, err
	}
	at := span.checkTime(1) - checkSeconds
	if err := errors.Join(send(ctx, at+1), send(ctx, at+2)); err != nil {
		return err
	}
	return expectMiss(ctx, growth, func(ctx context.Context) error { return twice(ctx, at+3) })
}
