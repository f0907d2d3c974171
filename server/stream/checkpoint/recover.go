package checkpoint

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/kamaitachi/kamaitachi/server/store"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

// errPruned is temporary: the next attempt finds a newer checkpoint.
var errPruned = errors.New("it was deleted during the download; if that recurs, raise checkpoint.every or checkpoint.keep")

// Recover implements stream.Keeper. It also tries checkpoints that are marked as damaged, since an
// operator may have repaired them.
func (k *Keeper) Recover(ctx context.Context, cluster string, atLeast uint64) error {
	folder := path.Join(cluster, k.shardName(k.shard))
	names, err := k.o.Bucket.List(ctx, folder+"/")
	if err != nil {
		return err
	}
	var rejected, later error
	for _, e := range entriesOf(names, folder) {
		if !e.complete || e.index < atLeast {
			continue
		}
		err := k.load(ctx, cluster, e.base+manifestSuffix, e.index, 0)
		switch {
		case err == nil:
			k.o.Logger.Info("loaded a checkpoint", "index", e.index, "manifest", k.address(e.base+manifestSuffix))
			return nil
		case errors.Is(err, fs.ErrNotExist):
			return fmt.Errorf("checkpoint %d: %w", e.index, errPruned)
		case errors.Is(err, stream.ErrDamaged), errors.Is(err, stream.ErrForeign):
			if err := k.markDamaged(ctx, e, err); err != nil {
				k.o.Logger.Warn("cannot mark a checkpoint as damaged", "index", e.index, "error", err)
			}
		case errors.Is(err, stream.ErrNewer):
			later = cmp.Or(later, fmt.Errorf("checkpoint %d of shard %d: %w", e.index, k.shard, err))
		default:
			return fmt.Errorf("checkpoint %d: %w", e.index, err)
		}
		k.o.Logger.Error("skipping an unusable checkpoint", "index", e.index, "error", err)
		if err = fmt.Errorf("checkpoint %d: %w", e.index, err); rejected != nil {
			err = fmt.Errorf("%w; %w", rejected, err)
		}
		rejected = err
	}
	if later != nil { // a newer program can load it, whatever is wrong with the others
		return later
	}
	if rejected != nil {
		return fmt.Errorf("no checkpoint of shard %d can be loaded: %w; start this node again after another node of the shard has saved "+
			"a new one, or restore a backup into a new cluster", k.shard, rejected)
	}
	return fmt.Errorf("%w: %s has none at index %d or later; check that checkpoint.location is the same on all nodes",
		stream.ErrNoCheckpoint, k.address(folder), atLeast)
}

// markDamaged makes the other nodes replace a checkpoint, and keep the log for the one before it.
func (k *Keeper) markDamaged(ctx context.Context, e *entry, cause error) error {
	if !e.damaged {
		k.update(func(status *stream.KeeperStatus) { status.Damaged++ })
	}
	e.damaged = true
	text := fmt.Sprintln(cause)
	return k.o.Bucket.Put(ctx, e.base+damagedSuffix, strings.NewReader(text), int64(len(text)))
}

// unlessPruned returns the error of reading a checkpoint's files. If they seemed damaged because
// the manifest was deleted or replaced meanwhile, the result wraps fs.ErrNotExist instead.
func (k *Keeper) unlessPruned(ctx context.Context, name string, m *manifest, err error) error {
	if !errors.Is(err, stream.ErrDamaged) {
		return err
	}
	if still, failure := k.current(ctx, name, m); failure != nil {
		return failure
	} else if !still {
		return fmt.Errorf("%s: %w", k.address(name), fs.ErrNotExist)
	}
	return err
}

// load replaces the state with the store of a manifest. Unless they are 0, the store must have the
// index want, and is renumbered to renumber. The error wraps fs.ErrNotExist without a manifest.
func (k *Keeper) load(ctx context.Context, cluster, name string, want, renumber uint64) error {
	m, err := k.readManifest(ctx, cluster, name)
	if err != nil {
		return err
	}
	dir, err := k.temporary()
	if err != nil {
		return err
	}
	defer k.discard(dir)
	if err := k.download(ctx, dir, path.Dir(name), m); err != nil {
		return k.unlessPruned(ctx, name, m, err)
	}
	found, err := k.describe(ctx, dir, false)
	if err == nil {
		if found.Cluster != cluster || found.Shard != k.shard || found.Shards != k.shards || want != 0 && found.Index != want {
			return fmt.Errorf("%w: the files of %s are shard %d of %d of cluster %s at index %d", stream.ErrDamaged, k.address(name),
				found.Shard, found.Shards, found.Cluster, found.Index)
		}
		err = k.state.Restore(dir, renumber)
	}
	switch {
	case errors.Is(err, stream.ErrNewer):
		return fmt.Errorf("the files of %s: %w", k.address(name), err)
	case errors.Is(err, store.ErrFormat):
		return fmt.Errorf("%w: the files of %s: %w", stream.ErrNewer, k.address(name), err)
	case errors.Is(err, store.ErrDamaged), errors.Is(err, store.ErrNotStore):
		return fmt.Errorf("%w: the files of %s: %w", stream.ErrDamaged, k.address(name), err)
	}
	return err
}
