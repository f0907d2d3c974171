package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxPending is how many bytes may wait for the writer before further calls wait for room. A single
// greater request goes alone.
const maxPending = 1 << 20

// conn is one greeted connection with its reader and writer. It never heals: when it breaks, its
// slot makes another.
type conn struct {
	addr        string
	node        *node         // is told of answers; nil = nobody is
	hedger      *hedger       // looks for overdue calls; nil = there is no other node
	stall       time.Duration // how long it may be silent with requests in flight; 0 = as when idle
	pooled      bool          // it belongs to a connSet
	nc          net.Conn
	loop        LoopConn       // set on an event loop; nil = it has goroutines
	maxRequest  int            // bytes of a request's body
	maxReply    int            // bytes of a reply's body
	maxCalls    int            // in flight
	maxAge      time.Duration  // of a call that waits for room; 0 = any
	maxInFlight int            // what the node accepts; maxCalls leaves a place for a ping below it
	repeats     bool           // the node carries out a write once, however often it comes
	audits      bool           // the node checks credentials, and writes an audit log
	numbers     bool           // the node understands queries with subjects by number
	lacks       protocol.Flags // of requests: those that the node does not take
	epoch       atomic.Uint64  // of the node's numbers, as it said last; 0 = it has none

	features protocol.FeatureSet // that the node has agreed to

	wake  chan struct{} // of capacity 1, for the writer
	lost  chan struct{} // closed when the connection broke
	empty chan struct{} // closed when it drains and no call is left
	reads atomic.Uint64 // chunks that came, so that tick sees life
	busy  atomic.Int32  // queries in flight and calls waiting, for choosing the less busy connection
	down  atomic.Bool   // broken or draining
	hangs atomic.Bool   // requests wait, and not even a PING is answered

	mu       sync.Mutex
	pending  []byte // requests that the writer has not taken yet
	appended uint64 // bytes that ever entered pending
	handed   uint64 // bytes that may have left: taken by the writer, or written when its write failed
	written  uint64 // bytes that the system has taken
	awake    bool   // the writer knows that pending has something
	table    callTable
	waiting  callQueue
	draining error // why it takes no new calls; nil while it does
	err      error // why it broke; nil while it lives

	life     life         // of the keeper
	wakers   []Waker      // of the reader
	together []*AsyncCall // of the reader: the argument of Replied
	kept     bool         // of the reader: AsyncCall.KeepPayload has taken its memory
}

// newConn returns a connection over nc, which was greeted. The caller must call run.
func newConn(addr string, nc net.Conn, w *protocol.Welcome, o *Options) *conn {
	c := &conn{
		addr: addr, nc: nc,
		maxRequest:  limitOf(w.MaxRequest, protocol.DefaultMaxRequest),
		maxReply:    o.Pool.MaxReply,
		maxCalls:    o.Pool.MaxInFlight,
		maxInFlight: o.Pool.MaxInFlight + 1,
		maxAge:      o.MaxQueueAge,
		repeats:     slices.Contains(w.Features, protocol.FeatureRepeats),
		audits:      slices.Contains(w.Features, protocol.FeatureCredentials),
		numbers:     slices.Contains(w.Features, protocol.FeatureNumbers),
		features:    protocol.FeatureSetOf(w.Features...),
		lacks:       lackedFlags(w.Features),
		wake:        make(chan struct{}, 1),
		lost:        make(chan struct{}),
		empty:       make(chan struct{}),
	}
	c.epoch.Store(w.Epoch)
	if theirs := int(w.MaxInFlight); theirs > 0 && theirs <= c.maxCalls {
		c.maxCalls, c.maxInFlight = max(theirs-1, 1), theirs
	}
	c.table = newCallTable(c.maxInFlight)
	return c
}

// lackedFlags returns the flags that need a feature which a node does not have.
func lackedFlags(features []string) (lacks protocol.Flags) {
	if !slices.Contains(features, protocol.FeatureJSON) {
		lacks |= protocol.FlagJSON
	}
	if !slices.Contains(features, protocol.FeatureBundles) {
		lacks |= protocol.FlagBundle
	}
	return lacks
}

