package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/http1"
)

// maxLoopBody is the longest query that is read on a loop, in bytes. Reading the 56 KB that name
// 4000 subjects takes 0.1 to 0.2 ms.
const maxLoopBody = 16 << 10

// looping schedules the requests of one event loop.
type looping struct {
	h         *Handler
	at        place
	forwarder Forwarder // nil = none
}

// newLoop implements loopService.
func (h *Handler) newLoop(on any) http1.Loop {
	l := &looping{h: h, at: h.loopPlace()}
	if b, ok := h.backend.(AsyncBackend); ok {
		l.forwarder = b.NewForwarder(on, false)
	}
	return l
}

// loopPlace returns the place of requests on an event loop.
func (h *Handler) loopPlace() place {
	at := place{onLoop: true}
	if h.local != nil {
		at.loop, at.wouldBlock = h.local.Inline()
		at.inline = at.loop
	}
	return at
}

// Serve responds at once, or leaves the request to a worker, a goroutine or the forwarder.
func (l *looping) Serve(r *http1.Request) (answered bool) {
	t := l.h.begin(&r.RequestCtx, r)
	if l.schedule(t) != responded {
		return false
	}
	r.Unreserve() // in case a hand-over panicked
	t.finishPlain()
	return true
}

// schedule hands the task over unless it returns responded.
func (l *looping) schedule(t *task) progress {
	defer t.x.rescue()
	if !t.x.identify() {
		return responded
	}
	if !t.x.access.isSlow() && !t.x.authorize() {
		return responded
	}
	if t.x.authorized && !t.x.ticket.MustWait() && t.x.hasIndex() {
		if !t.x.admit() || t.x.repeatScreen() {
			return responded
		}
		if p := l.try(t); p != postponed {
			return p
		}
		if err := t.enqueue(); err != nil {
			t.x.reject(err)
			return responded
		}
	}
	t.leaveLoop()
	return postponed
}

// try runs or forwards a request, if that may be cheap enough for the loop.
func (l *looping) try(t *task) progress {
	r, to := t.x.request.plain, t.x.endpoint
	switch {
	case len(r.PostBody()) > maxLoopBody || !t.x.unchecked() && !t.x.passable():
		return postponed
	case l.at.loop != nil && (to.query != nil || to.passes):
		return t.x.run(l.at)
	case to.query == nil && !to.passes || l.forwarder == nil:
		return postponed
	}
	r.CopyBody()
	r.Reserve()
	p := t.forward.start(l.forwarder, l.at)
	if p != forwarded {
		r.Unreserve()
	}
	return p
}

// Flush sends the queries that the forwarder holds.
func (l *looping) Flush() {
	if l.forwarder != nil {
		l.forwarder.Flush()
	}
}
