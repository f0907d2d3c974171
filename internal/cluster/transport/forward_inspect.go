package transport

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// inspector decodes raw requests, to check them and to find their route. It borrows from the
// payload.
type inspector struct {
	requests [protocol.MaxOp + 1]protocol.Message // by operation, made when first needed
	list     protocol.ListRanking
}

var inspectors = sync.Pool{New: func() any { return new(inspector) }}

// maxKeptPayload is the longest payload whose decoded form an inspector keeps for the next one, in
// bytes: that form takes some ten times as much memory.
const maxKeptPayload = 64 << 10

// inspect checks a raw request and sets the class and key of its route, and of a write the origin
// by which it may be sent again.
func (i *inspector) inspect(raw *RawRequest, q *request) error {
	if len(raw.Trace) > protocol.MaxTrace {
		return protocol.Errorf(protocol.CodeTooLarge, "trace context of %d bytes, at most %d", len(raw.Trace), protocol.MaxTrace)
	}
	o := raw.Op.Operation()
	if !o.Spoken() || o.Kind == protocol.KindSession || o.Gateway == protocol.GatewayRefuses || raw.Op == protocol.OpPanel {
		return protocol.Errorf(protocol.CodeUnsupported, "%s cannot be forwarded", raw.Op)
	}
	if raw.Op == protocol.OpSnapshot && i.list.Check(raw.Payload) {
		q.numbers = len(i.list.Numbers) > 0
		return nil // classQuick, for any node: it has at most protocol.MaxListed rows
	}
	m := i.requests[raw.Op]
	if m == nil {
		m = o.Request()
		i.requests[raw.Op] = m
	}
	if len(raw.Payload) > maxKeptPayload {
		i.requests[raw.Op] = nil
	}
	if err := m.Decode(raw.Payload); err != nil {
		return err
	}
	if w, ok := m.(protocol.WriteMessage); ok {
		q.writeOf = *w.WriteOrigin()
	}
	if many, ok := m.(interface{ Replies() int }); ok {
		q.replies = many.Replies()
	}
	if query, ok := m.(protocol.Query); ok {
		v := query.Asked()
		q.numbers = v != nil && (len(v.Numbers) > 0 || v.With&protocol.WithNumbers != 0)
	}
	q.class, q.key = routeOf(raw.Op, m)
	q.needs = raw.Op.RequestFeatures(m)
	return nil
}
