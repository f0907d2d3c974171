package gateway

import (
	"context"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// spread waits until every connected node shows a write, so that a client that was told of it sees
// it, whichever node answers next. A node that does not show it within transport.SpreadWait delays
// no further write until it has caught up. The write is durable in any case.
func (g *Gateway) spread(ctx context.Context, index uint64) {
	nodes, err := g.link.get()
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, transport.SpreadWait)
	defer cancel()
	var asking sync.WaitGroup
	for _, n := range nodes.Nodes() {
		p := g.members.at(n.Addr)
		if p == nil || n.State == transport.NodeAway || n.Applied >= max(index, 1) || n.Applied < p.missed.Load() {
			continue
		}
		asking.Go(func() {
			if nodes.AwaitIndex(ctx, n.Addr, index) != nil {
				p.missed.Store(index)
			}
		})
	}
	asking.Wait()
}

// pingAtIndex responds to a PING that demands an index once that index has spread, so that a client
// can wait for the nodes behind the gateway.
func (f *front) pingAtIndex(ctx context.Context, c *slowCall) (protocol.Message, error) {
	var none protocol.Empty
	if err := none.Decode(c.payload); err != nil {
		return nil, err
	}
	pong := new(protocol.Pong)
	if _, err := f.g.link.client.Call(ctx, protocol.OpPing, none, pong, optionsOf(c.conn, &c.h)); err != nil {
		return nil, err
	}
	f.g.spread(ctx, c.h.MinIndex)
	return pong, nil
}
