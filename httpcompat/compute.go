package httpcompat

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// computing is the workers of a ComputingBackend; its zero value is those of another backend, which
// has none.
type computing struct {
	admission.Workers
	relaying
	warm       Querier
	wouldBlock error // of warm
}

func (c *computing) of(b Backend) {
	c.relaying.of(b)
	if b, ok := b.(ComputingBackend); ok {
		_, c.wouldBlock = b.Inline()
		c.Workers, c.warm = b.Workers()
	}
}

// onWorker runs a part of a response on a worker of a pool, or without one on this goroutine.
func onWorker(pool *admission.Pool, part func() error) (err error) {
	if pool == nil {
		return part()
	}
	if err := pool.Enter(0); err != nil {
		return err
	}
	if closed := pool.Run(func() { err = part() }); closed != nil {
		return closed
	}
	return err
}

// queue reserves a place in the queue of workers for a request that needs one. The error is that of
// a request that would wait too long, or whose answer would find no room.
func (e *exchange) queue() error {
	workers := e.workers()
	if workers == nil || e.queued {
		return nil
	}
	err := e.room(0)
	if err == nil {
		err = workers.Enter(e.left())
	}
	e.queued = err == nil
	return err
}

// workers returns those that a request needs when it has left its loop; nil = none.
func (e *exchange) workers() *admission.Pool {
	if e.relayed() {
		return e.readers()
	}
	if kind := e.endpoint.op.Operation().Kind; kind == protocol.KindQuery || kind == protocol.KindListing {
		return e.h.workers.Warm
	}
	return nil
}

// left returns the time until a read must be answered; 0 = any.
func (e *exchange) left() time.Duration {
	if e.h.options.QueryTimeout == 0 {
		return 0
	}
	return max(e.h.options.QueryTimeout-time.Since(e.start), 1)
}

// refuse answers a request that is not computed.
func (e *exchange) refuse(err error) {
	e.fail(err)
	e.judged(breaker.Nothing)
}

// depart lets others answer a request that leaves its loop: a worker if it has a place in their
// queue, and else a goroutine that may wait.
func (e *exchange) depart() {
	if e.queued && e.workers().Do(e) == nil {
		return
	}
	e.queued = false // the workers have ended, and the goroutine will hear that again
	go e.work()
}

// Compute implements admission.Job: a worker answers a read that has left its loop. It also writes
// the answer: a long one takes a while, in which event loops must have the processor if they need
// it.
func (e *exchange) Compute() {
	if e.relayed() {
		e.relay()
		return
	}
	e.reading.worker = e.h.workers.Warm
	e.answer(true)
}

// cold is a read that needs the store.
type cold exchange

// Compute implements admission.Job.
func (c *cold) Compute() { (*exchange)(c).answer(false) }

// answer answers a read on a worker, or hands it on if it needs the store and the worker is a warm
// one.
func (e *exchange) answer(warm bool) {
	h, r := e.h, e.loop.request
	defer func() {
		if p := recover(); p != nil { // complete panicked, after the answer was sent
			h.lines.Panic("http worker", p)
		}
	}()
	if e.read(warm) == errWorker {
		e.loop, e.reading.worker = onLoop{request: r}, h.workers.Cold
		err := h.workers.Cold.Enter(e.left())
		if err == nil {
			err = h.workers.Cold.Do((*cold)(e))
		}
		if err == nil {
			return
		}
		e.refuse(err)
	}
	defer r.Reply()
	e.complete()
}

// read runs the endpoint on a worker. The error is errWorker or nil.
func (e *exchange) read(warm bool) (left error) {
	defer func() {
		if p := recover(); p != nil {
			e.panicked(p)
			left = nil
		}
	}()
	e.forget()
	e.loop = onLoop{}
	if w := &e.h.workers; warm && e.free() {
		e.loop = onLoop{inline: w.warm, wouldBlock: w.wouldBlock}
	}
	e.stretch()
	left = e.run()
	e.loop = onLoop{}
	if left == nil {
		e.measure()
		e.fit()
	}
	return left
}

// fit replaces an answer for which there is no room by an error.
func (e *exchange) fit() {
	if err := e.room(len(e.out)); err != nil {
		e.out = nil
		e.refuse(err)
	}
}

// compute runs the endpoint on a goroutine that may wait: a read on a worker.
func (e *exchange) compute() {
	if e.relayed() {
		e.deliver(e.await())
		return
	}
	if err := e.queue(); err != nil {
		e.refuse(err)
		return
	}
	if !e.queued {
		_ = e.run() // returns nil, since x.loop is zero
		return
	}
	w, left := &e.h.workers, error(nil)
	e.reading.worker = w.Warm
	err := w.Warm.Run(func() {
		if e.free() {
			e.loop = onLoop{inline: w.warm, wouldBlock: w.wouldBlock}
		}
		e.stretch()
		left = e.run()
		e.loop = onLoop{}
	})
	if err == nil && left == errWorker { // it needs the store
		if err = w.Cold.Enter(e.left()); err == nil {
			e.reading.worker = w.Cold
			err = w.Cold.Run(func() { _ = e.run() })
		}
	}
	if err == nil {
		e.measure()
	}
	e.deliver(err)
}

// deliver counts an answer until the client of a goroutine has received it. If there is no room for
// it, or err is not nil, the error is the answer.
func (e *exchange) deliver(err error) {
	if err == nil {
		err = e.room(len(e.out))
	}
	if err != nil {
		e.out = nil
		e.refuse(err)
	} else if c := connOf(e.http); c != nil {
		c.hold(len(e.out))
	}
}

// room returns an error if the answers that clients have not received leave no room for more bytes.
func (e *exchange) room(bytes int) error { return e.h.room(bytes) }

func (h *Handler) room(bytes int) error {
	if h.crowded == nil {
		return nil
	}
	if err := h.crowded(bytes); err != nil {
		return protocol.Errorf(protocol.CodeOverloaded, "%v", err)
	}
	return nil
}

// updating returns the context of a write.
func (e *exchange) updating() (context.Context, context.CancelFunc) {
	return context.WithTimeout(e.traced(), e.h.options.UpdateTimeout)
}
