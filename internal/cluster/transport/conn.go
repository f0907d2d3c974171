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

// This file is the sending side of a connection. A submitted call is put in flight at once if there
// is room, which means a free entry in the call table and space in the write buffer. Otherwise the
// call waits in a queue. The writer sends the write buffer, and the reader completes each call when
// its response arrives. The package comment has a diagram.

// maxPending is the number of bytes that may wait for the writer before further calls must wait for
// room. A larger request is accepted when the write buffer is empty.
const maxPending = 1 << 20

// conn is a connection to a node that has completed its handshake. It multiplexes many calls. A
// broken conn is never repaired: the keeper of its slot replaces it.
type conn struct {
	addr string
	// node records the health that responses reveal. It may be nil.
	node *node
	// hedger is nil if the client has no other node.
	hedger *hedger
	// stall is how long the connection may be silent while requests are in flight. It is either
	// Timeouts.Stall or 0. With 0, the longer limit of an idle connection applies.
	stall time.Duration
	// pooled is set if the connection belongs to a connSet, and not to watches or a panel.
	pooled bool
	nc     net.Conn
	// loop is set if an event loop serves the connection instead of a reader and a writer
	// goroutine.
	loop LoopConn
	// maxRequest and maxReply limit the body of a request and of a response, in bytes.
	maxRequest int
	maxReply   int
	// maxCalls limits the callers' requests in flight.
	maxCalls int
	// maxAge is the age, counted from call.began, beyond which a queued call is failed instead of
	// sent. It is checked only when the call's turn comes, so it does not end the wait. With 0,
	// there is no limit.
	maxAge time.Duration
	// maxInFlight limits all requests in flight. If the node allows it, maxCalls is lower, to leave
	// room for a PING.
	maxInFlight int
	// audits is set if the node checks credentials and keeps an audit log.
	audits bool
	// toGateway is set if the peer is a gateway, whose responses may come from different nodes.
	toGateway bool
	// shown is the highest applied index that the peer has shown on this connection.
	shown atomic.Uint64
	// unsupportedFlags has the request flags that the node does not understand.
	unsupportedFlags protocol.Flags
	// epoch is the epoch of subject numbers that the node reported last, or 0 if it has no numbers.
	epoch atomic.Uint64

	// features has the features that the node agreed to in the handshake.
	features protocol.FeatureSet

	// wake wakes the writer goroutine. Its capacity is 1.
	wake chan struct{}
	// lost is closed when the connection breaks.
	lost chan struct{}
	// drained is closed when the connection is draining and its last call has ended.
	drained chan struct{}
	// reads counts the reads that returned data, so that the keeper can tell that the node is
	// alive.
	reads atomic.Uint64
	// busy is the number of queries in flight plus the waiting calls. Callers prefer the least busy
	// connection.
	busy atomic.Int32
	// down is set when the connection is broken or draining.
	down atomic.Bool
	// hangs is set while the node does not even respond to PING.
	hangs atomic.Bool

	// mu guards the fields of this group. Code that adds or removes calls releases it with
	// unlockAndWake.
	mu sync.Mutex
	// pending is the write buffer. It holds the request frames that the writer has not taken yet.
	pending []byte
	// These three counters follow the outgoing bytes on their way to the node. Comparing call.end
	// with them shows whether a failed request can have reached the node.
	//
	//   - appended counts the bytes that were ever added to the write buffer.
	//   - handed counts the bytes that the writer has taken from the buffer. After a failed write,
	//     it counts only the bytes that were sent.
	//   - written counts the bytes that the operating system has accepted.
	appended uint64
	handed   uint64
	written  uint64
	// awake is set while the writer needs no wake-up to notice new data in pending.
	awake   bool
	table   callTable
	waiting callQueue
	// draining, once set, is the error with which new calls are rejected.
	draining error
	// err is nil until the connection breaks.
	err error

	// liveness is used only by the keeper.
	liveness liveness
	// Only the reader uses the remaining fields. wakers are woken after the current batch of
	// responses.
	wakers []Waker
	// repliedCalls is the reusable argument of ReplyHandler.Replied.
	repliedCalls []*AsyncCall
	// payloadKept is set when AsyncCall.KeepPayload has taken over the reader's buffer.
	payloadKept bool
}

