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

// Prepared is a query or a screen that nodes keep. It is safe for concurrent use.
//
// A node keeps it for one connection. The first Execute over another connection, also one that was
// made anew, prepares the query there first; others that come over the same connection meanwhile
// wait for that, and calls of other queries do not.
type Prepared struct {
	c     *Client
	op    protocol.Op
	query []byte // encoded
	plain []byte // the same without the request for notices; nil = it has none
	ids   []string
	key   string // of the ring
	size  answerSize
	limit int

	columns int                 // of the answer
	needs   protocol.FeatureSet // of the fields that the query sets

	bindings sync.Map // *conn -> *binding

	mu     sync.Mutex // of making bindings, and of closing
	closed bool
}

// binding is a prepared query on one connection.
type binding struct {
	handle atomic.Uint64 // 0 = there is none yet, or never
	ready  chan struct{} // closed when it is known
	fault  *Error        // why there is none; set before ready is closed

	came, left atomic.Int32 // callers that have waited for it, and those that have given up
	closed     atomic.Bool
}

// Gone implements Requester.
func (b *binding) Gone() bool {
	left := b.left.Load()
	return b.closed.Load() || left > 0 && left == b.came.Load()
}

// Prepare prepares a query or a screen on one connection, so that an unanswerable one is refused
// here. protocol.Operation.Prepared says which kinds can be. The query is not kept, but the strings
// of its IDs are.
func (c *Client) Prepare(ctx context.Context, m protocol.Message, how CallOptions) (*Prepared, error) {
	p := &Prepared{c: c, op: protocol.PreparedOp(m)}
	o := p.op.Operation()
	if !o.Prepared {
		return nil, &Error{Op: protocol.OpPrepare, Stage: StageCheck, Unsent: true, Err: protocol.Errorf(protocol.CodeBadRequest,
			"a %T cannot be prepared; rankings, series, selections and screens can", m)}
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
		p.size, p.limit, p.columns = sizeOfPage, q.Limit, len(q.Columns)
	}
	if err := p.encode(m); err != nil {
		return nil, &Error{Op: protocol.OpPrepare, Stage: StageCheck, Unsent: true, Err: err}
	}
	ask := request{op: protocol.OpPrepare, class: p.class(&protocol.Change{}), key: p.key, prepared: p, how: how}
	if _, err := c.do(ctx, &ask); err != nil {
		_ = p.Close() // returns nil
		return nil, err
	}
	return p, nil
}

// Prepared returns a copy of what was prepared.
func (p *Prepared) Prepared() protocol.Message {
	q := protocol.NewPrepared(p.op)
	if q.Decode(p.query) != nil { // this client has encoded it
		return nil
	}
	return q
}

// Execute asks the query with a change, nil = as it was prepared, and fills r as Query does.
func (p *Prepared) Execute(ctx context.Context, change *protocol.Change, r *protocol.Result, how CallOptions) error {
	if change == nil {
		change = &noChange
	}
	return p.c.query(ctx, &request{op: protocol.OpExecute, class: p.class(change), key: p.key, ids: p.ids, prepared: p,
		change: change, how: how}, r)
}

var noChange protocol.Change

// Close lets the nodes forget the query, without waiting for them. Execute returns
// ErrPreparedClosed afterwards. Closing again does nothing. It returns nil.
func (p *Prepared) Close() error {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock() // from here on nobody binds it
	p.bindings.Range(func(key, value any) bool {
		c, b := key.(*conn), value.(*binding)
		p.bindings.Delete(c)
		b.closed.Store(true)
		p.c.spawn(func() { p.forget(c, b) }) // a client that closes has no connection to forget it on
		return true
	})
	return nil
}

// class returns the class of an execution.
func (p *Prepared) class(change *protocol.Change) connClass {
	return classOf(p.size.rows(change.Limit.Or(p.limit)), p.columns)
}

// handleOn returns the handle of the query on a connection, for a call that is about to use it.
func (p *Prepared) handleOn(ctx context.Context, call *call, c *conn) (handle uint64, fault *Error) {
	for {
		b, mine, err := p.bind(call, c)
		if err != nil {
			return 0, &Error{Op: call.op, Addr: c.addr, Stage: StageCheck, Err: err, Unsent: true}
		}
		if handle := b.handle.Load(); handle != 0 {
			return handle, nil
		}
		if fault := b.wait(ctx, call, c); fault != nil {
			return 0, fault
		}
		// A node may refuse one call and accept another, which asks for a newer state. So each call
		// takes a refusal for itself only.
		if mine && b.fault != nil {
			return 0, b.fault
		}
	}
}

