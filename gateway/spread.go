package gateway

import (
	"context"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// spreadWait bounds how long a write waits for the nodes that do not show it yet.
const spreadWait = time.Second

// spread waits until every connected node shows a write, so that a client that was told of it sees
// it, whichever node answers next. A node that does not show it within spreadWait delays no further
// write until it has caught up. The write is durable in any case.
func (g *Gateway) spread(ctx context.Context, index uint64) {
	nodes, err := g.link.get()
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, spreadWait)
	defer cancel()
	var asking sync.WaitGroup
	for _, n := range nodes.Nodes() {
		p := g.members.at(n.Addr)
		if p == nil || n.State == transport.NodeAway || n.Applied >= max(index, 1) || n.Applied < p.missed.Load() {
			continue
		}
		asking.Go(func() {
			shown := transport.CallOptions{Flags: protocol.FlagAtLeast, MinIndex: index, Via: n.Addr}
			if _, err := nodes.Call(ctx, protocol.OpPing, protocol.Empty{}, new(protocol.Pong), shown); err != nil {
				p.missed.Store(index)
			}
		})
	}
	asking.Wait()
}