// newConn wraps a socket whose handshake returned w. The caller must call run.
func newConn(addr string, nc net.Conn, w *protocol.Welcome, o *Options) *conn {
	c := &conn{
		addr: addr, nc: nc,
		maxRequest:       limitOrDefault(w.MaxRequest, protocol.DefaultMaxRequest),
		maxReply:         o.Pool.MaxReply,
		maxCalls:         o.Pool.MaxInFlight,
		maxInFlight:      o.Pool.MaxInFlight + 1,
		maxAge:           o.MaxQueueAge,
		audits:           slices.Contains(w.Features, protocol.FeatureCredentials),
		toGateway:        w.Role == roleGateway,
		features:         protocol.FeatureSetOf(w.Features...),
		unsupportedFlags: lackedFlags(w.Features),
		wake:             make(chan struct{}, 1),
		lost:             make(chan struct{}),
		drained:          make(chan struct{}),
	}
	c.epoch.Store(w.Epoch)
	if nodeLimit := int(w.MaxInFlight); nodeLimit > 0 && nodeLimit <= c.maxCalls {
		c.maxCalls = max(nodeLimit-1, 1)
		c.maxInFlight = nodeLimit
	}
	c.table = newCallTable(c.maxInFlight)
	return c
}

// lackedFlags returns the request flags that a node with the given features does not understand.
func lackedFlags(features []string) (lacks protocol.Flags) {
	if !slices.Contains(features, protocol.FeatureJSON) {
		lacks |= protocol.FlagJSON
	}
	if !slices.Contains(features, protocol.FeatureBundles) {
		lacks |= protocol.FlagBundle
	}
	return lacks
}

// limitOrDefault returns a limit that a node announced in its Welcome, or defaultLimit if it
// announced 0.
func limitOrDefault(announced uint32, defaultLimit int) int {
	if announced == 0 {
		return defaultLimit
	}
	return int(announced)
}

// run hands the connection to an event loop. If there are no loops, or they cannot take it, run
// starts a reader and a writer goroutine. wg counts them until the connection breaks. slotNumber
// selects the loop.
func (c *conn) run(wg *sync.WaitGroup, loops Loops, slotNumber int) {
	if loops != nil {
		wg.Add(1)
		handler := &loopCodec{codec: newCodec(c), done: wg.Done}
		if err := loops.Carry(c.nc, slotNumber, handler); err == nil {
			return
		}
		wg.Done()
	}
	wg.Add(2)
	go func() {
		defer wg.Done()
		defer c.failOnPanic()
		c.fail(c.read())
	}()
	go func() {
		defer wg.Done()
		defer c.failOnPanic()
		c.write()
	}()
}

// failOnPanic turns a panic of the reader or writer into a broken connection, so that nothing that
// a node sends can crash the program. It must be deferred.
func (c *conn) failOnPanic() {
	if p := recover(); p != nil {
		c.fail(malformed(fmt.Errorf("panic: %v\n%s", p, debug.Stack())))
	}
}

// submit hands the call over to the connection. The outcome is delivered exactly once, unless
// abandon takes the call back first. It goes to call.async if that is set, and otherwise call.done
// is signaled.
func (c *conn) submit(call *call) {
	now := time.Now()
	c.mu.Lock()
	c.accept(call, now)
	c.unlockAndWake()
	c.wakeHedger()
}

// submitAll submits several calls under one acquisition of the lock.
func (c *conn) submitAll(calls []*call) {
	now := time.Now() // Reading the clock for each call would be a measurable cost.
	c.mu.Lock()
	for _, call := range calls {
		c.accept(call, now)
	}
	c.unlockAndWake()
	c.wakeHedger()
}

// wakeHedger wakes the hedger if it is asleep, because there is now a call that may become overdue.
func (c *conn) wakeHedger() {
	if h := c.hedger; h != nil && h.asleep.Load() {
		h.wakeUp()
	}
}

// accept sends the call, queues it until there is room, or fails it. c.mu must be held.
func (c *conn) accept(call *call, now time.Time) {
	switch {
	case c.err != nil:
		call.fail(StageWrite, c.err, certainlyUnsent)
	case c.draining != nil:
		call.fail(StageCheck, c.draining, certainlyUnsent)
	case c.waiting.empty() && c.hasRoom(call):
		c.send(call, now)
	default:
		c.waiting.push(call)
	}
}

// unlockAndWake updates c.busy, closes c.drained if a drain is complete, and releases c.mu. It then
// wakes the writer if there is new data to write.
func (c *conn) unlockAndWake() {
	c.busy.Store(int32(c.table.queries() + c.waiting.length))
	wake := !c.awake && len(c.pending) > 0
	if wake {
		c.awake = true
	}
	if c.draining != nil && c.table.live == 0 && c.waiting.empty() {
		select {
		case <-c.drained:
		default:
			close(c.drained)
		}
	}
	c.mu.Unlock()
	if wake {
		c.wakeWriter()
	}
}

// hasRoom reports whether the call fits both the limit of requests in flight and the write buffer.
// c.mu must be held.
func (c *conn) hasRoom(call *call) bool {
	return c.table.queries() < c.maxCalls && (len(c.pending) == 0 || len(c.pending)+len(call.payload) <= maxPending)
}

