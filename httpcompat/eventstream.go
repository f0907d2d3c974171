package httpcompat

import (
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
)

const (
	// retryField makes an EventSource reconnect after a second.
	retryField = "retry: 1000\n\n"
	// drainWrite is how long a drain waits for a client to take the rest of its stream.
	drainWrite = time.Second
)

// eventBuffers has the *[]byte in which streams assemble events, so that an idle stream holds none.
var eventBuffers = sync.Pool{New: func() any { return new([]byte) }}

// eventStream is the body of one or more watches. It takes the next event only when the client has
// taken the last one, so events coalesce while a write blocks.
type eventStream struct {
	h         *Handler
	conn      *conn          // nil = deadlines are not ours
	user      *auth.User     // nil = the server has no users
	watches   []*streamWatch // that are open
	turn      int
	ready     chan struct{} // one of them may have an event
	v2        bool
	heartbeat time.Duration
	index     uint64  // the highest of all events
	text      []byte  // that was not taken yet
	buffer    *[]byte // of eventBuffers, from which text was taken; nil = none
	over      bool    // text ends the stream

	deadline sync.Mutex // a write must not extend the deadline that a drain has set
}

// streamWatch is one watch of a stream.
type streamWatch struct {
	id      string
	request watch.Request
	watcher *watch.Watcher
	first   watch.Update // until it is sent
	err     error        // why it did not open
}

func (s *streamWatch) next() (u watch.Update, err error) {
	if u, s.first = s.first, u; u.Event != nil || s.err != nil {
		return u, s.err
	}
	return s.watcher.Next()
}

func (s *streamWatch) close() {
	if s.watcher != nil {
		s.watcher.Close()
	}
}

// prepareStreams sets up what ends the streams of a new handler: a drain, and a revoked user.
func (h *Handler) prepareStreams() {
	h.streams, h.endStreams = context.WithCancel(context.Background())
	if guard := h.options.Guard; guard != nil {
		guard.OnChange(h.usersChanged.Notify)
	}
}

// advance waits for the next event and appends it.
func (e *eventStream) advance() {
	for len(e.text) == 0 {
		var usersChanged <-chan struct{}
		if e.user != nil {
			usersChanged = e.h.usersChanged.Changed()
		}
		switch {
		case e.user != nil && e.user.Revoked():
			e.end(auth.ErrRevoked)
		case e.h.streams.Err() != nil:
			e.end(watch.ErrClosed)
		case !e.collect():
			e.releaseText()
			select {
			case <-e.ready:
			case <-usersChanged:
			case <-e.h.streams.Done():
			}
		}
	}
}

// collect appends the events that are due, up to a piece, and reports whether there were any. The
// watches take turns.
func (e *eventStream) collect() bool {
	if e.text == nil {
		e.buffer = eventBuffers.Get().(*[]byte)
		e.text = *e.buffer
	}
	for left := len(e.watches); left > 0 && len(e.text) < pieceBytes && !e.over; left-- {
		w := e.watches[e.turn%len(e.watches)]
		switch u, err := w.next(); {
		case err != nil:
			w.close()
			e.turn %= len(e.watches)
			e.watches = slices.Delete(e.watches, e.turn, e.turn+1)
			e.fail(w, err)
			continue
		case u.Event == nil:
		case e.v2:
			e.appendV2(w, u)
		default:
			e.appendV1(u)
		}
		e.turn++
	}
	return len(e.text) > 0
}

// releaseText gives up the memory of an empty text.
func (e *eventStream) releaseText() {
	if e.buffer != nil && cap(e.text) <= 2*pieceBytes {
		*e.buffer = e.text
		eventBuffers.Put(e.buffer)
	}
	e.text, e.buffer = nil, nil
}

// SupportsBodyWriteTo implements fasthttp.BodyWriterTo.
func (e *eventStream) SupportsBodyWriteTo() bool { return true }

// WriteTo writes events until the watch ends. A client that has gone is noticed at the next write,
// which a heartbeat guarantees.
func (e *eventStream) WriteTo(w io.Writer) (n int64, err error) {
	defer context.AfterFunc(e.h.streams, func() { _ = e.setDeadline() })() // the write fails too
	defer e.conn.holdPiece(0)
	for {
		e.conn.holdPiece(len(e.text))
		for rest := e.text; len(rest) > 0; {
			if err := e.setDeadline(); err != nil {
				return n, err
			}
			wrote, err := w.Write(rest[:min(len(rest), pieceBytes)])
			if n, rest = n+int64(wrote), rest[wrote:]; err != nil {
				return n, err
			}
		}
		if e.over {
			return n, nil
		}
		e.conn.holdPiece(0)
		e.text = e.text[:0]
		e.advance()
	}
}

// setDeadline bounds the next write, or the one in progress.
func (e *eventStream) setDeadline() error {
	if e.conn == nil {
		return nil
	}
	e.deadline.Lock()
	defer e.deadline.Unlock()
	limit := e.h.options.WriteTimeout
	if e.h.streams.Err() != nil {
		limit = min(limit, drainWrite)
	}
	return e.conn.SetWriteDeadline(time.Now().Add(limit))
}

// Read is for servers that do not call WriteTo.
func (e *eventStream) Read(b []byte) (n int, err error) {
	if len(e.text) == 0 && e.over {
		return 0, io.EOF
	}
	e.advance()
	n = copy(b, e.text)
	e.text = e.text[n:]
	return n, nil
}

// Close ends the watches.
func (e *eventStream) Close() error {
	for _, w := range e.watches {
		w.close()
	}
	return nil
}
