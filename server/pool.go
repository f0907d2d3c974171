package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/invariants"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/cache"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// job is a request that is not answered on its event loop.
type job struct {
	f     *front
	c     *wire.Conn
	token wire.Token
	body  []byte // a copy of the frame; header and payload borrow from it
	began int64  // when the loop took it
	h     protocol.RequestHeader
	load  []byte // its payload
	keep  bool   // the reply is worth keeping
	parts int    // replies that are sent, of a request that has several
	sent  int    // bytes of them
	cold  bool   // it needs the store

	worker *admission.Pool // that has it; nil = none
	query  *running.Query  // while a read is computed

	coordinates bool // it is a screen of a split table

	// stale is the verdict on a read whose data is delayed, and otherwise nil.
	stale *protocol.Staleness
}

// Request implements wire.Keeper.
func (j *job) Request() (protocol.RequestHeader, []byte) { return j.h, j.load }

// readers is how many goroutines answer reads that need the store. They wait for the disk more than
// they compute.
const readers = 16

// newWorkers returns the workers of a node.
func newWorkers(o *Options) admission.Workers {
	pool := func(workers int) *admission.Pool {
		return admission.NewPool(admission.Options{Workers: workers, Room: maxQueued, MaxAge: o.Limits.MaxQueueAge})
	}
	return admission.Workers{Warm: pool(o.Workers), Cold: pool(readers)}
}

// maxQueued is how many requests may wait for workers, however short they are.
const maxQueued = 1 << 14

// left returns the time until the deadline of a request that arrived at began; 0 = it has none.
func (f *front) left(h *protocol.RequestHeader, began int64) time.Duration {
	if h.Deadline == 0 {
		return 0
	}
	return max(time.Duration(h.Deadline)*time.Millisecond-time.Duration(f.Now()-began), 1)
}

// submit copies a request and hands it to a worker, to one that may read the store if it is cold,
// or to a goroutine of its own if it waits. A request that would wait too long is refused before
// that.
func (f *front) submit(c *wire.Conn, sc *scratch, out []byte, h *protocol.RequestHeader, body []byte, cold bool) []byte {
	if wire.LoopOf(c).Skip() {
		return out
	}
	queue, waits := f.node.workers.Warm, !cold && (h.Op.Operation().Cost == protocol.CostWaits || sc.coordinates || f.mustWait(h))
	if cold {
		queue = f.node.workers.Cold
	}
	refuse := func(err error) []byte { return f.AppendError(out, wire.LoopOf(c).Counters(), h.ID, err) }
	left, err := f.left(h, c.Loop().Began), error(nil)
	if waits && h.Op.Writes() {
		err = f.node.log.Admit(left)
	} else if !waits {
		if err = f.Scarce(); err == nil {
			err = queue.Enter(left)
		}
	}
	if err != nil {
		return refuse(err)
	}
	token, err := f.Admit(c, len(body))
	if err != nil {
		if !waits {
			queue.Leave()
		}
		return refuse(err)
	}
	j := f.jobs.Get().(*job)
	j.f, j.c, j.token, j.began, j.cold = f, c, token, c.Loop().Began, cold
	j.keep, j.coordinates = sc.replies.query.Keep, sc.coordinates
	j.body = append(j.body[:0], body...)
	j.load, _ = j.h.Read(j.body) // it was decoded a moment ago
	j.token.Of = j
	f.busy.Add(1)
	if waits {
		select {
		case f.waiting <- j:
		default:
			go f.waiter(j)
		}
	} else {
		j.queue(queue)
	}
	return out
}

// queue hands over a job that has entered.
func (j *job) queue(p *admission.Pool) {
	j.worker = p
	if err := p.Do(j); err != nil {
		j.f.refuse(j, err)
	}
}

// pass hands a request on to workers, or refuses it.
func (f *front) pass(p *admission.Pool, j *job) {
	if err := p.Enter(f.left(&j.h, j.began)); err != nil {
		f.refuse(j, err)
		return
	}
	j.queue(p)
}

// refuse answers a request with an error and releases it.
func (f *front) refuse(j *job, err error) {
	f.Deliver(j.c, &j.token, j.h.ID, f.AppendError(nil, f.Shared(), j.h.ID, err), false)
	f.release(j)
}

