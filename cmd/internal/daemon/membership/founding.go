package membership

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/server"
)

// This file decides whether a node that has never been a member founds a cluster or joins the one
// that etcd knows. A member is never asked, so it cannot found a second cluster.

// foundingRule is the remedy for a node that waits because etcd knows no cluster.
const foundingRule = "start a master that has imported data and no bootstrap setting, or one with [server] bootstrap = true"

func (e *etcdDirectory) configure(ctx context.Context, o *server.Cluster) {
	o.Admit = func(cluster, node string) (string, bool, error) {
		return e.admit(ctx, e.c.Server.Bootstrap, cluster, node)
	}
	o.AdmitSeed = func(cluster, node string) (string, bool, error) {
		if e.c.Server.Mode == conf.Slave {
			return "", false, fmt.Errorf("the node has data of its own, but a slave starts empty and copies the data of the master; "+
				"give it a new directory as -db, and import only on the master. To save this data: kamaitachi backup -db %s FILE",
				shellword.Quote(e.c.Server.DataDir))
		}
		claimant, err := claimantOf(node, e.c.Server.DataDir)
		if err != nil {
			return "", false, err
		}
		return e.admit(ctx, e.c.Server.Bootstrap || e.c.BootstrapsWithData(), cluster, claimant)
	}
}

// claimantOf returns the name under which a node with data claims the cluster. Copies of an
// imported directory have the same node id, and each would take the other's claim for its own, so
// the name also identifies the machine and the directory. It stays the same if a failed start is
// repeated.
func claimantOf(node, dir string) (string, error) {
	host, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("read the host name: %w", err)
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", fmt.Errorf("locate the data directory: %w", err)
	}
	place := sha256.Sum256([]byte(host + "\x00" + dir))
	return fmt.Sprintf("%s-%x", node, place[:8]), nil
}

// admit waits until the node knows its cluster, and reports whether the node founds it.
func (e *etcdDirectory) admit(ctx context.Context, mayFound bool, cluster, claimant string) (id string, founds bool, err error) {
	return e.admission.admit(ctx, awaitsEtcd, func() (string, bool, error) {
		if mayFound {
			return e.foundOrJoin(ctx, cmp.Or(e.c.Cluster.ID, cluster), claimant)
		}
		id, err := e.clusterToJoin(ctx)
		return id, false, err
	})
}

// awaitsEtcd reports whether an attempt that failed with err may succeed later.
func awaitsEtcd(err error) bool {
	return errors.Is(err, registry.ErrUnavailable) || errors.Is(err, registry.ErrNotFounded)
}

// clusterToJoin returns the cluster that the configuration or etcd names.
func (e *etcdDirectory) clusterToJoin(ctx context.Context) (id string, err error) {
	if e.c.Cluster.ID != "" {
		return e.c.Cluster.ID, nil
	}
	founding, err := e.registry.Founded(ctx)
	switch {
	case errors.Is(err, registry.ErrNotFounded):
		return "", fmt.Errorf("cluster %q has no known master: %w; %s", e.c.Cluster.Name, err, foundingRule)
	case err != nil:
		return "", fmt.Errorf("cluster %q has no known master: %w", e.c.Cluster.Name, err)
	}
	return founding.ClusterID, nil
}

// foundOrJoin claims the cluster's name, unless etcd knows a cluster. The claim is one transaction,
// so only one of several nodes founds the cluster.
func (e *etcdDirectory) foundOrJoin(ctx context.Context, cluster, claimant string) (id string, founds bool, err error) {
	if id, err := e.listedCluster(ctx); id != "" || err != nil {
		return id, false, err
	}
	founding, own, err := e.registry.Claim(ctx, cluster, claimant)
	if err == nil && !own {
		e.log.Info("the cluster already exists; joining it", "name", e.c.Cluster.Name, "cluster", founding.ClusterID,
			"by", founding.Node, "key", e.registry.FoundingKey())
	}
	return founding.ClusterID, own, err
}

// listedCluster returns the cluster id of a node that etcd lists; "" if there is none. An etcd that
// was recreated may list nodes before it has a founding record.
func (e *etcdDirectory) listedCluster(ctx context.Context) (cluster string, err error) {
	records, err := e.registry.List(ctx)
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
