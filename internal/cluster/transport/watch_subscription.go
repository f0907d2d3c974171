package transport

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// subscription is one WATCH request of a Stream, on one connection.
type subscription struct {
	stream *Stream
	// conn is nil until the subscription has been assigned to a connection.
	conn *watchConn
	id   uint64
	// shared is set if the connection already had other subscriptions at that time.
	shared bool

	// Only the connection's reader writes the fields of this group. lastEventAt is on the clock of
	// Client.now.
	lastEventAt atomic.Int64
	// firstPage is closed when the first page has arrived.
	firstPage chan struct{}
	// heartbeat is the longest time that the node lets pass between events. It is set before
	// firstPage is closed.
	heartbeat time.Duration

	// ctx is canceled when the subscription ends.
	ctx context.Context
	// end cancels ctx with an *Error as the cause. Only the first cause is kept.
	end context.CancelCauseFunc
}

// subscribe implements Client.exchange for a WATCH. It sends the request to the attempt's node, and
// waits for the first page. If the node allows no more watches on that connection, subscribe tries
// another connection to the same node.
func (s *Stream) subscribe(ctx context.Context, call *call, history *attemptHistory) *Error {
	c := s.client
	if timeout := c.opts.Timeouts.Try; timeout > 0 && history.retries < c.opts.Retry.Max && c.hasAlternative(call, history) {
		var cancel context.CancelFunc
		cause := fmt.Errorf("%w within Timeouts.Try of %v", errSlowTry, timeout)
		ctx, cancel = context.WithTimeoutCause(ctx, timeout, cause)
		defer cancel()
	}
	for {
		sub := &subscription{stream: s, firstPage: make(chan struct{})}
		sub.ctx, sub.end = context.WithCancelCause(s.ctx)
		fault := sub.start(ctx, call, history)
		if fault == nil {
			call.header.Applied = s.Index()
			return nil
		}
		rejection, ok := errors.AsType[*protocol.Error](fault.Err)
		overloaded := ok && rejection.Code == protocol.CodeOverloaded
		full := overloaded && rejection.Detail == protocol.WatchLimitConnection && sub.shared
		if full {
			sub.conn.markFull()
		}
		s.detach()
		if !full {
			return fault
		}
	}
}

// start sends the request and waits for the first page.
func (s *subscription) start(ctx context.Context, call *call, history *attemptHistory) *Error {
	c := s.stream.client
	streamIndex := s.stream.attach(s)
	index := max(call.minIndex, streamIndex)
	if err := history.node.placeSubscription(ctx, s); err != nil {
		return history.fault(call, StageDial, err, certainlyUnsent)
	}
	call.began = c.now()
	h := protocol.RequestHeader{ID: s.id, Op: protocol.OpWatch, Flags: call.flags, Trace: call.trace, MinIndex: index}
	h.Deadline, _ = call.remaining(time.Now())
	if index > 0 {
		h.Flags |= protocol.FlagAtLeast
	}
	// A node schedules watches by end user, so it needs the user even if only the gateway checks
	// credentials.
	if call.user != "" && len(call.user) <= protocol.MaxUser {
		h.Flags |= protocol.FlagUser
		h.User = []byte(call.user)
	}
	payload, err := payloadFor(s.conn.conn, protocol.OpWatch, s.stream.needs, s.stream.payload)
	if err == nil {
		err = s.conn.enqueue(&h, payload)
	}
	if err != nil {
		return history.fault(call, StageCheck, err, certainlyUnsent)
	}
	select {
	case <-s.firstPage:
		return nil
	case <-s.ctx.Done():
		if isClosed(s.firstPage) {
			return nil // The first page did arrive. Stream.resumeOnFailure handles the failure that followed it.
		}
		return s.fault()
	case <-c.closing:
		return history.fault(call, StageRead, ErrClosed, maybeSent)
	case <-ctx.Done():
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return history.fault(call, StageRead, ctx.Err(), maybeSent)
	}
	// The wait has timed out, so the connection may be dead.
	s.conn.retire()
	return history.fault(call, StageRead, context.Cause(ctx), maybeSent)
}

// monitor starts a timer that ends the subscription if its node misses a heartbeat. If movable is
// set, because another node could serve the watch, the timer also ends it when the node is stale or
// lags.
func (s *subscription) monitor(movable bool) (stop func() bool) {
	c := s.stream.client
	maxSilence := s.heartbeat + c.opts.Timeouts.Stall
	// The callback uses t, so the timer is created with an infinite delay and started once t is
	// assigned.
	var t *time.Timer
	t = time.AfterFunc(math.MaxInt64, func() {
		silent := time.Duration(c.now() - s.lastEventAt.Load())
		maxLag := c.opts.MaxLag
		switch {
		case s.ctx.Err() != nil: // The subscription has already ended.
		case silent >= maxSilence:
			s.conn.retire()
			s.end(s.conn.fault(StageRead, errNoHeartbeat))
		case movable && s.conn.node.superseded():
			s.end(s.conn.fault(StageRead, errNotCurrent))
		case movable && maxLag >= 0 && s.conn.node.health.lag.Load() > uint64(maxLag):
			// The node may be cut off from its cluster.
			s.end(s.conn.fault(StageRead, errLagging))
		default:
			t.Reset(maxSilence - silent)
		}
	})
	t.Reset(maxSilence)
	return t.Stop
}

// receive handles a response to the subscription. It runs on the connection's reader.
func (s *subscription) receive(h *protocol.ReplyHeader, payload []byte) {
	if s.ctx.Err() != nil {
		return
	}
	if h.Code != protocol.CodeOK {
		s.end(s.conn.fault(StageNode, serverError(h.Code, payload)))
		return
	}
	e := &s.conn.event
	first := !isClosed(s.firstPage)
	err := e.Decode(payload)
	e.Applied = h.Applied
	// The first event must be a full page, and WatchEnd may only follow an UNWATCH, which has not
	// been sent.
	unexpected := (first && e.Kind != protocol.WatchPage) || e.Kind == protocol.WatchEnd
	if err == nil && unexpected {
		err = protocol.Errorf(protocol.CodeProtocol, "unexpected watch event %q", e.Kind)
	}
	if err == nil {
		err = s.stream.applyEvent(s, e)
	}
	if err != nil {
		s.end(s.conn.fault(StageRead, malformed(err)))
		return
	}
	s.lastEventAt.Store(s.stream.client.now())
	if first {
		s.heartbeat = time.Duration(e.Heartbeat) * time.Millisecond
		close(s.firstPage)
	}
}

// fault returns why the subscription has ended.
func (s *subscription) fault() *Error {
	if fault, ok := errors.AsType[*Error](context.Cause(s.ctx)); ok {
		return fault
	}
	return errStreamClosed()
}

// cancel ends the subscription and removes it from its connection.
func (s *subscription) cancel() {
	s.end(nil)
	if s.conn != nil {
		s.conn.drop(s)
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
