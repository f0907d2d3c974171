package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/backupset"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/server/backup"
)

// With -every, the pause after a failure doubles from minBackupRetry to maxBackupRetry.
const minBackupRetry, maxBackupRetry = 15 * time.Second, time.Hour

// backupSchedule has the flags for a destination with many backups.
type backupSchedule struct {
	keep  int
	every time.Duration
	list  bool
}

func (b *backupSchedule) flags(f *pflag.FlagSet) {
	f.IntVar(&b.keep, "keep", 0, "add a verified backup to PATH, a directory or s3://BUCKET/PREFIX, and keep this `number` of the newest")
	f.DurationVar(&b.every, "every", 0, "with -keep: keep running, and repeat at this `interval`; sooner after a failure")
	f.BoolVar(&b.list, "list", false, "only print the backups that -keep has added to PATH, the newest last")
}

func (b *backupSchedule) check(given func(flag string) bool) error {
	offline := slices.ContainsFunc([]string{"db", "checkpoints", "allow-inconsistent"}, given)
	switch {
	case given("keep") && b.keep < 1:
		return usageError("-keep %d: expected at least 1", b.keep)
	case given("every") && (b.keep == 0 || b.every < time.Second):
		return usageError("-every requires -keep, and an interval of at least 1s")
	case b.list && (b.keep > 0 || offline):
		return usageError("-list takes no backup: specify only the destination")
	case b.keep > 0 && offline:
		return usageError("-keep replaces old backups only by the current data of a running cluster; it excludes -db, -checkpoints " +
			"and -allow-inconsistent")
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
	for wait, retry := time.Duration(0), minBackupRetry; pause.For(ctx, wait) == nil; {
		began := time.Now()
		if err := b.add(ctx, from, set, s); err == nil || ctx.Err() != nil {
			wait, retry = b.every-time.Since(began)%b.every, minBackupRetry
		} else {
			wait, retry = min(retry, b.every), min(2*retry, maxBackupRetry)
			fmt.Fprintf(s.Err, "the backup failed, and is repeated in %v: %v\n", wait, err)
		}
	}
	return nil
}

// add adds one backup. Once that is stored, failures are warnings: a scheduler that repeated the
// run would replace the backups of earlier days by copies of this one.
func (b *backupSchedule) add(ctx context.Context, from *backupOrigin, set *backupset.Set, s Streams) error {
	began, r := time.Now(), &runningBackup{from: from, streams: s, current: true}
	location, m, err := set.Add(ctx, func(path string) (backup.Meta, error) { return r.take(ctx, path) })
	if err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "%s: verified backup of cluster %s at index %d in %.1f s\n", location, m.Cluster, m.Applied, time.Since(began).Seconds())
	if err := r.confirm(ctx, m.Cluster); err != nil {
		fmt.Fprintf(s.Err, "warning: no node has recorded the time of this backup: %v\n", err)
	}
	removed, err := set.Prune(ctx, location, b.keep)
	for _, old := range removed {
		fmt.Fprintf(s.Out, "%s: removed\n", old)
	}
	if err != nil {
		fmt.Fprintf(s.Err, "warning: old files remain: %v\n", err)
	}
	return nil
}
