package transport

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxSameRoute is the number of consecutive queries that may share one routing decision. With more,
// other nodes would stay idle while one node works through a long pipeline.
const maxSameRoute = 16

// lastRoute caches the route of a Forwarder's latest query until the next Flush. Queries of the
// same kind reuse it, since they would choose among the same nodes by the same statistics. They
// then also share one write to the socket, instead of needing a write for each node.
type lastRoute struct {
	// usesLeft is the number of queries that may still reuse the route.
	usesLeft int
	kind     routeKind
	conn     *conn
	// attemptDeadline and breakerEpoch are copied to each call that reuses the route.
	attemptDeadline time.Time
	breakerEpoch    uint32
}

// routeKind holds every property of a query that routing depends on, provided that any node can
// serve the query.
type routeKind struct {
	op       protocol.Op
	flags    protocol.Flags
	minIndex uint64
	needs    protocol.FeatureSet
}

// routeKind returns the call's kind. ok is true only for a small, plain query that any node can
// serve. A bundle is excluded, because it has enough queries to deserve its own routing decision.
func (a *AsyncCall) routeKind() (_ routeKind, ok bool) {
	suitsAnyNode := a.req.key == "" && a.req.prepared == nil
	ok = suitsAnyNode && a.req.class == classQuick && a.Flags&protocol.FlagBundle == 0
	return routeKind{a.Op, a.call.flags, a.call.minIndex, a.req.needs}, ok
}

// remember caches the route that pickConn has chosen for a query. It does so only if the node's
// circuit breaker is closed, because in any other state the breaker must see each call.
func (l *lastRoute) remember(a *AsyncCall) {
	kind, ok := a.routeKind()
	if !ok || a.Op.Operation().Kind != protocol.KindQuery {
		return
	}
	if a.history.node.health.breakers.of(a.Op).State() == breaker.Closed {
		*l = lastRoute{
			usesLeft: maxSameRoute - 1, kind: kind, conn: a.history.conn,
			attemptDeadline: a.call.attemptDeadline, breakerEpoch: a.breakerEpoch,
		}
	}
}

// reuse sets up the call as pickConn would, but from the cached route. It returns nil if the call
// cannot use that route. It does not check the connection: if it has broken, the call fails at
// Flush and is retried as usual.
func (l *lastRoute) reuse(a *AsyncCall) *conn {
	if kind, ok := a.routeKind(); l.usesLeft == 0 || !ok || kind != l.kind {
		return nil
	}
	l.usesLeft--
	history := &a.history
	history.node, history.conn = l.conn.node, l.conn
	history.recentNodes[0] = l.conn.node
	a.call.attemptDeadline = l.attemptDeadline
	a.breakerEpoch = l.breakerEpoch
	return l.conn
}
