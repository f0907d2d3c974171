package transport

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file tracks which nodes have up-to-date data, so that reads and watches prefer these nodes.
// A node is stale if it has reported that it is behind its cluster. A node is current if it is not
// stale, is connected, and responds to probes, which are the PINGs that the client sends
// periodically. A node that hangs may therefore be neither stale nor current.

const (
	// maxQuietProbes is the number of consecutive probes without a response after which a node no
	// longer counts as current.
	maxQuietProbes = 10
	// moveAfter is how long a node must be stale before its watches move to another node. When a
	// cluster loses its majority, all nodes report that they are stale within this time, so no
	// watch moves needlessly.
	moveAfter = 2 * time.Second
)

// freshness records whether a node is stale, as it reported in its last Welcome or Pong, and
// whether it still responds.
type freshness struct {
	// stale is the node's last report of staleness. It is nil while the node is not stale.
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

// isCurrent reports whether the node is not stale, responds to probes, and is connected.
func (n *node) isCurrent() bool {
	return !n.isStale() && n.freshness.quiet.Load() < maxQuietProbes && n.ready()
}

// hasCurrent reports whether any node is current.
func (c *Client) hasCurrent() bool {
	return slices.ContainsFunc(c.topology.Load().nodes, (*node).isCurrent)
}

// superseded reports whether the node's watches should move to a current node.
func (n *node) superseded() bool {
	longStale := n.isStale() && n.client.now()-n.freshness.staleAt.Load() >= int64(moveAfter)
	return longStale && n.client.hasCurrent()
}

// Staleness returns the state that a gateway reports to its own clients. The gateway is stale if
// none of its nodes is current.
func (c *Client) Staleness() protocol.Staleness {
	if c.hasCurrent() {
		return protocol.Staleness{}
	}
	// Changes may be missing since a node last reported that it was not stale, or since an earlier
	// time that a connected node reports.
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
