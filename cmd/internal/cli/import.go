package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/job"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// importFlags are the flags of `kamaitachi import`.
type importFlags struct {
	options  job.Options
	sources  job.Sources
	words    wordFlags
	addr, db string
	detect   bool
	errors   string
	undo     string
	list     bool
}

// fromUsage describes the flag -from of import and feed.
const fromUsage = "`table` or view of a PostgreSQL or MySQL database to read, as NAME or SCHEMA.NAME; instead of -query"

// layoutFlags defines the flags of a command that may create a table.
func layoutFlags(f *pflag.FlagSet, l *job.Layout) {
	f.StringVar(&l.Cadence, "cadence", "", "with -create: `cadence` of a new table: quarter, month or day")
	choices(f, "cadence", schema.Find("cadence").Choices...)
	f.StringVar(&l.Placement, "placement", "", "with -create: `where` the reports of a new table are: everywhere, or split over the shards")
	choices(f, "placement", schema.Find("placement").Choices...)
	f.StringVar(&l.MarketZone, "market-zone", "", "with -create: the `zone` whose calendar days a new table has, such as America/New_York")
}

func (i *importFlags) define(f *pflag.FlagSet, s Streams) {
	addrFlag(f, s, &i.addr)
	f.StringVar(&i.db, "db", "", "load into this data `directory` of a stopped node, instead of -addr")
	f.StringVar(&i.options.Table, "table", "1", "`table` by name or number")
	i.words.define(f, dataset.SkipEmptyWord)
	choices(f, dataset.DuplicatesWord, string(dataset.DuplicatesLast), string(dataset.DuplicatesKeep))
	choices(f, "days", "local", "utc")
	f.StringVar(&i.sources.From, "from", "", fromUsage)
	f.StringVar(&i.options.Map, "map", "", "column `mapping`: a file, or the name of a built-in one, such as tushare; -detect recognizes their vendors")
	f.StringVar(&i.options.Keys, "keys", "", "translate the codes of the rows into subjects by this `file` of two columns, or by the SEC's "+
		"company_tickers.json")
	f.BoolVar(&i.detect, "detect", false, "inspect the first rows of a file and print an editable mapping for it; import nothing")
	f.BoolVar(&i.options.Create, "create", false, "create indicators for unknown columns, and the table if it is unknown")
	f.StringVar(&i.options.Catalog, "catalog", "", "with -create: the description of the indicators, formulas and saved screens, from a `file` that "+
		"export -catalog wrote")
	layoutFlags(f, &i.options.Layout)
	f.StringVar(&i.options.Layout.Amendments, "amendments", "", "with -create: `rule` of a new table for a later declaration: merge "+
		"(default) inherits the values that it lacks, replace does not")
	choices(f, "amendments", schema.Find("amendments").Choices...)
	f.StringVar(&i.options.Layout.ReportTypes, "report-types", "", "with -create: the report `types` that queries of a new table see, the "+
		"preferred one first")
	f.Lookup("market-zone").Usage += "; for a legacy database: the zone of its midnights"
	f.StringVar(&i.options.RowsTable, "rows-table", "", "for a legacy database: the `table` that /data/v1 uses for the number 1; none = that of "+
		"the reports (default: the table that it has, or else a new one, stock_data)")
	f.BoolVar(&i.options.KeepKinds, "keep-kinds", false, "for a legacy database: leave the kinds of its indicators, even if the values look year to date")
	momentVar(f, &i.options.Downloaded, "downloaded", times.Upper, "with a mapping of adjusted prices: the `date` of the download, if the "+
		"file ends before it")
	f.BoolVar(&i.options.DryRun, "dry-run", false, "check every row and report what would change; write nothing")
	f.BoolVar(&i.options.Replace, "replace", false, "replace stored reports and topics entirely; by default the columns and topics that the "+
		"file lacks are kept")
	f.BoolVar(&i.options.Mirror, "mirror", false, "make the table equal to the file: replace reports entirely, and remove those that it lacks")
	f.BoolVar(&i.options.Members, "members", false, "read rows of subject, topic or tag.KIND, and optionally from and to; keep all other "+
		"topics and tags")
	f.StringVar(&i.options.MemberDays.From, "member-from", "", "with -members: `column` with the first day in, or =DATE for all rows (default: from)")
	f.StringVar(&i.options.MemberDays.To, "member-to", "", "with -members: `column` with the first day out, or =DATE for all rows (default: to)")
	f.StringVar(&i.options.MemberDays.Through, "member-through", "", "with -members: `column` with the last day in, or =DATE; instead of -member-to")
	f.StringVar(&i.options.MemberDays.AsOf, "member-as-of", "", "with -members: `column` with the date of each whole list, or =DATE; members that a "+
		"list lacks leave on its date")
	f.BoolVar(&i.options.Partial, "partial", false, "write rows as they are read, without checking the file first")
	f.BoolVar(&i.options.Check, "check", false, "copy standard input or a pipe to a temporary file, and check all of it before writing")
	f.IntVar(&i.options.MaxErrors, "max-errors", 0, "skip up to this many bad rows; -1 = any number")
	f.StringVar(&i.errors, "errors", "", "write every bad row to this `file`; the first 20 and counts by reason are printed")
	f.StringVar(&i.undo, "undo", "", "undo the import with this `id`: remove what it added, and restore what it changed or removed")
	f.BoolVar(&i.list, "list", false, "list the most recent imports, and import nothing")
	f.BoolVar(&i.options.Yes, "yes", false, "do not ask for confirmation; accept what looks like a loss, such as a truncated file, or a "+
		"mirror that removes more than half of the table")
	listVar(f, &i.options.ReuseKeys, "reuse-keys", "former `keys` of renamed subjects that new companies have taken, comma separated")
	f.BoolVar(&i.options.NoUndo, "no-undo", false, "overwrite stored values even if the import is too large to be undone")
}

