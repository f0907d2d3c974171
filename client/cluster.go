package client

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Ping asks a node for an empty answer.
func (c *Client) Ping(ctx context.Context, opts ...CallOption) error {
	_, err := c.call(ctx, protocol.OpPing, &empty, new(protocol.Pong), opts)
	return err
}

// Stats asks a node for its figures; Via names the node.
func (c *Client) Stats(ctx context.Context, opts ...CallOption) (protocol.StatList, error) {
	var l protocol.StatList
	if _, err := c.call(ctx, protocol.OpStats, &empty, &l, opts); err != nil {
		return nil, err
	}
	return l, nil
}

// Requests asks a node for the requests that it has noted because they took long or had a large
// reply, and a gateway for those of all its nodes; Via names the node.
func (c *Client) Requests(ctx context.Context, l *protocol.RequestList, opts ...CallOption) error {
	_, err := c.call(ctx, protocol.OpRequests, &empty, l, opts)
	return err
}

// ResetCounters lets the figures of a node's caches count from zero again; Via names the node.
func (c *Client) ResetCounters(ctx context.Context, opts ...CallOption) error {
	_, err := c.call(ctx, protocol.OpResetCounters, &empty, &empty, opts)
	return err
}

// ClusterStatus returns how one node sees its cluster; Via names the node. Only the master knows
// how far the others are.
func (c *Client) ClusterStatus(ctx context.Context, opts ...CallOption) (*protocol.ClusterStatus, error) {
	s := &protocol.ClusterStatus{}
	if _, err := c.call(ctx, protocol.OpCluster, &empty, s, opts); err != nil {
		return nil, err
	}
	return s, nil
}

// RemoveMember takes a node out of the cluster, by its id. A node that is up is told, and answers
// no queries any more. A node that lost its data returns under a new id once its old one was
// removed. After protocol.ErrUnknownOutcome, ClusterStatus shows whether it still is a member.
func (c *Client) RemoveMember(ctx context.Context, node string, opts ...CallOption) error {
	_, err := c.t.Session(protocol.OpRemoveMember, merge(opts)).Commit(ctx, &protocol.RemoveMember{Node: node}, &empty)
	return failed(err)
}

// NodeState says how a node is used, in one word.
type NodeState string

// The states. Nodes that are slow, lagging or unready are asked when no other can be.
const (
	NodeReady   NodeState = "ready"   // it is asked
	NodeSlow    NodeState = "slow"    // much slower than another one
	NodeLagging NodeState = "lagging" // further behind than Options.MaxLag, or it says that it is not current
	NodeUnready NodeState = "unready" // it is starting or shutting down
	NodeBroken  NodeState = "broken"  // too many calls failed: see NodeStatus.Broken
	NodeAway    NodeState = "away"    // it has no connection
)

// NodeStatus is what the client knows of one node.
type NodeStatus struct {
	Member   Member // ID and Role as the node said, else as discovery has them
	State    NodeState
	Master   bool          // writes go there
	Unlisted bool          // no member: a node named it as the master
	Conns    int           // connections
	InFlight int           // calls on them
	Latency  time.Duration // recent time of an answer
	Applied  uint64        // index of its newest answer
	Lag      uint64        // how far that was behind the highest that any node had shown
	Broken   []protocol.Op // operations whose breaker is open or tries again

	MaxRequest int // bytes of a request that it accepts; 0 = unknown
}

// Nodes returns what is known of each node, members first, by address.
func (c *Client) Nodes() []NodeStatus {
	nodes := c.t.Nodes()
	list := make([]NodeStatus, len(nodes))
	for i, n := range nodes {
		list[i] = NodeStatus{Member: Member(n.Member), State: NodeState(n.State), Master: n.Master, Unlisted: n.Unlisted,
			Conns: n.Conns, InFlight: n.InFlight, Latency: n.Latency, Applied: n.Applied, Lag: n.Lag, Broken: n.Broken(), MaxRequest: n.MaxRequest}
	}
	return list
}

// Counts is how often a client did more than ask once.
type Counts struct {
	Retries     uint64 // tries after the first
	Redirects   uint64 // writes that another node had to take
	OverBudget  uint64 // repetitions that Retry.Share refused
	CircuitOpen uint64 // calls that no breaker admitted
	Hedges      uint64 // reads that went to another node too, since theirs did not answer
}

// Counts returns the counts since Open.
func (c *Client) Counts() Counts { return Counts(c.t.Counts()) }

// Epoch identifies the cluster's data, as a node reported it when the client last connected. Writes
// keep the epoch, and a restore changes it. It is 0 if it is unknown.
func (c *Client) Epoch() uint64 { return c.t.Epoch() }

// Applied returns the highest applied index that any answer has shown.
func (c *Client) Applied() uint64 { return c.t.Applied() }
