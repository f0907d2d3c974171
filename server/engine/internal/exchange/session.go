package exchange

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

const (
	// maxSessions bounds the queries in which a node takes part at once.
	maxSessions = 4_096
	// idleTimeout ends a session whose coordinator has gone.
	idleTimeout = 30 * time.Second
	// keepAliveSequence marks a call that only restarts that timeout.
	keepAliveSequence = math.MaxUint32
	// heartbeat is the longest that a call waits, so that a coordinator can tell a slow node from
	// one that hangs.
	heartbeat = time.Second

	// Messages are batched up to a size and an age.
	batchBytes = 256 << 10
	batchAge   = 20 * time.Millisecond
	// maxReplyData keeps a response below the smallest limit of replies that nodes use.
	maxReplyData = 512 << 10
)

// ErrDeclined marks an error of this node alone, so that the coordinator tries another one.
var ErrDeclined = errors.New("the node cannot take part")

// Part runs a shard's part of a query.
type Part func(ctx context.Context, e *Exchange, request []byte) error

// Sessions runs the parts that coordinators ask of this node, and opens the queries that it
// coordinates. The zero value is ready for use.
type Sessions struct {
	mu      sync.Mutex
	open    map[uint64]*session
	closed  bool
	running sync.WaitGroup
	runners runners
}

// session is a shard's link to the coordinator. Its goroutine runs the part.
type session struct {
	ctx     context.Context
	cancel  context.CancelFunc
	query   *running.Query // may be nil
	idle    *time.Timer
	next    uint32 // sequence; Sessions.mu guards it
	input   chan []byte
	replies chan protocol.ShardReply

	unsent  []byte
	flushed time.Time
}

// Serve executes a call. It keeps nothing of q.
func (s *Sessions) Serve(ctx context.Context, q *protocol.ShardCall, r *protocol.ShardReply, part Part) error {
	*r = protocol.ShardReply{}
	if q.End {
		s.end(q.Session)
		return nil
	}
	if q.Sequence == keepAliveSequence {
		s.prolong(q.Session)
		return nil
	}
	c, err := s.find(q, part)
	if err == nil {
		err = c.call(ctx, q.Data, r)
	}
	if err != nil {
		*r = protocol.ShardReply{State: protocol.ShardDeclines, Data: []byte(err.Error())}
	}
	if c != nil && (r.State == protocol.ShardDone || r.State == protocol.ShardDeclines) {
		s.end(q.Session)
	}
	return ctx.Err()
}

// find returns the session of a call, and starts it for the first one.
func (s *Sessions) find(q *protocol.ShardCall, part Part) (*session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.open[q.Session]
	switch {
	case c != nil && c.next == q.Sequence:
		c.next++
		c.idle.Reset(idleTimeout)
		return c, nil
	case s.closed:
		return nil, errors.New("the node is shutting down")
	case c != nil || q.Sequence > 0:
		return nil, errors.New("the session of the query has expired")
	case len(s.open) >= maxSessions:
		return nil, fmt.Errorf("the node already takes part in %d queries", maxSessions)
	case s.open == nil:
		s.open = map[uint64]*session{}
	}
	id := q.Session
	c = &session{next: 1, input: make(chan []byte, 1), replies: make(chan protocol.ShardReply), flushed: time.Now()}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.idle = time.AfterFunc(idleTimeout, func() { s.end(id) })
	s.open[id] = c
	s.running.Add(1)
	s.runners.start(func() {
		defer s.running.Done()
		c.run(part)
	})
	return c, nil
}

func (s *Sessions) prolong(id uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.open[id]; c != nil {
		c.idle.Reset(idleTimeout)
	}
}

func (s *Sessions) end(id uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.open[id]; c != nil {
		delete(s.open, id)
		c.idle.Stop()
		c.cancel()
	}
}

// Len returns the number of open sessions.
func (s *Sessions) Len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.open)
}

