package httpcompat

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/http1"
	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// onLoop is the state of an exchange on an event loop. Its zero value is for exchanges on
// goroutines, which may wait.
type onLoop struct {
	request    *http1.Request
	inline     Querier
	wouldBlock error // of inline
	forwarder  Forwarder
	away       bool // the loop has handed the request over, or never had it

	unread bool // no node reads the query

	data []byte // of a response that a node rendered, after out; nil = out has them

	// Of the query that the forwarder sent.
	answered chan struct{} // is closed for the goroutine that waits; nil = none does
	query    protocol.Query
	show     func(*exchange)
}

// Errors of handlers that defer the answer.
var (
	// errWorker: a goroutine that may wait must answer.
	errWorker = errors.New("the request needs a worker")
	// errAsked: the forwarder has the query and calls Answered. The caller must not touch the
	// exchange any more.
	errAsked = errors.New("the request was forwarded")
)

// looping answers requests on one event loop.
type looping struct {
	h          *Handler
	inline     Querier   // nil = none
	wouldBlock error     // of inline
	forwarder  Forwarder // nil = none
}

// newLoop implements loopService.
func (h *Handler) newLoop(on any) http1.Loop {
	lo := &looping{h: h}
	switch b := h.backend.(type) {
	case InlineBackend:
		lo.inline, lo.wouldBlock = b.Inline()
	case AsyncBackend:
		lo.forwarder = b.NewForwarder(on, false)
	}
	return lo
}

// Serve answers a request at once, or leaves it to a worker or the forwarder.
func (l *looping) Serve(r *http1.Request) (answered bool) {
	x := l.h.begin(&r.RequestCtx)
	x.loop = onLoop{request: r, inline: l.inline, wouldBlock: l.wouldBlock, forwarder: l.forwarder}
	x.reading.plain = r
	var left error
	defer func() {
		if p := recover(); p != nil {
			x.panicked(p)
			r.Unreserve() // it is answered now
			left, answered = nil, true
		}
		if left == nil {
			r.Head = x.ordinaryHead(r.Head[:0])
			x.complete()
		}
	}()
	if !x.find() {
		return true
	}
	if waits := x.access.unverified && auth.Slow(string(x.access.credentials)); !waits && !x.enter() {
		return true
	}
	if left = errWorker; (x.endpoint.query != nil || x.screensOnLoop()) && !x.access.unverified && x.free() && l.suits(r) {
		left = x.run()
	}
	if left == errWorker && !x.access.unverified {
		if err := x.queue(); err != nil {
			x.refuse(err)
			left = nil
		}
	}
	if left == errWorker {
		r.CopyBody()
		r.Reserve()
		x.depart()
	}
	return left == nil
}

// maxLoopBody is the longest query that is read on a loop, in bytes. Reading the 56 KB that name
// 4000 subjects takes 0.1 to 0.2 ms.
const maxLoopBody = 16 << 10

// suits reports whether the loop may read a query.
func (l *looping) suits(r *http1.Request) bool {
	return (l.forwarder != nil || l.inline != nil) && len(r.PostBody()) <= maxLoopBody
}

// Flush sends the queries that the forwarder holds.
func (l *looping) Flush() {
	if l.forwarder != nil {
		l.forwarder.Flush()
	}
}

// work answers a request that has left its loop.
func (e *exchange) work() {
	h := e.h
	defer func() {
		if p := recover(); p != nil { // finish panicked, after the answer was sent
			h.lines.Panic("http worker", p)
		}
	}()
	defer e.loop.request.Reply()
	defer e.finish()
	e.forget()
	e.loop = onLoop{}
	if e.access.unverified && !e.enter() {
		return
	}
	e.compute()
}

// own copies the body of a request for the forwarder, since the answer needs the names of its
// indicators.
func (o *onLoop) own() {
	if o.forwarder != nil && !o.away {
		o.request.CopyBody()
	}
}

// querier returns the Querier for this exchange.
func (o *onLoop) querier(b Backend) Querier {
	if o.inline != nil {
		return o.inline
	}
	return b
}

// putOff returns the error of a query, or errWorker if it was that the query would block.
func (o *onLoop) putOff(err error) error {
	if o.inline != nil && errors.Is(err, o.wouldBlock) {
		return errWorker
	}
	return err
}

