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
		{Name: "nodes", Default: "", Doc: "Native addresses of the nodes, separated by commas. Empty = those registered in etcd.",
			setting: addrsSetting{p: &g.Nodes, none: true}},
		{Name: "timeout", Default: "10s", Doc: "Time limit from receiving a request to answering it, if the client sets no deadline.",
			setting: timeSetting{&g.Timeout, "s", time.Millisecond, time.Hour}},
		{Name: "connections", Default: "2", Doc: "Connections to each node that small reads share. " +
			"With as many as the gateway has processors, each of its event loops has its own.",
			setting: countSetting{&g.Connections, 1, 64}},
	}
}

// Validate checks every value.
func (g *GatewayKeys) Validate() error { return checkBounds("gateway", g.keys()) }
