package running

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Long queries take turns in the order of a queue. A query that waits for another node or query
// gives up its turn, so turns cannot deadlock. It uses the rest of that turn as soon as the wait
// ends, without queueing: otherwise each round trip between shards would cost a round of the queue.

const (
	// A query is long after it has run for longAfter, or for costlyAfter if its estimate is at
	// least highCost. The estimate alone does not decide, because the columns may be cached.
	longAfter   = 50 * time.Millisecond
	costlyAfter = 2 * time.Millisecond
	highCost    = 20_000_000
	// On a busy machine a small query may spend longAfter waiting for a processor. If all such
	// queries became long, they would be in progress together, each with its memory, and none would
	// finish soon. So a query must also compute for leastWork, unless it has run for stalledAfter.
	leastWork    = 10 * time.Millisecond
	stalledAfter = 500 * time.Millisecond
	// overstay is how long a query with a low estimate may keep its worker while the queue is full.
	// A small query that is slow because the machine is busy must not be rejected.
	overstay = time.Second

	turnTime = 20 * time.Millisecond
	// yieldEvery lets other goroutines run during a turn where GOMAXPROCS is fixed. Go itself would
	// preempt the query only after 10 ms.
	yieldEvery = time.Millisecond
	// spareFor is how long a processor is kept free after a short query.
	spareFor = time.Second
)

// yieldProcessor lets other goroutines run. Tests replace it.
var yieldProcessor = runtime.Gosched

// longQuery is the state of a query that takes turns.
type longQuery struct {
	shown          protocol.LongQuery
	turn           chan struct{} // signals the start of a turn
	computes       bool          // guarded by Scheduler.mu
	until, yielded time.Duration // in the query's running time
}

// Expect tells the query its estimated cost, in the unit of screen_cost.
func (q *Query) Expect(cost float64) {
	if q != nil && cost >= highCost {
		q.costly = true
	}
}

// Lengthy is Check before much work that cannot call it. The query is long from then on.
func (q *Query) Lengthy() error {
	if q.bound() {
		q.costly, q.waited = true, q.waited-costlyAfter
	}
	return q.Check()
}

func (q *Query) ran() time.Duration { return time.Since(q.began) - q.waited }

// Check returns when the query may compute on, or returns why it must end. Call it at least every
// few milliseconds, without holding a lock.
func (q *Query) Check() error {
	if !q.bound() {
		return nil
	}
	return q.check()
}

func (q *Query) check() error {
	if err := q.Err(); err != nil {
		return err
	}
	s, ran := q.scheduler, q.ran()
	switch l := q.long; {
	case l == nil && ran >= shareAfter && q.awaitShare() != nil:
	case l != nil && ran < l.until && q.tryShare():
		if ran-l.yielded >= yieldEvery && !maxprocs.Raised() {
			yieldProcessor()
			// The interval begins after the yield. On a busy machine a yield takes longer than the
			// interval, and the query would otherwise yield at every check.
			l.yielded = q.ran()
		}
	case l == nil && q.isShort(ran):
	case l != nil || s.admit(q):
		return q.awaitTurn()
	case !s.o.NeverReject && (q.costly || ran >= overstay):
		s.rejected.Add(1)
		q.cancel(&protocol.Error{Code: protocol.CodeOverloaded, Detail: time.Second.String(), Message: fmt.Sprintf(
			"%d long queries are in progress, the maximum of [limits] max_long_queries%s; try again later", s.o.MaxLong, s.memoryNote())})
	}
	return q.Err()
}

// memoryNote names the other setting that can lower the number of long queries.
func (s *Scheduler) memoryNote() string {
	if s.o.Room == nil {
		return ""
	}
	return " or of [memory] limit"
}

// isShort reports whether a query that has run for some time may stay on its worker.
func (q *Query) isShort(ran time.Duration) bool {
	if q.costly || ran < leastWork {
		return ran < costlyAfter || !q.costly
	}
	workerTime := q.scheduler.o.WorkerTime
	if workerTime == nil || q.origin.Worker == nil || ran >= stalledAfter || q.workerAt != 0 && ran < longAfter {
		return ran < longAfter
	}
	// Asking the system takes time, so the first leastWork of a query is not measured.
	used, known := workerTime()
	q.workerAt = cmp.Or(q.workerAt, used)
	return ran < longAfter || known && used-q.workerAt < leastWork
}

// awaitTurn ends the query's turn, and waits for its next one.
func (q *Query) awaitTurn() error {
	s, l := q.scheduler, q.long
	maxprocs.Need()
	s.mu.Lock()
	s.endTurn(l)
	s.mu.Unlock()
	q.yieldShare()
	if err := q.awaitShare(); err != nil {
		return err
	}
	s.mu.Lock()
	s.queue = append(s.queue, l)
	s.startTurns()
	s.mu.Unlock()
	select {
	case <-l.turn:
		l.yielded = q.ran()
		l.until = l.yielded + turnTime
	case <-q.Done():
	}
	return q.Err()
}

// endTurn takes a query off its processor or out of the queue. The caller holds mu.
func (s *Scheduler) endTurn(l *longQuery) {
	if l.computes {
		l.computes = false
		s.computing--
	}
	s.queue = slices.DeleteFunc(s.queue, func(other *longQuery) bool { return other == l })
	s.startTurns()
}

// startTurns gives the free processors to the queue. The caller holds mu.
func (s *Scheduler) startTurns() {
	processors := s.o.Processors
	if last := time.Duration(s.lastShort.Load()); last > 0 && time.Since(s.born)-last < spareFor {
		processors = max(processors-1, 1)
	}
	for ; s.computing < processors && len(s.queue) > 0; s.computing++ {
		next := s.queue[0]
		s.queue, next.computes = slices.Delete(s.queue, 0, 1), true
		next.turn <- struct{}{}
	}
}

// Idle runs wait, which blocks until another node or query is done. Meanwhile the query has no
// turn, and if that takes long, it frees its worker. Calls may nest.
func (q *Query) Idle(wait func()) {
	if !q.bound() || q.Err() != nil || q.idle {
		wait()
		return
	}
	q.yieldShare()
	q.idle = true
	defer func() { q.idle = false }()
	s, l, began := q.scheduler, q.long, time.Now()
	defer func() { q.waited += time.Since(began) }()
	if l == nil {
		freed := make(chan struct{})
		late := time.AfterFunc(longAfter-began.Sub(q.began), func() {
			defer close(freed)
			if !s.admit(q) {
				q.Vacate()
			}
		})
		if wait(); !late.Stop() {
			<-freed
		}
		return
	}
	s.mu.Lock()
	s.endTurn(l)
	s.mu.Unlock()
	wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	l.computes = true
	s.computing++
}

// Sort is slices.SortFunc with calls of Check. After an error the order is undefined.
func Sort[T any](q *Query, list []T, compare func(a, b T) int) (err error) {
	const checkEvery = 1 << 14
	if q == nil || len(list) < checkEvery {
		slices.SortFunc(list, compare)
		return nil
	}
	comparisons := 0
	slices.SortFunc(list, func(a, b T) int {
		if err != nil {
			return 0 // equal elements are sorted in one pass
		}
		if comparisons++; comparisons%checkEvery == 0 {
			err = q.Check()
		}
		return compare(a, b)
	})
	return err
}
