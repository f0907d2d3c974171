package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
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

// restoreTimeout adds a second for each MiB of a backup: its last request verifies all of it, and
// on JetStream reads it again for each shard.
func restoreTimeout(bytes int64) time.Duration {
	return backupTimeout + time.Duration(bytes>>20)*time.Second
}

func backupCommand(s Streams) *cobra.Command {
	return command.New(backupText, 1, func(f *pflag.FlagSet) command.Run {
		var from backupOrigin
		from.flags(f, s)
		return func(ctx context.Context, args []string) error {
			path := command.First(args)
			if path == "" {
				return usageError("specify the file or directory of the backup")
			}
			if err := from.check(); err != nil {
				return err
			}
			save := backupRunning
			if from.db != "" || from.checkpoints != "" {
				save = backupStopped
			}
			began := time.Now()
			m, err := save(ctx, &from, path, s)
			if errors.Is(err, backup.ErrNotEmpty) {
				return fmt.Errorf("%w: choose another name; backups are never overwritten", err)
			}
			if err != nil {
				return err
			}
			fmt.Fprintf(s.Out, "%s: backup of cluster %s at index %d in %.1f s; kamaitachi verify "+
				"%s checks it\n", path, m.Cluster, m.Applied,
				time.Since(began).Seconds(), path)
			return nil
		}
	})
}

// backupRunning writes a backup of one of the nodes of -addr.
func backupRunning(ctx context.Context, from *backupOrigin, path string, s Streams) (backup.Meta, error) {
	o := client.Options{Addresses: credentials.List(from.addr), Name: "kamaitachi backup", Timeouts: client.Timeouts{Request: backupTimeout}}
	c, err := client.Connect(ctx, o)
	if err != nil {
		return backup.Meta{}, err
	}
	defer c.Close()
	// Without a status the backup below reports the cause. A shard rejects it.
	if status, err := c.ClusterStatus(ctx); err == nil && status.Shards > 1 {
		return backupShards(ctx, from, o, status, path, s)
	}
	show, finish := byteProgress(s.Err, "backup")
	in, out := io.Pipe()
	asked := make(chan error, 1)
	go func() {
		_, err := c.Backup(ctx, out, show)
		out.CloseWithError(err)
		asked <- err
	}()
	m, err := backup.Write(path, in)
	in.CloseWithError(err) // unblocks a writer
	finish()
	if cause := <-asked; cause != nil {
		err = askNode(from.addr, cause) // the reason why the file is incomplete
	}
	if errors.Is(err, protocol.ErrUnavailable) {
		err = fmt.Errorf("%w; if the node cannot become ready, stop it and use kamaitachi backup -db DIR", err)
	}
	return m, err
}

// askNode adds the probable reason to the error of an address that does not support backups.
func askNode(addr string, err error) error {
	if errors.Is(err, protocol.ErrUnsupported) {
		return fmt.Errorf("%s is a gateway or runs an older version; use the address of a node (kamaitachi status lists them): %w", shownAddress(addr), err)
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

func restoreCommand(s Streams) *cobra.Command {
	return command.New(restoreText, 1, func(f *pflag.FlagSet) command.Run {
		db := f.String("db", "", "data `directory` of a stopped node")
		addr := f.String("addr", "", "native `addresses` of nodes of a running cluster, comma separated (default: the "+
			"environment variable "+addrVariable+
			", unless -db or -force is given)")
		force := f.Bool("force", false, "replace existing data; -db keeps the old directory under another name, -addr keeps nothing: run kamaitachi backup first")
		accessFlags(f)
		return func(ctx context.Context, args []string) error {
			path := command.First(args)
			if !f.Changed("db") && !f.Changed("addr") && !*force { // the environment never chooses data to overwrite
				*addr = nodeAddress(s)
			}
			switch {
			case path == "":
				return usageError("specify the backup to restore")
			case (*db == "") == (*addr == ""):
				return usageError("specify exactly one destination: -db or -addr")
			case *db != "":
				return restoreDir(path, *db, *force, s)
			}
			return restoreCluster(ctx, path, *addr, *force, s)
		}
	})
}

func restoreDir(path, db string, force bool, s Streams) error {
	if err := filekind.CheckDataDir(db); err != nil {
		return err
	}
	report, kept, err := backup.RestoreDir(path, db, force)
	if errors.Is(err, backup.ErrNotEmpty) {
		return fmt.Errorf("%w: restore into another directory, or use -force, which keeps this directory under another name", err)
	}
	if err != nil {
		return err
	}
	if kept != "" {
		fmt.Fprintf(s.Out, "the previous contents of %s are now in %s\n", db, kept)
	}
	fmt.Fprintf(s.Out, "%s: restored into %s: %d reports of %d subjects in %d tables, at index %d, as a new cluster %s\n", path, db, report.Reports,
		report.Subjects, report.Tables, report.Applied, report.ClusterID)
	return nil
}

func restoreCluster(ctx context.Context, path, addr string, force bool, s Streams) error {
	r, size, err := backup.Open(path)
	if err != nil {
		return err
	}
	defer r.Close()
	c, err := client.Connect(ctx, client.Options{Addresses: credentials.List(addr), Name: "kamaitachi restore",
		Timeouts: client.Timeouts{Request: restoreTimeout(size)}})
	if err != nil {
		return err
	}
	defer c.Close()
	began := time.Now()
	show, finish := byteProgress(s.Err, "restore")
	applied, err := c.Restore(ctx, r, force, func(done uint64) { show(done, uint64(size)) })
	finish()
	if err != nil {
		return askNode(addr, err)
	}
	fmt.Fprintf(s.Out, "%s: restored into the cluster of %s in %.1f s, at index %d\n", path, shownAddress(addr), time.Since(began).Seconds(), applied)
	return nil
}
