package transport

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// requestInspector decodes raw requests in order to validate and route them. The decoded messages
// point into the request's payload.
type requestInspector struct {
	// requests has a reusable message for each operation, allocated on first use.
	requests [protocol.MaxOp + 1]protocol.Message
	// list checks the most frequent request, a plain ranking, without decoding it fully.
	list protocol.ListRanking
}

var inspectors = sync.Pool{New: func() any { return new(requestInspector) }}

// maxKeptPayload is the size, in bytes, of the largest payload whose decoded message an inspector
// keeps for reuse. The message takes about ten times as much memory as the payload.
const maxKeptPayload = 64 << 10

// inspect validates a raw request, and fills in what req needs for routing and retries: the
// connection class, the ring key, the required features, the number of responses, and whether a
// write may be repeated.
func (r *requestInspector) inspect(raw *RawRequest, req *request) error {
	if len(raw.Trace) > protocol.MaxTrace {
		return protocol.Errorf(protocol.CodeTooLarge, "trace context of %d bytes, at most %d", len(raw.Trace), protocol.MaxTrace)
	}
	o := raw.Op.Operation()
	forwardable := o.Spoken() && o.Kind != protocol.KindSession && o.Gateway != protocol.GatewayRefuses
	if !forwardable || raw.Op == protocol.OpPanel {
		return protocol.Errorf(protocol.CodeUnsupported, "%s cannot be forwarded", raw.Op)
	}
	if raw.Op == protocol.OpSnapshot && r.list.Check(raw.Payload) {
		// The response has at most protocol.MaxListed rows, so the zero values apply: classQuick,
		// and any node.
		req.needs = FeaturesOfList(&r.list)
		return nil
	}
	m := r.requests[raw.Op]
	if m == nil {
		m = o.Request()
		r.requests[raw.Op] = m
	}
	if len(raw.Payload) > maxKeptPayload {
		r.requests[raw.Op] = nil
	}
	if err := m.Decode(raw.Payload); err != nil {
		return err
	}
	if w, ok := m.(protocol.WriteMessage); ok {
		// Without an origin, a node cannot tell a retry from a new write.
		req.atMostOnce = !w.WriteOrigin().Given()
	}
	if many, ok := m.(interface{ Replies() int }); ok {
		req.replies = many.Replies()
	}
	req.class, req.key = routeOf(raw.Op, m)
	req.needs = raw.Op.RequestFeatures(m)
	return nil
}

// FeaturesOfList returns the features that a node needs to decode a plain ranking.
func FeaturesOfList(l *protocol.ListRanking) protocol.FeatureSet {
	if l.LeavesOut {
		return omittable
	}
	return 0
}
