package localcluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/cluster/discovery"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// lostRemedy takes the directory, the command that forgets the cluster, and the command that stops
// the members.
const lostRemedy = `The data directories were deleted or replaced, so the nodes would wait for that cluster forever. No node was started.
To keep the cluster, put its data directories back, or see docs/operate/recovery.md.
To give it up and start a new one:
1. In %s, make etcd forget it:
   %s
2. Stop the gateways, because a running gateway accepts only nodes of the old cluster. For those of this directory:
   %s
3. Repeat this command, and restart any other gateways`

// checkNotLost returns an error that wraps ErrLost if the nodes would wait for a cluster that only
// etcd remembers. It changes nothing: the data may still exist elsewhere, which only the operator
// knows. Nodes on JetStream are not checked, because they recover their data from the stream.
func (c *Cluster) checkNotLost(ctx context.Context) error {
	master := c.nodes[0]
	if master.config.OnJetStream() || master.config.FixedPeers() || slices.ContainsFunc(c.nodes, (*member).hasJoined) {
		return nil
	}
	lost, err := c.clusterWithoutNodes(ctx)
	if err != nil {
		c.say("cannot ask etcd whether it remembers an earlier cluster: %v", err)
		return ctx.Err()
	}
	if lost == "" {
		return nil
	}
	program, dir := shellword.Quote(c.o.Program), shellword.Quote(c.dir)
	remedy := fmt.Sprintf(lostRemedy, dir, program+" member forget-cluster -config "+shellword.Quote(master.configFile()),
		program+" cluster down -dir "+dir)
	return fmt.Errorf("%w: cluster %q, id %s.\n%s", ErrLost, master.config.Cluster.Name, lost, remedy)
}

// hasJoined reports whether the node's directory may hold the log of a cluster. A node that is not
// started this time counts too. So does a log or a configuration that cannot be read, because only
// data that is certainly gone justifies the advice to forget a cluster.
func (m *member) hasJoined() bool {
	if m.config == nil {
		if _, err := os.Stat(m.configFile()); errors.Is(err, fs.ErrNotExist) {
			return false
		}
		if err := m.load(false); err != nil {
			return true
		}
	}
	log := filepath.Join(m.c.resolve(m.config.Server.DataDir), server.LogDir)
	_, err := os.Stat(log)
	return !errors.Is(err, fs.ErrNotExist) && !replica.NeverJoined(vfs.Default, log)
}

// clusterWithoutNodes returns the id of the cluster that etcd remembers, or "" if there is none or
// one of its nodes runs.
func (c *Cluster) clusterWithoutNodes(ctx context.Context) (id string, err error) {
	config := *c.nodes[0].config
	etcd := &config.Etcd
	for _, file := range []*string{&etcd.CAFile, &etcd.CertFile, &etcd.KeyFile, &etcd.PasswordFile} {
		*file = c.resolve(*file)
	}
	etcd.LastKnown = ""
	r, err := discovery.Open(&config, slog.New(slog.DiscardHandler))
	if err != nil {
		return "", err
	}
	defer r.Close()
	founding, err := r.Founded(ctx)
	if errors.Is(err, registry.ErrNotFounded) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	records, err := r.List(ctx)
	if err != nil {
		return "", err
	}
	// The record of a killed node stays until its lease expires.
	if slices.ContainsFunc(records, func(node registry.Record) bool { return listens(ctx, node.Replication) }) {
		return "", nil
	}
	return founding.ClusterID, nil
}

// listens reports whether an address accepts connections.
func listens(ctx context.Context, address string) bool {
	dialer := net.Dialer{Timeout: time.Second}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	conn.Close()
	return true
}
