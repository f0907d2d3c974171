package transport

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file chooses the node for an attempt. The choice rests on each node's grade
// (node_health.go), which says how suitable the node is for the call. A lower grade is better: fit
// is the best grade, and away, for a node without a connection, is the worst.

// chooseNode stores the next attempt's node in history.node. If no node is available, it waits for
// as long as connectWait allows, or until ctx ends.
func (c *Client) chooseNode(ctx context.Context, call *call, req *request, history *attemptHistory) error {
	n, err := c.route(call, req, history)
	if n == nil && err == nil {
		n, err = c.awaitRoute(ctx, call, req, history)
	}
	history.node = n
	if n != nil {
		history.recentNodes[history.attempts%maxAvoided] = n
	}
	return err
}

// awaitRoute calls route again after every change of a node or the topology, until there is a node
// or waiting is futile.
func (c *Client) awaitRoute(ctx context.Context, call *call, req *request, history *attemptHistory) (*node, error) {
	wait, timeoutErr := c.connectWait(call.deadline)
	t := time.NewTimer(wait)
	defer t.Stop()
	for {
		changed := c.changes.Changed()
		if n, err := c.route(call, req, history); n != nil || err != nil {
			return n, err
		}
		_, hopeless, latest := c.topology.Load().connecting()
		if hopeless {
			return nil, fmt.Errorf("%w: %w", ErrUnreachable, latest)
		}
		if len(c.topology.Load().nodes) == 0 {
			latest = ErrNoMembers
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, withLastFailure(connectContextError(ctx), latest)
		case <-t.C:
			return nil, withLastFailure(timeoutErr, latest)
		case <-c.closing:
			return nil, ErrClosed
		}
	}
}

// route returns the node for an attempt, without waiting. It returns neither a node nor an error if
// no node is available at present.
//
// In order of precedence, it chooses the node that the caller named, the target of a redirect, the
// master if the request needs it, the node for the request's key on the hash ring, or a lightly
// loaded node.
func (c *Client) route(call *call, req *request, history *attemptHistory) (n *node, err error) {
	t := c.topology.Load()
	if call.via != "" {
		return t.pinned(call.via)
	}
	n = history.redirectTarget
	history.redirectTarget = nil
	if n != nil && !n.gone() {
		return n, nil
	}
	needsMaster := call.op.NeedsMaster() || call.flags&protocol.FlagLinearizable != 0
	if needsMaster {
		if n := c.masterOf(t, history); n != nil {
			return n, nil
		}
	}
	if c.single() {
		return t.nodes[0], nil
	}
	if call.minIndex > call.askedIndex {
		t.followLaggards(call)
	}
	var g grade
	if req.key != "" && !needsMaster {
		n, g = t.byKey(call, req.key, history)
	} else {
		n, g = t.byLoad(call, history)
	}
	switch g {
	case stale, staleLagging:
		if !c.probed.Load() { // The client has just started, and a current node may be about to connect.
			return nil, nil
		}
	case away:
		return nil, nil
	case broken:
		c.circuitOpen.Add(1)
		return nil, ErrCircuitOpen
	}
	return n, nil
}

// pinned returns the node with the address in CallOptions.Via. It returns neither a node nor an
// error while the list of members is still empty.
func (t *topology) pinned(addr string) (*node, error) {
	if n := t.find(addr); n != nil || len(t.nodes) == 0 {
		return n, nil
	}
	var known []string
	for _, n := range t.all() {
		if sameAddress(n.addr, addr) {
			return n, nil
		}
		known = append(known, n.addr)
	}
	return nil, fmt.Errorf("%w: %s is not a member; the client's nodes are %s", ErrUnreachable, addr, strings.Join(known, ", "))
}

// hasAlternative reports whether the topology has a node other than the last attempt's node that
// the call may use. It ignores the health of the nodes.
func (c *Client) hasAlternative(call *call, history *attemptHistory) bool {
	t := c.topology.Load()
	return call.via == "" && (len(t.nodes) > 1 || (len(t.unlisted) > 0 && history.node != t.nodes[0]))
}

// masterOf returns the known master if it is connected and was not the last attempt's node.
// Otherwise it returns an untried node that claims to be the master. If it returns nil, the call
// goes to any node, which may redirect it.
func (c *Client) masterOf(t *topology, history *attemptHistory) *node {
	if n := c.master.Load(); n != nil && n.ready() && n != history.node {
		return n
	}
	for _, n := range t.nodes {
		if n.saysMaster() && n.ready() && !history.hasTried(n) {
			return n
		}
	}
	return nil
}

// byKey walks the hash ring from the key's position, and returns the first node with the best
// grade.
func (t *topology) byKey(call *call, key string, history *attemptHistory) (best *node, bestGrade grade) {
	// Start with a grade that is worse than any real grade.
	bestGrade = away + 1
	for w := t.ring.from(key); bestGrade != fit; {
		i, ok := w.next()
		if !ok {
			break
		}
		if g := t.nodes[i].grade(call, history); g < bestGrade {
			best, bestGrade = t.nodes[i], g
		}
	}
	return best, min(bestGrade, away)
}

// byLoad picks two random nodes among those with the best grade, and returns the less loaded of the
// two.
func (t *topology) byLoad(call *call, history *attemptHistory) (best *node, bestGrade grade) {
	candidates := 0
	bestGrade = away
	for _, n := range t.nodes {
		switch g := n.grade(call, history); {
		case g < bestGrade:
			bestGrade, candidates = g, 1
		case g == bestGrade:
			candidates++
		}
	}
	if bestGrade >= broken || candidates == 0 {
		return nil, bestGrade
	}
	i := rand.IntN(candidates)
	a := t.nth(call, history, bestGrade, i)
	if candidates == 1 {
		return a, bestGrade
	}
	// Pick a second index that differs from i.
	j := rand.IntN(candidates - 1)
	if j >= i {
		j++
	}
	if b := t.nth(call, history, bestGrade, j); b.load(call.began) < a.load(call.began) {
		return b, bestGrade
	}
	return a, bestGrade
}

// nth returns the node with index i among the nodes of grade g. Grades may have changed since they
// were counted. If too few nodes have the grade now, nth returns the last that does, or else the
// topology's first node.
func (t *topology) nth(call *call, history *attemptHistory, g grade, i int) *node {
	found := t.nodes[0]
	for _, n := range t.nodes {
		if n.grade(call, history) != g {
			continue
		}
		found = n
		if i == 0 {
			break
		}
		i--
	}
	return found
}

// hasTried reports whether a recent attempt used the node, or any attempt found it unavailable.
func (a *attemptHistory) hasTried(n *node) bool {
	return a.attempts > 0 && (slices.Contains(a.recentNodes[:], n) || slices.Contains(a.unavailable, n))
}
