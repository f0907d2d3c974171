package transport

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Stream follows the page of one query, on whichever node can serve it. It holds only the newest
// page, so a caller that falls behind skips pages and delays nobody. Pages are immutable. It has a
// goroutine only while it resumes.
//
// One goroutine at a time may call Next. The other methods are safe for concurrent use.
type Stream struct {
	c       *Client
	payload []byte // of the WATCH
	needs   protocol.FeatureSet
	life    context.Context // ends with the stream
	cancel  context.CancelFunc
	changed chan struct{} // of capacity 1: there is a new page or an error

	mu     sync.Mutex
	sub    *subscription // the only one that may publish
	page   *protocol.ScreenResult
	index  uint64                 // the highest at which page is known to be valid
	taken  *protocol.ScreenResult // the page that Next returned last
	err    error                  // why the stream has ended
	notify func()                 // nil = the caller uses Next

	stale, takenStale protocol.Staleness // of page and of taken
	events            uint64             // taken from subscriptions so far

	before *protocol.ScreenResult // the predecessor of page
	step   *protocol.WatchEvent   // from before to page
}

// Watch starts a stream, and returns when it has its first page. ctx and Timeouts.Request bound
// only that wait, in which the request is routed and retried like a read. The caller must close the
// stream.
func (c *Client) Watch(ctx context.Context, w *protocol.Watch, how CallOptions) (*Stream, error) {
	query, err := w.Open() // a node would close the shared connection over a malformed one
	if err != nil {
		return nil, &Error{Op: protocol.OpWatch, Stage: StageCheck, Err: err, Unsent: true}
	}
	s := &Stream{c: c, payload: w.AppendTo(nil), changed: make(chan struct{}, 1),
		needs: protocol.FeatureSetOf(protocol.FeatureWatch) | w.Op.RequestFeatures(query)}
	ctx, cancel := c.withRequestTimeout(ctx)
	defer cancel()
	s.life, s.cancel = context.WithCancel(c.ctx)
	if err := s.open(ctx, how); err != nil {
		s.cancel()
		return nil, err
	}
	// The index of the first page replaces what the caller demanded of it.
	s.follow(CallOptions{Via: how.Via, User: how.User, Log: how.Log}, 0)
	return s, nil
}

func errStreamClosed() *Error { return &Error{Op: protocol.OpWatch, Stage: StageRead, Err: ErrClosed} }

func (c *Client) withRequestTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.o.Timeouts.Request <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, c.o.Timeouts.Request)
}

// Next returns the newest page and its state as soon as either differs from what it returned last.
// If ctx ends first, the stream stays usable. Any other error is final, and follows the last page.
func (s *Stream) Next(ctx context.Context) (*protocol.ScreenResult, protocol.Staleness, error) {
	for ctx.Err() == nil {
		s.mu.Lock()
		page, state, err := s.page, s.stale, s.err
		fresh := page != s.taken || state != s.takenStale
		s.taken, s.takenStale = page, state
		s.mu.Unlock()
		if fresh {
			return page, state, nil
		}
		if err != nil {
			return nil, state, err
		}
		select {
		case <-s.changed:
		case <-ctx.Done():
		}
	}
	return nil, protocol.Staleness{}, &Error{Op: protocol.OpWatch, Stage: StageRead, Err: ctx.Err()}
}

// Diff is protocol.DiffPages of two pages of the stream. For a caller that keeps up, it returns the
// event that the node sent.
func (s *Stream) Diff(old, next *protocol.ScreenResult) *protocol.WatchEvent {
	s.mu.Lock()
	step, known := s.step, s.before == old && s.page == next
	s.mu.Unlock()
	if known {
		return step
	}
	return protocol.DiffPages(old, next)
}

// Current returns the newest page, its state, and the highest index at which it is known to be
// valid. Heartbeats raise that index.
func (s *Stream) Current() (page *protocol.ScreenResult, state protocol.Staleness, index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.page, s.stale, s.index
}

// Notify is for a caller that uses Current and Err instead of Next. f is called after each event,
// heartbeats too, and when the stream ends. It must neither block nor call the stream.
func (s *Stream) Notify(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.notify, s.before, s.step = f, nil, nil
}

// Err returns why the stream has ended, or nil.
func (s *Stream) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// Index returns the index of Current.
func (s *Stream) Index() uint64 {
	_, _, index := s.Current()
	return index
}

// Close ends the stream without waiting for the node. Next then fails with ErrClosed.
func (s *Stream) Close() { s.cancel() }

// open subscribes at some node.
func (s *Stream) open(ctx context.Context, how CallOptions) error {
	_, err := s.c.do(ctx, &request{op: protocol.OpWatch, in: &protocol.Watch{}, how: how, needs: s.needs, stream: s})
	return err
}

// attach makes sub the source of pages, and returns the index that its first page must have.
func (s *Stream) attach(sub *subscription) (index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sub = sub
	return s.index
}

// detach cancels the current subscription.
func (s *Stream) detach() {
	s.mu.Lock()
	sub := s.sub
	s.sub = nil
	s.mu.Unlock()
	sub.cancel()
}

