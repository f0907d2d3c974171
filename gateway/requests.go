package gateway

import (
	"cmp"
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Requests returns the requests that took long or had a large reply at the gateway or at one of its
// nodes. Nodes that do not answer have none: Cluster says which.
func (g *Gateway) Requests(ctx context.Context, l *protocol.RequestList) error {
	peers := g.members.all()
	lists := make([]protocol.RequestList, len(peers))
	askAll(peers, func(i int, p *peer) error {
		err := g.ask(ctx, p, protocol.OpRequests, &lists[i])
		for r := range lists[i].Requests {
			lists[i].Requests[r].Node = p.name
		}
		return err
	})
	l.Requests = MergeRequests(append(lists, protocol.RequestList{Requests: wire.Noted(g.o.Observe, "gateway")}))
	return ctx.Err()
}

// MergeRequests returns the requests of several lists, the newest first.
func MergeRequests(lists []protocol.RequestList) []protocol.NotedRequest {
	all := []protocol.NotedRequest{}
	for i := range lists {
		all = append(all, lists[i].Requests...)
	}
	slices.SortStableFunc(all, func(a, b protocol.NotedRequest) int { return cmp.Compare(b.Last, a.Last) })
	return all[:min(len(all), protocol.MaxRequests)]
}
