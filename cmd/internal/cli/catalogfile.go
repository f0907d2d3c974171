package cli

import (
	"context"
	"os"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/catalogfile"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var catalogDumpText = command.Text{
	Name: "dump", Args: "[flags]", Short: "print the catalog as a file for catalog apply",
	Long: "Prints table settings, indicators, formulas and saved screens as YAML (docs/reference/catalog.md). A user who is restricted to\n" +
		"some tables gets only their formulas and screens.",
	Examples: `
  kamaitachi catalog dump > catalog.yaml
`}

var catalogApplyText = command.Text{
	Name: "apply", Args: "FILE [flags]", Short: "make the catalog match a file, all or nothing",
	Long: "Shows how a YAML file (docs/reference/catalog.md; - is standard input) differs from the catalog, and makes all changes in one write.\n" +
		"It creates missing tables and indicators, and never drops any.",
	Examples: `
  kamaitachi catalog dump > catalog.yaml
  kamaitachi catalog apply catalog.yaml -dry-run
  kamaitachi catalog apply catalog.yaml -prune
`}

// catalogDumpFlags defines the flags of `kamaitachi catalog dump`.
func catalogDumpFlags(f *pflag.FlagSet, l link) command.Run {
	l.flags(f)
	return func(ctx context.Context, _ []string) error {
		c, done, err := l.connect(ctx)
		if err != nil {
			return err
		}
		defer done()
		tables, err := catalogfile.Fetch(ctx, c)
		if err != nil {
			return err
		}
		return catalogfile.Dump(l.Out, tables)
	}
}

// catalogApplyFlags defines the flags of `kamaitachi catalog apply`.
func catalogApplyFlags(f *pflag.FlagSet, l link) command.Run {
	l.flags(f)
	var o catalogfile.Options
	f.BoolVar(&o.DryRun, "dry-run", false, "check the file and show the difference; change nothing")
	f.BoolVar(&o.Prune, "prune", false, "also remove the formulas and saved screens that the file lacks, in the tables that it lists")
	f.BoolVar(&o.Yes, "yes", false, "allow a shorter retention, which drops reports, and a split placement; with -prune: also prune the "+
		"tables that the file does not list")
	return func(ctx context.Context, args []string) error {
		file, err := readCatalogFile(&l, args)
		if err != nil {
			return err
		}
		r := &destination.Remote{Client: l.shared}
		if r.Client == nil {
			if r, err = destination.OpenRemote(ctx, l.addr); err != nil {
				return err
			}
			defer r.Close()
		}
		o.OnApplied = func(before, after []*protocol.Table) { afterCatalogChange(ctx, l.Err, r, before, after) }
		return file.Apply(ctx, r, o, l.Out)
	}
}

func readCatalogFile(l *link, args []string) (*catalogfile.File, error) {
	switch {
	case len(args) == 0, args[0] == "-" && l.shared != nil: // the shell owns the input
		return nil, usageError("the name of a file is required; kamaitachi catalog dump writes one")
	case args[0] == "-":
		return catalogfile.Read("standard input", l.In)
	}
	file, err := os.Open(args[0])
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return catalogfile.Read(args[0], file)
}
