package httpcompat

import (
	"bytes"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// forwarding takes the place of a query's endpoint on a gateway, so that no goroutine waits for the
// node. If possible it passes the body on, and the node renders the JSON. Otherwise it sends the
// decoded query, and renders the result as the endpoint does. It is the Receiver of both. A screen
// or a history is only passed on (passedscreens.go), or else its endpoint runs.
type forwarding struct {
	x       *exchange
	backend AsyncBackend
	finish  func() // ends the task of a request of an event loop
	resume  func() // runs the endpoint of such a request, and may wait
	marked  []byte // the body after its marker

	waiter   chan struct{} // is closed in place of finish or resume, if a goroutine waits; otherwise nil
	admitted bool          // the request has waited for a worker
	declined bool          // the request cannot be forwarded, for example for its cursor, so the endpoint must run
}

func (f *forwarding) clear() { f.waiter, f.admitted, f.declined = nil, false, false }

// start gives the query to a Forwarder, which the caller flushes.
func (f *forwarding) start(via Forwarder, at place) progress {
	x, r := f.x, &f.x.request
	defer x.rescue()
	r.at = at
	if x.endpoint.passes {
		return f.passScreen(via)
	}
	if cached, err := x.prepare(); cached || err != nil {
		return x.settle(err)
	}
	body := r.body()
	r.passed = r.form == formJSON && x.unchecked() && len(body) <= maxLoopBody && !bytes.HasPrefix(body, v2Marker)
	if !r.passed {
		return f.ask(via)
	}
	if r.route.mode.V2 {
		f.marked = append(append(f.marked[:0], v2Marker...), body...)
		body = f.marked
	}
	if via.Pass(r.route.op, body, r.timeLeft(), r.mark.Onward(r.trace), f) {
		return forwarded
	}
	return f.ask(via)
}

// passable reports whether the request is a screen or a history whose body alone may be checked and
// run on a node. That is not so for a user who is restricted to some tables.
func (e *exchange) passable() bool {
	return e.endpoint.passes && (e.access.grant != nil || e.unchecked()) && len(e.request.body()) <= maxLoopBody
}

// passScreen gives the body of a screen or a history to a Forwarder.
func (f *forwarding) passScreen(via Forwarder) progress {
	x, r := f.x, &f.x.request
	// The endpoint reports an error of these steps. A node would decline a cursor, and does not
	// know whether the gateway is behind.
	_, err := x.prepare()
	if err != nil || r.form != formJSON || x.writer.stale != nil || bytes.Contains(r.body(), []byte(`"cursor"`)) {
		return f.decline()
	}
	head := passedHead{Path: r.route.path, Gzip: x.writer.acceptsGzip(), Grant: x.access.grant}
	f.marked = append(head.appendTo(f.marked[:0]), r.body()...)
	if r.passed = true; via.Pass(r.route.op, f.marked, r.timeLeft(), r.mark.Onward(r.trace), f) {
		return forwarded
	}
	return f.decline()
}

// decline leaves the request to its endpoint.
func (f *forwarding) decline() progress {
	f.declined, f.x.request.passed = true, false
	return f.x.settle(errPostponed)
}

// ask gives the decoded query to a Forwarder.
func (f *forwarding) ask(via Forwarder) progress {
	x, r := f.x, &f.x.request
	defer x.rescue()
	if x.endpoint.passes {
		return f.decline()
	}
	err := r.decodeQuery()
	if err == nil && (r.hasCursor() || !r.env.adaptAtOnce(&r.result, r.decoder.Bounds(), r.route.mode)) {
		return f.decline()
	}
	if err == nil && !x.unchecked() {
		ctx, cancel := r.readContext()
		defer cancel()
		err = x.access.permit(ctx, r.route.op, r.result.query)
	}
	if err == nil {
		err = via.Ask(r.result.query, &r.result.Result, r.timeLeft(), r.mark.Onward(r.trace), f)
	}
	if err != nil {
		return x.settle(err)
	}
	return forwarded
}

// startAway is start away from an event loop, with a Forwarder of its own.
func (f *forwarding) startAway(admitted bool) progress {
	f.admitted = admitted
	via := f.backend.NewForwarder(nil, admitted)
	p := f.start(via, place{})
	if p == forwarded {
		via.Flush()
	}
	return p
}

// await returns when the response is written or the query is declined. A long query starts on a
// worker of queue, which is nil for others. The error is that of the queue.
func (f *forwarding) await(queue *admission.Pool) error {
	f.waiter = make(chan struct{})
	var p progress
	if queue == nil {
		p = f.startAway(false)
	} else if err := queue.Run(func() { p = f.startAway(true) }); err != nil {
		return err
	}
	if p == forwarded {
		<-f.waiter
	}
	return nil
}

// Printed implements Receiver.
func (f *forwarding) Printed(data []byte, applied uint64) Waker {
	x := f.x
	switch {
	case x.endpoint.passes:
		screen, ok := decodeCachedScreen(data)
		if !ok {
			return f.Unread()
		}
		screen.respond(&x.request, &x.writer, applied)
		x.tellBreaker(breaker.Success)
	case f.waiter == nil && x.writer.borrow(x.request.plain, x.endpoint.envelope, data, applied):
		x.tellBreaker(breaker.Success)
	default:
		f.write(len(data), func() response { return response{text: data, applied: protocol.Some(applied)} }, nil)
	}
	return f.deliver()
}

// Unread implements Receiver.
func (f *forwarding) Unread() Waker {
	via := f.backend.NewForwarder(nil, f.admitted)
	switch p := f.ask(via); {
	case p == forwarded:
		via.Flush()
	case p == postponed && f.waiter == nil:
		go f.resume()
	default:
		return f.deliver()
	}
	return nil
}

// Answered implements Receiver.
func (f *forwarding) Answered(err error) Waker {
	if f.x.endpoint.passes { // Only an error of a passed screen comes here.
		f.write(0, nil, f.x.access.redact(err))
		return f.deliver()
	}
	if r := &f.x.request; err == nil && !r.env.confirmAtOnce(&r.result) {
		go f.confirm()
		return nil
	}
	return f.writeResult(err)
}

// confirm waits for the catalog at the applied index of the result. If the query was adapted to
// outdated settings, its endpoint runs. Otherwise the result is written.
func (f *forwarding) confirm() {
	r := &f.x.request
	r.at = place{}
	ctx, cancel := r.readContext()
	err := r.confirmRead(ctx, r.result.Applied, nil)
	cancel()
	if errors.Is(err, errSettingsChanged) {
		r.forget()
		f.declined = true
		if f.waiter == nil {
			f.resume()
		} else {
			f.deliver()
		}
		return
	}
	if waker := f.writeResult(err); waker != nil {
		waker.Wake()
	}
}

// writeResult writes and delivers the result of the query, or its error.
func (f *forwarding) writeResult(err error) Waker {
	r := &f.x.request
	size := leastText(&r.result.Result)
	if err == nil && size >= bufpool.Least {
		err = r.env.memory.roomFor(&r.result.Result, r.form)
	}
	f.write(size, r.result.response, explainDefaultIDs(&r.decoder, err))
	return f.deliver()
}

// write writes the error, or else a response of at least size bytes.
func (f *forwarding) write(size int, describe func() response, err error) {
	x := f.x
	defer x.rescue()
	if err != nil {
		x.settle(err)
		return
	}
	if size >= bufpool.Least {
		x.writer.out = x.endpoint.long.grow(x.writer.out)
	}
	res := describe()
	_, err = x.write(&res)
	if size >= bufpool.Least {
		x.endpoint.long.observe(len(x.writer.out))
	}
	x.settle(err)
}

// deliver wakes the goroutine that waits, or else hands the response to the event loop.
func (f *forwarding) deliver() Waker {
	if f.waiter != nil {
		close(f.waiter)
		return nil
	}
	r := f.x.request.plain
	f.finish()
	return r.Deliver()
}

// Gone reports whether the client has disconnected, so that the gateway cancels the query.
func (f *forwarding) Gone() bool { return f.x.request.Gone() }

// UserName returns the user for whom the gateway sends the query; "" = there are no users.
func (f *forwarding) UserName() string { return f.x.access.userName() }

// MinApplied returns the index that the client demands, which the gateway passes on to the node.
func (f *forwarding) MinApplied() protocol.Optional[uint64] { return f.x.access.minApplied }
