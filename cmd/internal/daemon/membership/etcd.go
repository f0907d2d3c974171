package membership

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/cluster/discovery"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/server"
)

// Reasons why a node is not ready.
var (
	errUnlisted = errors.New("etcd does not list the node yet")
	errUnserved = errors.New("etcd lists the node, but without its client addresses until it is ready")
)

// etcdDirectory is the directory of a cluster that uses etcd.
type etcdDirectory struct {
	c         *conf.Config
	log       *slog.Logger
	admission *admission
	registry  *registry.Registry
	began     time.Time

	node      *server.Node
	listed    atomic.Pointer[registry.Registration]
	published registry.Record
	claiming  sync.WaitGroup
}

func openEtcd(c *conf.Config, a *admission, log *slog.Logger) (e *etcdDirectory, err error) {
	e = &etcdDirectory{c: c, log: log, admission: a, began: time.Now()}
	e.registry, err = discovery.Open(c, log)
	return e, err
}

func (e *etcdDirectory) enter(ctx context.Context, n *server.Node, first registry.Record) error {
	e.node = n
	listed, err := e.registry.Register(first)
	if err != nil {
		return err
	}
	e.listed.Store(listed)
	e.claiming.Go(func() { e.claim(ctx) })
	return nil
}

// claim registers the cluster under its name in etcd, and repeats that periodically and whenever
// the node is listed again. An etcd that was recreated must not let a second cluster take the
// name.
func (e *etcdDirectory) claim(ctx context.Context) {
	told, listed := false, false
	for next := time.Now(); pause.For(ctx, watchEvery) == nil; {
		before := listed
		listed = e.listed.Load().Held()
		if time.Now().Before(next) && (before || !listed) || e.node.Applied() == 0 {
			continue // a node without data has no cluster to claim; an operator may give that up
		}
		next = time.Now().Add(claimEvery)
		founding, _, err := e.registry.Claim(ctx, e.node.ClusterID(), e.node.NodeID())
		if err == nil && founding.ClusterID != e.node.ClusterID() && !told {
			e.log.Error("another cluster uses this name in etcd: change cluster.name or etcd.prefix of one of them",
				"name", e.c.Cluster.Name, "cluster", e.node.ClusterID(), "other", founding.ClusterID, "key", e.registry.FoundingKey())
			told = true
		}
	}
}

func (e *etcdDirectory) publish(r registry.Record) {
	if r == e.published {
		return
	}
	e.published = r
	if err := e.listed.Load().Update(r); err != nil {
		e.log.Warn("cannot update the node's record in etcd", "error", err)
	}
}

// registered reports whether etcd holds the node's record.
func (e *etcdDirectory) registered() bool {
	listed := e.listed.Load()
	return listed != nil && listed.Held()
}

func (e *etcdDirectory) addresses(ctx context.Context) (all []string) {
	records, err := e.registry.List(ctx)
	if err != nil {
		return nil // without etcd, the node relies on its log and configuration
	}
	for _, r := range records {
		if r.ClusterID == e.node.ClusterID() {
			all = append(all, r.Replication)
		}
	}
	return all
}

func (e *etcdDirectory) misconfigured(ctx context.Context, rejected bool) string {
	const check = "check etcd.prefix, cluster.name, cluster.id and cluster.peers"
	if founding, failed := e.registry.Founded(ctx); failed == nil && founding.ClusterID != e.node.ClusterID() {
		return fmt.Sprintf("the data directory belongs to cluster %s, but %s in etcd names cluster %s: %s", e.node.ClusterID(),
			e.registry.FoundingKey(), founding.ClusterID, check)
	}
	if rejected {
		return fmt.Sprintf("a running node rejects this one, which looks for its cluster at %s: %s, and cluster.secret_file",
			e.registry.FoundingKey(), check)
	}
	return ""
}

func (e *etcdDirectory) check(served bool) (found bool, err error) {
	switch listed := e.listed.Load(); {
	case listed == nil:
		return false, errUnlisted
	case served && listed.Current():
		return true, nil
	case listed.Held():
		return false, errUnserved
	case time.Since(e.began) < 2*e.c.Etcd.Timeout:
		return false, errUnlisted
	}
	return false, nil // etcd is unreachable, and the node becomes ready without it
}

func (e *etcdDirectory) leave() {
	e.claiming.Wait()
	listed := e.listed.Load()
	if listed == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	if err := listed.Close(ctx); err != nil {
		e.log.Warn("cannot remove the node's record from etcd; the record expires by itself", "error", err)
	}
}

func (e *etcdDirectory) close() {
	if err := e.registry.Close(); err != nil {
		e.log.Debug("closing the connection to etcd failed", "error", err)
	}
}
