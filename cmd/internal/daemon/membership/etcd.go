package membership

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
)

// awaitsEtcd reports whether an error of ask may pass.
func awaitsEtcd(err error) bool {
	return errors.Is(err, registry.ErrUnavailable) || errors.Is(err, registry.ErrNotFounded)
}

// ask makes one attempt to find out the cluster.
func (m *Membership) ask(ctx context.Context, cluster, node string) (id string, bootstrap bool, err error) {
	if !m.c.Server.Bootstrap {
		if m.c.Cluster.ID != "" {
			return m.c.Cluster.ID, false, nil
		}
		founding, err := m.registry.Founded(ctx)
		if err != nil {
			return "", false, fmt.Errorf("cluster %q has no known master: %w", m.c.Cluster.Name, err)
		}
		return founding.ClusterID, false, nil
	}
	if m.c.Cluster.ID != "" {
		cluster = m.c.Cluster.ID
	}
	if id, err := m.listedCluster(ctx); id != "" || err != nil {
		return id, false, err
	}
	founding, own, err := m.registry.Claim(ctx, cluster, node)
	if err == nil && !own {
		m.log.Info("the cluster already exists; joining it", "name", m.c.Cluster.Name, "cluster", founding.ClusterID,
			"by", founding.Node, "key", m.registry.FoundingKey())
	}
	return founding.ClusterID, own, err
}

// listedCluster returns the cluster id of a node that etcd lists; "" if there is none. An etcd that
// was recreated may list nodes before it has a founding record.
func (m *Membership) listedCluster(ctx context.Context) (cluster string, err error) {
	records, err := m.registry.List(ctx)
	if err != nil {
		return "", err
	}
	for _, r := range records {
		if r.ClusterID != "" {
			return r.ClusterID, nil
		}
	}
	return "", nil
}

// claim registers the cluster under its name in etcd, and repeats that periodically and whenever
// the node is listed again. An etcd that was recreated must not let a second cluster take the
// name.
func (m *Membership) claim(ctx context.Context) {
	told, listed := false, false
	for next := time.Now(); pause.For(ctx, watchEvery) == nil; {
		before := listed
		listed = m.listed.Load().Held()
		if time.Now().Before(next) && (before || !listed) || m.node.Applied() == 0 {
			continue // a node without data has no cluster to claim; an operator may give that up
		}
		next = time.Now().Add(claimEvery)
		founding, _, err := m.registry.Claim(ctx, m.node.ClusterID(), m.node.NodeID())
		if err == nil && founding.ClusterID != m.node.ClusterID() && !told {
			m.log.Error("another cluster uses this name in etcd: change cluster.name or etcd.prefix of one of them",
				"name", m.c.Cluster.Name, "cluster", m.node.ClusterID(), "other", founding.ClusterID, "key", m.registry.FoundingKey())
			told = true
		}
	}
}
