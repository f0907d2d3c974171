package gateway

import (
	"context"
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Delays returns which requests see a stopped feed or late data, or nil if none does. It is for the
// HTTP endpoints, and does not wait.
func (g *Gateway) Delays() *delays.Board {
	if _, err := g.link.get(); err != nil {
		return delays.Unknown(err)
	}
	return g.delays.Load()
}

// followDelays renews the board after a probe. pongs has nil for the nodes that did not respond.
// Nothing more is asked while there is no delay. A node that is starting has no verdicts, and so
// reports no delay, but it does not list feeds either. The last board therefore stays until a
// current node has listed them.
func (g *Gateway) followDelays(ctx context.Context, peers []*peer, pongs []*protocol.Pong) {
	var delayed, others []*peer
	for i, pong := range pongs {
		switch {
		case pong == nil || pong.Stale.IsStale():
		case pong.Delayed:
			delayed = append(delayed, peers[i])
		case g.delays.Load() != nil:
			others = append(others, peers[i])
		}
	}
	var err error
	for _, p := range slices.Concat(delayed, others) {
		if err = g.renewDelays(ctx, p.addr); err == nil {
			g.log.Ended("delays", "the delayed tables are known again")
			return
		}
	}
	if err != nil && ctx.Err() == nil {
		g.log.Warn("delays", "cannot learn which tables are delayed", "error", err)
	}
}

// learnDelays gets the first board, before the gateway serves requests. It returns an error while
// the nodes are starting. After any other failure the probes try again, and log it.
func (g *Gateway) learnDelays(ctx context.Context) error {
	if err := g.renewDelays(ctx, ""); errors.Is(err, protocol.ErrUnavailable) {
		return err
	}
	return nil
}

// renewDelays replaces the board by the verdicts of the node at an address, or of any node if the
// address is empty.
func (g *Gateway) renewDelays(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, g.o.ProbeTimeout)
	defer cancel()
	ask := func(op protocol.Op, response protocol.Message) error {
		_, err := g.link.client.Call(ctx, op, protocol.Empty{}, response, transport.CallOptions{Via: addr, AnyAge: true})
		return err
	}
	var feeds protocol.FeedList
	if err := ask(protocol.OpFeeds, &feeds); err != nil {
		return err
	}
	var catalog protocol.Catalog
	if delays.NewBoard(nil, &feeds) != nil {
		if err := ask(protocol.OpTables, &catalog); err != nil {
			return err
		}
	}
	g.delays.Store(delays.NewBoard(catalog.Tables, &feeds))
	return nil
}
