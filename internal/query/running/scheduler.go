package running

import (
	"cmp"
	"crypto/rand"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// DefaultMaxLong is the usual value of Options.MaxLong.
const DefaultMaxLong = 64

// Options of a Scheduler.
type Options struct {
	Processors int // the maximum number of long queries that compute at once
	MaxLong    int // of long queries, whether they compute or wait
	// NeverReject lets a query beyond MaxLong compute on its worker until there is room. Further
	// requests wait in the workers' queue, so the number of queries in progress stays bounded.
	NeverReject bool
	// Room returns the bytes that all queries together may use now; nil = any.
	Room func() int64
	// WorkerTime returns the processor time that the calling worker has used, if it is known. It
	// tells a slow query from a small one on a busy machine; nil = only the clock decides.
	WorkerTime func() (time.Duration, bool)
}

// Scheduler has the long queries of a node, and the memory of all its queries. It is safe for
// concurrent use.
type Scheduler struct {
	o         Options
	born      time.Time
	lastShort atomic.Int64  // the age of the scheduler when a short query ended; 0 = never
	reserved  atomic.Int64  // bytes
	canceled  atomic.Uint64 // long queries
	vacated   atomic.Int64  // queries that have left their workers
	rejected  atomic.Uint64
	shares    shares

	mu        sync.Mutex
	long      []*Query     // oldest first
	queue     []*longQuery // those that wait for a turn
	computing int
}

// NewScheduler returns a scheduler without queries.
func NewScheduler(o Options) *Scheduler {
	return &Scheduler{o: o, born: time.Now(), shares: shares{processors: max(o.Processors/2, 1), byUser: map[string]*share{}}}
}

// admit makes a query long, unless there are too many.
func (s *Scheduler) admit(q *Query) bool {
	most := s.o.MaxLong
	if q.id != "" { // another query may have taken its place between two pieces
		most *= 2
	}
	s.mu.Lock()
	if len(s.long) >= most {
		s.mu.Unlock()
		return false
	}
	const idLength = 10 // 50 random bits, so that the nodes of a cluster need not agree on ids
	q.id = cmp.Or(q.id, strings.ToLower(rand.Text()[:idLength]))
	q.long = &longQuery{shown: q.describe(), turn: make(chan struct{}, 1)}
	s.long = append(s.long, q)
	s.mu.Unlock()
	if q.vacate(); q.origin.OnLong != nil {
		q.origin.OnLong()
	}
	return true
}

// maxWaiting bounds the short queries that have left their workers. Each holds a thread.
const maxWaiting = 512

// Vacated reports whether another worker has taken the place of the query's. The job on that one
// must then end with the query.
func (q *Query) Vacated() bool { return q.vacated }

// Vacate frees the query's worker before it waits for a node that may be down.
func (q *Query) Vacate() {
	if q.bound() && q.scheduler.vacated.Load() < int64(q.scheduler.o.MaxLong+maxWaiting) {
		q.vacate()
	}
}

func (q *Query) vacate() {
	if !q.vacated && q.origin.Worker != nil {
		q.vacated = true
		q.scheduler.vacated.Add(1)
		q.origin.Worker.Detach()
	}
}

// describe returns what does not change while the query runs. It borrows nothing of the request.
func (q *Query) describe() protocol.LongQuery {
	d := protocol.LongQuery{ID: q.id, Operation: q.op.String(), User: q.origin.User,
		Table: strings.Clone(protocol.TableNamed(q.request)), Query: protocol.Words(q.request)}
	if q.origin.Client != nil {
		d.Client = q.origin.Client.String()
	}
	return d
}

func (s *Scheduler) release(q *Query) {
	q.leaveShare()
	if bytes := q.reserved.Swap(0); bytes > 0 {
		s.reserved.Add(-bytes)
	}
	if q.vacated {
		s.vacated.Add(-1)
		q.origin.Worker.Rejoin()
	}
	if q.long == nil {
		s.lastShort.Store(int64(time.Since(s.born)))
		return
	}
	if q.Err() != nil {
		s.canceled.Add(1)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.long = slices.DeleteFunc(s.long, func(other *Query) bool { return other == q })
	s.endTurn(q.long)
}

// List returns the long queries, oldest first.
func (s *Scheduler) List() []protocol.LongQuery { return s.matching(func(*Query) bool { return true }) }

// Cancel cancels the long query that has an id, and returns it if there is one.
func (s *Scheduler) Cancel(id string) []protocol.LongQuery {
	return s.matching(func(q *Query) bool {
		found := q.id == id
		if found {
			q.revoked = true
			q.cancel(errCanceled)
		}
		return found
	})
}

func (s *Scheduler) matching(match func(*Query) bool) (list []protocol.LongQuery) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, q := range s.long {
		if match(q) && len(list) < protocol.MaxRequests {
			d := q.long.shown
			d.Age, d.Bytes, d.Waiting = uint64(time.Since(q.began).Microseconds()), uint64(q.reserved.Load()), !q.long.computes
			list = append(list, d)
		}
	}
	return list
}

// Counts returns the number of long queries, the bytes that queries have reserved, how many
// were rejected for lack of either, and how many long ones were canceled.
func (s *Scheduler) Counts() (long int, bytes int64, rejected, canceled uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.long), s.reserved.Load(), s.rejected.Load(), s.canceled.Load()
}
