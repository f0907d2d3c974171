package transport

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// maxQuietProbes is the number of consecutive probes without a response after which a node no
	// longer counts as current.
	maxQuietProbes = 10
	// moveAfter is how long a node must be stale before its watches move to another node. When a
	// cluster loses its majority, all nodes report that they are stale within this time, so no
	// watch moves needlessly.
	moveAfter = 2 * time.Second
)

// freshness records whether a node is current or stale (behind its cluster), as it reported in its
// last Welcome or Pong. A node of a release without protocol.FeatureStaleness counts as current.
type freshness struct {
	// stale is nil while the node is current.
	stale atomic.Pointer[protocol.Staleness]
	// staleAt is when the node first reported that it is stale, on the clock of Client.now.
	staleAt atomic.Int64
	// quiet counts the probes since the node's last response.
	quiet atomic.Int32
}

// noteStaleness records the state that the node has reported, and logs a change.
func (n *node) noteStaleness(s protocol.Staleness) {
	f, c := &n.freshness, n.client
	f.quiet.Store(0)
	if !s.IsStale() {
		c.currentAt.Store(time.Now().Unix())
		wasStale := f.stale.Swap(nil) != nil
		if wasStale {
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

// notePong records the state in the response to a probe. An error response is ignored, because it
// says nothing about the node's data.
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

// Staleness returns the state that a gateway reports to its own clients. A gateway is current while
// any of its nodes is current.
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
	return protocol.Staleness{
		Code:    protocol.NoticeNodeBehind,
		Since:   since,
		Message: "the gateway reaches no node that is current; see kamaitachi status",
	}
}
