package gateway

import (
	"cmp"
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// longQueries passes QUERIES or CANCEL to all nodes. A node that does not respond is an error only
// if nothing was found, since it may have what the client looks for.
func (f *front) longQueries(ctx context.Context, c *slowCall) (protocol.Message, error) {
	request := c.h.Op.Operation().Request()
	if err := request.Decode(c.payload); err != nil {
		return nil, err
	}
	nodes, err := f.g.link.get()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, f.g.o.ProbeTimeout)
	defer cancel()
	peers := f.g.members.all()
	lists := make([]protocol.LongQueries, len(peers))
	errs := askAll(peers, func(i int, p *peer) error {
		_, err := nodes.Call(ctx, c.h.Op, request, &lists[i], transport.CallOptions{Via: p.addr, User: userOf(c.conn)})
		return err
	})
	var all []protocol.LongQuery
	for i := range lists {
		all = append(all, lists[i].Queries...)
	}
	if len(all) == 0 {
		err = cmp.Or(errs...)
	}
	slices.SortFunc(all, func(a, b protocol.LongQuery) int { return cmp.Compare(b.Age, a.Age) })
	return &protocol.LongQueries{Queries: all[:min(len(all), protocol.MaxRequests)]}, err
}