// release ends a request that was answered, or whose client has gone.
func (f *front) release(j *job) {
	j.token.Release()
	invariants.Poison(j.body)
	if cap(j.body) > maxKept {
		j.body = nil
	}
	*j = job{body: j.body[:0]}
	f.jobs.Put(j)
	f.busy.Done()
}

// mustWait reports whether a request can be answered only after something else has happened.
func (f *front) mustWait(h *protocol.RequestHeader) bool {
	return h.Flags&protocol.FlagLinearizable != 0 ||
		h.Flags&protocol.FlagAtLeast != 0 && h.MinIndex > f.node.engine.Applied()
}

// maxIdleWaiters is how many idle goroutines are kept for requests that wait. The writers of one
// log entry finish together and mostly write again; a new goroutine would have to grow its stack.
const maxIdleWaiters = 128

// waiter is a goroutine for requests that wait. It stays for others: a new one grows its stack
// twice before it has answered a write.
func (f *front) waiter(j *job) {
	for {
		f.wait(j)
		if j = f.nextWaiting(); j == nil {
			return
		}
	}
}

// nextWaiting returns another request for a waiter, or nil if there are enough waiters.
func (f *front) nextWaiting() *job {
	defer f.idleWaiters.Add(-1)
	if f.idleWaiters.Add(1) > maxIdleWaiters {
		return nil
	}
	select {
	case j := <-f.waiting:
		return j
	case <-f.Done():
		return nil
	}
}

// wait is the life of a request that waits: a write is then answered here, a read goes on to the
// workers, so that no more than these compute.
func (f *front) wait(j *job) {
	ctx, cancel := f.Deadline(j.c, &j.h, j.began)
	defer cancel()
	switch {
	case !f.awaited(ctx, j):
		f.release(j)
	case j.coordinates:
		f.coordinate(ctx, j)
	case j.h.Op.Operation().Cost != protocol.CostWaits:
		f.pass(f.node.workers.Warm, j)
	default:
		f.compute(ctx, j, f.node.engine)
	}
}

// awaited returns once what the request's flags ask for is true, or answers that it will not be.
func (f *front) awaited(ctx context.Context, j *job) (ok bool) {
	if j.h.Flags&(protocol.FlagLinearizable|protocol.FlagAtLeast) == 0 {
		return true
	}
	defer f.rescue(j)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(f.Waits(), cancel)() // a draining node sees no further writes
	if err := f.await(ctx, &j.h); err != nil {
		f.Deliver(j.c, &j.token, j.h.ID, f.AppendError(nil, f.Shared(), j.h.ID, err), false)
		return false
	}
	return true
}

func (f *front) await(ctx context.Context, h *protocol.RequestHeader) error {
	if h.Flags&protocol.FlagLinearizable != 0 {
		if err := f.node.log.Barrier(ctx); err != nil {
			return fmt.Errorf("wait for a linearizable read: %w", err)
		}
	}
	if h.Flags&protocol.FlagAtLeast != 0 {
		return f.node.engine.WaitApplied(ctx, h.MinIndex)
	}
	return nil
}

// Compute implements admission.Job.
func (j *job) Compute() {
	reader := j.f.node.warm
	if j.cold {
		reader = j.f.node.engine
	}
	j.f.compute(j.c.Context(), j, reader)
}

// compute answers a request with a scratch of its own.
func (f *front) compute(ctx context.Context, j *job, reader reader) {
	var sc *scratch
	select {
	case sc = <-f.scratches:
	default:
		sc = &scratch{}
	}
	sc.reader = reader
	if !f.run(ctx, sc, j) {
		*sc = scratch{counted: sc.counted}
	}
	sc.trim()
	f.keep(sc)
}

// keep keeps a scratch for another request.
func (f *front) keep(sc *scratch) {
	f.count(sc, sc.size())
	select {
	case f.scratches <- sc:
	default:
		f.count(sc, 0) // there are enough
	}
}

