package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Gone reports whether the client no longer waits for the response.
func (j *job) Gone() bool { return j.c.Abandoned(j.h.ID) }

// maxBriefCost is the estimate up to which a query needs no scheduling: about 2 ms.
const maxBriefCost = 20 * maxLoopCost

// begin returns the context of a decoded request. A read becomes a running.Query with its deadline,
// unless it is brief. That one allocates nothing: it runs as on an event loop, and starts again as
// a cold request if it turns out to be large. A listing is never brief, so its m may be nil.
func (f *front) begin(ctx context.Context, sc *scratch, j *job, m protocol.Message) (_ context.Context, end func()) {
	op, n := j.h.Op, f.node
	if !operation.Reads(op) {
		return ctx, func() {}
	}
	timed := handlers[op].timed || op.Operation().Kind == protocol.KindListing
	if !timed && !j.cold && sc.cost(n.engine, op, m) <= maxBriefCost {
		sc.reader = n.quick
		return ctx, func() {}
	}
	cancel := func() {}
	if (timed || j.h.Deadline != 0) && j.worker != nil { // a waiter has set the deadline
		ctx, cancel = f.Deadline(j.c, &j.h, j.began)
	}
	if string(j.h.User) == operation.ForwardedUser {
		ctx = operation.AsForwarded(ctx)
	}
	j.query = running.Begin(ctx, j.origin())
	return j.query, func() {
		j.query.End()
		cancel()
	}
}

// origin says who waits for a read. Only a peer can speak for another user.
func (j *job) origin() running.Origin {
	from := running.Origin{Client: j.c.Remote(), Worker: j.worker, Peer: j}
	if j.h.Op == protocol.OpPage { // only the gateway may have users
		from.User = string(j.h.User)
	}
	if u, ok := j.c.Identity().(*auth.User); ok {
		if from.User = u.Name; u.Roles&protocol.RolePeer != 0 && len(j.h.User) > 0 {
			from.User = string(j.h.User)
		}
	}
	from.EndUser = enduser.IsName(from.User)
	return from
}

// answerQueries serves QUERIES and CANCEL.
func answerQueries(ctx context.Context, n *Node, sc *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	l := new(protocol.LongQueries)
	applied, err := n.engine.Call(ctx, operation.Call{Op: sc.job.h.Op, Request: m, Response: l})
	for i := range l.Queries {
		l.Queries[i].Node = n.Native()
	}
	return l, applied, err
}
