package transport

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// maxQuietProbes is the number of probes without a response after which a node no longer counts
	// as current.
	maxQuietProbes = 10
	// moveAfter is how long a node is behind before its watches move. When a cluster loses its
	// majority, all nodes say so within this time, and nothing moves.
	moveAfter = 2 * time.Second
)

// freshness is what a node has said of itself in its last Welcome or Pong. A node of a release
// without protocol.FeatureStaleness counts as current.
type freshness struct {
	stale   atomic.Pointer[protocol.Staleness] // nil = it is current
	staleAt atomic.Int64                       // when it first said so, as Client.now counts
	quiet   atomic.Int32                       // probes since its last response
}

// noteStaleness records what the node has said.
func (n *node) noteStaleness(s protocol.Staleness) {
	f, c := &n.freshness, n.client
	f.quiet.Store(0)
	if !s.IsStale() {
		c.currentAt.Store(time.Now().Unix())
		if f.stale.Swap(nil) != nil {
			c.log.Ended("behind "+n.addr, "the node is current again", "addr", n.addr)
		}
		return
	}
	if !n.isStale() {
		f.staleAt.Store(c.now())
		c.log.Warn("behind "+n.addr, "the node is not current; other nodes are preferred", "addr", n.addr)
	}
	f.stale.Store(new(s))
}

// notePong takes the response to a probe. An error says nothing of the node's data.
func (n *node) notePong(a *arrival) {
	var pong protocol.Pong
	if a.header.Code == protocol.CodeOK && pong.Decode(a.payload) == nil {
		n.noteStaleness(pong.Stale)
	}
}

func (n *node) isStale() bool { return n.freshness.stale.Load() != nil }

// isCurrent reports whether the node responds and is not behind.
func (n *node) isCurrent() bool {
	return !n.isStale() && n.freshness.quiet.Load() < maxQuietProbes && n.ready()
}

func (c *Client) hasCurrent() bool {
	return slices.ContainsFunc(c.topology.Load().nodes, (*node).isCurrent)
}

// superseded reports whether the node's watches should move to a current node.
func (n *node) superseded() bool {
	return n.isStale() && n.client.now()-n.freshness.staleAt.Load() >= int64(moveAfter) && n.client.hasCurrent()
}

// Staleness is the state of a gateway, which is current while one of its nodes is.
func (c *Client) Staleness() protocol.Staleness {
	if c.hasCurrent() {
		return protocol.Staleness{}
	}
	since := max(c.currentAt.Load(), c.started.Unix())
	for _, n := range c.topology.Load().nodes {
		if s := n.freshness.stale.Load(); s != nil && n.ready() {
			since = min(since, s.Since)
		}
	}
	return protocol.Staleness{Code: protocol.NoticeNodeBehind, Since: since,
		Message: "the gateway reaches no node that is current; see kamaitachi status"}
}
