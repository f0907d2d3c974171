package enduser

import (
	"context"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

var errHungUp = publicError(protocol.CodeUnavailable, "the client has closed its connection")

// Stream is the permission for some watches on one connection. It ends with its token.
type Stream struct {
	user    *User
	watches int // guarded by accounts.mu
	hungUp  func() bool
	ctx     context.Context
	end     context.CancelCauseFunc
	expiry  *time.Timer
}

// OpenStream counts some watches until Close, or returns a *LimitError. It calls ended once Err is
// no longer nil.
//
// A server needs a round trip to be sure that a connection is closed. So that a page that reloads
// is not locked out until then, streams whose clients have hung up end when their user needs the
// room.
func (u *User) OpenStream(watches int, hungUp func() bool, ended func()) (*Stream, error) {
	a := u.authority.accounts
	if watches > a.limits.Watches { // a retry cannot succeed
		return nil, publicError(protocol.CodeBadRequest, "watches: found %d, expected at most %d", watches, a.limits.Watches)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	open := a.streams[u.name]
	if watchesOf(open)+watches > a.limits.Watches {
		for _, s := range open {
			if s.hungUp() {
				s.end(errHungUp)
			}
		}
	}
	if watchesOf(open)+watches > a.limits.Watches {
		return nil, a.reject(watchLimit, a.limits.Watches, time.Second)
	}
	s := &Stream{user: u, watches: watches, hungUp: hungUp}
	s.ctx, s.end = context.WithCancelCause(u.secret.listed)
	s.expiry = time.AfterFunc(time.Until(u.expires), func() { s.end(errExpired) })
	context.AfterFunc(s.ctx, ended)
	a.streams[u.name] = append(open, s)
	return s, nil
}

func watchesOf(streams []*Stream) (n int) {
	for _, s := range streams {
		if s.Err() == nil {
			n += s.watches
		}
	}
	return n
}

// Err returns why the watches must end, or nil.
func (s *Stream) Err() error {
	if s.ctx.Err() == nil { // unlike Cause, this takes no lock
		return nil
	}
	return context.Cause(s.ctx)
}

// ReleaseWatch stops counting a watch that has ended before its stream.
func (s *Stream) ReleaseWatch() {
	a := s.user.authority.accounts
	a.mu.Lock()
	defer a.mu.Unlock()
	s.watches--
}

// Close releases the watches. It may be called again.
func (s *Stream) Close() {
	s.expiry.Stop()
	s.end(nil)
	a, name := s.user.authority.accounts, s.user.name
	a.mu.Lock()
	defer a.mu.Unlock()
	a.streams[name] = slices.DeleteFunc(a.streams[name], func(other *Stream) bool { return other == s })
	if len(a.streams[name]) == 0 {
		delete(a.streams, name)
	}
}
