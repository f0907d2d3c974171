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
	conn   *watchConn // nil until it is sent
	id     uint64
	shared bool // the connection had other subscriptions when it was sent

	// Only the reader of the connection writes these.
	heard     atomic.Int64  // time of the last event, as Client.now counts
	begun     chan struct{} // closed at the first page
	heartbeat time.Duration // the longest silence of the node; set before begun is closed

	life context.Context
	end  context.CancelCauseFunc // takes an *Error; only the first counts
}

// subscribe is Client.exchange for a WATCH: it sends one to the node of an attempt, and waits for
// the first page.
func (s *Stream) subscribe(ctx context.Context, call *call, past *history) *Error {
	c := s.c
	if try := c.o.Timeouts.Try; try > 0 && past.retries < c.o.Retry.Max && c.others(call, past) {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, try, fmt.Errorf("%w within Timeouts.Try of %v", errSlowTry, try))
		defer cancel()
	}
	for {
		sub := &subscription{stream: s, begun: make(chan struct{})}
		sub.life, sub.end = context.WithCancelCause(s.life)
		fault := sub.start(ctx, call, past)
		if fault == nil {
			call.header.Applied = s.Index()
			return nil
		}
		rejected, ok := errors.AsType[*protocol.Error](fault.Err)
		full := ok && rejected.Code == protocol.CodeOverloaded && rejected.Detail == protocol.WatchLimitConnection && sub.shared
		if full {
			sub.conn.full()
		}
		if s.detach(); !full {
			return fault
		}
	}
}

// start sends the request and waits for the first page.
func (s *subscription) start(ctx context.Context, call *call, past *history) *Error {
	c := s.stream.c
	index := max(call.index, s.stream.attach(s))
	if err := past.node.place(ctx, s); err != nil {
		return past.fault(call, StageDial, err, true)
	}
	call.began = c.now()
	h := protocol.RequestHeader{ID: s.id, Op: protocol.OpWatch, Flags: call.flags, Trace: call.trace, MinIndex: index}
	if h.Deadline, _ = call.remaining(time.Now()); index > 0 {
		h.Flags |= protocol.FlagAtLeast
	}
	// A node schedules watches by end user even if only the gateway has users.
	if call.user != "" && (s.conn.audits || s.conn.features&protocol.FeatureSetOf(protocol.FeatureEndUsers) != 0) && len(call.user) <= protocol.MaxUser {
		h.Flags, h.User = h.Flags|protocol.FlagUser, []byte(call.user)
	}
	if s.stream.needs&^s.conn.features != 0 {
		return past.fault(call, StageCheck, errTooOld(s.conn.conn, s.stream.needs), true)
	}
	if err := s.conn.request(&h, s.stream.payload); err != nil {
		return past.fault(call, StageCheck, err, true)
	}
	select {
	case <-s.begun:
		return nil
	case <-s.life.Done():
		if closed(s.begun) {
			return nil // follow reports the fault, after the page
		}
		return s.fault()
	case <-c.closing:
		return past.fault(call, StageRead, ErrClosed, false)
	case <-ctx.Done():
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return past.fault(call, StageRead, ctx.Err(), false)
	}
	s.conn.retire()
	return past.fault(call, StageRead, context.Cause(ctx), false)
}

// monitor ends the subscription when its node falls silent, or is behind while another may serve
// it.
func (s *subscription) monitor(movable bool) (stop func() bool) {
	c := s.stream.c
	patience := s.heartbeat + c.o.Timeouts.Stall
	var t *time.Timer
	t = time.AfterFunc(math.MaxInt64, func() {
		switch silent, lag := time.Duration(c.now()-s.heard.Load()), c.o.MaxLag; {
		case s.life.Err() != nil:
		case silent >= patience:
			s.conn.retire()
			s.end(s.conn.fault(StageRead, errNoHeartbeat))
		case movable && s.conn.node.superseded():
			s.end(s.conn.fault(StageRead, errNotCurrent))
		case movable && lag >= 0 && s.conn.node.health.lag.Load() > uint64(lag): // it may be cut off from its cluster
			s.end(s.conn.fault(StageRead, errLagging))
		default:
			t.Reset(patience - silent)
		}
	})
	t.Reset(patience) // once t is set
	return t.Stop
}

// receive takes a response on the reader of the connection.
func (s *subscription) receive(h *protocol.ReplyHeader, payload []byte) {
	if s.life.Err() != nil {
		return
	}
	if h.Code != protocol.CodeOK {
		s.end(s.conn.fault(StageNode, serverError(h.Code, payload)))
		return
	}
	e, first := &s.conn.event, !closed(s.begun)
	err := e.Decode(payload)
	if e.Applied = h.Applied; err == nil && (first && e.Kind != protocol.WatchPage || e.Kind == protocol.WatchEnd) {
		err = protocol.Errorf(protocol.CodeProtocol, "unexpected watch event %q", e.Kind)
	}
	if err == nil {
		err = s.stream.take(s, e)
	}
	if err != nil {
		s.end(s.conn.fault(StageRead, malformed(err)))
		return
	}
	if s.heard.Store(s.stream.c.now()); first {
		s.heartbeat = time.Duration(e.Heartbeat) * time.Millisecond
		close(s.begun)
	}
}

// fault returns why the subscription has ended.
func (s *subscription) fault() *Error {
	if fault, ok := errors.AsType[*Error](context.Cause(s.life)); ok {
		return fault
	}
	return errStreamClosed()
}

// cancel takes the subscription off its connection.
func (s *subscription) cancel() {
	if s.end(nil); s.conn != nil {
		s.conn.drop(s)
	}
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