// send appends the call's request to the write buffer and puts the call in flight. It fails a call
// that is too large or has expired. c.mu must be held.
func (c *conn) send(call *call, now time.Time) {
	if len(call.payload) > c.maxRequest {
		call.fail(StageCheck, tooLarge(len(call.payload), c.maxRequest), certainlyUnsent)
		return
	}
	remainingMillis, expired := call.remaining(now)
	if expired {
		call.fail(StagePool, context.DeadlineExceeded, certainlyUnsent)
		return
	}
	// The header is filled in place. A struct literal would be built and then copied, and that copy
	// stalls until the CPU has finished storing the previous request.
	var h protocol.RequestHeader
	h.Op = call.op
	h.Flags = call.flags
	h.Deadline = remainingMillis
	h.Trace = call.trace
	h.MinIndex = call.minIndex
	// The applied index of a node never falls, so a request need not demand an index that the node
	// has shown. A node reads requests without flags faster, and accepts only those in bundles. An
	// index that the caller has named is otherwise passed on as it is.
	call.indexShown = call.minIndex <= c.shown.Load()
	if call.indexShown && !c.toGateway && (call.askedIndex == 0 || call.flags&protocol.FlagBundle != 0) {
		h.Flags &^= protocol.FlagAtLeast
	}
	// Only a node with an audit log needs the user's name. ForwardedUser is not a name, but marks a
	// read that one node forwards to another, so it is always sent.
	if call.user != "" && (c.audits || call.user == operation.ForwardedUser) && len(call.user) <= protocol.MaxUser {
		h.Flags |= protocol.FlagUser
		h.User = []byte(call.user)
	}
	h.ID = c.table.put(call)
	start := len(c.pending)
	frame := append(protocol.BeginRequest(c.pending, &h), call.payload...)
	if size := len(frame) - start - protocol.FramePrefix; size > c.maxRequest {
		c.table.undo(call)
		call.fail(StageCheck, tooLarge(size, c.maxRequest), certainlyUnsent)
		return
	}
	c.pending = protocol.FinishFrame(frame, start)
	c.appended += uint64(len(frame) - start)
	call.end = c.appended
}

func tooLarge(size, limit int) error {
	return protocol.Errorf(protocol.CodeTooLarge,
		"request of %d bytes, the node accepts %d (MaxRequest of its Welcome); split it", size, limit)
}

// sendWaiting sends waiting calls in order while there is room. It fails those that have waited
// longer than maxAge. c.mu must be held.
func (c *conn) sendWaiting() {
	for call := c.waiting.first; call != nil && c.hasRoom(call); call = c.waiting.first {
		c.waiting.remove(call)
		if c.node != nil && c.maxAge > 0 && c.node.client.now()-call.began > int64(c.maxAge) {
			call.fail(StageCheck, errNoRoom, certainlyUnsent)
			continue
		}
		c.send(call, time.Now())
	}
}

// errNoRoom fails calls that have waited too long for room on a connection.
var errNoRoom = protocol.Errorf(protocol.CodeOverloaded, "too many requests are in flight to the nodes; try again later")

// wait blocks until the call is done or ctx ends. Afterwards the call belongs to its caller again.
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
		<-call.done // The reader is already delivering the response, so use it.
	}
}

// abandon takes the call back from the connection and sets its error, without signaling done. It
// returns false if another goroutine has already taken the call and will signal done.
func (c *conn) abandon(call *call, err error) bool {
	c.mu.Lock()
	defer c.unlockAndWake()
	if call.state == callIdle {
		return false
	}
	call.stage, call.unsent = c.remove(call)
	call.err = c.explainTimeout(err)
	if call.parts != nil { // Without an ABORT, the node would keep sending responses.
		c.abortAbandoned(time.Now())
	}
	return true
}

// explainTimeout adds errHangs to a timeout if the node is known to hang. It returns any other
// error unchanged.
func (c *conn) explainTimeout(err error) error {
	if c.hangs.Load() && errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w: %w", errHangs, err)
	}
	return err
}

// remove takes the call out of the wait queue or the call table. Its table entry stays reserved
// until the response arrives. remove returns the stage that the call had reached, and whether the
// request is certain not to have been sent completely. c.mu must be held.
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

// endCalls fails each waiting or in-flight call for which errorFor returns an error. c.mu must be
// held.
func (c *conn) endCalls(errorFor func(*call) error) {
	end := func(call *call) {
		if err := errorFor(call); err != nil {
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

// drain makes the connection reject new calls with cause. c.drained is closed when the current
// calls have ended.
func (c *conn) drain(cause error) {
	c.down.Store(true)
	c.mu.Lock()
	if c.draining == nil {
		c.draining = cause
	}
	c.unlockAndWake()
}

// fail closes the connection and fails every call on it with cause. If it is called repeatedly, the
// first cause is kept.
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
	c.unlockAndWake()
	close(c.lost)
	c.close()
}

// cause returns why the connection broke.
func (c *conn) cause() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}
