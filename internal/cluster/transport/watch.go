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

// Stream follows the result page of one query as the data changes. It subscribes at one node, and
// resumes at another node if that subscription fails. It holds only the newest page, so a slow
// caller skips pages and delays nobody. Pages are immutable. A Stream has a goroutine only while it
// resumes.
//
// One goroutine at a time may call Next. The other methods are safe for concurrent use.
type Stream struct {
	client *Client
	// payload is the encoded WATCH request.
	payload []byte
	needs   protocol.FeatureSet
	// ctx is canceled when the stream ends.
	ctx    context.Context
	cancel context.CancelFunc
	// changed signals an event or the end of the stream to Next. Its capacity is 1.
	changed chan struct{}

	mu sync.Mutex
	// sub is the current subscription. Events from any other subscription are ignored.
	sub  *subscription
	page *protocol.ScreenResult
	// index is the highest applied index at which page is known to be valid.
	index uint64
	// returned is the page that Next returned last.
	returned *protocol.ScreenResult
	// err is nil until the stream ends.
	err error
	// notify is the callback that Notify has set. It is nil if the caller uses Next.
	notify func()

	// stale is the staleness of page, and returnedStale is the staleness that Next returned last.
	stale, returnedStale protocol.Staleness
	// events counts the events that have been applied.
	events uint64

	// previous is the page before the current page, and step is the event between the two. Diff
	// uses them.
	previous *protocol.ScreenResult
	step     *protocol.WatchEvent
}

// Watch starts a stream, and returns when it has its first page. ctx and Timeouts.Request bound
// only that wait, in which the request is routed and retried like a read. The caller must close the
// stream.
func (c *Client) Watch(ctx context.Context, w *protocol.Watch, opts CallOptions) (*Stream, error) {
	// Validate the query here, because a node would close the shared connection on a malformed
	// request.
	query, err := w.Open()
	if err != nil {
		return nil, &Error{Op: protocol.OpWatch, Stage: StageCheck, Err: err, Unsent: true}
	}
	s := &Stream{
		client:  c,
		payload: w.AppendTo(nil),
		changed: make(chan struct{}, 1),
		needs:   protocol.FeatureSetOf(protocol.FeatureWatch) | w.Op.RequestFeatures(query),
	}
	ctx, cancel := c.withRequestTimeout(ctx)
	defer cancel()
	s.ctx, s.cancel = context.WithCancel(c.ctx)
	if err := s.open(ctx, opts); err != nil {
		s.cancel()
		return nil, err
	}
	// The caller's consistency flags apply only to the first page. Later subscriptions demand the
	// stream's own index.
	s.resumeOnFailure(CallOptions{Via: opts.Via, User: opts.User, Log: opts.Log, AnyAge: true}, 0)
	return s, nil
}

func errStreamClosed() *Error { return &Error{Op: protocol.OpWatch, Stage: StageRead, Err: ErrClosed} }

func (c *Client) withRequestTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.opts.Timeouts.Request <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, c.opts.Timeouts.Request)
}

// Next returns the newest page and its staleness as soon as either differs from what Next returned
// last. If ctx ends first, the stream stays usable. Any other error is final, and is returned only
// after the last page.
func (s *Stream) Next(ctx context.Context) (*protocol.ScreenResult, protocol.Staleness, error) {
	for ctx.Err() == nil {
		s.mu.Lock()
		page, staleness, err := s.page, s.stale, s.err
		fresh := page != s.returned || staleness != s.returnedStale
		s.returned, s.returnedStale = page, staleness
		s.mu.Unlock()
		if fresh {
			return page, staleness, nil
		}
		if err != nil {
			return nil, staleness, err
		}
		select {
		case <-s.changed:
		case <-ctx.Done():
		}
	}
	return nil, protocol.Staleness{}, &Error{Op: protocol.OpWatch, Stage: StageRead, Err: ctx.Err()}
}

