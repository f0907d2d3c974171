package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sync/errgroup"

	"github.com/kamaitachi/kamaitachi/server/archive"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// ErrShare means that the data are those of one shard, which is no backup of its cluster.
var ErrShare = errors.New("the data of one shard are not a whole backup")

// checkWhole rejects the store of a shard.
func checkWhole(r *store.Report) error {
	if r.Shards <= 1 {
		return nil
	}
	return fmt.Errorf("%w: this is shard %d of %d; kamaitachi backup needs -addr, or -db for each shard", ErrShare, r.Shard, r.Shards)
}

// Pull writes the archive of one node's share to w, and returns when ctx ends.
type Pull func(ctx context.Context, w io.Writer) error

// Gather writes an ordinary backup of a cluster with several shards to path, as Write does. nodes
// has the nodes of each shard, which are tried in turn; all must send the same index.
//
// The shares are received concurrently into a temporary directory beside path, and are merged
// there. That takes twice the size of the backup, plus the unsplit tables of each shard.
func Gather(ctx context.Context, path, program string, nodes [][]Pull) (m Meta, err error) {
	if err := vacant(filepath.Clean(path)); err != nil {
		return m, err
	}
	temp, err := os.MkdirTemp(filepath.Dir(filepath.Clean(path)), ".kamaitachi-shares-")
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(temp)) }()
	dirs := make(shareDirs, len(nodes))
	pulls, pulling := errgroup.WithContext(ctx)
	for shard := range nodes {
		dirs[shard] = filepath.Join(temp, "shard-"+strconv.Itoa(shard))
		pulls.Go(func() error {
			if err := receiveShare(pulling, dirs[shard], nodes[shard]); err != nil {
				return fmt.Errorf("shard %d of %d: %w", shard, len(nodes), err)
			}
			return nil
		})
	}
	if err := pulls.Wait(); err != nil {
		return m, err
	}
	return Save(path, program, dirs, filepath.Join(temp, "whole"))
}

// receiveShare unpacks the archive of the first node that sends all of it into dir.
func receiveShare(ctx context.Context, dir string, nodes []Pull) error {
	if len(nodes) == 0 {
		return errors.New("it has no node")
	}
	var errs []error
	for _, pull := range nodes {
		if err := errors.Join(ctx.Err(), os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
			return err
		}
		err := unpackPulled(ctx, dir, pull)
		if err == nil {
			return os.Remove(filepath.Join(dir, metaName))
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func unpackPulled(ctx context.Context, dir string, pull Pull) error {
	in, out := io.Pipe()
	pulled := make(chan error, 1)
	go func() {
		err := pull(ctx, out)
		out.CloseWithError(err)
		pulled <- err
	}()
	err := damaged(archive.ReadDir(in, vfs.Default, dir))
	in.CloseWithError(err) // unblocks a writer
	if cause := <-pulled; cause != nil {
		return cause
	}
	if err == nil {
		_, err = readMeta(dir)
	}
	return err
}

// shareDirs are the stores of all shards. As a Source they are used up, which frees their disk
// space before the archive is written.
type shareDirs []string

func (s shareDirs) Checkpoint(dir string) error {
	errs := []error{store.Merge(dir, s, store.Options{Logger: slog.New(slog.DiscardHandler)})}
	for _, share := range s {
		errs = append(errs, os.RemoveAll(share))
	}
	return errors.Join(errs...)
}
