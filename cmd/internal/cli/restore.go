package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/backupinfo"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/backupset"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// restoration is one run of the restore command.
type restoration struct {
	streams           Streams
	db, addr, cluster string
	force, latest     bool
	s3                s3Flags
	// location is the path or URL of the backup. With -latest, set is the destination that has it.
	location, set string
}

func restoreCommand(s Streams) *cobra.Command {
	return command.New(restoreText, 1, func(f *pflag.FlagSet) command.Run {
		r := &restoration{streams: s}
		f.StringVar(&r.db, "db", "", "data `directory` of a stopped node")
		f.StringVar(&r.addr, "addr", "", "native `addresses` of nodes of a running cluster, comma separated (default: the "+
			"environment variable "+addrVariable+", unless -db or -force is given)")
		f.BoolVar(&r.force, "force", false, "replace existing data; -db keeps the old directory under another name, -addr keeps "+
			"nothing: run kamaitachi backup first")
		f.BoolVar(&r.latest, "latest", false, "restore the newest backup that backup -keep has added to PATH, a directory or s3://BUCKET/PREFIX")
		f.StringVar(&r.cluster, "cluster", "", "with -latest: the `id` of the cluster that was backed up, or its first digits; "+
			"required if PATH has several, or to replace the data of another cluster")
		accessFlags(f)
		r.s3.define(f, s)
		return func(ctx context.Context, args []string) error {
			r.location = command.First(args)
			if !f.Changed("db") && !f.Changed("addr") && !r.force { // the environment never chooses data to overwrite
				r.addr = nodeAddress(s)
			}
			switch {
			case r.location == "":
				return usageError("specify the backup to restore")
			case f.Changed("cluster") && (!r.latest || r.cluster == ""):
				return usageError("-cluster requires -latest, and the id of a cluster")
			case r.db == "" && r.addr == "" && r.force && nodeAddress(s) != "":
				return usageError("-force ignores %s, so specify the destination: -db or -addr", addrVariable)
			case (r.db == "") == (r.addr == ""):
				return usageError("specify exactly one destination: -db or -addr")
			case r.latest && backup.Is(r.location):
				return usageError("%s is a single backup: omit -latest, or specify the destination of backup -keep", r.location)
			}
			return r.run(ctx)
		}
	})
}

func (r *restoration) run(ctx context.Context) error {
	if !r.latest {
		return r.restore(ctx)
	}
	set, err := backupset.Open(r.location, r.s3.open)
	if err != nil {
		return err
	}
	history, err := set.Latest(ctx, r.cluster)
	if err != nil {
		return err
	}
	r.set, r.location = r.location, history.Newest
	err = r.restore(ctx)
	if errors.Is(err, backup.ErrDamaged) && history.Previous != "" {
		return fmt.Errorf("%w; to restore the backup before it, specify %s without -latest", err, history.Previous)
	}
	return err
}

// restore restores the backup at r.location.
func (r *restoration) restore(ctx context.Context) error {
	return backupset.Read(ctx, r.location, r.s3.open, func(path string) error {
		if r.db != "" {
			return r.intoDirectory(path)
		}
		return r.intoCluster(ctx, path)
	})
}

// chosenBackup is what is known of the backup before it is restored.
type chosenBackup struct {
	backupinfo.Info
	// unreadable is why this program cannot look into the backup. Newer nodes may be able to.
	unreadable error
}

// inspect reads the description of the backup, and prints it if -latest has chosen the backup.
func (r *restoration) inspect(path string) (b chosenBackup, err error) {
	b.Info, b.unreadable = backupinfo.Read(path)
	if b.unreadable != nil {
		if damage := backupset.CheckFile(path); damage != nil {
			return b, damage
		}
	}
	if !strings.HasPrefix(b.Cluster, r.cluster) { // the name of a backup has only the start of the id
		return b, fmt.Errorf("%s is a backup of cluster %s, not of -cluster %s", r.location, b.Cluster, r.cluster)
	}
	if r.latest {
		fmt.Fprintf(r.streams.Out, "backup    %s\ncluster   %s\ntime      %s\nsize      %d bytes\n", r.location, b.Cluster,
			b.Time.Format(time.RFC3339), b.Bytes)
	}
	return b, nil
}

