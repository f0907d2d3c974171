package cli

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/polling"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var feedText = command.Text{
	Name: "feed", Args: "[flags] URL | -config FILE", Short: "keep a table equal to a PostgreSQL or MySQL table",
	Long: "Copies a table or query, and then applies its inserts, updates and deletes until it is stopped. A PostgreSQL table is\n" +
		"followed by logical replication; everything else is polled. Columns are read as by import. The password comes from\n" +
		"PGPASSWORD, ~/.pgpass, MYSQL_PWD or ~/.my.cnf. See docs/reference/feeds.md.",
	FlagGroups: feedGroups,
	Examples: `
  # These need a database:
  kamaitachi feed postgres://app@db/market -from public.reports -table finance -create
  kamaitachi feed postgres://app@db/market -from companies -subject code -ignore id    # attributes of subjects
  kamaitachi feed mysql://app@db/market -query 'SELECT * FROM prices' -watermark updated_at -poll 30s -table px
  kamaitachi feed init postgres://app@db/market > feeds.ini                            # all tables of a database
  kamaitachi feed -config feeds.ini
  kamaitachi feed status
`}

const defaultPoll = 30 * time.Second

// fileWords are the options of the importer that have no meaning for a feed.
var fileWords = []string{"format", "encoding", "delimiter", "header", "sheet", "merged", "path", "columns"}

// textWords are the options of the importer for numbers and dates in text. They work, but help
// omits them: a database has types.
var textWords = []string{"decimal", "thousands", "percent", "suffix", "pivot", "skip"}

// feedFlags are the flags of `kamaitachi feed`.
type feedFlags struct {
	options    feeder.Options
	words      wordFlags
	addr       string
	mapping    string
	dryRun     bool
	onTruncate string
	metrics    string
	config     string
}

func feedCommand(s Streams) *cobra.Command {
	c := command.New(feedText, command.Any, func(f *pflag.FlagSet) command.Run {
		flags := &feedFlags{}
		flags.define(f, s)
		return func(ctx context.Context, args []string) error { return flags.run(ctx, f, args, s) }
	})
	c.AddCommand(feedInitCommand(s), feedStatusCommand(link{Streams: s}), feedVerifyCommand(s), feedResumeCommand(link{Streams: s}),
		feedDropCommand(link{Streams: s}), feedUnhideCommand(link{Streams: s}))
	return c
}

func (f *feedFlags) define(set *pflag.FlagSet, s Streams) {
	addrFlag(set, s, &f.addr)
	set.StringVar(&f.config, "config", "", "follow all tables of this `file`, which feed init writes; instead of a URL")
	set.BoolVar(&f.dryRun, "dry-run", false, "check the source and report what a copy would change; write nothing")
	set.StringVar(&f.metrics, "metrics", "", "serve Prometheus metrics at /metrics on this `address`, such as localhost:9180")
	f.defineKeys(set)
}

