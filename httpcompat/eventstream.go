package httpcompat

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// retryField makes an EventSource reconnect after a second.
const retryField = "retry: 1000\n\n"

// emptyComment is ignored by every reader of Server-Sent Events.
const emptyComment = ":\n\n"

// eventBuffers has the *[]byte in which streams assemble events, so that an idle stream holds none.
var eventBuffers = sync.Pool{New: func() any { return new([]byte) }}

// eventStream is the source of one or more watches. It takes the next event only when the client
// has taken the last one, so events coalesce while a write blocks.
type eventStream struct {
	env       *environment
	user      *auth.User // nil = the server has no users, or the client is an end user
	endUser   *enduser.User
	permit    *enduser.Stream // of endUser
	watches   []*streamWatch  // that are open
	turn      int
	ready     chan struct{} // one of them may have an event
	probing   atomic.Bool   // an emptyComment is due
	heartbeat time.Duration
	index     uint64  // the highest of all events
	text      []byte  // the current piece
	buffer    *[]byte // of eventBuffers, from which text was taken; nil = none
	over      bool    // text ends the stream
}

// streamWatch is one watch of a stream.
type streamWatch struct {
	id      string
	request watch.Request
	watcher *watch.Watcher
	first   watch.Update // until it is sent
	err     error        // why it did not open
	started bool         // It has had its first page.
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

func newEventStream(r *request) *eventStream {
	return &eventStream{env: r.env, user: r.backend.user, endUser: r.backend.endUser,
		text: []byte(retryField), ready: make(chan struct{}, 1)}
}

// response returns a stream that begins with the events so far.
func (e *eventStream) response(r *request) response {
	s := newStream(r, e.text, e)
	s.endless, s.probe = true, e.probe
	return response{stream: s, headers: []headerField{
		{fasthttp.HeaderContentType, eventStreamType},
		{fasthttp.HeaderCacheControl, "no-store"},
		{"X-Accel-Buffering", "no"}, // nginx would hold events back
	}}
}

// resume opens the watches, which come from access.newWatch. lastID is the id of the last event
// that the client has, or "".
func (e *eventStream) resume(r *request, minIndex uint64, lastID string) (err error) {
	defer func() {
		if err != nil {
			_ = e.Close() // returns nil
		}
	}()
	resumed, err := strconv.ParseUint(cmp.Or(lastID, "0"), 10, 64)
	if err != nil {
		return decode.FieldError(fasthttp.HeaderLastEventID, "%.40q is not an applied index", lastID)
	}
	limit := cmp.Or(e.env.options.QueryTimeout, watchOpenTimeout)
	ctx, cancel := context.WithTimeout(e.env.streams, limit)
	defer cancel()
	var from running.Origin
	if e.endUser != nil { // a client that has gone must not keep the user's next requests waiting
		from.Peer = &r.peer
	}
	opening := running.Begin(ctx, from)
	defer opening.End()
	switch err = opening.Cause(e.open(opening.Context, r.backend, minIndex, resumed)); {
	case err == nil:
		return nil
	case errors.Is(err, context.DeadlineExceeded):
		err = protocol.Errorf(protocol.CodeDeadline, "no page within %v: %v", limit, err)
	case e.env.streams.Err() != nil:
		err = watch.ErrClosed
	}
	return e.redact(err)
}

// open waits for the first pages of the watches. It fails if all watches do, or if one should be
// tried again.
func (e *eventStream) open(ctx context.Context, a *access, minIndex, resumed uint64) error {
	hub := a.watches()
	var now protocol.Catalog
	if hub == nil || resumed > 0 {
		if err := a.privileged().Catalog(ctx, &now); err != nil {
			return err // a node that is starting: the client is to try again
		}
	}
	if hub == nil {
		return protocol.Errorf(protocol.CodeUnavailable, "the server is starting; try again")
	}
	var flags protocol.Flags
	if resumed > now.Applied { // the node lags, or the cluster was rebuilt and may never reach that index
		flags, resumed = protocol.FlagLinearizable, 0
	}
	if minIndex = max(minIndex, resumed, a.minApplied.Value); minIndex > 0 || a.minApplied.Given {
		flags |= protocol.FlagAtLeast
	}
	e.openWatches(ctx, hub, flags, minIndex)
	err := e.watches[0].err
	for _, w := range e.watches {
		if w.request = (watch.Request{}); w.err == nil {
			err = nil
			e.start(w, w.first)
		} else if ctx.Err() != nil && errors.Is(w.err, ctx.Err()) || resumable(w.err) {
			return w.err
		}
	}
	e.heartbeat = hub.Heartbeat()
	return err
}

// openWatches returns when each watch has its first page or has failed, or laterPagesWait after
// the earliest page.
func (e *eventStream) openWatches(ctx context.Context, hub *watch.Hub, flags protocol.Flags, minIndex uint64) {
	var opening sync.WaitGroup
	var earliest sync.Once
	var wait *time.Timer
	enough := make(chan struct{})
	for _, w := range e.watches {
		if w.err != nil {
			continue
		}
		if e.endUser != nil {
			w.request.EndUser = e.endUser.Name()
		}
		w.request.Flags, w.request.MinIndex, w.request.Notify, w.request.Enough = flags, minIndex, e.signal, enough
		opening.Go(func() {
			w.watcher, w.first, w.err = hub.Open(ctx, w.request)
			if w.err == nil {
				earliest.Do(func() { wait = time.AfterFunc(laterPagesWait, func() { close(enough) }) })
			}
		})
	}
	opening.Wait()
	if wait != nil {
		wait.Stop()
	}
}

// start notes the first page of a watch, if the update is that page.
func (e *eventStream) start(w *streamWatch, u watch.Update) {
	if w.started || u.Event == nil {
		return
	}
	w.started = true
	if e.endUser != nil {
		e.endUser.CountRows(u.Len())
	}
}

func (e *eventStream) signal() {
	select {
	case e.ready <- struct{}{}:
	default:
	}
}

// probe makes the stream write, even if it has no event. Any goroutine may call it.
func (e *eventStream) probe() {
	e.probing.Store(true)
	e.signal()
}

// next implements source: it waits for events.
func (e *eventStream) next(func([]byte) error) ([]byte, error) {
	if e.over {
		return nil, io.EOF
	}
	e.text = e.text[:0]
	for len(e.text) == 0 {
		var usersChanged <-chan struct{}
		if e.user != nil {
			usersChanged = e.env.usersChanged.Changed()
		}
		switch {
		case e.user != nil && e.user.Revoked():
			e.end(auth.ErrRevoked)
		case e.permit != nil && e.permit.Err() != nil:
			e.end(e.permit.Err())
		case e.env.streams.Err() != nil:
			e.end(watch.ErrClosed)
		case e.probing.Swap(false):
			e.text = append(e.text, emptyComment...)
		case !e.collect():
			e.releaseText()
			select {
			case <-e.ready:
			case <-usersChanged:
			case <-e.env.streams.Done():
			}
		}
	}
	return e.text, nil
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
			if e.permit != nil {
				e.permit.ReleaseWatch()
			}
			e.fail(w, err)
			continue
		case u.Event != nil:
			e.start(w, u)
			e.appendEvent(w, u)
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

// Close ends the watches.
func (e *eventStream) Close() error {
	for _, w := range e.watches {
		w.close()
	}
	if e.permit != nil {
		e.permit.Close()
	}
	return nil
}
