package gateway

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
)

// members is the Discovery that the link gets: the real one, which the gateway watches too, so that
// it knows its nodes also while none of them answers.
type members struct {
	inner   transport.Discovery
	peers   atomic.Pointer[[]*peer]
	changed chan struct{} // has a token when the list changed; of capacity 1
}

func newMembers(inner transport.Discovery) *members {
	m := &members{inner: inner, changed: make(chan struct{}, 1)}
	m.peers.Store(&[]*peer{})
	return m
}

// discoveryOf returns the discovery that the options ask for.
func discoveryOf(o *transport.Options) transport.Discovery {
	if o.Discovery != nil {
		return o.Discovery
	}
	var list []transport.Member
	for _, addr := range o.Addresses {
		list = append(list, transport.Member{Addr: addr})
	}
	return transport.Static(list...)
}

// Watch passes each list on, and then notes it. Noting starts a probe, which would fail for a node
// that the link does not know yet.
func (m *members) Watch(ctx context.Context, deliver func([]transport.Member)) error {
	return m.inner.Watch(ctx, func(list []transport.Member) {
		deliver(list)
		m.note(list)
	})
}

// note takes a list over, unless it is empty: then the last one stands, as it does in the link.
func (m *members) note(list []transport.Member) {
	if len(list) == 0 {
		return
	}
	old := m.all()
	var peers []*peer
	for _, member := range list {
		p := &peer{addr: hostPort(member.Addr), name: member.HTTP}
		if p.name == "" {
			p.name = p.addr
		}
		if i := slices.IndexFunc(old, func(o *peer) bool { return o.addr == p.addr && o.name == p.name }); i >= 0 {
			p = old[i]
		} else {
			p.note(errUnprobed)
		}
		peers = append(peers, p)
	}
	m.peers.Store(&peers)
	select {
	case m.changed <- struct{}{}:
	default:
	}
}

// at returns the node at an address, or nil.
func (m *members) at(addr string) *peer { return peerAt(m.all(), addr) }

// peerAt returns the first of some nodes that has an address, or nil.
func peerAt(peers []*peer, addr string) *peer {
	for _, p := range peers {
		if p.addr == addr {
			return p
		}
	}
	return nil
}

// nameOf returns the name by which the node at an address is shown.
func (m *members) nameOf(addr string) string {
	if p := m.at(addr); p != nil {
		return p.name
	}
	return addr
}

// all returns the nodes in the order of discovery.
func (m *members) all() []*peer { return *m.peers.Load() }