// take applies an event of a subscription. A whole page that equals the current one, as after a
// failover, only raises the index.
func (s *Stream) take(sub *subscription, e *protocol.WatchEvent) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sub != sub {
		return nil
	}
	if e.Applied < s.index {
		return protocol.Errorf(protocol.CodeProtocol, "watch event at index %d after index %d", e.Applied, s.index)
	}
	if e.Kind != protocol.WatchHeartbeat {
		page, err := e.Apply(s.page)
		if err != nil {
			return err
		}
		if e.Stale != s.stale { // the texts of an event keep its whole payload
			s.stale = protocol.Staleness{Code: strings.Clone(e.Stale.Code), Since: e.Stale.Since, Message: strings.Clone(e.Stale.Message)}
		}
		if e.Kind == protocol.WatchPage {
			e = protocol.DiffPages(s.page, page)
		}
		if e.Kind != protocol.WatchHeartbeat {
			if s.notify == nil {
				s.before, s.step = s.page, new(*e)
				e.Data, e.Changes = protocol.ScreenResult{}, nil // the next event must not reuse them
			}
			s.page = page
		}
	}
	s.index = e.Applied
	s.events++
	s.signal()
	return nil
}

// signal tells the caller of news; s.mu is held.
func (s *Stream) signal() {
	if s.notify != nil {
		s.notify()
	}
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (s *Stream) end(err error) {
	s.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = err
	s.signal()
}

// follow arranges for the subscription to be replaced when it fails, after some others that were
// short-lived.
func (s *Stream) follow(how CallOptions, failures int) {
	s.mu.Lock()
	sub, began := s.sub, time.Now()
	s.mu.Unlock()
	stop := sub.monitor(how.Via == "" && !s.c.single())
	context.AfterFunc(sub.life, func() {
		stop()
		if s.detach(); time.Since(began) > s.c.o.Retry.MaxBackoff {
			failures = 0
		}
		started := s.c.spawn(func() {
			if err := s.replace(sub, how, failures); err != nil {
				s.end(err)
			} else {
				s.follow(how, failures+1)
			}
		})
		if !started {
			s.end(errStreamClosed())
		}
	})
}

// replace resumes the stream after a subscription has ended, unless that is impossible.
func (s *Stream) replace(sub *subscription, how CallOptions, failures int) error {
	c, fault := s.c, sub.fault()
	if !resumable(fault) {
		return fault
	}
	defer s.reportLoss(sub).Stop()
	// Routing may not have noticed yet that the node is gone.
	sub.conn.node.health.until.Store(c.now() + int64(unreadyFor))
	c.log.Warn("watch "+fault.Addr, "resuming a watch", "addr", fault.Addr, "error", fault.Err)
	pauses := backoff{c.o.Retry.Backoff, c.o.Retry.MaxBackoff}
	if !sleep(s.life, c.closing, pauses.pause(failures)) {
		return errStreamClosed()
	}
	return s.resume(s.life, how)
}

// resumeGrace is how long a stream may take to resume before it is stale. An ordinary failover is
// quicker, and stays invisible.
const resumeGrace = 3 * time.Second

// reportLoss makes the stream stale after resumeGrace, unless it has had another event by then.
func (s *Stream) reportLoss(lost *subscription) *time.Timer {
	since := time.Now().Add(time.Duration(lost.heard.Load() - s.c.now())).Unix()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stale.IsStale() {
		since = min(since, s.stale.Since)
	}
	events := s.events
	return time.AfterFunc(resumeGrace, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.events == events && s.err == nil {
			s.stale = protocol.Staleness{Code: protocol.StaleDisconnected, Since: since,
				Message: "the connection is lost or silent, and no node has resumed the watch yet"}
			s.signal()
		}
	})
}

// resume subscribes again, at the index of the stream or later. Unlike a read it outlasts a restart
// of all nodes, for up to Timeouts.Request.
func (s *Stream) resume(life context.Context, how CallOptions) error {
	c := s.c
	ctx, cancel := c.withRequestTimeout(life)
	defer cancel()
	how.Flags, how.MinIndex = protocol.FlagAtLeast, s.Index()
	pauses := backoff{c.o.Retry.Backoff, max(electionPause, c.o.Retry.Backoff)}
	for tries := 0; ; tries++ {
		err := s.open(ctx, how)
		fault, failed := errors.AsType[*Error](err)
		switch {
		case !failed:
			return err
		case life.Err() != nil:
			return errStreamClosed()
		case !resumable(fault) && !tooOld(fault): // an upgraded node may come back
			return fault
		case sleep(ctx, c.closing, pauses.pause(tries)):
			continue
		case !errors.Is(ctx.Err(), context.DeadlineExceeded):
			return errStreamClosed()
		}
		fault.Err = fmt.Errorf("%w (Timeouts.Request is %v); the last attempt: %w", errNotResumed, c.o.Timeouts.Request, fault.Err)
		return fault
	}
}

// Errors of streams.
var (
	errNotResumed  error = unreachable("no node resumed the watch in time")
	errNoHeartbeat error = unreachable("the node has missed a heartbeat")
	errNotCurrent  error = unreachable("the node is not current, and another node is")
	errLagging     error = unreachable("the node lags by more than MaxLag")
)

// resumable reports whether a fault is one of the node, and not of the query or the credentials.
func resumable(fault *Error) bool {
	if rejected, ok := errors.AsType[*protocol.Error](fault.Err); ok {
		return rejected.Code.Retryable() || rejected.Code == protocol.CodeDeadline
	}
	return errors.Is(fault, ErrUnreachable) || errors.Is(fault, errSlowTry) || fault.Timeout()
}

// tooOld reports whether the node of an attempt lacks a feature that the watch needs.
func tooOld(fault *Error) bool { return errors.Is(fault.Err, protocol.ErrUnsupported) }
