package conf

import "time"

// GatewayKeys is [gateway].
type GatewayKeys struct {
	Nodes       []string // host:port of the native protocol; empty = those found in etcd
	Timeout     time.Duration
	Connections int // to each node
}

func (g *GatewayKeys) keys() []Key {
	return []Key{
		{Name: "nodes", Default: "", Doc: "Comma-separated native addresses of the nodes. Empty = those registered in etcd.",
			setting: addrsSetting{p: &g.Nodes, none: true}},
		{Name: "timeout", Default: "10s", Doc: "Timeout from receiving a request to responding, if the client sets no deadline.",
			setting: timeSetting{&g.Timeout, "s", time.Millisecond, time.Hour}},
		{Name: "connections", Default: "2", Doc: "Connections to each node, shared by small reads. If this equals the gateway's number " +
			"of processors, each event loop has its own.",
			setting: countSetting{&g.Connections, 1, 64}},
	}
}

// Validate checks every value.
func (g *GatewayKeys) Validate() error { return checkBounds("gateway", g.keys()) }
