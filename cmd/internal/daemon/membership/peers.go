package membership

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/cluster/shards"
	"github.com/kamaitachi/kamaitachi/server"
)

// A node on JetStream has no list of members, so it remembers its peers in its data directory. The
// last list from etcd would not do: it lacks the nodes that had stopped, and that may return while
// etcd is down. A wrong address is harmless, since each call names its cluster and shard.

// listPeers returns the nodes of this cluster, and without etcd also the remembered ones.
func (m *Membership) listPeers() []server.Peer {
	peers := m.peers.Load()
	if listed := m.listed.Load(); peers == nil || listed == nil || !listed.Held() {
		peers = m.known.Load()
	}
	if peers == nil {
		return nil
	}
	return *peers
}

func (m *Membership) peersFile() string { return filepath.Join(m.c.Server.DataDir, shards.PeersFile) }

// belongedTo reports whether an earlier process remembered nodes of a cluster.
func (m *Membership) belongedTo(cluster string) bool {
	return slices.ContainsFunc(m.registry.LoadNodes(m.peersFile()), func(r registry.Record) bool { return r.ClusterID == cluster })
}

// foreign reports whether a record is of another cluster.
func (m *Membership) foreign(r registry.Record) bool {
	return r.ClusterID != m.node.ClusterID() || r.Shards != m.c.Cluster.Shards
}

// recallPeers loads and returns the peers that an earlier process remembered.
func (m *Membership) recallPeers() []registry.Record {
	remembered := slices.DeleteFunc(m.registry.LoadNodes(m.peersFile()), m.foreign)
	m.known.Store(peersOf(remembered))
	return remembered
}

// watchPeers keeps the lists of peers up to date until ctx ends.
func (m *Membership) watchPeers(ctx context.Context, remembered []registry.Record) {
	_ = m.registry.Watch(ctx, func(listed []registry.Record) { // it returns the error of ctx
		listed = slices.DeleteFunc(listed, m.foreign)
		before := remembered
		remembered = remember(before, listed)
		m.known.Store(peersOf(slices.Concat(remembered, listed)))
		m.peers.Store(peersOf(listed))
		if !slices.Equal(before, remembered) {
			m.registry.SaveNodes(m.peersFile(), remembered)
		}
	})
}

// remember returns the nodes to remember after a new list. A node that has left stays until its
// shard gets a new node or address, which bounds their number.
func remember(before, listed []registry.Record) []registry.Record {
	renewed := map[int]bool{} // by shard
	for _, r := range listed {
		if r.Native != "" && !slices.ContainsFunc(before, func(old registry.Record) bool { return old.ID == r.ID && old.Native == r.Native }) {
			renewed[r.Shard] = true
		}
	}
	after := slices.DeleteFunc(slices.Clone(before), func(r registry.Record) bool { return renewed[r.Shard] })
	for _, r := range listed {
		if r.Native != "" && renewed[r.Shard] {
			after = append(after, r)
		}
	}
	return after
}

// peersOf returns a peer for the first record of each node.
func peersOf(records []registry.Record) *[]server.Peer {
	var peers []server.Peer
	seen := map[string]bool{}
	for _, r := range records {
		if !seen[r.ID] {
			seen[r.ID], peers = true, append(peers, server.Peer{Node: r.ID, Native: r.Native, Shard: r.Shard})
		}
	}
	return &peers
}