// limitOf returns a limit of Welcome; 0 says that the node has the protocol's default.
func limitOf(announced uint32, value int) int {
	if announced == 0 {
		return value
	}
	return int(announced)
}

// run starts the reader and the writer, on an event loop where there are loops. Both end when the
// connection breaks. number is that of its slot.
func (c *conn) run(wg *sync.WaitGroup, loops Loops, number int) {
	if loops != nil {
		wg.Add(1)
		if loops.Carry(c.nc, number, &loopCodec{codec: newCodec(c), done: wg.Done}) == nil {
			return
		}
		wg.Done()
	}
	wg.Add(2)
	go func() {
		defer wg.Done()
		defer c.rescue()
		c.fail(c.read())
	}()
	go func() {
		defer wg.Done()
		defer c.rescue()
		c.write()
	}()
}

// rescue breaks the connection over a panic of its reader or writer: what a node sends must not end
// the program that asked.
func (c *conn) rescue() {
	if p := recover(); p != nil {
		c.fail(malformed(fmt.Errorf("panic: %v\n%s", p, debug.Stack())))
	}
}

// submit hands the call over to the connection. Whatever becomes of it, done is signalled once,
// unless abandon takes the call back before that.
func (c *conn) submit(call *call) {
	now := time.Now()
	c.mu.Lock()
	c.accept(call, now)
	c.unlock()
	c.submitted()
}

// submitAll submits calls that come together.
func (c *conn) submitAll(calls []*call) {
	now := time.Now() // reading the clock for each took 5 % of BenchmarkPassingWithoutSockets
	c.mu.Lock()
	for _, call := range calls {
		c.accept(call, now)
	}
	c.unlock()
	c.submitted()
}

// submitted wakes who looks for overdue calls, where that sleeps.
func (c *conn) submitted() {
	if h := c.hedger; h != nil && h.asleep.Load() {
		h.rouse()
	}
}

// accept takes a call over, or ends it. The lock is held.
func (c *conn) accept(call *call, now time.Time) {
	switch {
	case c.err != nil:
		call.fail(StageWrite, c.err, true)
	case c.draining != nil:
		call.fail(StageCheck, c.draining, true)
	case c.waiting.empty() && c.hasRoom(call):
		c.send(call, now)
	default:
		c.waiting.push(call)
	}
}

// unlock wakes the writer if it has something new to do, and unlocks.
func (c *conn) unlock() {
	c.busy.Store(int32(c.table.queries() + c.waiting.length))
	wake := !c.awake && len(c.pending) > 0
	if wake {
		c.awake = true
	}
	if c.draining != nil && c.table.live == 0 && c.waiting.empty() {
		select {
		case <-c.empty:
		default:
			close(c.empty)
		}
	}
	c.mu.Unlock()
	if wake {
		c.wakeWriter()
	}
}

// hasRoom reports whether the call has room in flight and in the write buffer. The lock is held.
func (c *conn) hasRoom(call *call) bool {
	return c.table.queries() < c.maxCalls && (len(c.pending) == 0 || len(c.pending)+len(call.payload) <= maxPending)
}

// send appends the request to pending and puts the call in flight, or ends it. The lock is held.
func (c *conn) send(call *call, now time.Time) {
	if len(call.payload) > c.maxRequest {
		call.fail(StageCheck, tooLarge(len(call.payload), c.maxRequest), true)
		return
	}
	left, passed := call.remaining(now)
	if passed {
		call.fail(StagePool, context.DeadlineExceeded, true)
		return
	}
	var h protocol.RequestHeader // a literal would be copied, which waits until the last request is written
	h.Op, h.Flags, h.Deadline, h.Trace, h.MinIndex = call.op, call.flags, left, call.trace, call.index
	if call.user != "" && (c.audits || call.user == operation.ForwardedUser) && len(call.user) <= protocol.MaxUser {
		h.Flags, h.User = h.Flags|protocol.FlagUser, []byte(call.user)
	}
	h.ID = c.table.put(call)
	start := len(c.pending)
	frame := append(protocol.BeginRequest(c.pending, &h), call.payload...)
	if size := len(frame) - start - protocol.FramePrefix; size > c.maxRequest {
		c.table.undo(call)
		call.fail(StageCheck, tooLarge(size, c.maxRequest), true)
		return
	}
	c.pending = protocol.FinishFrame(frame, start)
	c.appended += uint64(len(frame) - start)
	call.end = c.appended
}

