package wire

import (
	"context"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// maxUnsent is the unsent output of a connection, in bytes, from which its events wait. They
	// coalesce meanwhile, so this and one write bound the queue of a client that does not read.
	maxUnsent = 32 << 10
	// maxWrite is the size from which events wait for the next write.
	maxWrite = 256 << 10
	// The pause between two checks of such a connection doubles within these bounds.
	minBackoff, maxBackoff = time.Millisecond, 100 * time.Millisecond
	// stuckAfter is how long a drain waits for a watcher that reads nothing.
	stuckAfter = time.Second
)

// sender delivers the events of all watches of one connection, so that they share writes. Its
// goroutine runs while there are any.
type sender struct {
	l     *Listener
	c     *Conn
	woken chan struct{}

	mu      sync.Mutex // a feed locks it to mark a stream, so no watcher is called under it
	streams map[uint64]*stream
	ending  int       // streams with a cause; they no longer count towards the limit
	due     []*stream // started ones that may have an event, oldest first
	ended   []*stream // started ones whose last frame is due
}

// stream is one watch of a connection. sender.mu guards its fields.
type stream struct {
	id      uint64
	cancel  context.CancelFunc // ends the wait for its first page; nil afterwards
	watcher *watch.Watcher     // nil until that page is sent; constant afterwards
	index   uint64             // of its last event; only the sender's goroutine changes it
	due     bool
	cause   error // why it ends; nil = it goes on
}

// newSender starts the sender of a connection; l.watches.mu is held.
func (l *Listener) newSender(c *Conn) *sender {
	s := &sender{l: l, c: c, woken: make(chan struct{}, 1), streams: map[uint64]*stream{}}
	if l.watches.by == nil {
		l.watches.by = map[*Conn]*sender{}
	}
	l.watches.by[c] = s
	c.BeginStream()
	l.watches.senders.Go(s.run)
	return s
}

func (s *sender) wake() {
	select {
	case s.woken <- struct{}{}:
	default:
	}
}

// room returns why the connection cannot have another watch with this id; s may be nil.
func (s *sender) room(id uint64) error {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.streams[id] != nil {
		return protocol.Errorf(protocol.CodeProtocol, "request: id %d belongs to a watch that has not ended", id)
	}
	if limit := s.l.limits.MaxWatches; len(s.streams)-s.ending >= limit {
		err := protocol.Errorf(protocol.CodeOverloaded, "this connection has reached its limit of %d watches (max_watches in "+
			"[limits]); end one, or use another connection", limit)
		err.Detail = protocol.WatchLimitConnection
		return err
	}
	return nil
}

func (s *sender) add(id uint64, cancel context.CancelFunc) *stream {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.streams[id] = &stream{id: id, cancel: cancel}
	return s.streams[id]
}

// start takes over a stream whose first page is queued.
func (s *sender) start(st *stream, w *watch.Watcher, index uint64) {
	s.mu.Lock()
	st.watcher, st.index, st.cancel = w, index, nil
	if st.cause != nil {
		s.ended = append(s.ended, st)
	}
	s.mu.Unlock()
	s.mark(st)
	s.wake()
}

// mark notes that a stream may have an event.
func (s *sender) mark(st *stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if st.watcher != nil && !st.due {
		st.due, s.due = true, append(s.due, st)
	}
}

