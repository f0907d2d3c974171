package transport

import (
	"math"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/invariants"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// keepBuffer is the greatest buffer that a connection keeps for its next use, in bytes.
	keepBuffer = 256 << 10
	// keepCallBuffer is that of a pooled call, which an import uses again for its next write. The
	// pool is emptied by garbage collections.
	keepCallBuffer = 1 << 20
)

// reusable returns what a buffer leaves for its next use; nil = it is greater than most bytes.
func reusable(buf []byte, most int) []byte {
	if cap(buf) > most {
		return nil
	}
	return buf[:0]
}

// callState says who may touch a call.
type callState uint8

const (
	callIdle     callState = iota // its caller only
	callWaiting                   // in its connection's queue, for room
	callInFlight                  // in its connection's table
)

// call is one request on its way to a node and back. It is pooled or part of an AsyncCall, and
// used again when the request is repeated.
type call struct {
	// done has capacity 1. Whoever takes the call off its connection signals it, once per submit.
	done chan struct{}

	// The caller sets these before submit.
	op        protocol.Op
	flags     protocol.Flags
	index     uint64              // with protocol.FlagAtLeast
	trace     []byte              // with protocol.FlagTrace; its caller's
	user      string              // for the audit log of nodes that have one; "" = none
	deadline  time.Time           // zero = none
	swept     bool                // no context has this deadline: the connection's tick ends the call
	began     int64               // when the try began, as Client.now counts
	cut       time.Time           // when the connection's tick ends the try, for another node; zero = never
	via       string              // address of the only node to ask; "" = as it is routed
	ping      bool                // the connection's own: nobody waits for it
	class     connClass           // of its request
	prepared  *Prepared           // of EXECUTE
	others    int                 // queries of a bundle besides the first: each takes room in flight
	numbers   bool                // its request is for nodes with protocol.FeatureNumbers alone
	needs     protocol.FeatureSet // as in its request
	requester Requester           // may be nil
	async     *AsyncCall          // is told in place of done; nil = done is signalled
	parts     *parts              // of a request that has several replies; nil = it has one
	payload   []byte              // of the request: in buf, or that of a RawRequest, which is not copied
	buf       []byte              // memory for the request's payload, and then for the reply's

	// The connection's lock guards these between submit and done.
	state      callState
	entry      int    // its place in the table
	end        uint64 // offset in the connection's stream behind the last byte of the request
	next, prev *call  // in the queue

	// These are set before done is signalled.
	header protocol.ReplyHeader
	reply  []byte // the reply's payload: of buf, or the own memory of a large one
	err    error  // why there is no reply
	stage  Stage  // of err
	unsent bool   // with err: the node certainly never had the whole request
	by     *conn  // on which another node has answered (retry_hedge.go); nil = it was this connection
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

// dropBuffer ends the use of the payloads of an idle call. It keeps their memory unless it is long.
func (c *call) dropBuffer() {
	invariants.Poison(c.buf[:cap(c.buf)]) // results own what they hold
	c.buf, c.payload, c.reply = reusable(c.buf, keepCallBuffer), nil, nil
}

// reset makes an idle call a new one, but for its memory.
func (c *call) reset() {
	done, buf := c.done, c.buf
	*c = call{} // a literal with fields is built aside and copied
	c.done, c.buf = done, buf
}

// fail ends a call that was taken off its connection.
func (c *call) fail(stage Stage, err error, unsent bool) {
	c.err, c.stage, c.unsent = err, stage, unsent
	if c.async != nil {
		c.async.failed()
		return
	}
	c.done <- struct{}{}
}

// finish ends a call that was taken off its connection with its reply. The payload is copied unless
// own says that nobody else uses its memory.
func (c *call) finish(h protocol.ReplyHeader, payload []byte, own bool) {
	c.header, c.err = h, nil
	if own {
		c.reply = payload
	} else {
		c.buf = append(c.buf[:0], payload...)
		c.reply = c.buf
	}
	c.done <- struct{}{}
}

// remaining returns the milliseconds from now until the deadline, rounded up, 0 without one. It
// reports whether the deadline has passed.
func (c *call) remaining(now time.Time) (ms uint32, passed bool) {
	if c.deadline.IsZero() {
		return 0, false
	}
	left := c.deadline.Sub(now)
	if left <= 0 {
		return 0, true
	}
	return uint32(min((left+time.Millisecond-1)/time.Millisecond, math.MaxUint32)), false
}

// callQueue is a list of calls that wait for room, first come, first served.
type callQueue struct {
	first, last *call
	length      int
}

func (cq *callQueue) empty() bool { return cq.first == nil }

func (cq *callQueue) push(c *call) {
	c.state, c.prev, c.next = callWaiting, cq.last, nil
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
	c.state, c.prev, c.next = callIdle, nil, nil
}