func tooLarge(size, limit int) error {
	return protocol.Errorf(protocol.CodeTooLarge, "request of %d bytes, the node accepts %d (MaxRequest of its Welcome); split it", size, limit)
}

// sendWaiting sends the calls that have waited, as far as there is room. The lock is held.
func (c *conn) sendWaiting() {
	for call := c.waiting.first; call != nil && c.hasRoom(call); call = c.waiting.first {
		c.waiting.remove(call)
		if c.node != nil && c.maxAge > 0 && c.node.client.now()-call.began > int64(c.maxAge) {
			call.fail(StageCheck, errNoRoom, true)
			continue
		}
		c.send(call, time.Now())
	}
}

// errNoRoom fails calls that have waited too long for room on a connection.
var errNoRoom = protocol.Errorf(protocol.CodeOverloaded, "too many requests are in flight to the nodes; try again later")

// wait returns when the call is done or ctx ended. The call is idle then.
func (c *conn) wait(ctx context.Context, call *call) {
	if ctx.Done() == nil {
		<-call.done
		return
	}
	select {
	case <-call.done:
	case <-ctx.Done():
		if c.abandon(call, ctx.Err()) {
			return
		}
		<-call.done // its reply is being copied: take it
	}
}

// abandon takes the call off the connection and ends it with err, in place of signalling done. It
// returns false when somebody else has taken the call and will signal.
func (c *conn) abandon(call *call, err error) bool {
	c.mu.Lock()
	defer c.unlock()
	if call.state == callIdle {
		return false
	}
	call.stage, call.unsent = c.remove(call)
	if call.err = c.late(err); call.parts != nil { // the node would go on sending
		c.abortAbandoned(time.Now())
	}
	return true
}

// late returns the error of a call that the connection did not answer in time: of a node that hangs
// it says so.
func (c *conn) late(err error) error {
	if c.hangs.Load() && errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w: %w", errHangs, err)
	}
	return err
}

// remove takes the call out of the queue or the table, where its entry stays taken. It returns the
// stage of the call, and whether its request certainly never left whole. The lock is held.
func (c *conn) remove(call *call) (stage Stage, unsent bool) {
	if call.state == callWaiting {
		c.waiting.remove(call)
		return StagePool, true
	}
	c.table.abandon(call)
	if call.end > c.written {
		return StageWrite, call.end > c.handed
	}
	return StageRead, false
}

// endCalls ends each call, waiting or in flight, for which why returns an error. The lock is held.
func (c *conn) endCalls(why func(*call) error) {
	end := func(call *call) {
		if err := why(call); err != nil {
			stage, unsent := c.remove(call)
			call.fail(stage, err, unsent)
		}
	}
	for call := c.waiting.first; call != nil; {
		next := call.next
		end(call)
		call = next
	}
	for i := range c.table.entries {
		if call := c.table.entries[i].call; call != nil {
			end(call)
		}
	}
}

// drain refuses new calls with cause; empty is closed when the present ones are done.
func (c *conn) drain(cause error) {
	c.down.Store(true)
	c.mu.Lock()
	if c.draining == nil {
		c.draining = cause
	}
	c.unlock()
}

// fail breaks the connection for cause and ends every call on it. Only the first cause counts.
func (c *conn) fail(cause error) {
	c.down.Store(true)
	c.mu.Lock()
	if c.err != nil {
		c.mu.Unlock()
		return
	}
	c.err = lostError(cause)
	c.endCalls(func(*call) error { return c.err })
	c.pending = nil
	c.unlock()
	close(c.lost)
	c.close()
}

// cause returns why the connection broke.
func (c *conn) cause() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}