// remove frees the id and the watcher of a stream, before its last frame is queued; w may be nil.
func (s *sender) remove(st *stream, w *watch.Watcher) {
	if w != nil {
		w.Close()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.streams[st.id] == st {
		if delete(s.streams, st.id); st.cause != nil {
			s.ending--
		}
	}
	s.wake()
}

// end makes the last frame of a stream due, if there is one with that id.
func (s *sender) end(id uint64, cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endLocked(s.streams[id], cause)
}

func (s *sender) endAll(cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, st := range s.streams {
		s.endLocked(st, cause)
	}
}

func (s *sender) endLocked(st *stream, cause error) {
	if st == nil || st.cause != nil {
		return
	}
	s.ending++
	if st.cause = cause; st.watcher == nil {
		st.cancel()
		return
	}
	s.ended = append(s.ended, st)
	s.wake()
}

// endOf returns why a stream must end, or nil.
func (s *sender) endOf(st *stream) error {
	if revoked(s.c) {
		return auth.ErrRevoked
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return st.cause
}

func (s *sender) run() {
	defer s.c.EndStream()
	var retry <-chan time.Time
	closed, backoff := s.c.Context().Done(), minBackoff
	for {
		select {
		case <-s.woken:
		case <-retry:
			retry, backoff = nil, min(2*backoff, maxBackoff)
			s.c.Wake() // updates Unsent
		case <-closed:
			closed = nil
		}
		if closed == nil {
			s.endAll(context.Canceled)
		}
		if s.c.Unsent() < maxUnsent {
			backoff = minBackoff
		}
		waits, empty := s.send()
		switch {
		case empty && s.retire():
			return
		case waits && retry == nil:
			retry = time.After(backoff)
		}
	}
}

// retire unregisters the sender, unless a watch has begun meanwhile.
func (s *sender) retire() bool {
	s.l.watches.mu.Lock()
	defer s.l.watches.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.streams) == 0 {
		delete(s.l.watches.by, s.c)
	}
	return len(s.streams) == 0
}

// send queues the events for which the connection has room, and all last frames. It reports whether
// events still wait, and whether no stream is left.
func (s *sender) send() (waits, empty bool) {
	defer func() {
		if p := recover(); p != nil {
			s.l.Panicked("WATCH", p)
			s.c.Abort()
		}
	}()
	hangup := revoked(s.c)
	if hangup {
		s.endAll(auth.ErrRevoked)
	}
	buffer := writeBuffers.Get().(*[]byte)
	defer writeBuffers.Put(buffer)
	out := (*buffer)[:0]
	for room := s.writeSize(); len(out) < room; {
		st := s.nextDue()
		if st == nil {
			break
		}
		u, err := st.watcher.Next()
		if err == nil && u.Event != nil {
			out, err = s.l.appendEvent(s.c, out, st.id, u)
			st.index = u.Index
		}
		if err != nil {
			s.end(st.id, err)
		}
	}
	s.mu.Lock()
	ended := s.ended
	s.ended = nil
	s.mu.Unlock()
	for _, st := range ended {
		s.remove(st, st.watcher)
		if s.c.Context().Err() == nil {
			out, _ = s.l.appendEnd(out, st.id, st.index, st.cause)
		}
	}
	if len(out) > 0 {
		leaveInOrder(s.c, new(netloop.Token), out, hangup)
	}
	if cap(out) <= 2*maxWrite {
		*buffer = out
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.due) > 0, len(s.streams) == 0
}

// writeBuffers has the *[]byte in which senders assemble a write.
var writeBuffers = sync.Pool{New: func() any { return new([]byte) }}

// writeSize returns the size up to which events are added to the next write. A large write is only
// for a client that keeps up, and while memory is ample.
func (s *sender) writeSize() int {
	const ample = 16 * maxWrite
	if unsent := s.c.Unsent(); unsent > 0 || s.l.limits.MaxQueuedBytes < ample || s.l.Crowded(ample) != nil {
		return maxUnsent - unsent
	}
	return maxWrite
}

// nextDue removes and returns the oldest stream that may have an event, or nil.
func (s *sender) nextDue() *stream {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.due) > 0 {
		st := s.due[0]
		s.due[0], s.due = nil, s.due[1:]
		if st.due = false; st.cause == nil {
			return st
		}
	}
	return nil
}

// abortIfStuck closes a watcher's connection once it has output of which it reads nothing. A drain
// would otherwise wait for it until its deadline.
func abortIfStuck(c *Conn) {
	for before := c.Unsent(); ; {
		select {
		case <-time.After(stuckAfter):
		case <-c.Context().Done():
			return
		}
		now := c.Unsent()
		if before > 0 && now >= before {
			c.Abort()
			return
		}
		before = now
	}
}
