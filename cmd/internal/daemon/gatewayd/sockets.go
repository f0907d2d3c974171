package gatewayd

import (
	"log/slog"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/gateway"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
)

// connsBeside is how many connections to each node the client of the gateway has besides those for
// small reads, including one that is being made.
const connsBeside = 3

// openPorts divides the file descriptors of a gateway among its ports and connections.
func openPorts(o *gateway.Options, c *conf.Config, log *slog.Logger) (*daemon.Ports, error) {
	return divide(o, c, sockets.NewBudget(sockets.Limit()), log)
}

// Descriptors returns how a gateway divides a number of file descriptors. Its error wraps
// sockets.ErrLimit.
func Descriptors(c *conf.Config, limit int) (*daemon.Ports, error) {
	return divide(&gateway.Options{}, c, sockets.NewBudget(limit, true), slog.New(slog.DiscardHandler))
}

func divide(o *gateway.Options, c *conf.Config, b *sockets.Budget, log *slog.Logger) (*daemon.Ports, error) {
	p := daemon.NewPorts(c, b)
	nodes, each := len(c.Gateway.Nodes), c.Gateway.Connections+connsBeside
	if nodes == 0 && c.FixedPeers() {
		nodes, each = len(c.Cluster.Peers), each+1 // one asks for the node's address
	} else if nodes == 0 {
		nodes = b.Scale(8, daemon.KnownNodes*each, registry.MaxNodes*each) / each
		o.Client.Discovery = atMost{nodes, o.Client.Discovery, log}
		b.Reserve("etcd", daemon.EtcdFiles(c))
	}
	b.Reserve("nodes", nodes*each)
	if err := p.Divide(b, log); err != nil {
		return nil, err
	}
	if o.Ports = &p.Known; p.Native != nil {
		o.Sockets, o.Limits.MaxConns = p.Native.Slots, p.Native.Serve
	}
	p.Guard, p.TLS, p.Observe = o.Guard, o.TLS, o.Observe
	return p, nil
}