// bound returns the handle of the query on a connection, 0 where it is not known yet.
func (p *Prepared) bound(c *conn) (handle uint64) {
	if b, ok := p.bindings.Load(c); ok {
		return b.(*binding).handle.Load()
	}
	return 0
}

// bind returns the binding to a connection; mine reports that it was made for this call.
func (p *Prepared) bind(call *call, c *conn) (b *binding, mine bool, err error) {
	if have, ok := p.bindings.Load(c); ok {
		return have.(*binding), false, nil
	}
	return p.bindAnew(call, c)
}

func (p *Prepared) bindAnew(call *call, c *conn) (_ *binding, mine bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, false, ErrPreparedClosed
	}
	if have, ok := p.bindings.Load(c); ok {
		return have.(*binding), false, nil
	}
	p.bindings.Range(func(key, _ any) bool { // those of lost connections
		select {
		case <-key.(*conn).lost:
			p.bindings.Delete(key)
		default:
		}
		return true
	})
	b := &binding{ready: make(chan struct{})}
	p.bindings.Store(c, b)
	flags, index, user := call.flags, call.index, call.user
	if !p.c.spawn(func() { p.prepare(c, b, flags, index, user) }) {
		p.bindings.Delete(c)
		return nil, false, ErrClosed
	}
	return b, true, nil
}

// prepare prepares the query on a connection, in a goroutine of its own and without a deadline: a
// caller who gives up must not leave a handle at the node that nobody knows.
func (p *Prepared) prepare(c *conn, b *binding, flags protocol.Flags, index uint64, user string) {
	defer close(b.ready)
	call := newCall(protocol.OpPrepare)
	defer call.release()
	call.flags, call.index, call.user, call.requester = flags&^protocol.FlagTrace, index, user, b
	m := protocol.Prepare{Op: p.op, Query: p.queryFor(c)}
	call.own(m.AppendTo(call.buf[:0]))
	c.submit(call)
	<-call.done
	var h protocol.Handle
	err := call.err
	fault := &Error{Op: call.op, Addr: c.addr, Stage: call.stage, Unsent: call.unsent}
	switch {
	case err != nil:
	case call.header.Code != protocol.CodeOK:
		fault.Stage, err = StageNode, serverError(call.header.Code, call.reply)
	default:
		if err = h.Decode(call.reply); err == nil && h.Number == 0 {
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

// wait returns nil when the outcome of a binding is known, or why the call does not wait for it.
func (b *binding) wait(ctx context.Context, call *call, c *conn) *Error {
	late := &Error{Op: protocol.OpPrepare, Addr: c.addr, Stage: StageRead}
	b.came.Add(1)
	var deadline, cut <-chan time.Time
	if call.swept { // no context ends it
		t := time.NewTimer(time.Until(call.deadline))
		defer t.Stop()
		deadline = t.C
	}
	if !call.cut.IsZero() { // another node is asked; this one may go on preparing the query
		t := time.NewTimer(min(time.Until(call.cut), hedgeUnknown))
		defer t.Stop()
		cut = t.C
	}
	select {
	case <-b.ready:
		return nil
	case <-ctx.Done():
		late.Err = c.late(ctx.Err())
	case <-deadline:
		late.Err = c.late(fmt.Errorf("no response in time: %w", context.DeadlineExceeded))
	case <-cut:
		late.Err = errSilent
		return late
	}
	b.left.Add(1)
	return late
}

// unbind notes that a node does not know a handle, so that the next call prepares the query again.
func (p *Prepared) unbind(c *conn, handle uint64) {
	if b, ok := p.bindings.Load(c); ok && b.(*binding).handle.Load() == handle {
		p.bindings.CompareAndDelete(c, b)
	}
}

// forget lets the node forget the query. A failure does not matter: the handle ends with its
// connection too.
func (p *Prepared) forget(c *conn, b *binding) {
	<-b.ready
	h := protocol.Handle{Number: b.handle.Load()}
	if h.Number == 0 {
		return
	}
	call := newCall(protocol.OpForget)
	defer call.release()
	call.own(h.AppendTo(call.buf[:0]))
	c.submit(call)
	<-call.done
}
