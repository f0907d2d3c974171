package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/server"
)

// StreamOptions returns the options of a node on JetStream that concern its cluster. Opening the
// node ends with ctx.
func (m *Membership) StreamOptions(ctx context.Context) (*server.Stream, error) {
	s := &m.c.Server
	secret, err := auth.Secret(m.c.SecretFile(), s.Loopback())
	if err != nil {
		return nil, err
	}
	return &server.Stream{
		Shard: m.c.Cluster.Shard, Shards: m.c.Cluster.Shards, Native: s.NativePort.Addr(s.Host()), Secret: secret,
		Timeout: m.c.JetStream.Timeout, Abort: ctx.Done(), Peers: m.listPeers,
		PeersKnown: func() bool { return m.peers.Load() != nil },
		Admit:      func(cluster, node string) (string, bool, error) { return m.admitToStream(ctx, cluster, node) },
		OnWait:     func(reason error) { m.waits.Store(&reason) },
	}, nil
}

// admitToStream returns the cluster that has the name in etcd, claiming it if it is free. Only the
// claimant may begin the stream, so a lost stream is not replaced by an empty one unnoticed.
func (m *Membership) admitToStream(ctx context.Context, cluster, node string) (id string, begin bool, err error) {
	configured := m.c.Cluster.ID
	founding, own, err := m.registry.Claim(ctx, cmp.Or(configured, cluster), node)
	switch {
	case configured != "" && (errors.Is(err, registry.ErrUnavailable) || err == nil && founding.ClusterID != configured):
		return configured, false, nil
	case err != nil:
		return "", false, fmt.Errorf("%w: %w", errNoCluster, err)
	}
	return founding.ClusterID, own, nil
}

// listPeers returns the nodes of this cluster as etcd last listed them.
func (m *Membership) listPeers() []server.Peer {
	if peers := m.peers.Load(); peers != nil {
		return *peers
	}
	return nil
}

// watchPeers keeps the list of peers up to date until ctx ends.
func (m *Membership) watchPeers(ctx context.Context) {
	_ = m.registry.Watch(ctx, func(records []registry.Record) { // it returns the error of ctx
		var peers []server.Peer
		for _, r := range records {
			if r.ClusterID == m.node.ClusterID() && r.Shards == m.c.Cluster.Shards {
				peers = append(peers, server.Peer{Node: r.ID, Native: r.Native, Shard: r.Shard})
			}
		}
		m.peers.Store(&peers)
	})
}
