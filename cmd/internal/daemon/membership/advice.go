package membership

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/server/replica"
)

// misconfigured returns what to correct if the node cannot join because it is configured for
// another cluster, given the error of its attempt. It returns "" if nothing points to that.
func (m *Membership) misconfigured(ctx context.Context, err error) string {
	rejected := errors.Is(err, replica.ErrSecret) || errors.Is(err, replica.ErrOtherCluster)
	if m.roster != nil && rejected {
		return "a peer rejects this node: check server.data_dir, cluster.id, cluster.peers and cluster.secret_file"
	} else if m.roster != nil {
		return ""
	}
	const check = "check etcd.prefix, cluster.name, cluster.id and cluster.peers"
	if founding, failed := m.registry.Founded(ctx); failed == nil && founding.ClusterID != m.node.ClusterID() {
		return fmt.Sprintf("the data directory belongs to cluster %s, but %s in etcd names cluster %s: %s", m.node.ClusterID(),
			m.registry.FoundingKey(), founding.ClusterID, check)
	}
	if rejected {
		return fmt.Sprintf("a running node rejects this one, which looks for its cluster at %s: %s, and cluster.secret_file",
			m.registry.FoundingKey(), check)
	}
	return ""
}
