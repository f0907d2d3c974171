package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/rescue"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
)

// shardedBackup is a backup of a cluster with several shards, which needs one node of each.
type shardedBackup struct {
	*runningBackup
	nodes [][]string // the addresses of the ready nodes, by shard

	mu          sync.Mutex
	done, total []uint64 // bytes, by shard
	show        func(done, total uint64)
}

// logFailures are the errors of a log that accepts no record.
var logFailures = []error{protocol.ErrUnavailable, protocol.ErrUnknownOutcome, protocol.ErrDiskFull}

// backupShards writes an ordinary backup of the cluster that status describes.
func (r *runningBackup) backupShards(ctx context.Context, status *protocol.ClusterStatus, path string) (backup.Meta, error) {
	s, shards := r.streams, min(status.Shards, protocol.MaxShards)
	b := &shardedBackup{runningBackup: r, nodes: make([][]string, shards), done: make([]uint64, shards), total: make([]uint64, shards)}
	for _, n := range status.Nodes {
		if n.Native != "" && n.Shard >= 0 && n.Shard < shards {
			b.nodes[n.Shard] = append(b.nodes[n.Shard], n.Native)
		}
	}
	if shard := slices.IndexFunc(b.nodes, func(of []string) bool { return len(of) == 0 }); shard >= 0 {
		return backup.Meta{}, protocol.Errorf(protocol.CodeUnavailable, "shard %d of %d has no ready node, and a backup needs one of "+
			"each shard; see kamaitachi status, or use -db or -checkpoints", shard, shards)
	}
	index, err := b.hold(ctx)
	if slices.ContainsFunc(logFailures, func(failure error) bool { return errors.Is(err, failure) }) && ctx.Err() == nil {
		cause := fmt.Errorf("the log cannot fix an index for the backup: %w", err)
		if !r.from.sharesMayLackWrites() {
			return backup.Meta{}, errMissingWrites(cause, "repair NATS")
		}
		fmt.Fprintf(s.Err, "note: each shard is read at its own index, because %v\n", cause)
		return r.from.saveShares(ctx, path, s, func(to *rescue.Shares) error { return b.collect(ctx, to, s.Err) })
	} else if err != nil {
		return backup.Meta{}, err
	}
	pulls := make([][]backup.Pull, shards)
	for shard, addresses := range b.nodes {
		for _, addr := range addresses {
			pulls[shard] = append(pulls[shard], b.pull(addr, shard, index))
		}
	}
	show, finish := byteProgress(s.Err, "backup")
	defer finish()
	b.show = show
	return backup.Gather(ctx, path, s.Version, pulls)
}

// hold has every node copy its share at one index, and returns that index.
func (s *shardedBackup) hold(ctx context.Context) (index uint64, err error) {
	var errs []error
	for _, addr := range s.nodes[0] {
		err := s.with(ctx, addr, func(c *client.Client) (err error) {
			index, err = c.HoldBackup(ctx)
			return err
		})
		if err == nil {
			return index, nil
		}
		errs = append(errs, err)
	}
	return 0, fmt.Errorf("begin the backup at a node of shard 0: %w", errors.Join(errs...))
}

// collect reads each shard without a hold, which works only while its nodes apply no writes.
func (s *shardedBackup) collect(ctx context.Context, to *rescue.Shares, progress io.Writer) error {
	show, finish := byteProgress(progress, "backup")
	defer finish()
	s.show = show
	for shard := range s.nodes {
		if err := s.collectShard(ctx, to, shard); err != nil {
			return fmt.Errorf("shard %d of %d: %w; stop the nodes, and give -db for each shard", shard, len(s.nodes), err)
		}
	}
	return nil
}

// collectShard tries the nodes of a shard, the most advanced one first.
func (s *shardedBackup) collectShard(ctx context.Context, to *rescue.Shares, shard int) error {
	var errs []error
	applied := map[string]uint64{}
	for _, addr := range s.nodes[shard] {
		errs = append(errs, s.with(ctx, addr, func(c *client.Client) error {
			_, err := c.ClusterStatus(ctx)
			if err == nil {
				applied[addr] = c.Applied()
			}
			return err
		}))
	}
	for _, addr := range slices.SortedFunc(maps.Keys(applied), func(a, b string) int { return cmp.Compare(applied[b], applied[a]) }) {
		err := to.AddNode(ctx, addr, s.pull(addr, shard, applied[addr]))
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (s *shardedBackup) pull(addr string, shard int, index uint64) backup.Pull {
	return func(ctx context.Context, w io.Writer) error {
		return s.with(ctx, addr, func(c *client.Client) error {
			return c.BackupShare(ctx, index, w, func(done, total uint64) { s.progress(shard, done, total) })
		})
	}
}

// progress shows the sum of all transfers.
func (s *shardedBackup) progress(shard int, done, total uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.done[shard], s.total[shard] = done, total
	done, total = 0, 0
	for i := range s.done {
		done, total = done+s.done[i], total+s.total[i]
	}
	s.show(done, total)
}
