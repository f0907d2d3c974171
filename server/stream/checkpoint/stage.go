package checkpoint

import (
	"context"
	"crypto/rand"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

const (
	stagedFolder    = "staged"
	installedPrefix = "installed-"
	// stagedTime is the layout of the time with which the name of a staged backup begins.
	stagedTime = "20060102T150405Z"
	// abandonedAfter is the age at which a staged backup that no node has installed is deleted.
	abandonedAfter = 7 * 24 * time.Hour
)

var stagedName = regexp.MustCompile(`^\d{8}T\d{6}Z-\w+$`)

// Stage implements stream.Keeper. It needs local disk space for one share at a time.
func (k *Keeper) Stage(ctx context.Context, dir string) (name string, err error) {
	cluster, _ := k.state.Identity()
	name = time.Now().UTC().Format(stagedTime) + "-" + rand.Text()
	folder, share := path.Join(cluster, stagedFolder, name), k.state.Share()
	for shard := range k.shards {
		share.Shard = shard
		if err := k.stage(ctx, dir, folder, share); err != nil {
			k.abandon(ctx, folder)
			return "", err
		}
	}
	return name, nil
}

// stage uploads one share of a whole store.
func (k *Keeper) stage(ctx context.Context, whole, folder string, share protocol.Share) error {
	dir, err := k.temporary()
	if err != nil {
		return err
	}
	defer k.discard(dir)
	if err := store.Extract(dir, whole, share, store.Options{Logger: k.o.Logger}); err != nil {
		return err
	}
	m, err := k.describe(ctx, dir, false)
	if err != nil {
		return err
	}
	m.Folder = k.shardName(share.Shard)
	if err := k.uploadWhole(ctx, dir, folder, m); err != nil {
		return err
	}
	return k.publish(ctx, path.Join(folder, m.Folder+manifestSuffix), m)
}

// Install implements stream.Keeper.
func (k *Keeper) Install(ctx context.Context, name string, index uint64) error {
	if !stagedName.MatchString(name) {
		return fmt.Errorf("%w: %.80q is not the name of a staged backup", stream.ErrDamaged, name)
	}
	cluster, _ := k.state.Identity()
	folder := path.Join(cluster, stagedFolder, name)
	if err := k.o.Bucket.Put(ctx, path.Join(folder, installedPrefix+indexName(index)), strings.NewReader(""), 0); err != nil {
		return err
	}
	return k.load(ctx, cluster, path.Join(folder, k.shardName(k.shard)+manifestSuffix), 0, index)
}

// pruneStaged deletes the staged backups that no record from the index first on refers to.
func (k *Keeper) pruneStaged(ctx context.Context, cluster string, names []string, first uint64) error {
	objects, markers, installed := map[string][]string{}, map[string][]string{}, map[string]uint64{}
	for _, object := range names {
		within, inside := strings.CutPrefix(object, path.Join(cluster, stagedFolder)+"/")
		name, rest, _ := strings.Cut(within, "/")
		if !inside || !stagedName.MatchString(name) {
			continue
		}
		objects[name] = append(objects[name], object)
		if digits, ok := strings.CutPrefix(rest, installedPrefix); ok {
			index, _, _ := cutIndex(digits)
			installed[name], markers[name] = max(installed[name], index), append(markers[name], object)
		}
	}
	for name, all := range objects {
		began, err := time.Parse(stagedTime, name[:len(stagedTime)])
		if index := installed[name]; index == 0 && (err != nil || time.Since(began) < abandonedAfter) || index != 0 && index >= first {
			continue
		}
		// The markers go last, so that an interrupted deletion continues.
		all = slices.DeleteFunc(all, func(object string) bool { return slices.Contains(markers[name], object) })
		if err := k.deleteAll(ctx, append(all, markers[name]...)); err != nil {
			return fmt.Errorf("delete a restored backup: %w", err)
		}
	}
	return nil
}
