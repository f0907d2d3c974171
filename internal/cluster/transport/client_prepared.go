package transport

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Prepared is a query or screen that nodes store, so that an execution only sends a handle and what
// has changed. It is safe for concurrent use.
//
// A handle is valid on one connection. The first execution on any other connection, including a
// reconnected one, prepares the query there first. Concurrent executions of the query on that
// connection wait for the handle. Other requests are not delayed.
type Prepared struct {
	client *Client
	op     protocol.Op
	// query is the encoded query or screen.
	query []byte
	// ids are the column names of the response.
	ids []string
	// key selects the node on the hash ring. It is empty if any node can serve the query.
	key string
	// size, limit and columns estimate the size of a response, which selects the connection class.
	size  responseSize
	limit int

	columns int
	// needs has the features that a node must support to decode the query.
	needs protocol.FeatureSet

	// bindings maps each *conn to the query's *binding on that connection.
	bindings sync.Map

	// mu guards closed, and serializes the creation of bindings.
	mu     sync.Mutex
	closed bool
}

// binding is the state of a prepared query on one connection.
type binding struct {
	// handle is 0 until PREPARE has succeeded.
	handle atomic.Uint64
	// ready is closed when PREPARE has succeeded or failed.
	ready chan struct{}
	// fault is the error of a failed PREPARE. It is set before ready is closed.
	fault *Error

	// waiters counts the callers that have begun to wait for ready, and gaveUp counts those that
	// timed out or were canceled.
	waiters, gaveUp atomic.Int32
	closed          atomic.Bool
}

// Gone implements Requester. The PREPARE is no longer needed once the query is closed or every
// waiter has given up.
func (b *binding) Gone() bool {
	gaveUp := b.gaveUp.Load()
	return b.closed.Load() || (gaveUp > 0 && gaveUp == b.waiters.Load())
}

// Prepare prepares a query or screen on one connection right away, so that an invalid query fails
// here and not at its first execution. protocol.Operation.Prepared says which operations can be
// prepared. Prepare does not retain m, but it retains the strings of m's IDs.
func (c *Client) Prepare(ctx context.Context, m protocol.Message, opts CallOptions) (*Prepared, error) {
	p := &Prepared{client: c, op: protocol.PreparedOp(m)}
	o := p.op.Operation()
	if !o.Prepared {
		err := protocol.Errorf(protocol.CodeBadRequest, "a %T cannot be prepared; rankings, series, selections and screens can", m)
		return nil, &Error{Op: protocol.OpPrepare, Stage: StageCheck, Unsent: true, Err: err}
	}
	switch q := m.(type) {
	case protocol.Query:
		if o.Route == protocol.RouteRing {
			p.key = strings.Clone(firstSubject(q.Scope()))
		}
		p.size, p.limit = sizeOf(q)
		p.ids = appendColumns(nil, columnsOf(q))
		p.columns = len(p.ids)
	case *protocol.Screen:
		p.size, p.limit = sizeOfPage, q.Limit
		p.columns = len(q.Columns)
	}
	p.query = m.AppendTo(nil)
	p.needs = p.op.RequestFeatures(m)
	req := request{op: protocol.OpPrepare, class: p.class(&protocol.Change{}), key: p.key, prepared: p, opts: opts}
	if _, err := c.do(ctx, &req); err != nil {
		_ = p.Close() // Close always returns nil.
		return nil, err
	}
	return p, nil
}

// Prepared returns a copy of the query or screen.
func (p *Prepared) Prepared() protocol.Message {
	q := protocol.NewPrepared(p.op)
	if q.Decode(p.query) != nil { // This cannot fail, because Prepare encoded the query.
		return nil
	}
	return q
}

// Execute runs the query with the given change, and fills r as Client.Query does. A nil change runs
// the query as it was prepared.
func (p *Prepared) Execute(ctx context.Context, change *protocol.Change, r *protocol.Result, opts CallOptions) error {
	if change == nil {
		change = &noChange
	}
	req := request{op: protocol.OpExecute, class: p.class(change), key: p.key, ids: p.ids, prepared: p, change: change, opts: opts}
	return p.client.query(ctx, &req, r)
}

var noChange protocol.Change

// Close tells the nodes to release the query, without waiting for them. Later executions return
// ErrPreparedClosed. Close may be called repeatedly, and always returns nil.
func (p *Prepared) Close() error {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	// No binding can be added from here on, so the loop sees all of them.
	p.bindings.Range(func(key, value any) bool {
		c, b := key.(*conn), value.(*binding)
		p.bindings.Delete(c)
		b.closed.Store(true)
		// If spawn fails, the client is closing, and the handle ends with its connection.
		p.client.spawn(func() { p.forget(c, b) })
		return true
	})
	return nil
}

// class returns the connection class for an execution with the given change.
func (p *Prepared) class(change *protocol.Change) connClass {
	return classOf(p.size.rows(change.Limit.Or(p.limit)), p.columns)
}

// handleOn returns the query's handle on a connection. If the query is not prepared there yet,
// handleOn prepares it and waits.
func (p *Prepared) handleOn(ctx context.Context, call *call, c *conn) (handle uint64, fault *Error) {
	for {
		b, created, err := p.bind(call, c)
		if err != nil {
			return 0, &Error{Op: call.op, Addr: c.addr, Stage: StageCheck, Err: err, Unsent: true}
		}
		if handle := b.handle.Load(); handle != 0 {
			return handle, nil
		}
		if fault := b.wait(ctx, call, c); fault != nil {
			return 0, fault
		}
		// A node may reject the PREPARE of one call and accept that of another call, which demands
		// a newer index. So only the call that created the binding returns its error. The other
		// calls try again.
		if created && b.fault != nil {
			return 0, b.fault
		}
	}
}