// defineKeys defines the flags of one feed, which are also the keys of a configuration file.
func (f *feedFlags) defineKeys(set *pflag.FlagSet) {
	o := &f.options
	set.StringVar(&o.TableName, "table", "", "`table` by name or number (default: the name of the feed)")
	set.StringVar(&o.Name, "name", "", "`name` of the feed (default: -table, or else -from)")
	set.StringVar(&o.From, "from", "", fromUsage)
	f.words.define(set, "duplicates", "days")
	for _, name := range slices.Concat(fileWords, textWords) {
		set.Lookup(name).Hidden = true
	}
	set.Lookup("query").Usage = "`SQL` that selects the rows, which are then polled; instead of -from"
	set.StringVar(&f.mapping, "map", "", "column `mapping`: a file, or the name of a built-in one")
	set.StringVar(&o.Alias, "alias", "", "read renamed columns under their old names: `NEW=OLD`, separated by commas")
	set.BoolVar(&o.Create, "create", false, "create indicators for unknown columns, and the table if it is unknown")
	layoutFlags(set, &o.Layout)
	set.BoolVar(&o.Overwrite, "overwrite", false, "hand the table over: let the first copy remove the reports and values that the source lacks")
	set.BoolVar(&o.Yes, "yes", false, "let the copy at the start remove more than half of the table; with -wait-for-rows=false, any copy")
	set.BoolVar(&o.WaitForRows, "wait-for-rows", true, "if a copy or poll would remove more than half of the table, wait until the rows are back")
	set.BoolVar(&o.Archive, "archive", false, "the source gets no new reports, so old reports do not make a daily table delayed")
	set.BoolVar(&o.TrustReplica, "trust-replica", false, "count a replica as current even if its lag cannot be measured")
	set.IntVar(&o.MaxErrors, "max-errors", -1, "skip up to this many bad rows; -1 = any number")
	set.DurationVar(&o.Poll, "poll", 0, "poll at this `interval` (default: replicate a PostgreSQL table, and poll anything else every "+
		defaultPoll.String()+")")
	set.Var(&o.PollLoad, "poll-load", "delay polls so that the source is busy for at most this `share` of the time, such as 10%")
	set.StringVar(&o.Watermark, "watermark", "", "time or integer `column` that grows with each change; without it, polls compare checksums")
	set.StringVar(&o.Overlap, "overlap", "", "`distance` before the watermark at which a poll starts, for late commits (default: "+
		polling.DefaultTimeOverlap+" for times, "+polling.DefaultNumberOverlap+" for integers)")
	set.DurationVar(&o.Compare, "compare", time.Hour, "`interval` of the full comparisons, which repair differences; with replication, 0 = none")
	set.StringVar(&o.Slot, "slot", "", "`name` of the replication slot and the publication (default: unique to the feed and the cluster)")
	set.StringVar(&f.onTruncate, "on-truncate", "copy", "`action` when the replicated table is truncated: copy or stop")
	choices(set, "on-truncate", "stop", "copy")
	set.DurationVar(&o.Heartbeat, "heartbeat", 5*time.Second, "`interval` of status updates and of checks for changed columns")
}

// complete checks the flags and derives the options that they leave open.
func (f *feedFlags) complete(set *pflag.FlagSet, args []string) (err error) {
	o := &f.options
	if len(args) != 1 || !sqldb.IsURL(args[0]) {
		return usageError("specify one postgres:// or mysql:// URL, -config FILE, or one of init, status, verify, resume, drop, unhide")
	}
	if o.Database, err = sqldb.Parse(args[0]); err != nil {
		return usageError("%v", err)
	}
	if o.Map, o.Words = f.mapping, f.words.given(); o.Map != "" && !dataset.IsBuiltInMapping(o.Map) {
		if o.Map, err = filepath.Abs(o.Map); err != nil {
			return err
		}
	}
	o.DropIdleSkipEmpty()
	if o.Poll == 0 && (!o.Database.IsPostgres() || o.From == "" || o.Watermark != "") {
		o.Poll, o.DefaultPoll = defaultPoll, true
	}
	o.Name, o.CopyOnTruncate = cmp.Or(o.Name, o.TableName, o.From), f.onTruncate == "copy"
	switch err := protocol.CheckName(o.Name); {
	case o.Name == "":
		return usageError("specify -from; a query needs -table, or -name if its rows are the attributes of subjects")
	case err != nil:
		return usageError("%q cannot be the name of a feed: %v; specify -name", o.Name, err)
	case o.Poll < 0 || o.Compare < 0 || o.Compare == 0 && o.Poll > 0 || o.Heartbeat < 10*time.Millisecond || o.Heartbeat > time.Hour:
		return usageError("-poll and -compare must be positive, and -heartbeat from 10ms to 1h")
	case !o.CopyOnTruncate && f.onTruncate != "stop":
		return usageError("-on-truncate %s: expected stop or copy", f.onTruncate)
	case o.Poll > 0 && (set.Changed("slot") || set.Changed("on-truncate")):
		return usageError("-slot and -on-truncate apply to replication, and this source is polled")
	case o.Watermark == "" && set.Changed("overlap"):
		return usageError("-overlap needs -watermark")
	case o.Poll == 0 && o.Source == "" && o.PollLoad != 0:
		return usageError("-poll-load applies to polls, and this source is replicated")
	}
	return o.Layout.Apply(&protocol.Table{})
}