// Diff returns the event that turns one page of the stream into another, as protocol.DiffPages
// does. If they are the two latest pages, it returns the stored event instead of comparing them.
func (s *Stream) Diff(old, next *protocol.ScreenResult) *protocol.WatchEvent {
	s.mu.Lock()
	step := s.step
	known := s.previous == old && s.page == next
	s.mu.Unlock()
	if known {
		return step
	}
	return protocol.DiffPages(old, next)
}

// Current returns the newest page, its staleness, and the highest applied index at which the page
// is known to be valid. Heartbeats raise that index.
func (s *Stream) Current() (page *protocol.ScreenResult, staleness protocol.Staleness, index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.page, s.stale, s.index
}

// Notify sets a callback for a caller that uses Current and Err instead of Next. f is called after
// each event, including heartbeats, and when the stream ends. It must neither block nor call
// methods of the stream.
func (s *Stream) Notify(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.notify = f
	s.previous, s.step = nil, nil
}

// Err returns why the stream has ended, or nil.
func (s *Stream) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// Index returns the highest applied index at which the newest page is known to be valid.
func (s *Stream) Index() uint64 {
	_, _, index := s.Current()
	return index
}

// Close ends the stream without waiting for the node. Next then fails with ErrClosed.
func (s *Stream) Close() { s.cancel() }

// open subscribes at a node, with the routing and retries of a read.
func (s *Stream) open(ctx context.Context, opts CallOptions) error {
	_, err := s.client.do(ctx, &request{op: protocol.OpWatch, in: &protocol.Watch{}, opts: opts, needs: s.needs, stream: s})
	return err
}

// attach makes sub the current subscription, and returns the minimum applied index for its first
// page.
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

// applyEvent updates the page from an event of a subscription. A full page that equals the current
// page, as is usual after a failover, only raises the index.
func (s *Stream) applyEvent(sub *subscription, e *protocol.WatchEvent) error {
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
		if e.Stale != s.stale {
			// Clone the strings, which would otherwise keep the event's whole payload in memory.
			s.stale = protocol.Staleness{
				Code:    strings.Clone(e.Stale.Code),
				Since:   e.Stale.Since,
				Message: strings.Clone(e.Stale.Message),
			}
		}
		if e.Kind == protocol.WatchPage {
			e = protocol.DiffPages(s.page, page) // The difference of equal pages is a heartbeat.
		}
		if e.Kind != protocol.WatchHeartbeat {
			if s.notify == nil {
				s.previous, s.step = s.page, new(*e)
				// The reader decodes the next event into e, and must not overwrite the memory that
				// step now shares.
				e.Data, e.Changes = protocol.ScreenResult{}, nil
			}
			s.page = page
		}
	}
	s.index = e.Applied
	s.events++
	s.signal()
	return nil
}

