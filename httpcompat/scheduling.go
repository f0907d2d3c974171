package httpcompat

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
)

// place is where an endpoint runs. Its zero value is a goroutine that may wait.
type place struct {
	onLoop     bool
	worker     *admission.Pool // nil = none
	inline     Querier         // serves only the queries that suit the place; nil = the backend serves all
	loop       LoopReader      // It is inline on the event loop of a LocalBackend, and otherwise nil.
	wouldBlock error           // what inline returns for the others
}

// errPostponed makes the task call the endpoint again at the next place: after an event loop on a
// warm worker, and after a warm worker on a cold worker.
var errPostponed = errors.New("the request needs a worker")

// postpone returns errPostponed if the query does not suit the place, and otherwise its error.
func (p *place) postpone(err error) error {
	if p.inline != nil && errors.Is(err, p.wouldBlock) {
		return errPostponed
	}
	return err
}

// scheduler has the places that a backend offers away from event loops.
type scheduler struct {
	workers    admission.Workers // zero unless it is a LocalBackend
	warm, cold place
	async      AsyncBackend    // nil for another backend
	printers   *admission.Pool // decode the long queries of async
}

func newScheduler(b Backend) (s scheduler) {
	if async, ok := b.(AsyncBackend); ok {
		s.async, s.printers = async, async.Printers()
	}
	if local, ok := b.(LocalBackend); ok {
		_, s.warm.wouldBlock = local.Inline()
		s.workers, s.warm.inline = local.Workers()
		s.warm.worker, s.cold.worker = s.workers.Warm, s.workers.Cold
	}
	return s
}

// placeOf returns the place of the workers of a pool.
func (s *scheduler) placeOf(workers *admission.Pool) place {
	if workers == s.warm.worker {
		return s.warm
	}
	return s.cold
}

// task schedules one exchange: it moves it between an event loop, workers, a goroutine and a
// forwarder, of which one has it at a time. Tasks are reused.
type task struct {
	h       *Handler
	x       exchange
	forward forwarding
	queue   *admission.Pool // in which the task has reserved room; nil = none
	cold    bool            // a warm worker has postponed it
}

func newTask(h *Handler) *task {
	t := &task{h: h}
	t.x.init(h)
	t.forward = forwarding{x: &t.x, backend: h.scheduler.async, finish: t.finishPlain, resume: t.runAndReply}
	return t
}

// finish completes the exchange. The task must not be used afterwards.
func (t *task) finish() {
	t.x.complete()
	t.queue, t.cold = nil, false
	t.forward.clear()
	t.h.tasks.Put(t)
}

// finishPlain is finish for a request of an event loop, whose head may bypass fasthttp.
func (t *task) finishPlain() {
	r := t.x.request.plain
	r.Head = t.x.writer.ordinaryHead(r.Head[:0], t.h.date.of(t.x.request.start))
	t.finish()
}

// forwards reports whether the request goes to a Forwarder in place of its endpoint.
func (t *task) forwards() bool {
	return t.h.scheduler.printers != nil && (t.x.endpoint.query != nil || t.x.passable()) && !t.forward.declined
}

// enqueue reserves room in the queue of workers, if the request needs a worker. It fails if the
// request would wait too long, or if there is no memory for a response.
func (t *task) enqueue() error {
	var pool *admission.Pool
	switch {
	case t.queue != nil:
	case t.forwards():
		if len(t.x.request.body()) > maxLoopBody {
			pool = t.h.scheduler.printers
		}
	case t.x.endpoint.showsData():
		pool = t.h.workers.Warm
	}
	if pool == nil {
		return nil
	}
	if err := t.h.memory.room(0); err != nil {
		return err
	}
	return t.enter(pool)
}

func (t *task) enter(pool *admission.Pool) error {
	err := pool.Enter(t.x.request.timeLeft())
	if err == nil {
		t.queue = pool
	}
	return err
}

// leaveLoop hands the request to a worker if it is in a queue, and otherwise to a goroutine.
func (t *task) leaveLoop() {
	r := t.x.request.plain
	r.CopyBody()
	r.Reserve()
	if t.queue == nil || t.queue.Do(t) != nil { // the goroutine gets that error again
		go t.runAndReply()
	}
}

