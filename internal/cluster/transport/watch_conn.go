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

// watchConns holds the connections that carry the watches of one node. A new connection is dialed
// when all others are full, and a connection is closed when its last watch ends.
type watchConns struct {
	// dialing is a semaphore of capacity 1, so that only one goroutine dials at a time.
	dialing chan struct{}

	mu  sync.Mutex
	all []*watchConn
}

// watchConn is a connection that carries only watches. It uses the socket, limits and writer of a
// conn, but not its call table, because a watch has any number of responses.
type watchConn struct {
	*conn
	// event is the reader's reusable buffer for decoding.
	event protocol.WatchEvent

	// The lock of the node's watchConns guards the remaining fields.

	// subs holds the subscriptions by request ID.
	subs map[uint64]*subscription
	// limit is the number of subscriptions at which the connection accepts no more.
	limit  int
	lastID uint64
}

// errUnused closes a connection whose last watch has ended.
var errUnused = errors.New("the connection has no more watches")

// placeSubscription assigns a connection and a request ID to a subscription. It dials if no
// connection has room.
func (n *node) placeSubscription(ctx context.Context, sub *subscription) error {
	set := &n.watches
	if set.tryAdd(sub, nil) {
		return nil
	}
	select {
	case set.dialing <- struct{}{}:
		defer func() { <-set.dialing }()
	case <-ctx.Done():
		return connectContextError(ctx)
	}
	// Another goroutine may have dialed in the meantime.
	if set.tryAdd(sub, nil) {
		return nil
	}
	c, err := n.dial(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	// The node counts a watch as a request in flight until it has sent the first page, and all
	// watches may wait for that page at the same time. The limit of calls in flight therefore
	// limits the subscriptions too.
	w := &watchConn{conn: c, subs: map[uint64]*subscription{}, limit: c.maxCalls, lastID: helloID}
	set.tryAdd(sub, w) // This always succeeds with a new connection.
	started := n.client.spawn(w.serve)
	if !started {
		c.fail(ErrClosed)
		return ErrClosed
	}
	return nil
}

// tryAdd adds a subscription to the new connection c, which it also registers. If c is nil, it uses
// an existing connection with room, and returns false if there is none.
func (w *watchConns) tryAdd(sub *subscription, c *watchConn) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if c != nil {
		w.all = append(w.all, c)
	} else {
		i := slices.IndexFunc(w.all, func(c *watchConn) bool { return len(c.subs) < c.limit && !c.down.Load() })
		if i < 0 {
			return false
		}
		c = w.all[i]
	}
	c.lastID++
	sub.conn, sub.id = c, c.lastID
	sub.shared = len(c.subs) > 0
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
		// Queue the UNWATCH under the lock, so that the node receives it before a new WATCH that
		// takes the free place.
		w.lastID++
		unwatch := protocol.Unwatch{ID: sub.id}
		header := protocol.RequestHeader{ID: w.lastID, Op: protocol.OpUnwatch}
		_ = w.enqueue(&header, unwatch.AppendTo(nil)) // Only an oversized request fails, and this request is tiny.
	}
	set.mu.Unlock()
	if unused {
		w.fail(errUnused)
	}
}

// markFull lowers the connection's limit after the node has rejected one of its subscriptions for
// lack of room.
func (w *watchConn) markFull() {
	set := &w.node.watches
	set.mu.Lock()
	defer set.mu.Unlock()
	// w.subs still includes the rejected subscription, which must not count.
	w.limit = min(w.limit, len(w.subs)-1)
}

// retire sends new watches to other connections, because this one may be dead.
func (w *watchConn) retire() { w.down.Store(true) }

// enqueue adds a request to the write buffer. It fails only if the request is too large. A lost
// connection is reported by the reader instead.
func (w *watchConn) enqueue(h *protocol.RequestHeader, payload []byte) error {
	frame := protocol.FinishFrame(append(protocol.BeginRequest(nil, h), payload...), 0)
	if size := len(frame) - protocol.FramePrefix; size > w.maxRequest {
		return tooLarge(size, w.maxRequest)
	}
	w.mu.Lock()
	defer w.unlockAndWake()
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
	stop := context.AfterFunc(n.ctx, func() { w.fail(context.Cause(n.ctx)) })
	defer stop()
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
		defer w.failOnPanic()
		w.fail(w.readEvents())
	}()
	cause := w.cause()
	n.watches.mu.Lock()
	defer n.watches.mu.Unlock()
	// The connection is down, so tryAdd cannot add a subscription that this loop would miss.
	for _, sub := range w.subs {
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
			// No request has the ID 0. The node uses it to say why it closes the connection.
			return unasked(&arrival{header: h, payload: payload})
		}
		w.node.watches.mu.Lock()
		sub := w.subs[h.ID]
		w.node.watches.mu.Unlock()
		switch {
		case sub == nil && h.Code != protocol.CodeOK:
			w.retire() // An UNWATCH may have failed. Its watch then ends only when the connection closes.
		case sub == nil: // The response belongs to an UNWATCH or to a dropped subscription.
		case size > w.maxReply:
			sub.end(w.fault(StageRead, w.errMaxReply(size)))
		default:
			sub.receive(&h, payload)
		}
	}
}

// readFrame reads the next frame's body and returns its size. If the size exceeds MaxReply, it
// keeps only the header and discards the rest.
func (w *watchConn) readFrame(in *bufio.Reader, body *bytes.Buffer) (size int, err error) {
	body.Reset()
	if body.Cap() > keepBuffer {
		*body = bytes.Buffer{}
	}
	prefix, err := in.Peek(protocol.FramePrefix)
	if err != nil {
		return 0, readFault(err, len(prefix))
	}
	size, err = protocol.FrameSize(prefix, math.MaxInt32)
	if err != nil {
		return 0, malformed(err)
	}
	_, _ = in.Discard(protocol.FramePrefix) // This cannot fail, because Peek has buffered the bytes.
	keep := size
	if size > w.maxReply {
		keep = maxHeader
	}
	_, err = io.CopyN(body, in, int64(keep))
	if err == nil {
		_, err = in.Discard(size - keep)
	}
	if err != nil {
		// The second argument is the number of bytes known to have arrived. It is positive, so an
		// end of the stream is reported as a truncated response.
		return 0, readFault(err, protocol.FramePrefix)
	}
	return size, nil
}
