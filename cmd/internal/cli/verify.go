package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/backupset"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
	"github.com/kamaitachi/kamaitachi/server/store"
)

func verifyCommand(s Streams) *cobra.Command {
	return command.New(verifyText, 1, func(f *pflag.FlagSet) command.Run {
		dir := f.String("db", "", "data `directory` of a stopped node")
		var s3 s3Flags
		s3.define(f, s)
		return func(ctx context.Context, args []string) error {
			if *dir == "" {
				*dir = command.First(args)
			}
			if *dir == "" {
				return usageError("-db DIR is required")
			}
			return backupset.Read(ctx, *dir, s3.open, func(path string) error { return verifyPath(path, s) })
		}
	})
}

// verifyPath reads a data directory or a backup.
func verifyPath(path string, s Streams) error {
	if err := filekind.CheckDataDir(path); err != nil {
		return err
	}
	if backup.Is(path) {
		return verifyBackup(path, s)
	}
	v, err := server.Verify(path, daemon.SnapshotBeside(path))
	printVerified(s.Out, &v.Store)
	printLog(s.Out, &v.Log)
	if err == nil || v.Count > 0 {
		printProblems(s.Out, &v)
	}
	return err
}

// printLog prints what was read of the log of a cluster node. A standalone node has none.
func printLog(w io.Writer, r *raftfiles.Report) {
	if r.Exists {
		fmt.Fprintf(w, "log       %d to %d\nentries   %d\nsnapshots %d\n", r.First, r.Last, r.Entries, r.Snapshots)
	}
}

// printProblems prints a line for each note and each problem, and the number of problems.
func printProblems(w io.Writer, v *server.Verified) {
	for _, n := range v.Notes {
		fmt.Fprintf(w, "note      %s\n", n)
	}
	for _, p := range v.Problems {
		fmt.Fprintf(w, "problem   %s\n", p)
	}
	if more := v.Count - len(v.Problems); more > 0 {
		fmt.Fprintf(w, "problem   and %d more records\n", more)
	}
	fmt.Fprintf(w, "problems  %d\n", v.Count)
}

// verifyBackup reads a whole backup.
func verifyBackup(path string, s Streams) error {
	m, report, err := backup.Verify(path)
	if err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "backup    made %s by version %s\n", m.Time.Format(time.RFC3339), m.Program)
	printVerified(s.Out, &report)
	for _, note := range report.Notes {
		fmt.Fprintf(s.Out, "note      %s\n", note)
	}
	fmt.Fprintln(s.Out, "problems  0")
	return nil
}

// printVerified prints what was read of the data, unless no record could be read.
func printVerified(w io.Writer, r *store.Report) {
	if r.NodeID == "" {
		return
	}
	fmt.Fprintf(w, "cluster   %s\nnode      %s\napplied   %d\nfiles     %d\ntables    %d\nsubjects  %d\nseries    %d\nreports   %d\n"+
		"values    %d\nrow hash  %s\n", r.ClusterID, r.NodeID, r.Applied, r.Files, r.Tables, r.Subjects, r.Series,
		r.Reports, r.Values, r.RowHash)
	if r.Shards > 0 {
		fmt.Fprintf(w, "shard     %d of %d; of split tables it has only its own reports\n", r.Shard, r.Shards)
	}
}
