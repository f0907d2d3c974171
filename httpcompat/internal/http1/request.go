package http1

import (
	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
)

// Request is a plain request on an event loop, with its answer.
type Request struct {
	fasthttp.RequestCtx
	v     *Server
	c     *netloop.Conn
	token netloop.Token // of a request that was taken over
	body  []byte        // a copy
	head  knownHead     // that Request has, and the next request may have too

	// Head is the rendered response head without its empty last line. If it is empty, the head is
	// taken from Response.
	Head []byte
	// Data and then Trailer follow the body of Response. They require Head, whose Content-Length
	// must include them. Data is borrowed until Serve, Reply or Deliver returns.
	Data    []byte
	Trailer string
}

// Reserve reserves the position of a response that comes later. It must precede the hand-over of
// the request.
func (r *Request) Reserve() {
	r.token, _ = r.c.Admit(len(r.body)) // never fails: requests in flight have no limit here but one for each connection
}

// Unreserve undoes Reserve, if it was called, for a request that is answered in Serve after all.
func (r *Request) Unreserve() { r.token.Release() }

// CopyBody copies the body of the request, so that it outlives Serve.
func (r *Request) CopyBody() {
	r.body = append(r.body[:0], r.PostBody()...)
	r.Request.SetBodyRaw(r.body)
}

// Reply delivers the response to a request that left its loop, and wakes the loop. The caller must
// not use the request afterwards. Any goroutine may call it.
func (r *Request) Reply() {
	if w := r.Deliver(); w != nil {
		w.Wake()
	}
}

// Deliver is Reply without waking the loop: the caller wakes the Waker that it returns, if any,
// after it has delivered all its answers.
func (r *Request) Deliver() (w Waker) {
	c, v, token := r.c, r.v, r.token
	pending, open := c.BeginReply(&token)
	if !open {
		r.answered()
		v.requests.Put(r)
		return nil
	}
	answer, over := pending, true // should it panic: the request is lost, and so is its connection
	defer func() {
		if p := recover(); p != nil {
			v.Panicked("http response", p)
		}
		if c.EndReply(&token, answer, over) {
			w = c
		}
	}()
	if body := len(r.Response.Body()) + len(r.Data); len(pending) == 0 && body > cap(pending) {
		answer = bufpool.Get(body + headRoom)
	}
	answer, over = r.appendAnswer(answer)
	if body := r.Response.SwapBody(nil); bufpool.Reused(body) {
		bufpool.Put(body)
	} else {
		r.Response.SwapBody(body)
	}
	r.answered()
	v.requests.Put(r)
	return nil
}

// appendAnswer appends the answer as fasthttp's server writes it. over is set if the connection
// must close after it.
func (r *Request) appendAnswer(out []byte) (_ []byte, over bool) {
	over = r.v.Draining() || r.Request.Header.ConnectionClose() || r.Response.Header.ConnectionClose()
	body, blank := r.Response.Body(), "\r\n"
	if over {
		blank = "Connection: close\r\n\r\n"
	}
	if len(r.Head) == 0 {
		out = r.appendHead(out, len(body), over)
	} else {
		out = append(append(out, r.Head...), blank...)
	}
	if !r.IsHead() {
		out = append(out, body...)
	}
	if r.Data != nil {
		out = append(append(out, r.Data...), r.Trailer...)
	}
	return out, over
}

// appendHead appends the head that Response has.
func (r *Request) appendHead(out []byte, length int, over bool) []byte {
	h := &r.Response.Header
	if over {
		h.SetConnectionClose()
	}
	h.SetContentLength(length)
	start := len(out)
	head := h.AppendBytes(out[start:])
	if cap(out)-start >= len(head) && len(head) > 0 && &out[:start+1][start] == &head[0] {
		return out[:start+len(head)] // the head was appended in place
	}
	return append(out, head...)
}

// reset clears the request for reuse.
func (r *Request) reset() {
	r.answered()
	r.Request.Reset()
	r.head.forget()
}

// answered clears the request except for its head, which the next request may repeat.
func (r *Request) answered() {
	r.Request.ResetBody()
	r.Response.Reset()
	r.c, r.token, r.Head, r.Data = nil, netloop.Token{}, r.Head[:0], nil
	if cap(r.body) > maxKept {
		r.body = nil
	}
}

// Probe reports whether the client of a reserved request has gone; see netloop.Conn.Probe.
func (r *Request) Probe(prefix string) bool { return r.c.Probe(prefix) }
