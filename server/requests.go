package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Requests returns the requests that took long or had a large reply at this node.
func (n *Node) Requests(ctx context.Context, l *protocol.RequestList) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	l.Requests = wire.Noted(n.o.Observe, n.Native())
	return nil
}

func answerRequests(ctx context.Context, n *Node, _ *scratch, _ protocol.Message) (protocol.Message, uint64, error) {
	l := &protocol.RequestList{}
	return l, n.engine.Applied(), n.Requests(ctx, l)
}