// count counts what a scratch takes as memory of clients.
func (f *front) count(sc *scratch, bytes int) {
	f.Limits().Memory.Add(int64(bytes - sc.counted))
	sc.counted = bytes
}

// run answers a request and releases it, or hands it on if it is cold. It returns false after a
// panic, which leaves the scratch in no known state.
func (f *front) run(ctx context.Context, sc *scratch, j *job) (sound bool) {
	cold := false
	defer func() {
		if cold {
			j.cold = true
			f.pass(f.node.workers.Cold, j)
		} else {
			f.release(j)
		}
	}()
	defer f.rescue(j)
	if j.c.Gone() {
		return true
	}
	if sc.out == nil {
		sc.out = bufpool.Get(0)
	}
	sc.out, sc.conn, sc.job = sc.out[:0], j.c, j
	hangup := false
	if err := f.Expired(&j.h, j.began); err != nil {
		sc.out = f.AppendError(sc.out, f.Shared(), j.h.ID, err)
	} else if j.h.Flags&protocol.FlagJSON != 0 && j.h.Op == protocol.OpScreen {
		ctx, end := f.begin(ctx, sc, j, nil)
		defer end()
		if sc.out, hangup, cold = f.answerScreenJSON(ctx, sc.out, f.Shared(), sc, &j.h, j.load, j.worker); cold {
			return true
		}
	} else if j.h.Flags&protocol.FlagJSON != 0 {
		sc.out, hangup = f.answerJSON(sc.out, f.Shared(), sc, &j.h, j.load)
	} else if m, err := sc.decode(j.h.Op, j.load); err != nil {
		sc.out = f.AppendError(sc.out, f.Shared(), j.h.ID, err)
		hangup = wire.ErrorOf(err).Code == protocol.CodeProtocol
	} else {
		sc.replies.query.Keep = j.keep
		if d := f.node.delayState(); d.concerns(j.c, &j.h) {
			j.stale = d.judge(sc.queryOf(m))
		}
		ctx, end := f.begin(ctx, sc, j, m)
		defer end()
		out, left := f.answer(ctx, sc.out, f.Shared(), sc, &j.h, m, j.load)
		if sc.out = protocol.MarkReply(out, 0, j.stale); left != nil {
			cold = true
			return true
		}
	}
	f.count(sc, sc.size())
	if f.Deliver(j.c, &j.token, j.h.ID, sc.out, hangup) {
		sc.out = nil
	}
	return true
}

// rescue is deferred: it answers a request that panicked, and closes its connection.
func (f *front) rescue(j *job) {
	if p := recover(); p != nil {
		f.Rescue(j.c, &j.token, &j.h, p)
	}
}

// answer appends the reply to a decoded request, and keeps it if that was found worth while. left
// is why nothing is appended: the request needs the store, or much time, and the scratch's reader
// may not take that.
func (f *front) answer(ctx context.Context, out []byte, cs *wire.Counters, sc *scratch, h *protocol.RequestHeader,
	m protocol.Message, request []byte) (_ []byte, left error) {
	keepScreen := h.Op == protocol.OpScreen && sc.replies.query.Keep && sc.replies.screen.set(f.node, wire.FeaturesOf(sc.conn), request)
	reply, applied, err := sc.answer(ctx, f.node, h.Op, m)
	if err == nil && sc.job != nil {
		err = sc.job.query.HoldResponse(reply, false)
	}
	if err == nil {
		reply, err = h.Op.Downgrade(reply, wire.FeaturesOf(sc.conn))
	}
	switch {
	case err == nil:
	case errors.Is(err, engine.ErrNotResident), errors.Is(err, engine.ErrExpensive):
		return out, err
	default:
		return f.AppendError(out, cs, h.ID, err), nil
	}
	out, encoded := f.AppendReply(out, cs, h.ID, applied, reply)
	if q := sc.queries[h.Op]; q != nil && sc.replies.query.Keep && encoded != nil {
		sc.replies.keep(f.node, cache.Native, byte(h.Op), request, applied, q, encoded)
	} else if keepScreen && encoded != nil {
		sc.replies.keepScreen(f.node, cache.Native, byte(h.Op), &sc.screened, encoded)
	}
	return out, nil
}
