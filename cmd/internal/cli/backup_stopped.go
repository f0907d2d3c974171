package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/backupset"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/rescue"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// backupOrigin has the flags that say what a backup reads.
type backupOrigin struct {
	origin
	checkpoints, cluster     string
	s3                       s3Flags
	inconsistent, incomplete bool
	missingWrites            bool
}

func (b *backupOrigin) flags(f *pflag.FlagSet, s Streams) {
	b.origin.flags(f, s)
	f.Lookup("db").Usage += "; repeat it for each shard"
	f.StringVar(&b.checkpoints, "checkpoints", "", "read the checkpoints at this `location`, a directory or s3://BUCKET/PREFIX; with -db, "+
		"only those that are newer")
	f.StringVar(&b.cluster, "cluster-id", "", "with -checkpoints: the `id` of the cluster, if the location has several")
	b.s3.define(f, s)
	f.BoolVar(&b.missingWrites, "allow-missing-writes", false, "save data that may lack acknowledged writes: of a node that is behind "+
		"or cut off, or of a damaged directory")
	f.BoolVar(&b.inconsistent, "allow-inconsistent", false, "merge shards that are at different indexes; for shards it implies -allow-missing-writes")
	f.BoolVar(&b.incomplete, "allow-missing-shards", false, "with -db or -checkpoints: leave out the reports of shards of which there is no copy")
}

func (b *backupOrigin) check(destination string) error {
	switch {
	case b.given("checkpoints") && b.checkpoints == "":
		return usageError("-checkpoints is empty: specify the value of checkpoint.location")
	case b.given("checkpoints") && b.given("addr"):
		return usageError("specify only one source: -checkpoints or -addr")
	case !b.given("checkpoints") && (b.given("cluster-id") || !backupset.InS3(destination) && (b.given("config") || b.given("set"))):
		return usageError("-cluster-id, -config and -set require -checkpoints; the last two also apply to a backup in S3")
	case b.incomplete && !b.given("checkpoints") && !b.given("db"):
		return usageError("-allow-missing-shards requires -db or -checkpoints")
	}
	return b.origin.check()
}

// sharesMayLackWrites reports whether the user accepts shards that may lack writes. Shards at
// different indexes always do.
func (b *backupOrigin) sharesMayLackWrites() bool { return b.missingWrites || b.inconsistent }

// errMissingWrites rejects a backup that may lack acknowledged writes. remedy says how to get a
// complete backup.
func errMissingWrites(cause error, remedy string) error {
	return fmt.Errorf("nothing was saved, because the backup may lack acknowledged writes; %s, or accept that with "+
		"-allow-missing-writes: %w", remedy, cause)
}

// backupStopped writes a backup of directories and checkpoints. Its temporary copies lie beside it.
func backupStopped(ctx context.Context, from *backupOrigin, path string, s Streams) (backup.Meta, error) {
	if len(from.dirs) == 1 && from.checkpoints == "" && !from.incomplete {
		return backupDir(ctx, from, path, s)
	}
	whole := false // the last directory needs no others
	m, err := from.saveShares(ctx, path, s, func(to *rescue.Shares) error {
		for _, dir := range slices.Backward(from.dirs) {
			if err := filekind.CheckDataDir(dir); err != nil {
				return err
			}
			if err := to.AddDir(ctx, dir); err != nil {
				whole = dir == from.db && from.checkpoints == "" && errors.Is(err, rescue.ErrNotOnStream)
				return err
			}
		}
		return from.addCheckpoints(ctx, to)
	})
	if whole {
		fmt.Fprintf(s.Out, "warning   only %s is read: it is not a shard, and has all data of its node\n", from.db)
		return backupDir(ctx, from, path, s)
	}
	return m, err
}

// backupDir writes a backup of a node that has all data.
func backupDir(ctx context.Context, from *backupOrigin, path string, s Streams) (backup.Meta, error) {
	c, err := from.openStopped(ctx, filepath.Dir(filepath.Clean(path)), s.Out)
	if errors.Is(err, os.ErrNotExist) && strings.Contains(from.db, ",") {
		err = fmt.Errorf("%w; for several directories, repeat -db", err)
	}
	if err != nil {
		return backup.Meta{}, err
	}
	if len(c.Warnings) > 0 && !from.missingWrites {
		return backup.Meta{}, errors.Join(errMissingWrites(errors.New(c.Warnings[0]), "back up another node"), c.Close())
	}
	m, err := c.Backup(path, s.Version)
	if errors.Is(err, store.ErrDamaged) {
		err = fmt.Errorf("%w; kamaitachi export -db may still read the tables", err)
	}
	return m, errors.Join(err, c.Close())
}

func (b *backupOrigin) addCheckpoints(ctx context.Context, to *rescue.Shares) error {
	if b.checkpoints == "" {
		return nil
	}
	root := ""
	if !strings.Contains(b.checkpoints, "://") {
		if _, err := os.Stat(b.checkpoints); err != nil { // opening the bucket would create it
			return fmt.Errorf("-checkpoints: %w", err)
		}
		root = "./"
	}
	bucket, err := b.s3.open(b.checkpoints)
	if err != nil {
		return err
	}
	return to.AddCheckpoints(ctx, bucket, root, b.cluster)
}

// saveShares collects the shares of a cluster, prints what they lack, and writes their backup if
// the flags accept that.
func (b *backupOrigin) saveShares(ctx context.Context, path string, s Streams, collect func(*rescue.Shares) error) (m backup.Meta, err error) {
	daemon.OutlivePipes() // or a reader such as head would end the process, with the copies left behind
	shares, err := rescue.NewShares(path, func(text string) { fmt.Fprintf(s.Out, "warning   %s\n", text) })
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, shares.Close()) }()
	if err := collect(shares); err != nil {
		return m, err
	}
	if len(shares.Chosen) == 0 {
		return m, rescue.ErrNoData
	}
	printShares(s.Out, shares)
	missing, behind := shares.Compare()
	switch {
	case len(missing) > 0 && !b.incomplete:
		return m, fmt.Errorf("nothing was saved: shard %d of %d is missing; add its directory with -db, or use -checkpoints; if it is "+
			"lost, -allow-missing-shards saves the others", missing[0], len(shares.Chosen))
	case behind && !b.inconsistent:
		return m, errors.New("nothing was saved: the shards are not at the same point of the log; use newer copies, or accept the " +
			"warnings with -allow-inconsistent")
	case shares.Damage != "" && !b.sharesMayLackWrites():
		return m, errMissingWrites(errors.New(shares.Damage), "use an intact copy of that shard")
	}
	return shares.Backup(ctx, s.Version)
}

func printShares(w io.Writer, shares *rescue.Shares) {
	for shard, c := range shares.Chosen {
		if c != nil {
			fmt.Fprintf(w, "included  shard %d of %d at index %d, from %s\n", shard, len(shares.Chosen), c.Index, c.From)
		}
	}
	fmt.Fprintln(w, "note      writes that the cluster acknowledged after the highest index are not included")
}
