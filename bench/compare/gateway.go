package compare

import (
	"context"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
)

// gatewayBenchmarks measure the CPU time of the proxy alone.
var gatewayBenchmarks = []*benchmark{
	gatewayBenchmark("gateway-native", "proxying rankings", ours{shape: rankings}, 1),
	gatewayBenchmark("gateway-http", "proxying JSON rankings", ours{shape: httpRankings, scheme: "http"}, 0.7),
}

func gatewayBenchmark(name, what string, backend ours, aim float64) *benchmark {
	return &benchmark{
		name: name, what: what, parts: loadParts,
		cached: "nothing in either proxy",
		sides:  []side{gateway{backend}, haproxy{backend}},
		ratios: []ratio{{key: "haproxy", of: serverCPU, peers: []string{haproxyLabel}, aim: aim}},
		builds: inSlices(ratio{of: serverCPU}),
	}
}

// gateway is a side whose requests go through a gateway.
type gateway struct{ ours }

func (g gateway) open(ctx context.Context, t *trial) (meter, error) {
	n, err := g.node(ctx, t, 0)
	if err != nil {
		return nil, err
	}
	p, err := t.startGateway(ctx, n)
	if err != nil {
		return nil, err
	}
	return t.proxyMeter(ctx, g.ours, bench.AddressOf(p, g.scheme), p.PID())
}

// startGateway starts a gateway in front of a node, for one benchmark. set is that of startNode.
func (l *lab) startGateway(ctx context.Context, n *node, set ...string) (*child.Process, error) {
	args := []string{"gateway", "-until-input-ends"}
	for _, s := range append([]string{"server.port=0", "server.native_port=0", "log.level=warn", "gateway.nodes=" + n.Addrs["native"]}, set...) {
		args = append(args, "-set", s)
	}
	p, err := l.start(ctx, &l.ends, args...)
	if err != nil {
		return nil, err
	}
	return p, child.AwaitReady(ctx, p.Addrs["http"], startWait)
}

// proxyMeter checks and measures a proxy in front of the subject's node.
func (t *trial) proxyMeter(ctx context.Context, backend ours, a bench.Address, pid int) (meter, error) {
	load := t.node.load(backend.shape, backend.scheme)
	load.Addresses, load.ServerPID = []bench.Address{a}, pid
	decode := nativeCells
	if backend.scheme == "http" {
		decode = httpData
	}
	if err := t.checkRankings(ctx, load, decode); err != nil {
		return nil, err
	}
	return t.meter(ctx, load)
}
