package server

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// scratch is what a request is decoded into and answered from. Each event loop and each worker has
// one, and writes take one from a pool, so that a request costs no allocation.
type scratch struct {
	reader reader        // answers queries; that of an event loop never reads the store
	lists  *engine.Lists // answers the most frequent ones; nil = the scratch is no event loop's
	series *engine.ListedSeries

	requests [protocol.MaxOp + 1]protocol.Message // into which each operation is decoded, made when first needed
	queries  [protocol.MaxOp + 1]protocol.Query   // those of requests that are queries
	bulky    protocol.Op                          // the operation whose request grew large; 0 = none

	empty    protocol.Empty
	pong     protocol.Pong
	result   protocol.Result
	subjects protocol.SubjectList
	screened protocol.ScreenResult
	stats    protocol.StatList
	handle   protocol.Handle
	out      []byte // encoded replies

	conn      *wire.Conn       // of the request
	job       *job             // of a request that has left its event loop
	preparing protocol.Message // of PREPARE, opened: a query or a screen
	executed  held             // of EXECUTE and EXECUTE_SCREEN; empty = the handle is not known

	coordinates bool // the request that is being submitted is a screen of a split table

	// delays is the state at the wake-up of an event loop that began at delaysAt.
	delays   delayState
	delaysAt int64

	json    JSONAnswers // made when first needed
	replies repliesScratch
	counted int // bytes that count as memory of clients
}

const (
	// maxKept bounds the memory of each part of a scratch that outlives its request, in bytes.
	maxKept = 1 << 20
	// maxKeptPayload is the longest payload whose decoded request outlives it, in bytes: that takes
	// some ten times as much memory.
	maxKeptPayload = 64 << 10
	// maxKeptRows is the greatest number of rows of a screen whose memory outlives its request.
	maxKeptRows = 256
)

// size returns about how many bytes a scratch takes: what grows with an answer.
func (s *scratch) size() int {
	const value, row = 8, 48
	return cap(s.out) + value*cap(s.result.Values) + row*max(cap(s.result.Subjects), cap(s.result.Heads))
}

// trim lets go of what one large request has made large.
func (s *scratch) trim() {
	s.conn, s.job, s.preparing, s.executed = nil, nil, nil, held{}
	if cap(s.out) > maxKept {
		bufpool.Put(s.out)
		s.out = nil
	}
	if cap(s.result.Values)*8 > maxKept || cap(s.result.Subjects)*8 > maxKept {
		s.result = protocol.Result{}
	}
	if cap(s.screened.Rows) > maxKeptRows {
		s.screened = protocol.ScreenResult{}
	}
	s.replies.query.Trim()
	if s.bulky != 0 {
		if put, ok := s.requests[s.bulky].(*protocol.Put); ok {
			put.Recycle()
		}
		s.requests[s.bulky], s.queries[s.bulky], s.bulky = nil, nil, 0
	}
}

// decode reads the payload of an operation into the scratch, which then borrows from it.
func (s *scratch) decode(op protocol.Op, payload []byte) (protocol.Message, error) {
	m := s.requests[op]
	if m == nil {
		if op == protocol.OpPut {
			m = protocol.PooledPut()
		} else {
			m = op.Operation().Request()
		}
		s.requests[op] = m
		s.queries[op], _ = m.(protocol.Query)
	}
	if len(payload) > maxKeptPayload {
		s.bulky = op
	}
	if err := m.Decode(payload); err != nil {
		return nil, err
	}
	if open := handlers[op].open; open != nil {
		return m, open(s, m)
	}
	return m, nil
}

// handler is what this node does for an operation besides what the table of operations says.
// Reads and writes need none.
type handler struct {
	// open looks up what the decoded request refers to.
	open func(sc *scratch, m protocol.Message) error
	// cost estimates what answering takes, in points (cost.go), where the operation's class is
	// protocol.CostEstimated.
	cost func(e nodeEngine, sc *scratch, m protocol.Message) int
	// timed answers end when the context does, which is then that of the request's deadline. All
	// listings are timed.
	timed bool
	// answer returns the reply, which the scratch owns or which is immutable, and the applied index
	// that it shows.
	answer func(ctx context.Context, n *Node, sc *scratch, m protocol.Message) (protocol.Message, uint64, error)
}

