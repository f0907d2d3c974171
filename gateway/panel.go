package gateway

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ServePanel has a node compute a panel for the listener. It reads the node's next batch only when
// the client has taken the previous one.
func (f *front) ServePanel(ctx context.Context, c *wire.Conn, h *protocol.RequestHeader, call operation.Call, send func(context.Context) error) error {
	nodes, err := f.g.link.get()
	if err != nil {
		return err
	}
	call.Each = func() error { return send(ctx) }
	_, err = nodes.Do(ctx, call, optionsOf(c, h).WithTrace(h.Trace))
	return answered(err)
}
