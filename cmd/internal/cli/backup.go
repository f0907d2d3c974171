package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/backupset"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
)

// progressEvery is the time between two lines about the progress, without a terminal.
const progressEvery = 5 * time.Second

// backupTimeout bounds one request of a backup or restore. The last request of a restore copies all
// data to every node.
const backupTimeout = 30 * time.Minute

func backupCommand(s Streams) *cobra.Command {
	return command.New(backupText, 1, func(f *pflag.FlagSet) command.Run {
		var from backupOrigin
		var schedule backupSchedule
		from.flags(f, s)
		schedule.flags(f)
		return func(ctx context.Context, args []string) error {
			path := command.First(args)
			if path == "" {
				return usageError("specify the file or directory of the backup")
			}
			if err := cmp.Or(from.check(path), schedule.check(f.Changed)); err != nil {
				return err
			}
			if schedule.keep > 0 || schedule.list {
				return schedule.run(ctx, &from, path, s)
			}
			return backupTo(ctx, &from, path, s)
		}
	})
}

// backupTo writes one backup to a new file, directory or object.
func backupTo(ctx context.Context, from *backupOrigin, location string, s Streams) (err error) {
	take := func(path string) (backup.Meta, error) {
		if from.db != "" || from.checkpoints != "" {
			return backupStopped(ctx, from, path, s)
		}
		return (&runningBackup{from: from, streams: s}).take(ctx, path)
	}
	began, m := time.Now(), backup.Meta{}
	if backupset.InS3(location) {
		m, err = backupset.Upload(ctx, location, from.s3.open, take)
	} else {
		m, err = take(location)
	}
	if errors.Is(err, backup.ErrNotEmpty) {
		return fmt.Errorf("%w: choose another name; backups are never overwritten", err)
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "%s: backup of cluster %s at index %d in %.1f s; kamaitachi verify %s checks it\n", location, m.Cluster, m.Applied,
		time.Since(began).Seconds(), shellword.Operands(location))
	return nil
}

// askNode adds the probable reason to the error of an address that does not support backups.
func askNode(addr string, err error) error {
	if errors.Is(err, protocol.ErrUnsupported) {
		return fmt.Errorf("%s is a gateway; use the address of a node (kamaitachi status lists them): %w", shownAddress(addr), err)
	}
	return err
}

// byteProgress shows how many bytes were transferred: as a bar on a terminal, otherwise as a line
// from time to time.
func byteProgress(w io.Writer, what string) (show func(done, total uint64), finish func()) {
	if !progress.OnTerminal(w) {
		last := time.Now()
		return func(done, total uint64) {
			if time.Since(last) >= progressEvery {
				last = time.Now()
				fmt.Fprintf(w, "%s: %d of %d MB\n", what, done>>20, total>>20)
			}
		}, func() {}
	}
	bar := progress.NewBar(w, -1, what, "B")
	return func(done, total uint64) {
		if bar.GetMax64() != int64(total) {
			bar.ChangeMax64(int64(total))
		}
		bar.Set64(int64(done))
	}, func() { bar.Finish() }
}
