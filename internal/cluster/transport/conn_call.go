package transport

import (
	"math"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/invariants"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// keepBuffer is the capacity, in bytes, of the largest buffer that a connection keeps for
	// reuse.
	keepBuffer = 256 << 10
	// keepCallBuffer is the same limit for a pooled call. It is higher so that an import can reuse
	// the buffer for its next write. The garbage collector empties the pool, so the memory is not
	// held for long.
	keepCallBuffer = 1 << 20
)

// reusable returns buf emptied for reuse, or nil if its capacity exceeds maximum bytes.
func reusable(buf []byte, maximum int) []byte {
	if cap(buf) > maximum {
		return nil
	}
	return buf[:0]
}

// callState says where a call is, and therefore who may access it.
type callState uint8

const (
	// callIdle means that the call belongs to its caller.
	callIdle callState = iota
	// callWaiting means that the call waits for room in its connection's queue.
	callWaiting
	// callInFlight means that the call is in its connection's call table.
	callInFlight
)

// call carries a request over a connection, and its response back. It comes from a pool or is part
// of an AsyncCall. All attempts of a request reuse the same call.
type call struct {
	// done has capacity 1. The goroutine that takes the call off its connection signals it, once
	// for each submit, unless async is set.
	done chan struct{}

	// The caller sets the fields of this group before submit.
	op    protocol.Op
	flags protocol.Flags
	// minIndex is the index that the node must have applied. It applies with protocol.FlagAtLeast.
	minIndex uint64
	// askedIndex is the index that the caller has demanded. minIndex also covers the client's own
	// writes.
	askedIndex uint64
	// trace is the trace context that is sent with protocol.FlagTrace. Its memory belongs to the
	// caller.
	trace []byte
	// user is the end user for the node's audit log. It may be empty.
	user string
	// deadline applies to the whole request. It is zero if there is none.
	deadline time.Time
	// sweptAtDeadline is set if no context enforces the deadline, so conn.sweep must end the call.
	sweptAtDeadline bool
	// began is the start of the current attempt, on the clock of Client.now.
	began int64
	// attemptDeadline is when conn.sweep ends the attempt so that another node can be tried. Zero
	// means never.
	attemptDeadline time.Time
	// via, unless empty, is the address of the only node that may receive the call.
	via string
	// noCaller marks the connection's own PING and ABORT requests, which nobody waits for.
	noCaller bool
	class    connClass
	// prepared is the prepared query that the call executes, if any.
	prepared *Prepared
	// extraQueries is the number of queries in a bundle beyond the first. Each counts as a request
	// in flight.
	extraQueries int
	// needs is a copy of the request's field, from which a hedge is built.
	needs protocol.FeatureSet
	// requester, if set, can cancel a read.
	requester Requester
	// async, if set, receives the outcome, and done is not signaled.
	async *AsyncCall
	// parts is set if the request has several responses.
	parts *partialResponses
	// payload is the encoded request. It points into buf, or is the payload of a RawRequest, which
	// is not copied.
	payload []byte
	// buf holds the request's payload first, and the response's payload afterwards.
	buf []byte

	// The connection's lock guards the fields of this group between submit and done.
	state callState
	// indexShown is set if the connection had shown minIndex when the request was sent, so that the
	// request did not wait for it.
	indexShown bool
	// entry is the call's index in the call table.
	entry int
	// end is the offset just past the request's last byte in the connection's outgoing stream.
	end uint64
	// next and prev link the call into the wait queue.
	next, prev *call

	// The fields of this group are set before done is signaled.
	header protocol.ReplyHeader
	// reply is the response's payload. It points into buf, unless a large response brought its own
	// buffer.
	reply []byte
	// err is set if no response arrived. stage and unsent then have the meaning that they have in
	// Error.
	err    error
	stage  Stage
	unsent bool
	// hedgeConn is the connection on which a hedge got the response first. It is nil if no hedge
	// did.
	hedgeConn *conn
}

var calls = sync.Pool{New: func() any { return &call{done: make(chan struct{}, 1)} }}

// newCall returns a call from the pool.
func newCall(op protocol.Op) *call {
	c := calls.Get().(*call)
	c.op = op
	return c
}

// release returns the call, which must be idle, to the pool.
func (c *call) release() {
	c.dropBuffer()
	c.reset()
	calls.Put(c)
}

// dropBuffer invalidates the payloads of an idle call. It keeps the buffer for reuse, unless the
// buffer is too large.
func (c *call) dropBuffer() {
	invariants.Poison(c.buf[:cap(c.buf)]) // No decoded result may point into the buffer.
	c.buf = reusable(c.buf, keepCallBuffer)
	c.payload, c.reply = nil, nil
}

// reset clears an idle call, except for its channel and its buffer.
func (c *call) reset() {
	done, buf := c.done, c.buf
	*c = call{} // This zeroes in place, whereas a literal with fields would be built and then copied.
	c.done, c.buf = done, buf
}

// fail completes a call with an error. The call must already be off its connection.
func (c *call) fail(stage Stage, err error, unsent bool) {
	c.err, c.stage, c.unsent = err, stage, unsent
	if c.async != nil {
		c.async.failed()
		return
	}
	c.done <- struct{}{}
}

// finish completes a call with its response. The call must already be off its connection. The
// payload is copied, unless takeOwnership says that nothing else uses its memory.
func (c *call) finish(h protocol.ReplyHeader, payload []byte, takeOwnership bool) {
	c.header, c.err = h, nil
	if takeOwnership {
		c.reply = payload
	} else {
		c.buf = append(c.buf[:0], payload...)
		c.reply = c.buf
	}
	c.done <- struct{}{}
}

// remaining returns the milliseconds from now until the deadline, rounded up, or 0 if there is no
// deadline. It also reports whether the deadline has passed.
func (c *call) remaining(now time.Time) (ms uint32, expired bool) {
	if c.deadline.IsZero() {
		return 0, false
	}
	left := c.deadline.Sub(now)
	if left <= 0 {
		return 0, true
	}
	return uint32(min((left+time.Millisecond-1)/time.Millisecond, math.MaxUint32)), false
}

// callQueue is a doubly linked FIFO queue of the calls that wait for room on a connection.
type callQueue struct {
	first, last *call
	length      int
}

func (cq *callQueue) empty() bool { return cq.first == nil }

func (cq *callQueue) push(c *call) {
	c.state = callWaiting
	c.prev, c.next = cq.last, nil
	if cq.last == nil {
		cq.first = c
	} else {
		cq.last.next = c
	}
	cq.last = c
	cq.length++
}

func (cq *callQueue) remove(c *call) {
	cq.length--
	if c.prev == nil {
		cq.first = c.next
	} else {
		c.prev.next = c.next
	}
	if c.next == nil {
		cq.last = c.prev
	} else {
		c.next.prev = c.prev
	}
	c.state = callIdle
	c.prev, c.next = nil, nil
}