// passOn leaves it to a node to read a query and to print its answer, and reports whether one does:
// the exchange is not the caller's any more then. The user must be free to ask, since nobody looks
// at what the query says.
func (e *exchange) passOn(request []byte) (passed bool) {
	lo := &e.loop
	if lo.forwarder == nil || lo.unread || e.form != formJSON || !e.free() || len(request) > maxLoopBody || !e.endpoint.sharesData(request) {
		return false
	}
	r, away := lo.request, lo.away
	if !away {
		r.Reserve()
	}
	if passed = lo.forwarder.Pass(e.endpoint.op, request, e.left(), e.mark.Onward(e.trace), e); !passed && !away {
		r.Unreserve()
	}
	return passed
}

// forward sends a query through the forwarder. It calls show when the answer arrives.
func (e *exchange) forward(q protocol.Query, show func(*exchange)) error {
	if e.access.user != nil {
		if err := e.access.backend.permit(q.Op(), q); err != nil {
			return err
		}
	}
	lo := &e.loop
	lo.query, lo.show = q, show
	r, away := lo.request, lo.away
	if !away {
		r.Reserve()
	}
	err := lo.forwarder.Ask(q, &e.result, e.left(), e.mark.Onward(e.trace), e)
	if err == nil {
		return errAsked
	}
	if !away {
		r.Unreserve()
	}
	return err
}

// columnsOf returns the names of the columns of the answer to a query; none = the answer has them.
func columnsOf(q protocol.Query) []string {
	if v := q.Asked(); v != nil {
		return v.IDs
	}
	return nil
}

// Printed implements Receiver. Data behind an ordinary head are copied once, to the connection.
func (e *exchange) Printed(data []byte, applied uint64) Waker {
	if e.loop.answered != nil || e.head.given || len(data) >= bufpool.Least || e.compressible(len(data)) {
		return e.conclude(nil, applied, data)
	}
	r := e.loop.request
	e.showApplied(applied)
	e.judged(breaker.Success)
	e.out = append(e.out[:0], e.opening()...)
	e.loop.data, r.Data, r.Trailer = data, data, dataEnd
	r.Head = e.ordinaryHead(r.Head[:0])
	e.complete()
	return r.Deliver()
}

// size returns the length of the body of the answer.
func (e *exchange) size() int {
	if e.loop.data == nil {
		return len(e.out)
	}
	return len(e.out) + len(e.loop.data) + len(dataEnd)
}

// dataEnd ends the envelope of every query.
const dataEnd = "}"

// Unread implements Receiver: the query is read here, and asked again.
func (e *exchange) Unread() Waker {
	f := e.h.workers.backend.NewForwarder(nil, e.queued)
	e.out = e.out[:0]
	e.loop = onLoop{request: e.loop.request, answered: e.loop.answered, forwarder: f, away: true, unread: true}
	r, answered := e.loop.request, e.loop.answered
	if e.asks() {
		f.Flush()
		return nil
	}
	if answered != nil {
		close(answered)
		return nil
	}
	e.complete()
	return r.Deliver()
}

// Answered implements Receiver.
func (e *exchange) Answered(err error) Waker {
	if err == nil && leastText(&e.result) >= bufpool.Least {
		err = e.h.roomFor(&e.result, e.form)
	}
	return e.conclude(e.unusual(err), e.result.Applied, nil)
}

// conclude ends a forwarded exchange, or lets the goroutine end it that waits for its answer.
func (e *exchange) conclude(err error, applied uint64, text []byte) Waker {
	if e.loop.answered != nil {
		defer close(e.loop.answered)
		e.reply(err, applied, text)
		return nil
	}
	r := e.loop.request
	e.reply(err, applied, text)
	r.Head = e.ordinaryHead(r.Head[:0])
	e.complete()
	return r.Deliver()
}

// reply makes the answer to a forwarded query: text is its data, or else the result is printed.
func (e *exchange) reply(err error, applied uint64, text []byte) {
	defer func() {
		if p := recover(); p != nil {
			e.panicked(p)
		}
	}()
	verdict := breaker.Failure // for a panic
	defer func() { e.judged(verdict) }()
	e.out = append(e.out[:0], e.opening()...)
	long := max(len(text), leastText(&e.result)) >= bufpool.Least
	if long {
		e.stretch()
	}
	if err == nil {
		e.showApplied(applied)
		e.showForwarded(text)
	}
	e.settle(err)
	if long {
		e.measure()
	}
	verdict = e.judge()
}

// showForwarded appends the data of the answer.
func (e *exchange) showForwarded(data []byte) {
	if data != nil {
		e.out = append(e.out, data...)
		return
	}
	e.showTruncated(e.loop.query)
	e.print(e.loop.query, e.loop.show)
}
