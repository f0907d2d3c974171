package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/catalogfile"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/library"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var catalogLibraryText = command.Text{
	Name: "library", Args: "[SET... | all] [flags]", Short: "print or apply the usual formulas, such as P/E, returns and RSI, for your tables",
	Long: "Without a set, lists the sets. Otherwise it finds the columns that the sets need by their names, and prints a file for catalog apply\n" +
		"(docs/guides/library.md). Comments in the file name the columns, and what was left out. It warns of stocks whose data\n" +
		"contradicts itself.\n" +
		"Only -apply changes the catalog. It also sets the kinds, flags and splits that the formulas need, if they are unset and fit the data.\n" +
		"The last lines say what you must do to get the figures that are missing.",
	FlagGroups: libraryGroups,
	Examples: `
  kamaitachi catalog library
  # In the sample, the check margin warns of companies whose one-off gains exceed their revenue.
  kamaitachi catalog library margins growth > library.yaml
  kamaitachi catalog apply library.yaml
  kamaitachi catalog library all -apply
  kamaitachi catalog library all -settings > library.yaml
  # These need daily prices:
  kamaitachi catalog library all -benchmark SPY | kamaitachi catalog apply -
  kamaitachi catalog library rsi macd -role close=quotes.last -adjusted
`}

// libraryMode has the flags with which `catalog library` proposes settings.
type libraryMode struct{ apply, settings bool }

// catalogLibraryFlags defines the flags of `kamaitachi catalog library`.
func catalogLibraryFlags(f *pflag.FlagSet, l link) command.Run {
	l.flags(f)
	var o library.Options
	listVar(f, &o.Tables, "tables", "search only these `tables` for columns, comma separated (default all)")
	listVar(f, &o.Roles, "role", "choose `columns`, comma separated: ROLE=TABLE.COLUMN, ROLE=TABLE.COLUMN*FACTOR for another unit, "+
		"amounts=TABLE*FACTOR for the unit of a statement, or ROLE=none")
	f.StringVar(&o.Benchmark, "benchmark", "", "`subject` against which beta is measured, such as an index")
	adjusted := f.Bool("adjusted", false, "the vendor has adjusted prices and volumes for splits; without the flag, only Yahoo's and Sharadar's count as adjusted")
	f.StringVar(&o.Prefix, "prefix", "", "`text` before the name of each formula and screen")
	f.BoolVar(&o.Replace, "replace", false, "also include the formulas and screens whose names have another definition, so that they are replaced")
	var mode libraryMode
	f.BoolVar(&mode.apply, "apply", false, "apply the formulas together with the missing settings that fit the data, and show each figure's count and median")
	f.BoolVar(&mode.settings, "settings", false, "print the file that -apply would apply, with its settings; change nothing")
	return func(ctx context.Context, args []string) error {
		switch {
		case mode.apply && mode.settings:
			return usageError("-apply and -settings exclude each other")
		case len(args) == 0 && mode != libraryMode{}:
			return usageError("name the sets, or all")
		case len(args) == 0:
			return listLibrary(&l)
		}
		sets, err := library.Select(args)
		if err != nil {
			return usageError("%v", err)
		}
		if f.Changed("adjusted") {
			o.Adjusted = adjusted
		}
		return runLibrary(ctx, &l, sets, o, mode)
	}
}

func listLibrary(l *link) error {
	g := &grid{columns: []string{"set", "description", "defines"}}
	for _, s := range library.Sets() {
		g.rows = append(g.rows, textCells(s.Name, s.Title, strings.Join(s.Contents(), ", ")))
	}
	return g.print(l.Out, cmp.Or(l.format, "table"))
}

// proposeFormulas returns the sets without any setting. It records in o what the data shows.
func proposeFormulas(ctx context.Context, r *destination.Remote, catalog []*protocol.Table, count library.Count, sets []library.Set,
	o *library.Options) (*library.Proposal, error) {
	if err := o.TestSplits(ctx, r.Source(), catalog, count, sets); err != nil {
		return nil, err
	}
	return library.Propose(catalog, count, sets, *o)
}

func runLibrary(ctx context.Context, l *link, sets []library.Set, o library.Options, mode libraryMode) error {
	c, done, err := l.connect(ctx)
	if err != nil {
		return err
	}
	defer done()
	catalog, err := catalogfile.Fetch(ctx, c)
	if err != nil {
		return err
	}
	count := library.CountIn(ctx, destination.SourceOf(c, client.Linearizable()))
	remote := &destination.Remote{Client: c}
	o.ReadCurrencies(ctx, remote.Source())
	var p *library.Proposal
	if mode.apply || mode.settings {
		p, err = proposeWithSettings(ctx, remote, catalog, count, sets, o)
	} else {
		p, err = proposeFormulas(ctx, remote, catalog, count, sets, &o)
	}
	if err != nil {
		return err
	}
	if mode.apply {
		catalog, err = applyLibrary(ctx, l, remote, p)
	} else {
		err = catalogfile.WriteDefinitions(l.Out, p.Comment(), p.Tables)
	}
	if err != nil {
		return err
	}
	for _, warning := range p.Warnings {
		fmt.Fprintln(l.Err, "kamaitachi catalog: warning:", warning)
	}
	if mode.settings && p.HasSettings() {
		fmt.Fprintln(l.Err, "the checks of the figures need the file's settings: after you apply it, run this command again")
	} else {
		warnOfFigures(ctx, l.Err, c, catalog, o, library.Scope{Checks: library.ChecksOf(sets), Applied: mode.apply})
		warnOfFourthQuarters(ctx, l.Err, c, p.Statements)
	}
	if names := p.LeftOut(); len(names) > 0 && !mode.apply {
		fmt.Fprintf(l.Err, "left out, for the reasons at the top of the file: %s\n", strings.Join(names, ", "))
	}
	if lines := p.ToDo(); len(lines) > 0 {
		fmt.Fprintf(l.Err, "%s\n  %s\n", library.ToDoHeading, strings.Join(lines, "\n  "))
	}
	return nil
}