// objection returns why the backup must not replace any data of the cluster target, or nil. target
// is empty if it is unknown. -force is part of every restore over data, and so does not show that
// the user wants a backup which -latest has chosen. -cluster shows that only for the cluster.
func (r *restoration) objection(b chosenBackup, target string) error {
	const byName = "specify its path without -latest"
	switch {
	case !r.latest:
		return nil
	case b.unreadable != nil:
		return fmt.Errorf("nothing was restored: this program cannot tell whether %s is empty (%v); to replace the data with it, %s",
			r.location, b.unreadable, byName)
	case b.Empty:
		return fmt.Errorf("nothing was restored: %s is empty, and the destination has data; choose an earlier backup "+
			"(kamaitachi backup -list %s) and %s, which also works for this backup", r.location, shellword.Operands(r.set), byName)
	case r.cluster == "" && target != "" && target != b.Cluster:
		return fmt.Errorf("nothing was restored: %s is a backup of another cluster, and the destination has data of cluster %s; "+
			"to replace that data, add -cluster %s", r.location, target, shellword.Quote(b.Cluster))
	}
	return nil
}

// replacedData returns the cluster id of the directory of -db, and whether it may hold subjects. A
// damaged directory may, and its id is unknown.
func (r *restoration) replacedData() (cluster string, holdsData bool) {
	entries, err := os.ReadDir(r.db)
	if errors.Is(err, os.ErrNotExist) || err == nil && len(entries) == 0 {
		return "", false
	}
	st, err := store.Open(r.db, store.Options{ReadOnly: true, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return "", true
	}
	defer st.Close()
	return st.ClusterID(), backupinfo.MayHaveSubjects(st)
}

func (r *restoration) intoDirectory(path string) error {
	if err := filekind.CheckDataDir(r.db); err != nil {
		return err
	}
	b, err := r.inspect(path)
	if err != nil {
		return err
	}
	target, holdsData := r.replacedData()
	if objection := r.objection(b, target); objection != nil && holdsData {
		return objection
	}
	report, kept, err := backup.RestoreDir(path, r.db, r.force)
	if errors.Is(err, backup.ErrNotEmpty) {
		return fmt.Errorf("%w: restore into another directory, or use -force, which keeps this directory under another name", err)
	}
	if err != nil {
		return err
	}
	if kept != "" {
		fmt.Fprintf(r.streams.Out, "the previous contents of %s are now in %s\n", r.db, kept)
	}
	fmt.Fprintf(r.streams.Out, "%s: restored into %s: %d reports of %d subjects in %d tables, at index %d, as a new cluster %s\n", r.location, r.db,
		report.Reports, report.Subjects, report.Tables, report.Applied, report.ClusterID)
	return nil
}

func (r *restoration) intoCluster(ctx context.Context, path string) error {
	b, err := r.inspect(path)
	if err != nil {
		return err
	}
	dialer := nodeDialer{given: r.addr, name: "kamaitachi restore", timeout: restoreTimeout(b.Bytes)}
	c, err := client.Connect(ctx, client.Options{Addresses: credentials.List(r.addr), Name: dialer.name,
		Timeouts: client.Timeouts{Request: dialer.timeout}})
	if err != nil {
		return err
	}
	defer c.Close()
	status, err := c.ClusterStatus(ctx)
	if err != nil {
		return askNode(r.addr, err)
	}
	dialer.cluster = status.ClusterID
	// A backup with an objection is sent without force. The master then accepts it only if the
	// cluster is empty, and checks that again just before it replaces the data.
	objection := r.objection(b, status.ClusterID)
	sender := restoreSender{dialer: dialer, status: status, path: path, force: r.force && objection == nil, progress: r.streams.Err}
	began := time.Now()
	applied, err := sender.run(ctx, c)
	if objection != nil && errors.Is(err, errHoldsData) {
		return objection
	}
	if err != nil {
		return askNode(r.addr, err)
	}
	origin := ""
	if b.Cluster != "" && b.Cluster != status.ClusterID {
		origin = ", with the data of another cluster, " + b.Cluster
	}
	fmt.Fprintf(r.streams.Out, "%s: restored into the cluster of %s in %.1f s, at index %d%s\n", r.location, shownAddress(r.addr),
		time.Since(began).Seconds(), applied, origin)
	return nil
}
