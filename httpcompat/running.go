package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/http1"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// reading is the state of a read that has left its event loop.
type reading struct {
	plain  *http1.Request  // nil = fasthttp serves the connection
	worker *admission.Pool // that runs the endpoint; nil = none
	query  *running.Query  // while it runs
}

// responsePrefix begins every response.
const responsePrefix = "HTTP/"

// Gone reports whether the client has disconnected.
func (e *exchange) Gone() bool {
	if r := e.reading.plain; r != nil {
		return r.Probe(responsePrefix)
	}
	return connOf(e.http).probe(responsePrefix)
}

// Gone is exchange.Gone once the response has begun.
func (c *conn) Gone() bool { return c.probe("") }

// probe is netloop's Probe. It sends nothing if fasthttp may still have the rest of the previous
// response in its buffer, which it does not flush between pipelined requests.
func (c *conn) probe(prefix string) (gone bool) {
	if c == nil {
		return false
	}
	if prefix != "" && c.unflushed {
		prefix = ""
	}
	p, ok := c.Conn.(interface{ Probe(prefix string) bool })
	return ok && p.Probe(prefix)
}

// Write notes whether more of the response may follow: after a full buffer, and within a stream.
func (c *conn) Write(b []byte) (int, error) {
	c.unflushed = len(b) == writeBuffer || c.piece > 0
	return c.Conn.Write(b)
}

// UserName returns who asks; "" = there are no users.
func (e *exchange) UserName() string {
	if u := e.access.user; u != nil {
		return u.Name
	}
	return ""
}

// origin says who waits for the response.
func (e *exchange) origin() running.Origin {
	return running.Origin{User: e.UserName(), Client: e.http.RemoteAddr(), Worker: e.reading.worker, Peer: e}
}

// streamOrigin is origin for the pieces of a response, which outlive the exchange.
func (e *exchange) streamOrigin(worker *admission.Pool) running.Origin {
	from := e.origin()
	from.Worker, from.Peer = worker, connOf(e.http)
	return from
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

// handleRead is handle as a query, unless an event loop or a forwarder has the request.
func (e *exchange) handleRead() error {
	if e.loop.request != nil || e.loop.forwarder != nil || !e.endpoint.showsData() {
		return e.handle()
	}
	return asQuery(e.traced(), e.origin(), func(q *running.Query) error {
		e.reading.query = q
		defer func() { e.reading.query = nil }()
		return e.handle()
	})
}

// expect rejects a response that would not fit into memory, before it is printed. q may be nil.
func (h *Handler) expect(q *running.Query, response protocol.Message, f form) error {
	if q == nil || q.Limited() {
		return q.HoldResponse(response, f.labeled())
	}
	return h.roomFor(response, f)
}

// labeled reports whether each row has the names of its columns.
func (f form) labeled() bool { return f == formJSON || f == formNDJSON }

// roomFor is room for the least that a response takes when it is printed.
func (h *Handler) roomFor(response protocol.Message, f form) error {
	size := running.SizeOf(response)
	size.Values /= 8 // a number may be a single digit
	return h.room(size.Bytes(f.labeled()))
}
