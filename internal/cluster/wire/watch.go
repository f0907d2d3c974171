package wire

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The listener serves WATCH and UNWATCH itself, from Options.Watches. A WATCH is an ordinary
// request in flight until its first response, for which a goroutine waits. From then on it has no
// goroutine and no token: the sender of its connection (watchsender.go) delivers its events.

// WatchOptions returns what the options say of a hub, and the shortest time between two
// evaluations of a query. Nodes and gateways build their hubs from them.
func (o *Options) WatchOptions() (_ watch.Options, interval time.Duration) {
	l := o.Limits.withDefaults()
	return watch.Options{MaxWatchers: l.MaxWatchesTotal, MaxBytes: l.MaxWatchBytes, Heartbeat: l.WatchHeartbeat, Memory: l.Memory,
		Logger: o.Logger}, l.WatchInterval
}

// watches has the connections that have watches.
type watches struct {
	senders sync.WaitGroup

	mu      sync.Mutex // locked before that of a sender
	by      map[*Conn]*sender
	stopped bool
}

// errUnwatched ends a watch that its client has cancelled.
var errUnwatched = errors.New("the watch was cancelled")

// answer passes a request to the service, unless it is about a watch or a panel.
func (l *Listener) answer(c *Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	if h.Op == protocol.OpAbort {
		return l.abort(c, out, h, payload)
	}
	if h.Op != protocol.OpWatch && h.Op != protocol.OpUnwatch && h.Op != protocol.OpPanel {
		return l.service.Answer(c, out, h, payload, body)
	}
	var err error
	switch {
	case h.Op == protocol.OpPanel:
		err = l.panel(c, h, payload)
	case l.o.Watches == nil:
		err = protocol.Errorf(protocol.CodeUnsupported, "%s is not supported by this %s", h.Op, l.o.Who)
	case h.Flags&protocol.FlagJSON != 0:
		err = errJSON
	case h.Op == protocol.OpWatch:
		err = l.watch(c, h, payload)
	default:
		if err = l.unwatch(c, payload); err == nil {
			out, _ = l.AppendReply(out, LoopOf(c).Counters(), h.ID, l.service.Applied(), protocol.Empty{})
		}
	}
	if err != nil {
		return l.AppendError(out, LoopOf(c).Counters(), h.ID, err), endsConnection(err)
	}
	return out, false
}

// opening is a WATCH before its first response.
type opening struct {
	h       protocol.RequestHeader
	payload []byte
	watch   protocol.Watch // borrows from payload
	token   Token
}

// Request implements Keeper.
func (o *opening) Request() (protocol.RequestHeader, []byte) { return o.h, o.payload }

// watch begins a watch, on the connection's loop.
func (l *Listener) watch(c *Conn, h *protocol.RequestHeader, payload []byte) error {
	o := &opening{h: *h, payload: bytes.Clone(payload)}
	o.h.Trace, o.h.User = bytes.Clone(h.Trace), bytes.Clone(h.User)
	if err := o.watch.Decode(o.payload); err != nil {
		return err
	}
	l.watches.mu.Lock()
	defer l.watches.mu.Unlock()
	if l.watches.stopped {
		return ErrDraining
	}
	s := l.watches.by[c]
	err := s.room(h.ID)
	if err == nil {
		o.token, err = l.Admit(c, len(payload))
	}
	if err != nil {
		return err
	}
	o.token.Of = o
	if s == nil {
		s = l.newSender(c)
	}
	ctx, expire := l.Deadline(c, h, c.Loop().Began)
	ctx, cancel := context.WithCancel(ctx)
	st := s.add(h.ID, cancel)
	l.watches.senders.Go(func() {
		defer expire()
		defer cancel()
		l.open(ctx, s, st, o)
	})
	return nil
}