// Close ends all sessions, waits for their parts, and declines further ones.
func (s *Sessions) Close() {
	s.mu.Lock()
	for _, c := range s.open {
		c.idle.Stop()
		c.cancel()
	}
	if !s.closed {
		s.runners.close()
	}
	s.open, s.closed = nil, true
	s.mu.Unlock()
	s.running.Wait()
}

// call passes data to the part, and waits for its next batch.
func (s *session) call(ctx context.Context, data []byte, r *protocol.ShardReply) error {
	if len(data) > 0 {
		select {
		case s.input <- slices.Clone(data):
		default:
			return errors.New("the session did not expect data")
		}
	}
	beat := time.NewTimer(heartbeat)
	defer beat.Stop()
	select {
	case *r = <-s.replies:
	case <-beat.C:
		r.State = protocol.ShardWorks
	case <-s.ctx.Done():
		return errors.New("the session of the query has ended")
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// run runs the part, and sends its last messages and its error.
func (s *session) run(part Part) {
	err := s.protect(part)
	if errors.Is(err, ErrDeclined) {
		s.unsent = []byte(err.Error())
		_ = s.flush(protocol.ShardDeclines) // it fails only if the coordinator has gone
		return
	}
	if err != nil {
		failure, w := protocol.AsError(err), partial.Writer{}
		w.Int(int(failure.Code))
		w.String(failure.Message)
		w.String(failure.Detail)
		s.unsent = appendMessage(s.unsent, stepError, w)
	}
	_ = s.flush(protocol.ShardDone)
}

// panics logs the stacks of panics.
var panics = sync.OnceValue(func() *throttle.Log { return throttle.New(slog.Default()) })

// protect turns a panic into an error, as the node does for any request.
func (s *session) protect(part Part) (err error) {
	defer func() {
		if p := recover(); p != nil {
			panics().Panic("running a shard's part of a query", p)
			err = protocol.Errorf(protocol.CodeInternal, "panic in a shard's part of the query: %v", p)
		}
	}()
	e := &Exchange{channels: []channel{{link: &opening{session: s}}}}
	request, err := e.channels[0].receive(stepOpen)
	if err != nil {
		return err
	}
	e.channels[0].link = s
	return part(s.ctx, e, request)
}

// opening is a session before its request is complete. The first call brings data unasked.
type opening struct {
	*session
	begun bool
}

func (o *opening) read() ([]byte, error) {
	if o.begun {
		return o.session.read()
	}
	o.begun = true
	return o.await()
}

func (s *session) send(step Step, body []byte) (err error) {
	if s.unsent = appendMessage(s.unsent, step, body); len(s.unsent) < batchBytes && time.Since(s.flushed) < batchAge {
		return nil
	}
	s.query.Idle(func() { err = s.flush(protocol.ShardWorks) })
	return err
}

func (s *session) read() (data []byte, err error) {
	s.query.Idle(func() {
		if err = s.flush(protocol.ShardWaits); err == nil {
			data, err = s.await()
		}
	})
	return data, err
}

func (s *session) await() ([]byte, error) {
	select {
	case data := <-s.input:
		s.flushed = time.Now()
		return data, nil
	case <-s.ctx.Done():
		return nil, s.ctx.Err()
	}
}

// flush hands all unsent data to calls, the last of which gets a state.
func (s *session) flush(state protocol.ShardState) error {
	for {
		r, last := protocol.ShardReply{State: state, Data: s.unsent}, len(s.unsent) <= maxReplyData
		if !last {
			r = protocol.ShardReply{State: protocol.ShardWorks, Data: s.unsent[:maxReplyData:maxReplyData]}
		}
		select {
		case s.replies <- r:
		case <-s.ctx.Done():
			return s.ctx.Err()
		}
		if last {
			s.unsent, s.flushed = nil, time.Now()
			return nil
		}
		s.unsent = s.unsent[maxReplyData:]
	}
}
