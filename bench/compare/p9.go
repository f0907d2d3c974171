package compare

import (
	"context"

	"github.com/kamaitachi/kamaitachi/bench"
)

// P9: through the gateway.
var p9 = []*contest{
	proxied("P1 through the gateway, native", ours{shape: rankings}, 2.4, 1.5),
	proxied("scenario 3 over HTTP, 10 requests repeating, through the gateway", ours{shape: tenOverHTTP, scheme: "http"}, 12, 8),
}

// proxied returns the contest of a load through the gateway; must and aim are in microseconds.
// These depend on the machine: HAProxy shows what a plain proxy takes there.
func proxied(what string, direct ours, must, aim float64) *contest {
	return &contest{
		id: "P9", what: what + ", against straight to a node",
		sides: []side{through{direct}, direct, haproxy{direct}},
		lines: []line{
			{of: serverCPU, a: "gateway", must: must, aim: aim, atMost: true, unit: "us"},
			{of: throughput, a: "gateway", b: "kamaitachi"},
			{of: serverCPU, a: "haproxy", atMost: true, unit: "us"},
			{of: serverCPU, a: "gateway", b: "haproxy", atMost: true},
		},
	}
}

// through is a side whose requests go through a gateway that only this contest uses.
type through struct{ ours }

func (through) label() string { return "gateway" }

func (t through) open(ctx context.Context, b *bout) (meter, error) {
	n, err := t.node(ctx, b)
	if err != nil {
		return nil, err
	}
	g, err := b.start(ctx, &b.ends, "gateway", "-until-input-ends", "-set", "server.port=0", "-set", "server.native_port=0",
		"-set", "log.level=warn", "-set", "gateway.nodes="+n.Addrs["native"])
	if err != nil {
		return nil, err
	}
	load := n.load(t.shape, t.scheme)
	load.Addresses, load.ServerPID = []bench.Address{(&node{Process: g}).address(t.scheme)}, g.PID()
	m, _, err := b.meter(ctx, load)
	return m, err
}