// open waits for the first page of a watch, and sends it or the reason why there is none.
func (l *Listener) open(ctx context.Context, s *sender, st *stream, o *opening) {
	var w *watch.Watcher
	defer func() {
		if p := recover(); p != nil {
			l.Rescue(s.c, &o.token, &o.h, p)
			s.remove(st, w)
		}
	}()
	w, first, err := l.o.Watches.Open(ctx, watch.Request{Watch: &o.watch, Flags: o.h.Flags, MinIndex: o.h.MinIndex,
		EndUser: endUserOf(s.c, &o.h), Mark: func() { s.mark(st) }, Notify: s.wake})
	if cause := s.endOf(st); cause != nil {
		err = cause
	}
	var out []byte
	if err == nil {
		out, err = l.appendEvent(s.c, nil, st.id, first)
	}
	code := protocol.CodeOK
	if err != nil {
		s.remove(st, w)
		out, code = l.appendEnd(nil, st.id, first.Index, err)
	}
	l.answered(s.c, &o.token, code, len(out))
	leaveInOrder(s.c, &o.token.Token, out, code == protocol.CodeProtocol || revoked(s.c))
	if err == nil {
		s.start(st, w, first.Index)
	}
}

// endUserOf returns the end user for whom a gateway watches, or "". Where there are users, only a
// peer can speak for another user.
func endUserOf(c *Conn, h *protocol.RequestHeader) string {
	if u, ok := c.Identity().(*auth.User); ok && u.Roles&protocol.RolePeer == 0 || !enduser.IsName(string(h.User)) {
		return ""
	}
	return string(h.User)
}

// leaveInOrder queues frames after all that it has queued before. Conn.Leave would let a large
// frame and small ones overtake each other.
func leaveInOrder(c *Conn, t *netloop.Token, frames []byte, hangup bool) {
	pending, open := c.BeginReply(t)
	if open && len(pending) == 0 && len(frames) >= bufpool.Least/2 { // the loop returns it after the write
		pending = bufpool.Get(max(len(frames), bufpool.Least))
	}
	if open && c.EndReply(t, append(pending, frames...), hangup) {
		c.Wake()
	}
}

// appendEvent appends the frame of an event, or returns the limit that leaves no room for it.
func (l *Listener) appendEvent(c *Conn, out []byte, id uint64, u watch.Update) ([]byte, error) {
	with := u.AppendNativeFor(protocol.BeginReply(out, &protocol.ReplyHeader{ID: id, Applied: u.Index}), FeaturesOf(c))
	size := len(with) - len(out)
	if size > l.limits.MaxReply {
		return out, tooLarge(size, l.limits.MaxReply)
	}
	if err := l.Crowded(len(with)); err != nil {
		return out, overloaded(err)
	}
	return protocol.FinishFrame(with, len(out)), nil
}

// appendEnd appends the last frame of a watch, whose last event had the index.
func (l *Listener) appendEnd(out []byte, id, index uint64, cause error) ([]byte, protocol.Code) {
	if !errors.Is(cause, errUnwatched) {
		return l.AppendError(out, &l.shared, id, cause), ErrorOf(cause).Code
	}
	out, _ = l.AppendReply(out, &l.shared, id, index, &protocol.WatchEvent{Kind: protocol.WatchEnd})
	return out, protocol.CodeOK
}

// unwatch ends a watch of the connection, if it has one with that id.
func (l *Listener) unwatch(c *Conn, payload []byte) error {
	var m protocol.Unwatch
	if err := m.Decode(payload); err != nil {
		return err
	}
	l.watches.mu.Lock()
	defer l.watches.mu.Unlock()
	if s := l.watches.by[c]; s != nil {
		s.end(m.ID, errUnwatched)
	}
	return nil
}

// revoked reports whether the user of a connection was changed or removed.
func revoked(c *Conn) bool {
	u, ok := c.Identity().(*auth.User)
	return ok && u.Revoked()
}

// wakeAll lets every sender check its user.
func (w *watches) wakeAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.by {
		s.wake()
	}
}

// stop rejects new watches and ends all others. It returns when their last frames are queued.
func (w *watches) stop() {
	w.mu.Lock()
	w.stopped = true
	for _, s := range w.by {
		s.endAll(ErrDraining)
		go abortIfStuck(s.c)
	}
	w.mu.Unlock()
	w.senders.Wait()
}
