package cli

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/doctor"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

func doctorCommand(s Streams) *cobra.Command {
	return command.New(doctorText, 0, func(f *pflag.FlagSet) command.Run {
		var files, set []string
		f.StringArrayVar(&files, "config", nil, "configuration `file` of a program on this machine; may be repeated (default: the files in conf/ of a "+
			"cluster that has run here, else those of the installed package, else the built-in one of kamaitachi node)")
		f.StringArrayVar(&set, "set", nil, "override a key: `section.key=value`; may be repeated")
		db := f.String("db", "", daemon.DataUsage)
		asJSON := f.Bool("json", false, "print the findings as JSON")
		timeout := f.Duration("timeout", doctor.DefaultTimeout, "stop waiting for a response after this `time`")
		accessFlags(f)
		return func(ctx context.Context, _ []string) error {
			if *timeout <= 0 {
				return usageError("-timeout %v: want more than 0", *timeout)
			}
			if *db != "" {
				if len(files) > 1 {
					return usageError("-db applies to one program, but -config names %d", len(files))
				}
				set = append(set, "server.data_dir="+*db, "cache.snapshot_path="+daemon.SnapshotBeside(*db))
			}
			r := doctor.Examine(ctx, doctor.Options{Files: files, Set: set, Env: s.Env, Version: s.Version, Timeout: *timeout})
			if err := printReport(r, s, *asJSON); err != nil {
				return err
			}
			if r.Problems > 0 {
				return fmt.Errorf("problems: %d, warnings: %d", r.Problems, r.Warnings)
			}
			return nil
		}
	})
}

func printReport(r *doctor.Report, s Streams, asJSON bool) error {
	if !asJSON {
		return r.Print(s.Out)
	}
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(s.Out, "%s\n", text)
	return err
}
