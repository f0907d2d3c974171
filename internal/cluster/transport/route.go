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

// choose puts the node of the next try into past.node. Where no node can be asked now, it waits for
// one as long as connectWait says, or until ctx ends.
func (c *Client) choose(ctx context.Context, call *call, q *request, past *history) error {
	n, err := c.route(call, q, past)
	if n == nil && err == nil {
		n, err = c.awaitRoute(ctx, call, q, past)
	}
	past.node = n
	if n != nil {
		past.nodes[past.tries%maxAvoided] = n
	}
	return err
}

// awaitRoute asks for a route again whenever something changed.
func (c *Client) awaitRoute(ctx context.Context, call *call, q *request, past *history) (*node, error) {
	wait, late := c.connectWait(call.deadline)
	t := time.NewTimer(wait)
	defer t.Stop()
	for {
		changed := c.changes.Changed()
		if n, err := c.route(call, q, past); n != nil || err != nil {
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
			return nil, because(ended(ctx), latest)
		case <-t.C:
			return nil, because(late, latest)
		case <-c.closing:
			return nil, ErrClosed
		}
	}
}

// route returns the node of a try; nil without an error says that no node can be asked at present.
func (c *Client) route(call *call, q *request, past *history) (n *node, err error) {
	t := c.topology.Load()
	if call.via != "" {
		return t.pinned(call.via)
	}
	if n, past.next = past.next, nil; n != nil && !n.gone() {
		return n, nil
	}
	master := call.op.NeedsMaster() || call.flags&protocol.FlagLinearizable != 0
	if master {
		if n := c.masterOf(t, past); n != nil {
			return n, nil
		}
	}
	if c.single() {
		return t.nodes[0], nil
	}
	var g grade
	if q.key != "" && !master {
		n, g = t.byKey(call, q.key, past)
	} else {
		n, g = t.byLoad(call, past)
	}
	switch g {
	case stale, staleLagging:
		if !c.probed.Load() { // a current node may be about to connect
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

// pinned returns the node that a call names (CallOptions.Via); nil while there are no members at
// all.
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

// others reports whether another node than the last one may do, so that waiting for this one is a
// waste.
func (c *Client) others(call *call, past *history) bool {
	t := c.topology.Load()
	return call.via == "" && (len(t.nodes) > 1 || len(t.unlisted) > 0 && past.node != t.nodes[0])
}

// masterOf returns the master where it is known and has a connection, or else a node that says it
// is and was not tried yet; nil = any node may know better.
func (c *Client) masterOf(t *topology, past *history) *node {
	if n := c.master.Load(); n != nil && n.ready() && n != past.node {
		return n
	}
	for _, n := range t.nodes {
		if n.saysMaster() && n.ready() && !past.has(n) {
			return n
		}
	}
	return nil
}

// byKey returns the first node of the best grade on the ring, from the key's point on.
func (t *topology) byKey(call *call, key string, past *history) (best *node, top grade) {
	top = away + 1
	for w := t.ring.from(key); top != fit; {
		i, ok := w.next()
		if !ok {
			break
		}
		if g := t.nodes[i].grade(call, past); g < top {
			best, top = t.nodes[i], g
		}
	}
	return best, min(top, away)
}

// byLoad returns the less busy of two random nodes of the best grade.
func (t *topology) byLoad(call *call, past *history) (best *node, top grade) {
	many := 0
	top = away
	for _, n := range t.nodes {
		switch g := n.grade(call, past); {
		case g < top:
			top, many = g, 1
		case g == top:
			many++
		}
	}
	if top >= broken || many == 0 {
		return nil, top
	}
	i := rand.IntN(many)
	a := t.nth(call, past, top, i)
	if many == 1 {
		return a, top
	}
	j := rand.IntN(many - 1)
	if j >= i {
		j++
	}
	if b := t.nth(call, past, top, j); b.load(call.began) < a.load(call.began) {
		return b, top
	}
	return a, top
}

// nth returns the i-th node of a grade. Where grades have changed since they were counted it
// returns the last of that grade, or the first node of all.
func (t *topology) nth(call *call, past *history, g grade, i int) *node {
	found := t.nodes[0]
	for _, n := range t.nodes {
		if n.grade(call, past) != g {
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

// has reports whether the node was tried.
func (h *history) has(n *node) bool {
	return h.tries > 0 && (slices.Contains(h.nodes[:], n) || slices.Contains(h.skipped, n))
}
