package localcluster

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kamaitachi/kamaitachi/conf"
)

// The legacy server's manual resets a cluster by killing the nodes and removing data/*.db. The
// cluster's own etcd still runs then, and remembers the old cluster from its open files.

// etcdMarker is a file in the directory of the cluster's own etcd. No process keeps it open, so it
// is gone after a removal of the directory even on Windows, where open files stay.
const etcdMarker = "started-by-cluster-up"

// dataDir returns the directory of etcd or of a node with a shipped or generated configuration.
func (c *Cluster) dataDir(name string) string {
	return c.path(conf.ClusterDir(c.dir, filepath.Join("data", name+conf.ClusterDirSuffix)))
}

// markEtcd records that Up has started etcd on its directory.
func (c *Cluster) markEtcd() error {
	return os.WriteFile(filepath.Join(c.dataDir(c.etcd.name), etcdMarker), nil, 0o600)
}

// finishReset stops the cluster's own etcd and gateway if the directories of etcd and of all nodes
// were removed, so that Up starts a new cluster. It stops nothing while any node has data or runs.
func (c *Cluster) finishReset(ctx context.Context) error {
	dir := c.dataDir(c.etcd.name)
	if c.nats != nil || filepath.Ext(dir) != conf.ClusterDirSuffix || !isMissing(filepath.Join(dir, etcdMarker)) || isMissing(c.etcd.pidFile()) {
		return nil
	}
	isRunning := func(m *member) bool {
		_, running := m.pid()
		return running
	}
	if slices.ContainsFunc(c.nodes, (*member).hasJoined) || slices.ContainsFunc(c.nodes, isRunning) || !isRunning(c.etcd) {
		return nil
	}
	c.say("the data of etcd and of all nodes was removed: starting a new cluster")
	// A running gateway accepts only nodes of the old cluster.
	for _, m := range []*member{c.gateway, c.etcd} {
		was, err := m.stop(ctx)
		if err != nil {
			return err
		}
		c.o.Gateway = c.o.Gateway || was && m == c.gateway
	}
	return os.RemoveAll(dir)
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}
