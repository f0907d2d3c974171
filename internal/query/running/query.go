// Package running keeps one query from harming the others: it shares out processors and memory,
// and ends the work that nobody waits for.
//
// A front wraps the context of each read that leaves its event loop in a Query. The engine binds it
// to its Scheduler, calls Check as it computes, and calls Hold before it allocates much.
//
// A query is short at first, and runs on a worker. Once it is long, a new worker takes its place,
// and it computes only during its turns (turns.go).
package running

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Origin is where a query comes from. The zero value is a caller in this process.
type Origin struct {
	User   string
	Client net.Addr
	// EndUser limits the queries of User to a share of the processors (shares.go).
	EndUser bool
	// Worker is the pool on whose goroutine the query runs; nil = it has one of its own.
	Worker *admission.Pool
	// Peer is polled from another goroutine, until End returns.
	Peer interface{ Gone() bool }
	// OnLong is called when the query becomes long, and before a short query waits for its share.
	OnLong func()
}

// Query is the context of a read. Apart from those of a context, its methods are for the goroutine
// that computes it. They do nothing on a nil Query, or until it is bound.
type Query struct {
	context.Context
	origin Origin
	cancel context.CancelCauseFunc

	polling sync.Mutex  // held while origin.Peer is in use
	poll    *time.Timer // nil once the query has ended

	id        string // once it, or the query that it continues, is long
	scheduler *Scheduler
	op        protocol.Op
	request   protocol.Message
	began     time.Time
	waited    time.Duration // for other nodes and queries
	workerAt  time.Duration // Options.WorkerTime when it was first needed; 0 = not yet
	vacated   bool          // another worker has taken the place of its own
	revoked   bool          // by an administrator; guarded by Scheduler.mu
	costly    bool
	idle      bool       // within Idle
	long      *longQuery // nil while it is short
	share     *share     // of its end user; nil until it needs one
	hasShare  bool       // it has a processor of that share

	uses     [useCount]int64 // bytes
	reserved atomic.Int64    // of the scheduler's memory
}

// Clients of every release know these codes, and do not blame the node for them. The second one
// also keeps them from resuming a watch.
var (
	errGone     = protocol.Errorf(protocol.CodeDeadline, "the query was canceled: its client no longer waits for it")
	errCanceled = protocol.Errorf(protocol.CodeForbidden, "the query was canceled by an administrator")
)

// pollEvery is the interval at which a query checks that its client still waits. Polling costs the
// many short requests less than being registered with their connection would.
const pollEvery = 100 * time.Millisecond

// Begin starts a query. Call End once its response is encoded.
func Begin(ctx context.Context, from Origin) *Query {
	q := &Query{origin: from}
	if q.Context, q.cancel = context.WithCancelCause(ctx); from.Peer != nil {
		q.polling.Lock()
		defer q.polling.Unlock()
		q.poll = time.AfterFunc(pollEvery, q.pollPeer)
	}
	return q
}

// Continues makes the query the next piece of one that has ended. If that was long, it keeps its
// id, its age and its place among the long ones. It must precede Bind.
func (q *Query) Continues(previous *Query) {
	if previous == nil || previous.id == "" {
		return
	}
	if q.id, q.began = previous.id, previous.began; previous.revoked {
		q.cancel(errCanceled)
	}
}

func (q *Query) pollPeer() {
	q.polling.Lock()
	defer q.polling.Unlock()
	switch {
	case q.poll == nil:
	case q.origin.Peer.Gone():
		q.cancel(errGone)
	default:
		q.poll.Reset(pollEvery)
	}
}

// End releases all that the query holds. Further calls do nothing.
func (q *Query) End() {
	if q == nil {
		return
	}
	q.polling.Lock()
	if q.poll != nil {
		q.poll.Stop()
		q.poll = nil
	}
	q.polling.Unlock()
	defer q.cancel(nil)
	if q.bound() {
		q.scheduler.release(q)
		q.scheduler, q.long, q.request = nil, nil, nil
	}
}

type queryKey struct{}

// Value implements context.Context.
func (q *Query) Value(key any) any {
	if _, ok := key.(queryKey); ok {
		return q
	}
	return q.Context.Value(key)
}

// From returns the query of a context, or nil.
func From(ctx context.Context) *Query {
	q, _ := ctx.Value(queryKey{}).(*Query)
	return q
}

// User returns who asks; "" = there are no users.
func (q *Query) User() string {
	if q == nil {
		return ""
	}
	return q.origin.User
}

// Bind subjects the query to a scheduler, and says which request it computes now.
func (q *Query) Bind(s *Scheduler, op protocol.Op, request protocol.Message) {
	if q == nil || q.op == protocol.OpReturns { // its parts are requests too
		return
	}
	if q.op, q.request = op, request; q.scheduler == nil {
		if q.scheduler = s; q.id == "" {
			q.began = time.Now()
		}
	}
}

func (q *Query) bound() bool { return q != nil && q.scheduler != nil }

// Cause replaces the error of a canceled context by the reason, if the query has one.
func (q *Query) Cause(err error) error {
	if q != nil && errors.Is(err, context.Canceled) {
		if reason, ok := errors.AsType[*protocol.Error](context.Cause(q)); ok {
			return reason
		}
	}
	return err
}
