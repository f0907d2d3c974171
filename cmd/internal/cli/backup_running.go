package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
)

const (
	// nodeTimeout bounds a short request of a backup. It outlasts an election.
	nodeTimeout = 10 * time.Second
	// staleTimeout bounds the check for stale data if the user accepts such data.
	staleTimeout = 3 * time.Second
)

// runningBackup is one backup of the cluster of -addr.
type runningBackup struct {
	from    *backupOrigin
	streams Streams
	source  backupNode // of the latest attempt
}

// backupNode is a node that has responded.
type backupNode struct {
	addr    string
	status  *protocol.ClusterStatus
	applied uint64
	stale   error // why it may lack acknowledged writes; nil = it has them all
}

// take writes a backup of the first node that has all acknowledged writes and delivers them.
// With -allow-missing-writes, the other nodes are the last resort: they may be all that is left of
// a cluster.
func (r *runningBackup) take(ctx context.Context, path string) (m backup.Meta, err error) {
	var failures []error
	var stale []backupNode
	for _, addr := range credentials.List(r.from.addr) {
		n, err := r.probe(ctx, addr)
		if n.stale != nil {
			stale = append(stale, n)
		} else if err == nil {
			for _, failure := range failures {
				fmt.Fprintf(r.streams.Err, "warning: skipped a node: %v\n", failure)
			}
			if m, err = r.takeFrom(ctx, n, path); !otherNodeMayHelp(ctx, err) || n.status.Shards > 1 {
				return m, err
			}
		}
		failures = append(failures, cmp.Or(err, n.stale))
	}
	if len(stale) > 0 && !r.from.missingWrites {
		return m, errMissingWrites(errors.Join(failures...), "add a current node to -addr")
	}
	slices.SortStableFunc(stale, func(a, b backupNode) int { return cmp.Compare(b.applied, a.applied) })
	for _, n := range stale {
		fmt.Fprintf(r.streams.Err, "note: %v\n", n.stale)
		if m, err = r.takeFrom(ctx, n, path); !otherNodeMayHelp(ctx, err) {
			return m, err
		}
		failures = append(failures, err)
	}
	return m, errors.Join(failures...)
}

// clusterID returns the cluster of the first node that has all acknowledged writes, which is the
// node that take would read.
func (r *runningBackup) clusterID(ctx context.Context) (string, error) {
	var failures []error
	for _, addr := range credentials.List(r.from.addr) {
		n, err := r.probe(ctx, addr)
		if err == nil && n.stale == nil {
			return n.status.ClusterID, nil
		}
		failures = append(failures, err, n.stale)
	}
	return "", errors.Join(failures...)
}

// otherNodeMayHelp reports whether a backup has failed, and not because of its destination.
func otherNodeMayHelp(ctx context.Context, err error) bool {
	_, local := errors.AsType[*fs.PathError](err)
	return err != nil && ctx.Err() == nil && !local && !errors.Is(err, backup.ErrNotEmpty)
}

// probe reads the status of a node. Its linearizable read succeeds only when the node reaches a
// majority and has caught up.
func (r *runningBackup) probe(ctx context.Context, addr string) (n backupNode, err error) {
	n.addr = addr
	patience := nodeTimeout
	if r.from.missingWrites {
		patience = staleTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	err = r.with(ctx, addr, func(c *client.Client) (err error) {
		n.status, err = c.ClusterStatus(ctx)
		if err != nil || n.status.Shards > 1 && r.from.sharesMayLackWrites() {
			return err // backupShards says if it reads shards that may be stale.
		}
		n.applied = c.Applied()
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		if err := c.Ping(ctx, client.Linearizable(), client.Via(addr)); err != nil {
			n.stale = fmt.Errorf("the data of %s may be stale: it is behind, or cut off from its cluster: %w", shownAddress(addr), err)
		}
		return nil
	})
	return n, err
}

func (r *runningBackup) takeFrom(ctx context.Context, n backupNode, path string) (backup.Meta, error) {
	if r.source = n; n.status.Shards > 1 {
		return r.backupShards(ctx, n.status, path)
	}
	show, finish := byteProgress(r.streams.Err, "backup")
	in, out := io.Pipe()
	asked := make(chan error, 1)
	go func() {
		err := r.with(ctx, n.addr, func(c *client.Client) error {
			_, err := c.Backup(ctx, out, show)
			return err
		})
		out.CloseWithError(err)
		asked <- err
	}()
	m, err := backup.Write(path, in)
	in.CloseWithError(err) // unblocks a writer
	finish()
	if cause := <-asked; cause != nil {
		err = askNode(n.addr, cause) // the reason why the file is incomplete
	}
	if errors.Is(err, protocol.ErrUnavailable) {
		err = fmt.Errorf("%w; if the node cannot become ready, stop it and use kamaitachi backup -db DIR", err)
	}
	return m, err
}

// confirm tells all nodes that the backup is stored and verified. One that records it is enough.
func (r *runningBackup) confirm(ctx context.Context, cluster string) error {
	addresses, status := []string{r.source.addr}, r.source.status
	for _, n := range status.Nodes {
		if n.Native != "" && (n.Node != status.Node || status.Shards > 1) { // with shards, the source may be a gateway
			addresses = append(addresses, n.Native)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	var telling sync.WaitGroup
	failures := make([]error, len(addresses))
	for i, addr := range addresses {
		telling.Go(func() {
			failures[i] = r.with(ctx, addr, func(c *client.Client) error { return c.ConfirmBackup(ctx, cluster) })
		})
	}
	if telling.Wait(); slices.Contains(failures, nil) {
		return nil
	}
	return errors.Join(failures...)
}

// with connects to a node, with the credentials and the TLS of the given addresses.
func (r *runningBackup) with(ctx context.Context, addr string, call func(*client.Client) error) error {
	return nodeDialer{given: r.from.addr, name: "kamaitachi backup", timeout: backupTimeout}.with(ctx, addr, call)
}
