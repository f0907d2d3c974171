package watch

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// job is one query: that of a feed, or that of a batch of feeds. The mutex of the Evaluator guards
// it until it runs.
type job struct {
	feeds     []*followed
	abandoned int // feeds that have ended
	cancel    context.CancelFunc
	kind      int
	queuedAs  int    // the kind of jobs among which it waits
	owner     *owner // nil = it serves several end users, or other clients
	long      bool   // it counts in owner.long
}

// workerSlice is for how long jobs follow each other on a worker, before requests get their turn.
const workerSlice = 2 * time.Millisecond

// abandon cancels the query with the last of its feeds.
func (j *job) abandon() {
	if j.abandoned++; j.cancel != nil && j.abandoned >= len(j.feeds) &&
		!slices.ContainsFunc(j.feeds, (*followed).live) {
		j.cancel()
	}
}

// hasLists reports whether the feeds of the job have lists of subjects.
func (j *job) hasLists() bool { return len(j.feeds[0].subjects) > 0 }

// enqueue queues a job; e.mu is held.
//
// The first update of a feed waits behind the first pages that are queued. A client that opens many
// watches needs all their pages before it reads an update, so under frequent writes the updates of
// the early watches would otherwise take the time that the later watches need.
func (e *Evaluator) enqueue(j *job) {
	j.queuedAs = firstPages
	for _, f := range j.feeds {
		if f.job = j; f.updated {
			j.queuedAs = j.kind
		}
	}
	e.queue.push(j)
	e.addRunner(j.feeds[0].hub)
}

func (e *Evaluator) addRunner(h *Hub) {
	if e.runners < e.pacer.runners() && !e.queue.ready.empty() {
		e.runners++
		h.spawn((&runner{Evaluator: e, hub: h}).run)
	}
}

// runner is a goroutine that runs jobs until none is queued.
type runner struct {
	*Evaluator
	hub     *Hub
	round   Round
	result  *protocol.ScreenResult // Each job's screen fills it. Pages borrow nothing from it.
	vacated bool                   // another worker has replaced the one that it is on
	retired bool                   // it no longer counts, and takes no further job
}

var results = sync.Pool{New: func() any { return new(protocol.ScreenResult) }}

func (r *runner) run() {
	r.result = results.Get().(*protocol.ScreenResult)
	defer results.Put(r.result)
	defer r.round.Flush()
	for flushed := time.Now(); !r.retired; {
		r.o.Workers.Stay() // it waits for a worker instead of failing under overload
		closed := r.o.Workers.Run(func() {
			r.vacated = false
			for began := time.Now(); !r.retired && !r.vacated && time.Since(began) < workerSlice; {
				r.runNext()
			}
		})
		if closed != nil { // the hub closes too
			return
		}
		if time.Since(flushed) > r.o.Interval/2 { // bounds the delay that later jobs cause
			r.round.Flush()
			flushed = time.Now()
		}
	}
}

// stepAside lets another runner go on, because the query of this one has become long.
func (r *runner) stepAside(j *job) {
	r.round.Flush()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.retired {
		r.runners, r.retired = r.runners-1, true
		r.queue.markLong(j)
		r.addRunner(r.hub)
	}
}

// take returns the next job that has feeds, with the scope of their plan. The runner retires if
// there is no such job, or if the pacer wants fewer runners.
func (r *runner) take(cancel context.CancelFunc) (*job, *impact.Scope) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for r.runners <= r.pacer.runners() && !r.queue.ready.empty() {
		j := r.queue.ready.pop()
		if j.feeds = slices.DeleteFunc(j.feeds, func(f *followed) bool { return f.ended.Load() }); len(j.feeds) == 0 {
			r.queue.done(j)
			continue
		}
		if len(j.feeds) > 1 || j.feeds[0].state.scope == nil {
			r.takeChanges() // the query will see them, so they need not cause another
		}
		for _, f := range j.feeds {
			f.dirty = false
			f.delay.begin()
		}
		j.cancel = cancel
		return j, j.feeds[0].state.scope
	}
	r.runners, r.retired = r.runners-1, true
	return nil, nil
}

// errReplan means that the catalog changed while a query ran.
var errReplan = errors.New("the plan is out of date")

// errUnbatched means that the feeds of a batch must run their own queries.
var errUnbatched = errors.New("the lists cannot share a query")

