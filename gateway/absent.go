package gateway

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A node that dies leaves the list of discovery when its lease expires, but it remains a member of
// its cluster. The gateway therefore also learns the members from the nodes, so that a cluster that
// has lost a node does not look whole.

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

// followMembers reads the members from a node that responds. It does so only if the list of
// discovery has changed, or if a member is absent, since that member may be removed at any time.
func (g *Gateway) followMembers(ctx context.Context, listed []*peer) {
	r := &g.roll
	if g.o.Client.Discovery == nil {
		return // The configuration may name the nodes by other addresses, or only some of them.
	}
	if slices.Equal(listed, r.listed) && len(r.absent(listed)) == 0 {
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
			if member := peerAt(known, n.Native); member != nil {
				members = append(members, member)
			} else if n.Native != "" {
				members = append(members, &peer{addr: n.Native, name: n.Native})
			}
		}
		r.members.Store(&members)
		r.listed = listed
		return
	}
}