// signal tells the caller that the stream's state has changed. s.mu must be held.
func (s *Stream) signal() {
	if s.notify != nil {
		s.notify()
	}
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// end finishes the stream with a final error.
func (s *Stream) end(err error) {
	s.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = err
	s.signal()
}

// resumeOnFailure monitors the current subscription, and arranges for it to be replaced when it
// ends. failures counts the short-lived subscriptions directly before it, and determines the
// backoff.
func (s *Stream) resumeOnFailure(opts CallOptions, failures int) {
	s.mu.Lock()
	sub := s.sub
	began := time.Now()
	s.mu.Unlock()
	movable := opts.Via == "" && !s.client.single()
	stop := sub.monitor(movable)
	context.AfterFunc(sub.ctx, func() {
		stop()
		s.detach()
		if time.Since(began) > s.client.opts.Retry.MaxBackoff {
			failures = 0
		}
		started := s.client.spawn(func() {
			if err := s.replace(sub, opts, failures); err != nil {
				s.end(err)
			} else {
				s.resumeOnFailure(opts, failures+1)
			}
		})
		if !started {
			s.end(errStreamClosed())
		}
	})
}

// replace subscribes again, after a backoff, when a subscription has ended. It returns an error if
// the stream cannot be resumed.
func (s *Stream) replace(sub *subscription, opts CallOptions, failures int) error {
	c := s.client
	fault := sub.fault()
	if !resumable(fault) {
		return fault
	}
	staleTimer := s.markStaleAfterGrace(sub)
	defer staleTimer.Stop()
	// Mark the node as unready for a moment, because routing may not have noticed yet that it has
	// failed.
	sub.conn.node.health.until.Store(c.now() + int64(unreadyFor))
	c.log.Warn("watch "+fault.Addr, "resuming a watch", "addr", fault.Addr, "error", fault.Err)
	pauses := backoff{c.opts.Retry.Backoff, c.opts.Retry.MaxBackoff}
	if !sleep(s.ctx, c.closing, pauses.pause(failures)) {
		return errStreamClosed()
	}
	return s.resume(s.ctx, opts)
}

// resumeGrace is how long a stream may take to resume before it reports that it is stale. An
// ordinary failover is quicker, so the caller does not notice it.
const resumeGrace = 3 * time.Second

// markStaleAfterGrace starts a timer that marks the stream as stale after resumeGrace, unless an
// event has arrived by then.
func (s *Stream) markStaleAfterGrace(lost *subscription) *time.Timer {
	// The page is stale since the lost subscription's last event. Convert that time to Unix
	// seconds.
	since := time.Now().Add(time.Duration(lost.lastEventAt.Load() - s.client.now())).Unix()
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
			s.stale = protocol.Staleness{
				Code:    protocol.StaleDisconnected,
				Since:   since,
				Message: "the connection is lost or silent, and no node has resumed the watch yet",
			}
			s.signal()
		}
	})
}

// resume subscribes again, demanding at least the stream's index. Unlike a read, it keeps trying
// for all of Timeouts.Request, so it survives a restart of all nodes.
func (s *Stream) resume(streamCtx context.Context, opts CallOptions) error {
	c := s.client
	ctx, cancel := c.withRequestTimeout(streamCtx)
	defer cancel()
	opts.Flags, opts.MinIndex = protocol.FlagAtLeast, s.Index()
	pauses := backoff{c.opts.Retry.Backoff, max(electionPause, c.opts.Retry.Backoff)}
	for attempts := 0; ; attempts++ {
		err := s.open(ctx, opts)
		fault, failed := errors.AsType[*Error](err)
		switch {
		case !failed:
			return err
		case streamCtx.Err() != nil:
			return errStreamClosed()
		case !resumable(fault) && !lacksFeature(fault): // If this node is too old, an upgraded node may still come back.
			return fault
		}
		sleptFully := sleep(ctx, c.closing, pauses.pause(attempts))
		if sleptFully {
			continue
		}
		if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return errStreamClosed()
		}
		fault.Err = fmt.Errorf("%w (Timeouts.Request is %v); the last attempt: %w",
			errNotResumed, c.opts.Timeouts.Request, fault.Err)
		return fault
	}
}

// These errors end a subscription or a stream.
var (
	errNotResumed  error = unreachableError("no node resumed the watch in time")
	errNoHeartbeat error = unreachableError("the node has missed a heartbeat")
	errNotCurrent  error = unreachableError("the node is not current, and another node is")
	errLagging     error = unreachableError("the node lags by more than MaxLag")
)

// resumable reports whether a failure lies with the node or the connection, so that subscribing
// again may help. It does not help against an invalid query or invalid credentials.
func resumable(fault *Error) bool {
	if rejection, ok := errors.AsType[*protocol.Error](fault.Err); ok {
		return rejection.Code.Retryable() || rejection.Code == protocol.CodeDeadline
	}
	return errors.Is(fault, ErrUnreachable) || errors.Is(fault, errSlowTry) || fault.Timeout()
}

// lacksFeature reports whether an attempt failed because its node lacks a feature that the request
// needs.
func lacksFeature(fault *Error) bool { return errors.Is(fault.Err, protocol.ErrUnsupported) }