// knownHandle returns the query's handle on a connection without waiting, or 0 if there is no
// handle yet.
func (p *Prepared) knownHandle(c *conn) (handle uint64) {
	if b, ok := p.bindings.Load(c); ok {
		return b.(*binding).handle.Load()
	}
	return 0
}

// bind returns the query's binding on a connection, and reports whether it had to create the
// binding.
func (p *Prepared) bind(call *call, c *conn) (b *binding, created bool, err error) {
	if existing, ok := p.bindings.Load(c); ok {
		return existing.(*binding), false, nil
	}
	return p.bindSlow(call, c)
}

// bindSlow is the slow path of bind. It creates the binding and starts the PREPARE, unless another
// goroutine just has.
func (p *Prepared) bindSlow(call *call, c *conn) (_ *binding, created bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, false, ErrPreparedClosed
	}
	if existing, ok := p.bindings.Load(c); ok {
		return existing.(*binding), false, nil
	}
	// Drop the bindings of lost connections, which would otherwise accumulate.
	p.bindings.Range(func(key, _ any) bool {
		select {
		case <-key.(*conn).lost:
			p.bindings.Delete(key)
		default:
		}
		return true
	})
	b := &binding{ready: make(chan struct{})}
	p.bindings.Store(c, b)
	flags, index, user := call.flags, call.minIndex, call.user
	if !p.client.spawn(func() { p.prepare(c, b, flags, index, user) }) {
		p.bindings.Delete(c)
		return nil, false, ErrClosed
	}
	return b, true, nil
}

// prepare sends PREPARE on a connection, and stores the outcome in b. It runs in its own goroutine
// and has no deadline. Otherwise a caller that gives up could leave a handle on the node that the
// client never releases.
func (p *Prepared) prepare(c *conn, b *binding, flags protocol.Flags, index uint64, user string) {
	defer close(b.ready)
	call := newCall(protocol.OpPrepare)
	defer call.release()
	call.flags = flags &^ protocol.FlagTrace
	call.minIndex = index
	call.user = user
	call.requester = b
	m := protocol.Prepare{Op: p.op, Query: p.query}
	payload, err := payloadFor(c, protocol.OpPrepare, p.needs, m.AppendTo(call.buf[:0]))
	if err == nil {
		call.setPayload(payload)
		c.submit(call)
		<-call.done
	} else {
		call.stage, call.err, call.unsent = StageCheck, err, true
	}
	var h protocol.Handle
	err = call.err
	fault := &Error{Op: call.op, Addr: c.addr, Stage: call.stage, Unsent: call.unsent}
	switch {
	case err != nil: // No response arrived.
	case call.header.Code != protocol.CodeOK:
		fault.Stage, err = StageNode, serverError(call.header.Code, call.reply)
	default:
		err = h.Decode(call.reply)
		if err == nil && h.Number == 0 {
			err = errors.New("handle 0")
		}
		if err != nil {
			fault.Stage, err = StageRead, malformed(err)
			c.fail(err)
		}
	}
	if err != nil {
		fault.Err = err
		b.fault = fault
		p.bindings.CompareAndDelete(c, b)
		return
	}
	b.handle.Store(h.Number)
}

// wait returns nil once the PREPARE has succeeded or failed. It returns an error if the call must
// stop waiting first.
func (b *binding) wait(ctx context.Context, call *call, c *conn) *Error {
	fault := &Error{Op: protocol.OpPrepare, Addr: c.addr, Stage: StageRead}
	b.waiters.Add(1)
	var deadline, attemptDeadline <-chan time.Time
	if call.sweptAtDeadline { // The context does not enforce this deadline.
		t := time.NewTimer(time.Until(call.deadline))
		defer t.Stop()
		deadline = t.C
	}
	// If another node can serve the call, wait only briefly. That does not count as giving up, so
	// this node goes on preparing the query for later calls.
	if !call.attemptDeadline.IsZero() {
		t := time.NewTimer(min(time.Until(call.attemptDeadline), initialHedgeDelay))
		defer t.Stop()
		attemptDeadline = t.C
	}
	select {
	case <-b.ready:
		return nil
	case <-ctx.Done():
		fault.Err = c.explainTimeout(ctx.Err())
	case <-deadline:
		fault.Err = c.explainTimeout(fmt.Errorf("no response in time: %w", context.DeadlineExceeded))
	case <-attemptDeadline:
		fault.Err = errSilent
		return fault
	}
	b.gaveUp.Add(1)
	return fault
}

// unbind drops a handle that the node no longer knows, so that the next call prepares the query
// again.
func (p *Prepared) unbind(c *conn, handle uint64) {
	if b, ok := p.bindings.Load(c); ok && b.(*binding).handle.Load() == handle {
		p.bindings.CompareAndDelete(c, b)
	}
}

// forget sends FORGET to release the handle on the node. A failure is ignored, because the node
// also releases the handle when the connection closes.
func (p *Prepared) forget(c *conn, b *binding) {
	<-b.ready
	h := protocol.Handle{Number: b.handle.Load()}
	if h.Number == 0 {
		return
	}
	call := newCall(protocol.OpForget)
	defer call.release()
	call.setPayload(h.AppendTo(call.buf[:0]))
	c.submit(call)
	<-call.done
}