// Compute implements admission.Job for a request of an event loop. The worker also delivers the
// response: copying a long one takes time, in which event loops must be able to preempt it.
func (t *task) Compute() {
	defer t.h.logWorkerPanic()
	if t.forwards() {
		switch t.forward.startAway(true) {
		case responded:
			t.reply()
		case postponed:
			go t.runAndReply()
		}
		return
	}
	if t.runOnWorker() == responded {
		t.holdResponse(nil)
		t.reply()
		return
	}
	err := t.enter(t.h.workers.Cold)
	if err == nil {
		err = t.queue.Do(t)
	}
	if err != nil {
		t.x.reject(err)
		t.reply()
	}
}

// runOnWorker runs the endpoint on a warm worker, or the second time on a cold worker.
func (t *task) runOnWorker() progress {
	at := t.h.scheduler.warm
	if t.cold {
		at = t.h.scheduler.cold
	}
	w, usual := &t.x.writer, &t.x.endpoint.long
	w.out = usual.grow(w.out)
	if t.x.run(at) == postponed {
		t.cold = true
		return postponed
	}
	usual.observe(len(w.out))
	return responded
}

// runAndReply is the goroutine of a request that has left its event loop, and is in no queue.
func (t *task) runAndReply() {
	defer t.h.logWorkerPanic()
	defer t.reply()
	defer t.x.rescue()
	t.queue = nil
	t.runAndWait()
}

// reply finishes a request that has left its event loop.
func (t *task) reply() {
	defer t.x.request.plain.Reply()
	t.finish()
}

// runAndWait returns when the response is written. The calling goroutine must be allowed to wait.
func (t *task) runAndWait() {
	if !t.x.authorize() || !t.x.awaitTurn() || !t.x.awaitIndex() || !t.x.admit() {
		return
	}
	if t.x.repeatScreen() {
		t.holdResponse(nil)
		return
	}
	err := t.enqueue()
	if err == nil && t.forwards() {
		if err = t.forward.await(t.queue); !t.forward.declined {
			t.holdResponse(err)
			return
		}
		t.queue = nil
		err = t.enqueue()
	}
	switch {
	case err != nil:
		t.x.reject(err)
	case t.queue == nil:
		t.x.run(place{})
	default:
		t.holdResponse(t.awaitWorkers())
	}
}

// awaitWorkers runs the endpoint on a warm worker, and on a cold worker if it needs the store.
func (t *task) awaitWorkers() error {
	run := func() { t.runOnWorker() }
	if err := t.queue.Run(run); err != nil || !t.cold {
		return err
	}
	if err := t.enter(t.h.workers.Cold); err != nil {
		return err
	}
	return t.queue.Run(run)
}

// holdResponse counts the response against the memory limit until the client has received it. It
// rejects the request if there is no room, or if err is not nil.
func (t *task) holdResponse(err error) {
	size := t.x.writer.size()
	if err == nil {
		err = t.h.memory.room(size)
	}
	if err != nil {
		t.x.reject(err)
	} else if c := connOf(t.x.request.http); c != nil { // an event loop counts for itself
		c.hold(size)
	}
}

// logWorkerPanic logs a panic in finishing a task, whose response is sent all the same. It must be
// deferred directly.
func (h *Handler) logWorkerPanic() {
	if p := recover(); p != nil {
		h.lines.Panic("http worker", p)
	}
}

// asQuery runs a read that can be canceled and scheduled.
func asQuery(ctx context.Context, from running.Origin, read func(q *running.Query) error) error {
	if from.User != "" {
		ctx = auth.WithUser(ctx, from.User)
	}
	q := running.Begin(ctx, from)
	defer q.End()
	return q.Cause(read(q))
}

// computePiece runs a read of a stream as a query: on the worker of its origin, or without a worker
// on this goroutine.
func computePiece(ctx context.Context, from running.Origin, read func(q *running.Query) error) error {
	if from.Worker != nil {
		if err := from.Worker.Enter(0); err != nil {
			return err
		}
	}
	return computeEntered(ctx, from, read)
}

// computeLaterPiece is computePiece for a stream that has begun. It waits for a worker instead of
// being rejected for overload.
func computeLaterPiece(ctx context.Context, from running.Origin, read func(q *running.Query) error) error {
	if from.Worker != nil {
		from.Worker.Stay()
	}
	return computeEntered(ctx, from, read)
}

// computeEntered runs a read that has a place in the queue of its worker, if it has a worker.
func computeEntered(ctx context.Context, from running.Origin, read func(q *running.Query) error) (err error) {
	if closed := from.Worker.Run(func() { err = asQuery(ctx, from, read) }); closed != nil {
		return closed
	}
	return err
}
