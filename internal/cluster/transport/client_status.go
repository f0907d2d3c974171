package transport

import (
	"cmp"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// NodeState summarizes a node's health, which decides whether the node receives requests.
type NodeState string

// These are the states of a node. A slow, lagging or unready node is used only if no better node is
// available.
const (
	// NodeReady means that the node receives requests.
	NodeReady NodeState = "ready"
	// NodeSlow means that the node is much slower than another node.
	NodeSlow NodeState = "slow"
	// NodeLagging means that the node is more than MaxLag behind, or reports that it is not
	// current.
	NodeLagging NodeState = "lagging"
	// NodeUnready means that the node recently reported that it is starting or shutting down.
	NodeUnready NodeState = "unready"
	// NodeBroken means that a circuit breaker is open, so the node receives no requests of that
	// operation.
	NodeBroken NodeState = "broken"
	// NodeAway means that the client has no connection to the node.
	NodeAway NodeState = "away"
)

// stateOfGrade maps a node's routing grade to the state that is reported.
var stateOfGrade = [...]NodeState{
	fit:          NodeReady,
	slow:         NodeSlow,
	lagging:      NodeLagging,
	stale:        NodeLagging,
	staleLagging: NodeLagging,
	tried:        NodeReady,
	reserve:      NodeLagging,
	unready:      NodeUnready,
	broken:       NodeBroken,
	away:         NodeAway,
}

// NodeStatus is what the client knows about one node. client.NodeStatus documents the fields.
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
	// Breakers has an entry for each operation that was sent to the node.
	Breakers []OpBreaker

	// MaxRequest is the largest request body that the node accepts, in bytes. It is 0 before the
	// first handshake.
	MaxRequest int
}

// Nodes returns the status of each node: first the members, sorted by address, and then the
// unlisted masters.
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
		Member:   *n.member.Load(),
		Master:   c.master.Load() == n,
		InFlight: int(n.busy()),
		Latency:  time.Duration(h.recent(now)),
		Applied:  h.applied.Load(),
		Lag:      h.lag.Load(),
		Breakers: h.breakers.status(c.started),
	}
	if w := n.welcome.Load(); w != nil {
		s.ID, s.Role = cmp.Or(w.Node, s.ID), cmp.Or(w.Role, s.Role)
		s.MaxRequest = limitOrDefault(w.MaxRequest, protocol.DefaultMaxRequest)
	}
	n.conns(func(c *conn) {
		if !c.down.Load() {
			s.Conns++
		}
	})
	// Grade the node as for a new call. That call has no operation, so the breakers are checked
	// separately.
	g := n.grade(&call{began: now}, &attemptHistory{})
	if g != away && h.breakers.open(now) {
		g = broken
	}
	s.State = stateOfGrade[g]
	return s
}

// Counts has the client's counters of retries and related events.
type Counts struct {
	// Retries counts the attempts after the first attempt of a request.
	Retries uint64
	// Redirects counts "not master" responses.
	Redirects uint64
	// OverBudget counts the retries that the retry budget denied.
	OverBudget uint64
	// CircuitOpen counts the requests that failed because all suitable nodes had an open circuit
	// breaker.
	CircuitOpen uint64
	// Hedges counts the overdue reads that were also sent to a second node.
	Hedges uint64
}

// Counts returns the counts since Open.
func (c *Client) Counts() Counts {
	n := Counts{
		Retries:     c.retries.Load(),
		Redirects:   c.redirects.Load(),
		OverBudget:  c.overBudget.Load(),
		CircuitOpen: c.circuitOpen.Load(),
	}
	if c.hedger != nil {
		n.Hedges = c.hedger.sent.Load()
	}
	return n
}

// Identity returns the cluster ID and the highest catalog version that the nodes reported in their
// handshakes. Both are zero before the first handshake.
func (c *Client) Identity() (id string, catalogVersion uint64) {
	for _, n := range c.topology.Load().nodes {
		if w := n.welcome.Load(); w != nil {
			id = w.ClusterID
			catalogVersion = max(catalogVersion, w.CatalogVersion)
		}
	}
	return id, catalogVersion
}

// Applied returns the highest applied index that any response has carried.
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