// handlers has the other operations, except for HELLO, ABORT, watches and panels, which the
// listener serves.
var handlers = [protocol.MaxOp + 1]handler{
	protocol.OpPing:     {answer: answerPing},
	protocol.OpSubjects: {cost: costSubjects},
	protocol.OpPage:     {answer: answerPage},
	protocol.OpScreen:   {cost: costScreen},
	protocol.OpBacktest: {answer: answerBacktest},

	protocol.OpPrepare: {open: (*scratch).openPrepare, cost: costPrepare, answer: answerPrepare, timed: true},
	protocol.OpExecute: {open: (*scratch).openExecute, cost: costExecute, answer: answerExecute},
	protocol.OpForget:  {answer: answerForget},

	protocol.OpExecuteScreen: {open: (*scratch).openExecuteScreen, cost: costExecuteScreen, answer: answerExecuteScreen, timed: true},

	protocol.OpStats:         {answer: answerStats},
	protocol.OpRequests:      {answer: answerRequests},
	protocol.OpQueries:       {answer: answerQueries},
	protocol.OpCancel:        {answer: answerQueries},
	protocol.OpResetCounters: {answer: answerResetCounters},
	protocol.OpCluster:       {answer: answerCluster},
	protocol.OpRemoveMember:  {answer: answerRemoveMember},
	protocol.OpBackup:        {answer: answerBackup},
	protocol.OpRestore:       {answer: answerRestore},
	protocol.OpShard:         {answer: answerShard},
}

// answer answers a decoded request.
func (s *scratch) answer(ctx context.Context, n *Node, op protocol.Op, m protocol.Message) (protocol.Message, uint64, error) {
	if answer := handlers[op].answer; answer != nil {
		return answer(ctx, n, s, m)
	}
	c, to := operation.Call{Op: op, Request: m}, operation.Caller(s.reader)
	switch { // frequent responses reuse their memory
	case s.queries[op] != nil:
		c.Response = s.encodeOnly()
	case op == protocol.OpScreen:
		c.Response = &s.screened
	case op == protocol.OpSubjects:
		c.Response = &s.subjects
	default:
		c.Response = op.Operation().Reply()
	}
	if op.Writes() {
		to = n
	}
	applied, err := to.Call(ctx, c)
	if s.conn == nil || err == nil && !auth.Hides(op) {
		return c.Response, applied, err
	}
	u, _ := s.conn.Identity().(*auth.User)
	if err != nil {
		return c.Response, applied, u.Filter(n).HideInError(ctx, err)
	}
	return c.Response, applied, u.Hide(ctx, m, c.Response, n)
}

// encodeOnly returns the scratch's result for a query whose answer is only encoded.
func (s *scratch) encodeOnly() *protocol.Result {
	s.result.EncodeOnly = true
	return &s.result
}

func answerPing(_ context.Context, n *Node, sc *scratch, _ protocol.Message) (protocol.Message, uint64, error) {
	sc.pong = protocol.Pong{Stale: n.Staleness(time.Now()), Delayed: n.engine.Delayed()}
	return &sc.pong, n.engine.Applied(), nil
}

// answerBacktest leaves the replies of all dates but the last one, which it returns.
func answerBacktest(ctx context.Context, _ *Node, sc *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	q := *m.(*protocol.Backtest)
	err := sc.reader.Backtest(ctx, &q, &sc.screened, sc.eachDate(&q.Dates))
	return &sc.screened, sc.screened.Applied, err
}

// eachDate returns what sends the reply of each date but the last, once it is computed. On a worker
// that may read the store a back-test goes on where another one has ended.
func (s *scratch) eachDate(dates *[]int64) func() error {
	if len(*dates) == 0 { // it is refused, or has one reply, which may be computed on a loop
		return nil
	}
	j := s.job
	*dates = (*dates)[j.parts:]
	last := len(*dates) - 1
	return func() error {
		if last == 0 {
			return nil
		}
		last, j.parts = last-1, j.parts+1
		if err := j.query.HoldResponse(&s.screened, false); err != nil {
			return err
		}
		part, err := j.h.Op.Downgrade(&s.screened, wire.FeaturesOf(j.c))
		if err != nil {
			return err
		}
		return j.f.Part(j.c, &protocol.ReplyHeader{ID: j.h.ID, Applied: s.screened.Applied, Stale: j.stale}, &j.sent, part.AppendTo)
	}
}

func answerStats(_ context.Context, n *Node, sc *scratch, _ protocol.Message) (protocol.Message, uint64, error) {
	applied := n.engine.Applied()
	sc.stats = n.appendStats(sc.stats[:0])
	return &sc.stats, applied, nil
}

func answerResetCounters(ctx context.Context, n *Node, sc *scratch, _ protocol.Message) (protocol.Message, uint64, error) {
	return &sc.empty, n.engine.Applied(), n.ResetCounters(ctx)
}
