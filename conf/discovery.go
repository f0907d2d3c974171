package conf

import (
	"fmt"
	"slices"
	"strings"
)

// Values of cluster.discovery.
const (
	DiscoveryEtcd  = "etcd"
	DiscoveryFixed = "fixed"
)

// maxVoters bounds server.expect.
const maxVoters = 9

// FixedPeers reports whether the nodes are those of cluster.peers, so that no etcd is used.
func (c *Config) FixedPeers() bool { return c.Cluster.Discovery == DiscoveryFixed }

// deriveExpect makes the first write of a fixed cluster wait for all its peers.
func (c *Config) deriveExpect() {
	if _, given := c.given("server.expect"); given || !c.FixedPeers() || !c.Server.Mode.replicated() || len(c.Cluster.Peers) == 0 {
		return
	}
	from := c.origins["cluster.peers"]
	c.Server.Expect = min(len(c.Cluster.Peers), maxVoters)
	c.origins["server.expect"] = origin{source: from.source + " (by cluster.peers)", shown: "by cluster.peers, " + from.shown}
}

// validateDiscovery checks the keys that a fixed list of peers depends on.
func (c *Config) validateDiscovery() error {
	s, peers := &c.Server, c.Cluster.Peers
	listed := strings.Join(peers, ", ")
	switch {
	case !c.FixedPeers() || s.Mode == Gateway && len(c.Gateway.Nodes) > 0:
	case s.Mode == Standalone:
		return conflict("cluster", "discovery", DiscoveryFixed, "a standalone node has no peers; set server.mode = master")
	case c.OnJetStream():
		return conflict("cluster", "discovery", DiscoveryFixed, "log = jetstream requires etcd")
	case len(peers) == 0:
		return conflict("cluster", "peers", "", "discovery = fixed requires the replication addresses of all nodes")
	case len(slices.Compact(slices.Sorted(slices.Values(peers)))) < len(peers):
		return conflict("cluster", "peers", listed, "an address is listed twice")
	case s.Mode == Gateway:
	case len(peers) < s.Expect:
		return conflict("cluster", "peers", listed, fmt.Sprintf("server.expect is %d; list all nodes, including this one", s.Expect))
	case s.ReplicationPort == PortAny:
		return s.errorAt("replication_port", "0", "%w: discovery = fixed requires a port that peers can list", ErrConflict)
	}
	return nil
}
