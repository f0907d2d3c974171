package transport

import (
	"cmp"
	"errors"
	"slices"
)

// roleMaster is what the node calls itself that orders writes.
const roleMaster = "master"

// roleGateway is the role in the Welcome of a gateway.
const roleGateway = "gateway"

// maxUnlisted bounds the nodes that are known by redirection only.
const maxUnlisted = 4

// topology is the cluster as the client knows it. It is immutable; each change of members publishes
// another one.
type topology struct {
	nodes    []*node // the members, by address
	unlisted []*node // masters that nodes named before discovery did: they take writes only
	ring     ring    // of nodes
}

// all returns the members and the unlisted nodes.
func (t *topology) all() []*node { return slices.Concat(t.nodes, t.unlisted) }

// find returns the node at an address (host:port), or nil.
func (t *topology) find(addr string) *node {
	for _, list := range [...][]*node{t.nodes, t.unlisted} {
		for _, n := range list {
			if n.addr == addr {
				return n
			}
		}
	}
	return nil
}

// single reports whether the client was given one address and no discovery: then it knows of no
// other node, and any cluster will do.
func (c *Client) single() bool { return c.opts.Discovery == nil && len(c.opts.Addresses) == 1 }

// start publishes the topology of the addresses, or begins to follow discovery.
func (c *Client) start() error {
	if c.opts.Discovery != nil {
		c.spawn(c.follow)
		return nil
	}
	members := make([]Member, len(c.opts.Addresses))
	for i, address := range c.opts.Addresses {
		members[i].Addr = address
	}
	return c.adopt(members)
}

// follow adopts every list of Discovery until the client closes.
func (c *Client) follow() {
	pauses := backoff{c.opts.Pool.Backoff, c.opts.Pool.MaxBackoff}
	for failures := 0; ; failures++ {
		err := c.opts.Discovery.Watch(c.ctx, func(members []Member) {
			failures = 0
			if err := c.adopt(members); err != nil {
				c.log.Warn("members", "keeping the last known members", "error", err)
			}
		})
		if c.ctx.Err() != nil {
			return
		}
		c.log.Warn("discovery", "discovery stopped; restarting it", "error", err)
		if !sleep(c.ctx, c.closing, pauses.pause(failures)) {
			return
		}
	}
}

// adopt publishes the topology of these members. Nodes that were known keep their connections;
// those that are no members any more finish what they have in flight.
func (c *Client) adopt(members []Member) error {
	members, err := checkMembers(members)
	if err != nil {
		return err
	}
	if len(members) == 0 {
		return errors.New("discovery: an empty list of members")
	}
	c.topologyMu.Lock()
	defer c.topologyMu.Unlock()
	old, next := c.topology.Load(), &topology{}
	for _, m := range members {
		n := old.find(m.Addr)
		if n == nil {
			n = newNode(c, m.Addr)
		}
		n.member.Store(&m)
		next.nodes = append(next.nodes, n)
		if m.Role == roleMaster && c.master.Load() == nil {
			c.master.Store(n)
		}
	}
	c.publish(old, next)
	return nil
}

// publish replaces the topology, starts its new nodes and retires those that it lacks. topologyMu
// is held.
func (c *Client) publish(old, next *topology) {
	slices.SortFunc(next.nodes, func(a, b *node) int { return cmp.Compare(a.addr, b.addr) })
	addrs := make([]string, len(next.nodes))
	for i, n := range next.nodes {
		addrs[i] = n.addr
	}
	next.ring = newRing(addrs)
	c.topology.Store(next)
	for _, n := range next.nodes {
		n.sets[classQuick].open()
	}
	for _, n := range old.all() {
		if next.find(n.addr) == nil {
			n.leave()
			c.leaving = append(c.leaving, n)
			c.spawn(n.retire)
		}
	}
	c.changes.Notify()
}

// namedMaster returns the node at an address that a node named as the master's. One that is no
// member becomes an unlisted node, in place of the oldest where there are many.
func (c *Client) namedMaster(address string) (*node, error) {
	addr, err := parseAddress(address)
	if err != nil {
		return nil, err
	}
	if n := c.topology.Load().find(addr); n != nil {
		return n, nil
	}
	c.topologyMu.Lock()
	defer c.topologyMu.Unlock()
	old := c.topology.Load()
	if n := old.find(addr); n != nil {
		return n, nil
	}
	n := newNode(c, addr)
	next := &topology{nodes: slices.Clone(old.nodes), unlisted: append(slices.Clone(old.unlisted), n)}
	if len(next.unlisted) > maxUnlisted {
		next.unlisted = next.unlisted[1:]
	}
	c.publish(old, next)
	return n, nil
}

// connecting reports whether no member has a connection and all have failed, and whether all did so
// for a reason that waiting does not mend. Its error has the latest failure of each, nil if none.
func (t *topology) connecting() (all, hopeless bool, err error) {
	var errs []error
	hopeless = true
	for _, n := range t.nodes {
		_, refused, err := n.sets[classQuick].outcome()
		hopeless = hopeless && refused
		if err != nil && len(t.nodes) > 1 {
			err = &dialError{n.addr, err}
		}
		if err != nil {
			errs = append(errs, err)
		}
	}
	all = len(t.nodes) > 0 && len(errs) == len(t.nodes)
	return all, all && hopeless, OneLine(errs)
}

// dialError is why a node has no connection.
type dialError struct {
	addr string
	err  error
}

func (d *dialError) Error() string { return d.addr + ": " + d.err.Error() }

// Unwrap returns the failure.
func (d *dialError) Unwrap() error { return d.err }
