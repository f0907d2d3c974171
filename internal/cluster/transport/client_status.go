package transport

import (
	"cmp"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// NodeState says how a node is used, in one word.
type NodeState string

// The states.
const (
	NodeReady   NodeState = "ready"   // it is asked
	NodeSlow    NodeState = "slow"    // much slower than another one: asked when no other can be
	NodeLagging NodeState = "lagging" // further behind than MaxLag, or not current: asked when no other can be
	NodeUnready NodeState = "unready" // it said lately that it is starting or shutting down: likewise
	NodeBroken  NodeState = "broken"  // a breaker of it is open: not asked for that operation
	NodeAway    NodeState = "away"    // it has no connection
)

// states are those of grades; a node that was tried is ready.
var states = [...]NodeState{fit: NodeReady, slow: NodeSlow, lagging: NodeLagging, tried: NodeReady, unready: NodeUnready,
	stale: NodeLagging, staleLagging: NodeLagging, reserve: NodeLagging, broken: NodeBroken, away: NodeAway}

// NodeStatus is what the client knows of one node; client.NodeStatus explains the fields.
type NodeStatus struct {
	Member
	State    NodeState
	Master   bool
	Unlisted bool
	Conns    int
	InFlight int
	Latency  time.Duration
	Applied  uint64
	Lag      uint64
	Breakers []OpBreaker // of each operation that it was asked for

	MaxRequest int // bytes of a request's body that it accepts; 0 = it was never connected
}

// Nodes returns what is known of each node, members first, by address.
func (c *Client) Nodes() []NodeStatus {
	t := c.topology.Load()
	list := make([]NodeStatus, 0, len(t.nodes)+len(t.unlisted))
	for i, n := range t.all() {
		s := n.status()
		s.Unlisted = i >= len(t.nodes)
		list = append(list, s)
	}
	return list
}

func (n *node) status() NodeStatus {
	c, h := n.client, &n.health
	now := c.now()
	s := NodeStatus{
		Member: *n.member.Load(), Master: c.master.Load() == n, InFlight: int(n.busy()), Latency: time.Duration(h.recent(now)),
		Applied: h.applied.Load(), Lag: h.lag.Load(), Breakers: h.breakers.status(c.started),
	}
	if w := n.welcome.Load(); w != nil {
		s.ID, s.Role = cmp.Or(w.Node, s.ID), cmp.Or(w.Role, s.Role)
		s.MaxRequest = limitOf(w.MaxRequest, protocol.DefaultMaxRequest)
	}
	n.conns(func(c *conn) {
		if !c.down.Load() {
			s.Conns++
		}
	})
	g := n.grade(&call{began: now}, &history{})
	if g != away && h.breakers.open(now) {
		g = broken
	}
	s.State = states[g]
	return s
}

// Counts is how often the client did more than ask once.
type Counts struct {
	Retries     uint64 // tries after the first
	Redirects   uint64 // answers "not master"
	OverBudget  uint64 // repetitions that the retry budget refused
	CircuitOpen uint64 // calls that no breaker admitted
	Hedges      uint64 // reads that went to another node too, since theirs did not answer
}

// Counts returns the counts since Open.
func (c *Client) Counts() Counts {
	n := Counts{Retries: c.retries.Load(), Redirects: c.redirects.Load(), OverBudget: c.overBudget.Load(),
		CircuitOpen: c.circuitOpen.Load()}
	if c.hedger != nil {
		n.Hedges = c.hedger.sent.Load()
	}
	return n
}

// Identity returns what the nodes said of their cluster when they were greeted: its id, and the
// newest version of its catalog; "" and 0 before the first greeting.
func (c *Client) Identity() (id string, catalogVersion uint64) {
	for _, n := range c.topology.Load().nodes {
		if w := n.welcome.Load(); w != nil {
			id, catalogVersion = w.ClusterID, max(catalogVersion, w.CatalogVersion)
		}
	}
	return id, catalogVersion
}

// Applied returns the highest index that any answer has shown.
func (c *Client) Applied() uint64 { return c.applied.Load() }

// Broken returns the operations whose breaker is not closed.
func (n *NodeStatus) Broken() (ops []protocol.Op) {
	for i := range n.Breakers {
		if n.Breakers[i].State != breaker.Closed {
			ops = append(ops, n.Breakers[i].Op)
		}
	}
	return ops
}