func importCommand(s Streams) *cobra.Command {
	return command.New(importText, command.Any, func(f *pflag.FlagSet) command.Run {
		i := &importFlags{}
		i.define(f, s)
		return func(ctx context.Context, args []string) error { return i.run(ctx, args, s) }
	})
}

func (i *importFlags) run(ctx context.Context, args []string, s Streams) error {
	if i.undo != "" || i.list {
		return i.runUndo(ctx, args, s)
	}
	i.options.Words = i.words.given()
	i.options.Destination = "-addr " + shellword.Quote(shownAddress(i.addr))
	for _, word := range accessArguments(i.words.flags) {
		i.options.Destination += " " + shellword.Quote(word)
	}
	if i.db != "" {
		i.options.Destination = "-db " + shellword.Quote(i.db)
	}
	args, err := i.files(args)
	if err != nil {
		return err
	}
	if err := cmp.Or(i.options.Validate(args), i.sources.Adopt(args)); err != nil {
		return err
	}
	if i.options.Members && i.detect {
		return usageError("-members and -detect exclude each other; -dry-run checks a file of members")
	}
	if i.options.Members && i.words.flags.Changed("table") {
		fmt.Fprintln(s.Out, "-table has no effect with -members: all tables share the topics and tags of a subject")
	}
	if i.detect {
		return i.describe(ctx, s, args)
	}
	bad, err := openRejects(s.Err, i.errors)
	if err != nil {
		return err
	}
	d, err := openTarget(ctx, i.addr, i.db, i.options.DryRun)
	if err != nil {
		return errors.Join(err, bad.close())
	}
	loading := job.New(i.options, args, &i.sources, d, &importReport{Streams: s, rejects: bad, dryRun: i.options.DryRun, yes: i.options.Yes})
	err = reportingLost(ctx, s.Err, d, func() error { return loading.Load(ctx, s.In) })
	if err == nil {
		loading.CheckClaims(ctx)
	}
	warnOfLost(s.Err, loading.WouldLose())
	return errors.Join(err, bad.close(), d.Close())
}

// files replaces each directory among the arguments by its files. With -detect it stays, because
// its files share one mapping.
func (i *importFlags) files(args []string) (paths []string, err error) {
	if i.detect {
		return args, nil
	}
	for _, arg := range args {
		found, err := job.FilesOf(arg)
		if err != nil {
			return nil, err
		}
		paths = append(paths, found...)
	}
	return paths, nil
}

// openTarget opens the data directory of -db, or else the nodes of -addr.
func openTarget(ctx context.Context, addr, db string, dryRun bool) (destination.Target, error) {
	if db != "" {
		return destination.OpenLocal(db, dryRun)
	}
	return destination.OpenRemote(ctx, addr)
}
