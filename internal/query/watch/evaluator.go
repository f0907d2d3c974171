package watch

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Data is the part of a node's ordinary interface that an Evaluator uses.
type Data interface {
	Query(ctx context.Context, q protocol.Query, r *protocol.Result) error
	operation.Caller // It runs the screens.
	Catalog(ctx context.Context, c *protocol.Catalog) error
	// WaitApplied returns when queries see an index, and Barrier when they see all acknowledged
	// writes.
	WaitApplied(ctx context.Context, index uint64) error
	Barrier(ctx context.Context) error
}

// EvaluatorOptions of an Evaluator. All fields must be set.
type EvaluatorOptions struct {
	Tracker  impact.Tracker
	Interval time.Duration   // a query is evaluated at most once in each
	Workers  *admission.Pool // runs the evaluations
	Parallel int             // the maximum number of those workers that it occupies, one for each processor
}

// Evaluator is the Source of a node. A feed becomes dirty when a write touches what it reads. Once
// per interval the dirty feeds are queued as jobs. Under overload a pacer postpones the expensive
// jobs, whose feeds then skip more states.
//
// A feed stops being dirty before its query runs, so no write is missed. The page of one that is
// neither dirty nor in a job is thus the result at index.
type Evaluator struct {
	data  Data
	o     EvaluatorOptions
	epoch time.Time     // from which intervals count
	woken chan struct{} // of capacity 1: there are due feeds, or no feeds at all

	mu      sync.Mutex
	plans   map[*plan]*planState
	index   uint64      // up to which changes have been taken
	due     []*followed // dirty, and in no job
	queue   fairQueue
	pacer   pacer
	runners int
	looping bool
}

type planState struct {
	feeds   int
	scope   *impact.Scope // nil = not known yet
	verdict verdict
}

// followed is a feed of an Evaluator, whose mutex guards it.
type followed struct {
	*Feed
	e       *Evaluator
	state   *planState
	owner   *owner // nil = it belongs to no end user
	brief   bool   // its last job took less than workerSlice
	dirty   bool
	valid   bool      // its own query has succeeded
	updated bool      // a query has succeeded after that of its first page
	began   time.Time // when it was opened
	job     *job      // that has it; nil = none
	rests   time.Time // before which it joins no job
	asked   bool      // to catch up, while it was in a job
	delay   delay
	pace    pace

	// memo is used only by the job that has the feed.
	memo memo
}

// NewEvaluator returns the source that runs queries on d, for one hub.
func NewEvaluator(d Data, o EvaluatorOptions) *Evaluator {
	return &Evaluator{data: d, o: o, epoch: time.Now(), woken: make(chan struct{}, 1), plans: map[*plan]*planState{},
		queue: fairQueue{owners: map[string]*owner{}}, pacer: pacer{interval: o.Interval, processors: o.Parallel}}
}

// Await implements Source. The first page is at least as new as a plain read would be.
func (e *Evaluator) Await(ctx context.Context, flags protocol.Flags, minIndex uint64) (uint64, error) {
	var c protocol.Catalog
	if err := e.data.Catalog(ctx, &c); err != nil { // a node that is not ready fails at once
		return 0, err
	}
	if flags&protocol.FlagLinearizable != 0 {
		if err := e.data.Barrier(ctx); err != nil {
			return 0, fmt.Errorf("wait for a linearizable read: %w", err)
		}
	}
	if flags&protocol.FlagAtLeast != 0 {
		if err := e.data.WaitApplied(ctx, minIndex); err != nil {
			return 0, err
		}
	}
	err := e.data.Catalog(ctx, &c)
	return c.Applied, err
}

// Follow implements Source. The first page comes from the feed's own query, which validates it.
func (e *Evaluator) Follow(f *Feed) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.plans[f.plan] == nil {
		e.plans[f.plan] = &planState{}
	}
	w := &followed{Feed: f, e: e, state: e.plans[f.plan], dirty: true, began: time.Now()}
	f.Followed(w)
	w.state.feeds++
	e.queue.adopt(w)
	e.pacer.add(w, time.Since(e.epoch))
	e.enqueue(&job{kind: firstPages, feeds: []*followed{w}})
	if !e.looping {
		e.looping = true
		f.hub.spawn(func() { e.loop(f.hub) })
	}
}

