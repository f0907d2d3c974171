package gateway

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A node that dies leaves the list of discovery when its lease expires, but it remains a member of
// its cluster. The gateway therefore also learns the members from the nodes, so that a cluster that
// has lost a node does not look whole.
//
// A cluster on JetStream has no members, and is made smaller by stopping a node. A node that stops
// leaves the list while it still responds, whereas a node that dies fails its probes until its
// lease expires. The gateway remembers such a node until it returns or is replaced.

// deadAfter is the number of failed probes after which a listed node counts as dead. A single
// probe may fail because it coincides with an orderly stop.
const deadAfter = 2

// errUnlisted is why a member that discovery does not list is down.
var errUnlisted = errors.New("the member is not registered: it has stopped, or its lease has expired")

// roll holds the members of the cluster, as a node has last listed them.
type roll struct {
	members atomic.Pointer[[]*peer]
	// listed is the list of discovery for which the members were read. Only the prober uses it.
	listed []*peer
}

// all returns the members.
func (r *roll) all() []*peer {
	if members := r.members.Load(); members != nil {
		return *members
	}
	return nil
}

// absent returns the members that are not among the listed nodes.
func (r *roll) absent(listed []*peer) []*peer {
	return slices.DeleteFunc(slices.Clone(r.all()), func(member *peer) bool { return peerAt(listed, member.addr) != nil })
}

// dead returns the nodes on JetStream that have died, and that no new node of their shard has
// replaced. current has the nodes that the cluster lists now.
func (r *roll) dead(current []*peer) (dead []*peer) {
	before := r.all()
	for _, p := range before {
		replaces := func(other *peer) bool { return other.shard == p.shard && peerAt(before, other.addr) == nil }
		p.replaced = p.replaced || p.failures > 0 && slices.ContainsFunc(current, replaces)
		if p.failures >= deadAfter && !p.replaced && peerAt(current, p.addr) == nil {
			dead = append(dead, p)
		}
	}
	return dead
}

// followMembers reads the members from a node that responds. It does so only if the list of
// discovery has changed, or while that list differs from the members, which may change at any time.
func (g *Gateway) followMembers(ctx context.Context, listed []*peer) {
	r := &g.roll
	if g.o.Client.Discovery == nil {
		return // The configuration may name the nodes by other addresses, or only some of them.
	}
	if slices.Equal(listed, r.listed) && len(r.all()) == len(listed) && len(r.absent(listed)) == 0 {
		return
	}
	for _, p := range listed {
		var status protocol.ClusterStatus
		if p.err() != nil || g.ask(ctx, p, protocol.OpCluster, &status) != nil || !status.Ready {
			continue
		}
		// A member keeps the name that discovery gave it.
		known := slices.Concat(listed, r.listed, r.all())
		var members []*peer
		for _, n := range status.Nodes {
			if n.Native != "" {
				member := cmp.Or(peerAt(known, n.Native), &peer{addr: n.Native, name: n.Native})
				member.shard = n.Shard
				members = append(members, member)
			}
		}
		if status.Log != "" {
			members = append(members, r.dead(members)...)
		}
		r.members.Store(&members)
		r.listed = listed
		return
	}
}
