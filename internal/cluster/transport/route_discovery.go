package transport

import (
	"context"
	"fmt"
	"slices"
)

// MaxMembers is the maximum number of nodes that a client accepts in a cluster.
const MaxMembers = 128

// Member describes a node as Discovery reports it. client.Member documents the fields.
type Member struct {
	ID, Addr, HTTP, Role, Zone string
}

// Discovery tells a client which nodes exist. client.Discovery documents the contract of Watch.
type Discovery interface {
	Watch(ctx context.Context, deliver func(members []Member)) error
}

// Static returns a Discovery with a fixed list of members.
func Static(members ...Member) Discovery { return staticDiscovery(slices.Clone(members)) }

type staticDiscovery []Member

// Watch delivers the members once, and waits until ctx ends.
func (s staticDiscovery) Watch(ctx context.Context, deliver func([]Member)) error {
	deliver(slices.Clone(s))
	<-ctx.Done()
	return ctx.Err()
}

// checkMembers validates a list of members, and returns a copy whose addresses are normalized to
// host:port.
func checkMembers(members []Member) ([]Member, error) {
	if len(members) > MaxMembers {
		return nil, fmt.Errorf("%d members, at most %d", len(members), MaxMembers)
	}
	checked := make([]Member, 0, len(members))
	for _, m := range members {
		addr, err := parseAddress(m.Addr)
		if err != nil {
			return nil, fmt.Errorf("member %q: %w", m.ID, err)
		}
		if i := slices.IndexFunc(checked, func(o Member) bool { return o.Addr == addr }); i >= 0 {
			return nil, fmt.Errorf("members %q and %q both have the address %s", checked[i].ID, m.ID, addr)
		}
		m.Addr = addr
		checked = append(checked, m)
	}
	return checked, nil
}