// CatchUp implements Follower.
func (f *followed) CatchUp(r *Round) {
	f.e.mu.Lock()
	defer f.e.mu.Unlock()
	if f.ended.Load() {
		return
	}
	if f.Behind() {
		f.e.takeChanges()
		f.pace.awaited = f.dirty
	}
	if f.asked = f.job != nil; !f.asked && !f.dirty {
		f.Confirm(r, f.e.index)
	}
}

func (f *followed) live() bool { return !f.ended.Load() }

// Share implements Follower.
func (f *followed) Share() {
	f.e.mu.Lock()
	defer f.e.mu.Unlock()
	f.e.queue.disown(f)
	f.e.addRunner(f.hub)
}

// Stop implements Follower.
func (f *followed) Stop() {
	e := f.e
	e.mu.Lock()
	defer e.mu.Unlock()
	if f.job != nil {
		f.job.abandon()
	}
	e.queue.disown(f)
	e.pacer.remove(f)
	if f.state.feeds--; f.state.feeds == 0 {
		delete(e.plans, f.plan)
		e.wake()
	}
}

func (e *Evaluator) wake() {
	select {
	case e.woken <- struct{}{}:
	default:
	}
}

// loop runs while there are feeds.
func (e *Evaluator) loop(h *Hub) {
	clock := time.NewTicker(h.o.Heartbeat) // a new day needs no write
	defer clock.Stop()
	ctx, cancel := context.WithCancel(h.ctx)
	defer cancel()
	h.spawn(func() { e.judgeUntil(ctx) })
	for h.ctx.Err() == nil {
		select {
		case <-e.o.Tracker.Changed():
		case <-e.woken:
		case <-clock.C:
			// A node that is no longer ready may get no writes, so its watchers must move on.
			if err := e.data.Catalog(h.ctx, new(protocol.Catalog)); err != nil {
				h.endAll(err)
			}
		case <-h.ctx.Done():
		}
		if !e.schedule(h) {
			return
		}
		select {
		case <-time.After(e.o.Interval - time.Since(e.epoch)%e.o.Interval):
		case <-h.ctx.Done():
		}
	}
}

// takeChanges marks the feeds that writes have touched; e.mu is held.
func (e *Evaluator) takeChanges() {
	if len(e.plans) == 0 {
		return
	}
	c := e.o.Tracker.Take()
	if e.index = c.Index; !c.Everything && c.Attributes.Empty() && len(c.Reports) == 0 {
		return
	}
	now := time.Since(e.epoch)
	for p, state := range e.plans {
		p.touched(&c, state.scope, func(f *Feed) {
			// A feed that has no follower yet is about to get its first page.
			if w, ok := f.follower.(*followed); ok && !w.dirty {
				w.delay.touch(now)
				w.pace.touch(now)
				if w.dirty = true; w.job == nil {
					e.due = append(e.due, w)
				}
			}
		})
	}
	if len(e.due) > 0 {
		e.wake()
	}
}

// schedule queues the feeds that are due, and reports whether there are any feeds left.
func (e *Evaluator) schedule(h *Hub) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.plans) == 0 {
		e.o.Tracker.Pause()
		e.looping, e.due = false, nil
		return false
	}
	e.takeChanges()
	select {
	case <-e.woken: // this call serves it
	default:
	}
	admitted, postponed := e.pacer.choose(e.dueJobs(), time.Since(e.epoch))
	for _, j := range postponed {
		e.due = append(e.due, j.feeds...)
	}
	for _, j := range admitted {
		e.enqueue(j)
	}
	e.addRunner(h) // the pacer may allow more runners than before
	if len(e.due) > 0 {
		e.wake()
	}
	return true
}

// dueJobs groups the due feeds into jobs, and leaves only those that rest in e.due; e.mu is held.
func (e *Evaluator) dueJobs() (jobs []*job) {
	type group struct {
		batchKey
		class int
	}
	due, now, open := e.due, time.Now(), map[group]*job{}
	e.due = nil
	for _, f := range due {
		if f.ended.Load() {
			continue
		}
		if f.rests.After(now) {
			e.due = append(e.due, f)
			continue
		}
		key, ok := f.batchKey()
		g := group{key, f.owner.class()}
		j := open[g]
		if !ok || j == nil || len(j.feeds) >= maxBatch {
			j = &job{}
			open[g], jobs = j, append(jobs, j)
		}
		j.feeds = append(j.feeds, f)
	}
	return jobs
}
