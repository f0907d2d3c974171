package wire

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// codes is the number of error codes.
const codes = int(protocol.MaxCode) + 1

// Counters holds what one event loop, or all workers together, have counted since the start. Each
// loop has its own, so that counting shares no cache line.
type Counters struct {
	requests [protocol.MaxOp + 1]atomic.Uint64 // by operation
	errors   [codes]atomic.Uint64              // error replies by code
	bytesIn  atomic.Uint64
	bytesOut atomic.Uint64
	timings  [protocol.MaxOp + 1]atomic.Pointer[metric.Timings] // by operation; nil = there was none yet
	loop     *Loop                                              // whose counters they are; nil = they are shared
	_        [64]byte
}

// tally holds what a loop has counted in this wake-up and not published. This takes one locked
// instruction for a wake-up instead of one for a request.
type tally struct {
	op       protocol.Op
	requests uint64 // of op
	untimed  uint64 // of these: those that failed, or are answered later, are timed on their own
	bytesIn  uint64
}

// asked counts a request.
func (l *Loop) asked(op protocol.Op) {
	if op != l.tally.op {
		l.publish(0)
		l.tally.op = op
	}
	l.tally.requests++
}

// publish adds what the loop has counted, and the bytes of replies, to the counters. It is called
// before the replies are written, so that a client that has its reply finds its request counted.
func (l *Loop) publish(replies int) {
	t, c := &l.tally, &l.counters
	if t.requests > 0 {
		c.requests[t.op].Add(t.requests)
		if n := t.requests - t.untimed; n > 0 {
			took := time.Duration(l.listener.Now() - l.Began)
			c.observe(t.op, metric.Success, took, n)
			l.listener.o.Observe.Stalled("native", t.op.String(), took, n)
		}
	}
	if t.bytesIn > 0 {
		c.bytesIn.Add(t.bytesIn)
	}
	if replies > 0 {
		c.bytesOut.Add(uint64(replies))
	}
	t.requests, t.untimed, t.bytesIn = 0, 0, 0
}

// fail counts an error reply.
func (c *Counters) fail(code protocol.Code) {
	if int(code) < codes {
		c.errors[code].Add(1)
	}
	if l := c.loop; l != nil && l.tally.requests > l.tally.untimed {
		l.tally.untimed++
		c.observe(l.tally.op, metric.OutcomeOf(code), time.Duration(l.listener.Now()-l.Began), 1)
	}
}

// observe counts how long n requests took.
func (c *Counters) observe(op protocol.Op, o metric.Outcome, took time.Duration, n uint64) {
	t := c.timings[op].Load()
	if t == nil {
		c.timings[op].CompareAndSwap(nil, &metric.Timings{})
		t = c.timings[op].Load()
	}
	t[o].Observe(took, n)
}

// Totals is the sum of several Counters.
type Totals struct {
	Requests          [protocol.MaxOp + 1]uint64 // by operation
	errors            [codes]uint64
	bytesIn, bytesOut uint64
}

func (t *Totals) add(c *Counters) {
	for i := range c.requests {
		t.Requests[i] += c.requests[i].Load()
	}
	for i := range c.errors {
		t.errors[i] += c.errors[i].Load()
	}
	t.bytesIn += c.bytesIn.Load()
	t.bytesOut += c.bytesOut.Load()
}

// Sum returns the number of requests.
func (t *Totals) Sum() uint64 { return sum(t.Requests[:]) }

// sum returns the sum of counts.
func sum(counts []uint64) (n uint64) {
	for _, c := range counts {
		n += c
	}
	return n
}

// Timed returns how long requests took, by operation and outcome.
func (l *Listener) Timed() (all []metric.Timed) {
	for op := range protocol.MaxOp + 1 {
		sum := &metric.Timings{}
		for _, c := range l.counters() {
			if t := c.timings[op].Load(); t != nil {
				sum.Add(t)
			}
		}
		all = sum.Timed(all, "native", strings.ToLower(op.String()))
	}
	return all
}