func (r *runner) runNext() {
	ctx, cancel := context.WithCancel(r.hub.ctx)
	defer cancel()
	j, scope := r.take(cancel)
	if j == nil {
		return
	}
	from := running.Origin{Worker: r.o.Workers, OnLong: func() { r.stepAside(j) }}
	if j.owner != nil {
		if from.User, from.EndUser = j.owner.name, true; !j.feeds[0].brief {
			r.round.Flush() // the finished pages of others must not wait for this job
		}
	}
	began := time.Now()
	q := running.Begin(ctx, from)
	err := r.hub.guarded(func() error { return r.evaluate(q, j, scope) })
	r.vacated = q.Vacated()
	q.End()
	if r.split(j, err) {
		return
	}
	// Other long queries may leave it no room yet.
	again := errors.Is(err, protocol.ErrOverloaded) && j.feeds[0].mayWait() || errors.Is(err, errReplan)
	for i := 0; err != nil && !again && i < len(j.feeds); i++ {
		j.feeds[i].End(err)
	}
	r.finish(j, again, time.Since(began))
}

// maxFirstWait is how long a feed without a page repeats a query that is rejected for overload.
// After that its client gets the rejection, and can try another node.
const maxFirstWait = 5 * time.Second

// mayWait reports whether a feed goes on after its query was rejected for overload. Only the job
// that has the feed calls it.
func (f *followed) mayWait() bool { return f.valid || time.Since(f.began) < maxFirstWait }

// evaluate runs the query of a job, and publishes its pages.
func (r *runner) evaluate(ctx context.Context, j *job, scope *impact.Scope) (err error) {
	first := j.feeds[0]
	if scope == nil || !scope.Valid() || len(j.feeds) > 1 { // a batch needs the query with its parameters
		if scope, err = r.o.Tracker.Scope(first.query); err != nil {
			return err
		}
		r.mu.Lock()
		first.state.scope = scope
		r.mu.Unlock()
	}
	if !first.valid {
		r.judgeFirst(first, scope)
	}
	if len(j.feeds) > 1 {
		return r.evaluateBatch(ctx, j.feeds, scope)
	}
	// The node fills in a saved screen on the root that it reads, and may then use its sheet.
	page, index, err := r.ownPage(ctx, first)
	if err == nil {
		r.publish(first, page, index)
	}
	return err
}

func (r *runner) publish(f *followed, p *page, index uint64) {
	if err := f.publish(&r.round, p, index); err != nil {
		f.End(err)
	}
}

// query runs a screen or a ranking. The result is valid until the next call. memo is nil unless the
// same query will run again.
func (r *runner) query(ctx context.Context, query protocol.Message, memo *impact.Memo) (*protocol.ScreenResult, error) {
	if _, ok := query.(*protocol.Screen); ok {
		_, err := r.data.Call(ctx, operation.Call{Op: protocol.OpScreen, Request: query, Response: r.result, Prepared: memo})
		return r.result, err
	}
	var result protocol.Result
	if err := r.data.Query(ctx, query.(protocol.Query), &result); err != nil {
		return nil, err
	}
	return protocol.RankingPage(&result), nil
}

// split queues the parts of a batch that has failed, and reports whether it did. A batch may exceed
// a limit, or need a dead shard, when some of its lists do not, so a feed ends only with the error
// of its own query. The exception is an administrator's cancellation.
func (r *runner) split(j *job, err error) bool {
	if err == nil || len(j.feeds) == 1 || errors.Is(err, protocol.ErrForbidden) {
		return false
	}
	size := 1
	if errors.Is(err, protocol.ErrTooLarge) || errors.Is(err, protocol.ErrBadRequest) {
		size = (len(j.feeds) + 1) / 2
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.release(j)
	for part := range slices.Chunk(j.feeds, size) {
		r.enqueue(&job{kind: j.kind, feeds: part})
	}
	return true
}

// release lets the next job of the same end user run; r.mu is held.
func (r *runner) release(j *job) {
	if r.queue.done(j); r.retired {
		r.addRunner(r.hub)
	}
}

// finish releases the feeds of a job. A query rests for as long as it ran, so that it cannot occupy
// a worker.
func (r *runner) finish(j *job, again bool, took time.Duration) {
	rests := time.Now().Add(took)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.release(j)
	r.pacer.finish(j, took)
	for _, f := range j.feeds {
		if f.brief = took < workerSlice; !again {
			f.delay.finish()
			f.updated = f.valid
		}
		if f.dirty = f.dirty || again; f.dirty {
			r.due = append(r.due, f)
		} else if f.asked && !f.ended.Load() {
			f.Confirm(&r.round, r.index)
		}
		f.job, f.rests, f.asked, f.valid = nil, rests, false, f.valid || !again
	}
	if len(r.due) > 0 {
		r.wake()
	}
}
