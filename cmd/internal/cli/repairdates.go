package cli

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/redate"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

var repairDatesText = command.Text{
	Name: "repair-dates", Args: "-market-zone ZONE [flags]", Short: "move the report dates of a migrated table from instants to days",
	Long: "Moves each report date that is a midnight in the zone to its calendar day, and gives the table that zone and local midnights.\n" +
		"Reports that meet on one day are merged by column. If their values differ, or a date has another time of day, it lists them and\n" +
		"changes nothing. It cannot be undone, so take a backup and stop the table's writers first.\n" +
		"See docs/legacy/migration.md#repairing-an-earlier-migration.",
	Examples: `
  kamaitachi repair-dates -table finance -market-zone Asia/Shanghai -dry-run
  # This needs a table that was migrated with instants:
  kamaitachi repair-dates -table finance -market-zone Asia/Shanghai
`}

func repairDatesCommand(s Streams) *cobra.Command {
	return command.New(repairDatesText, 0, func(f *pflag.FlagSet) command.Run {
		var addr string
		var o redate.Options
		addrFlag(f, s, &addr)
		db := f.String("db", "", "repair this data `directory` of a stopped node, instead of -addr")
		f.StringVar(&o.Table, "table", "1", "`table` by name or number")
		f.StringVar(&o.Zone, "market-zone", "", "IANA time `zone` in which the report dates are midnights, such as Asia/Shanghai")
		f.BoolVar(&o.DryRun, "dry-run", false, "count the reports that would move and list conflicts; change nothing")
		return func(ctx context.Context, _ []string) error {
			if o.Zone == "" {
				return usageError("specify -market-zone")
			}
			if _, err := marketzone.Load(o.Zone); err != nil {
				return usageError("-market-zone: %v", err)
			}
			if _, err := os.Stat(*db); *db != "" && err != nil { // Opening the directory would create it.
				return err
			}
			target, err := openTarget(ctx, addr, *db, o.DryRun)
			if err != nil {
				return err
			}
			done, err := redate.Run(ctx, target, o)
			printRepair(s, o, &done, err)
			return errors.Join(err, target.Close())
		}
	})
}

func printRepair(s Streams, o redate.Options, done *redate.Summary, err error) {
	for _, conflict := range done.Examples {
		fmt.Fprintln(s.Err, conflict)
	}
	switch {
	case err != nil:
	case o.DryRun:
		fmt.Fprintf(s.Out, "table %s: would move %d reports to their days, and merge %d of them with a twin\n", done.Table, done.Moved, done.Merged)
	default:
		fmt.Fprintf(s.Out, "table %s: moved %d reports to their days, and merged %d of them with a twin; it has the market zone %s and local "+
			"midnights\n", done.Table, done.Moved, done.Merged, o.Zone)
	}
}
