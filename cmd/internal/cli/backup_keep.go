package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/backupset"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/server/backup"
)

// backupSchedule has the flags for a destination with many backups.
type backupSchedule struct {
	keep  int
	every time.Duration
	list  bool
}

func (b *backupSchedule) flags(f *pflag.FlagSet) {
	f.IntVar(&b.keep, "keep", 0, "add a verified backup to PATH, a directory or s3://BUCKET/PREFIX, and keep this `number` of the newest")
	f.DurationVar(&b.every, "every", 0, "with -keep: keep running, and back up whenever the newest backup is older than this `interval`")
	f.BoolVar(&b.list, "list", false, "only print the backups that -keep has added to PATH, the newest last")
}

func (b *backupSchedule) check(given func(flag string) bool) error {
	offline := slices.ContainsFunc([]string{"db", "checkpoints", "allow-inconsistent", "allow-missing-writes"}, given)
	switch {
	case given("keep") && b.keep < 1:
		return usageError("-keep %d: expected at least 1", b.keep)
	case given("every") && (b.keep == 0 || b.every < time.Second):
		return usageError("-every requires -keep, and an interval of at least 1s")
	case b.list && (b.keep > 0 || offline):
		return usageError("-list takes no backup: specify only the destination")
	case b.keep > 0 && offline:
		return usageError("-keep replaces old backups only by the current data of a running cluster; it excludes -db, -checkpoints, " +
			"-allow-inconsistent and -allow-missing-writes")
	}
	return nil
}

func (b *backupSchedule) run(ctx context.Context, from *backupOrigin, destination string, s Streams) error {
	set, err := backupset.Open(destination, from.s3.open)
	switch {
	case err != nil:
		return err
	case b.list:
		locations, err := set.List(ctx)
		for _, location := range locations {
			fmt.Fprintln(s.Out, location)
		}
		return err
	case b.every == 0:
		return b.add(ctx, from, set, s)
	}
	// Each attempt opens the destination again, to read S3 credentials that were renewed in a file.
	backupset.Schedule{
		Every: b.every, Out: s.Out, Err: s.Err,
		Latest: func(ctx context.Context) (backupset.History, error) { return latestBackup(ctx, from, destination) },
		Check:  func(ctx context.Context, location string) error { return backupset.Check(ctx, location, from.s3.open) },
		Add: func(ctx context.Context) error {
			set, err := backupset.Open(destination, from.s3.open)
			if err != nil {
				return err
			}
			return b.add(ctx, from, set, s)
		},
	}.Run(ctx)
	return nil
}

// latestBackup returns the history of the cluster of -addr at a destination.
func latestBackup(ctx context.Context, from *backupOrigin, destination string) (backupset.History, error) {
	set, err := backupset.Open(destination, from.s3.open)
	if err != nil {
		return backupset.History{}, err
	}
	cluster, err := (&runningBackup{from: from}).clusterID(ctx)
	if err != nil {
		return backupset.History{}, err
	}
	history, err := set.Latest(ctx, cluster)
	if errors.Is(err, fs.ErrNotExist) { // the first backup creates the directory
		err = backupset.ErrNoBackup
	}
	return history, err
}

// add adds one backup. Once that is stored, failures are warnings: a scheduler that repeated the
// run would replace the backups of earlier days by copies of this one.
func (b *backupSchedule) add(ctx context.Context, from *backupOrigin, set *backupset.Set, s Streams) error {
	began, r := time.Now(), &runningBackup{from: from, streams: s}
	added, err := set.Add(ctx, func(path string) (backup.Meta, error) { return r.take(ctx, path) })
	if err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "%s: verified backup of cluster %s at index %d in %.1f s\n", added.Location, added.Cluster, added.Applied,
		time.Since(began).Seconds())
	if err := r.confirm(ctx, added.Cluster); err != nil {
		fmt.Fprintf(s.Err, "warning: no node has recorded the time of this backup: %v\n", err)
	}
	if added.Empty {
		warnOfLostCluster(ctx, set, added, s.Err)
	}
	removed, err := set.Prune(ctx, added, b.keep)
	for _, old := range removed {
		fmt.Fprintf(s.Out, "%s: removed\n", old)
	}
	if err != nil {
		fmt.Fprintf(s.Err, "warning: old files remain: %v\n", err)
	}
	return nil
}

// warnOfLostCluster warns if an empty backup follows the backups of another cluster, as it does
// when a node has lost its disk and started with a new id.
func warnOfLostCluster(ctx context.Context, set *backupset.Set, empty backupset.Added, w io.Writer) {
	histories, _ := set.Histories(ctx) // pruning lists the backups too, and reports a failure
	if i := slices.IndexFunc(histories, func(h backupset.History) bool { return !h.Of(empty.Cluster) }); i >= 0 {
		fmt.Fprintf(w, "warning: this backup is empty; if the cluster has lost its data and was cluster %s before, use "+
			"kamaitachi restore -addr NODE -latest DIR -cluster %s\n", histories[i].Cluster, shellword.Quote(histories[i].Cluster))
	}
}
