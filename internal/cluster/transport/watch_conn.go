package transport

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// watchConns are the connections that carry the watches of one node. One is dialed when all others
// are full, and closed with its last watch.
type watchConns struct {
	dialing chan struct{} // of capacity 1: held by the goroutine that dials

	mu  sync.Mutex
	all []*watchConn
}

// watchConn is a connection for watches only. It uses the socket, limits and writer of a conn, but
// not its table of calls: a watch has any number of responses, and is not in flight.
type watchConn struct {
	*conn
	event protocol.WatchEvent // into which its reader decodes

	// The lock of the node's watchConns guards these.
	subs   map[uint64]*subscription
	limit  int // of len(subs) for new ones
	lastID uint64
}

// errUnused closes a connection whose last watch has ended.
var errUnused = errors.New("the connection has no more watches")

// place gives a subscription its connection and request ID.
func (n *node) place(ctx context.Context, sub *subscription) error {
	set := &n.watches
	if set.place(sub, nil) {
		return nil
	}
	select {
	case set.dialing <- struct{}{}:
		defer func() { <-set.dialing }()
	case <-ctx.Done():
		return ended(ctx)
	}
	if set.place(sub, nil) {
		return nil
	}
	c, err := n.dial(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	// All of them may wait for their first page at once, and are in flight until then.
	w := &watchConn{conn: c, subs: map[uint64]*subscription{}, limit: c.maxCalls, lastID: helloID}
	if set.place(sub, w); !n.client.spawn(w.serve) {
		c.fail(ErrClosed)
		return ErrClosed
	}
	return nil
}

// place adds a subscription to a new connection, or if that is nil to one with room. It reports
// whether there was one.
func (w *watchConns) place(sub *subscription, c *watchConn) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if c != nil {
		w.all = append(w.all, c)
	} else if i := slices.IndexFunc(w.all, func(c *watchConn) bool { return len(c.subs) < c.limit && !c.down.Load() }); i >= 0 {
		c = w.all[i]
	} else {
		return false
	}
	c.lastID++
	sub.conn, sub.id, sub.shared = c, c.lastID, len(c.subs) > 0
	c.subs[sub.id] = sub
	return true
}

// drop removes a subscription and ends its watch at the node. Later responses to it are ignored.
func (w *watchConn) drop(sub *subscription) {
	set := &w.node.watches
	set.mu.Lock()
	delete(w.subs, sub.id)
	unused := len(w.subs) == 0
	if unused {
		set.all = slices.DeleteFunc(set.all, func(c *watchConn) bool { return c == w })
	} else {
		// Under the lock, so that the node frees the place before a new watch takes it.
		w.lastID++
		unwatch := protocol.Unwatch{ID: sub.id}
		_ = w.request(&protocol.RequestHeader{ID: w.lastID, Op: protocol.OpUnwatch}, unwatch.AppendTo(nil)) // it is not too large
	}
	set.mu.Unlock()
	if unused {
		w.fail(errUnused)
	}
}

// full notes that the node has rejected one of the subscriptions for lack of room.
func (w *watchConn) full() {
	set := &w.node.watches
	set.mu.Lock()
	defer set.mu.Unlock()
	w.limit = min(w.limit, len(w.subs)-1)
}

// retire sends new watches to other connections, because this one may be dead.
func (w *watchConn) retire() { w.down.Store(true) }

// request queues a request. If the connection is lost, its reader reports that.
func (w *watchConn) request(h *protocol.RequestHeader, payload []byte) error {
	frame := protocol.FinishFrame(append(protocol.BeginRequest(nil, h), payload...), 0)
	if size := len(frame) - protocol.FramePrefix; size > w.maxRequest {
		return tooLarge(size, w.maxRequest)
	}
	w.mu.Lock()
	defer w.unlock()
	if w.err == nil {
		w.pending = append(w.pending, frame...)
	}
	return nil
}

func (w *watchConn) fault(stage Stage, err error) *Error {
	return &Error{Op: protocol.OpWatch, Addr: w.addr, Stage: stage, Err: err}
}

// serve runs the connection until it breaks, and then ends its subscriptions.
func (w *watchConn) serve() {
	n := w.node
	defer context.AfterFunc(n.ctx, func() { w.fail(context.Cause(n.ctx)) })()
	n.client.wg.Go(w.write)
	served := make(chan struct{})
	defer close(served)
	n.client.wg.Go(func() {
		select {
		case <-n.removed:
			w.fail(errRemoved)
		case <-n.client.closing:
			w.fail(ErrClosed)
		case <-served:
		}
	})
	func() {
		defer w.rescue()
		w.fail(w.readEvents())
	}()
	cause := w.cause()
	n.watches.mu.Lock()
	defer n.watches.mu.Unlock()
	for _, sub := range w.subs { // place adds no more, since the connection is down
		sub.end(w.fault(StageRead, cause))
	}
}

// readEvents hands responses to their subscriptions, and never waits for a consumer. It returns why
// the connection broke.
func (w *watchConn) readEvents() error {
	in := bufio.NewReaderSize(w.nc, readChunk)
	var body bytes.Buffer
	for {
		size, err := w.readFrame(in, &body)
		if err != nil {
			return err
		}
		h, payload, err := protocol.DecodeReply(body.Bytes())
		if err != nil {
			return malformed(err)
		}
		if h.ID == 0 {
			return unasked(&arrival{header: h, payload: payload})
		}
		w.node.watches.mu.Lock()
		sub := w.subs[h.ID]
		w.node.watches.mu.Unlock()
		switch {
		case sub == nil && h.Code != protocol.CodeOK:
			w.retire() // if an UNWATCH has failed, its watch ends only with the connection
		case sub == nil:
		case size > w.maxReply:
			sub.end(w.fault(StageRead, w.errMaxReply(size)))
		default:
			sub.receive(&h, payload)
		}
	}
}

// readFrame reads the body of a frame and returns its size. Of one that exceeds MaxReply it keeps
// only the header.
func (w *watchConn) readFrame(in *bufio.Reader, body *bytes.Buffer) (size int, err error) {
	if body.Reset(); body.Cap() > keepBuffer {
		*body = bytes.Buffer{}
	}
	prefix, err := in.Peek(protocol.FramePrefix)
	if err != nil {
		return 0, readFault(err, len(prefix))
	}
	if size, err = protocol.FrameSize(prefix, math.MaxInt32); err != nil {
		return 0, malformed(err)
	}
	_, _ = in.Discard(protocol.FramePrefix) // they are buffered
	keep := size
	if size > w.maxReply {
		keep = headerMost
	}
	if _, err = io.CopyN(body, in, int64(keep)); err == nil {
		_, err = in.Discard(size - keep)
	}
	if err != nil {
		return 0, readFault(err, protocol.FramePrefix)
	}
	return size, nil
}
