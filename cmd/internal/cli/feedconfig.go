package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/propose"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var feedInitText = command.Text{
	Name: "init", Args: "URL", Short: "print a configuration for all tables of a database",
	Long: "Reads keys, types and some rows, and prints a file for feed -config, with the SQL that the source still needs.\n" +
		"What the data cannot decide is a key with the value ?, which you must answer. It changes nothing, and only copies the\n" +
		"connection flags into the commands that it prints. See docs/guides/feed-a-database.md.",
	Examples: `
  # These need a database:
  kamaitachi feed init postgres://app@db/market > feeds.ini
  kamaitachi feed init -subjects listing postgres://app@db/market > feeds.ini
`}

func feedInitCommand(s Streams) *cobra.Command {
	return command.New(feedInitText, command.Any, func(set *pflag.FlagSet) command.Run {
		var addr string
		addrFlag(set, s, &addr)
		subjects := set.String("subjects", "", "`table` whose rows are the subjects (default: the table that prices refer to)")
		return func(ctx context.Context, args []string) error {
			if len(args) != 1 {
				return usageError("specify one postgres:// or mysql:// URL")
			}
			db, err := sqldb.Parse(args[0])
			if err != nil {
				return usageError("%v", err)
			}
			var flags []string
			if set.Changed("addr") {
				flags = []string{"-addr", shownAddress(addr)}
			}
			return propose.Write(ctx, db, *subjects, s.Out, s.Err, append(flags, accessArguments(set)...)...)
		}
	})
}

// noTable is a table that does not exist, which stands in for that of a feed of attributes.
const noTable = "attributes of subjects"

// readConfig returns the feeds of -config.
func (f *feedFlags) readConfig(set *pflag.FlagSet, args []string) (all []*feedFlags, err error) {
	if len(args) > 0 {
		return nil, usageError("-config takes no URL: the file has it")
	}
	keys := pflag.NewFlagSet("keys", pflag.ContinueOnError)
	new(feedFlags).defineKeys(keys)
	keys.VisitAll(func(flag *pflag.Flag) {
		if set.Changed(flag.Name) && !slices.Contains([]string{"name", "yes", "heartbeat"}, flag.Name) {
			err = usageError("-%s does not go with -config; set it in the file", flag.Name)
		}
	})
	if err != nil {
		return nil, err
	}
	sections, err := feedconfig.Read(f.config)
	if err != nil {
		return nil, err
	}
	for _, section := range sections {
		one, err := f.configure(section)
		if err != nil {
			return nil, fmt.Errorf("%s: [feed %s]: %w", f.config, section.Name, err)
		}
		if all = append(all, one); set.Changed("heartbeat") {
			one.options.Heartbeat = f.options.Heartbeat
		}
	}
	for _, one := range all {
		if err := cmp.Or(one.checkAmong(all), one.checkAfter(all)); err != nil {
			return nil, usageError("%s: [feed %s]: %v", f.config, one.options.Name, err)
		}
	}
	return all, nil
}

// configure returns the feed of a section, whose keys are the flags of the command and a few more.
func (f *feedFlags) configure(section feedconfig.Feed) (*feedFlags, error) {
	one, set := &feedFlags{}, pflag.NewFlagSet(section.Name, pflag.ContinueOnError)
	o := &one.options
	one.defineKeys(set)
	for name, value := range map[string]*string{"id": &o.ID, "references": &o.References, "tags": &o.Tags, "dated-by": &o.DatedBy, "series": &o.Series,
		record.StopOnKey: &o.StopOn} {
		set.StringVar(value, name, "", "")
	}
	set.BoolVar(&o.Members, "members", false, "")
	set.BoolVar(&o.Backfill, record.BackfillKey, false, "")
	after := set.String(feedconfig.AfterKey, "", "")
	for name, value := range o.MemberDays.Options() {
		set.StringVar(value, name, "", "")
	}
	one.defineQuoteKeys(set)
	set.BoolVar(&o.HideMissing, record.HideMissingKey, false, "")
	var keys []string
	set.VisitAll(func(flag *pflag.Flag) {
		if flag.Name != "name" && !slices.Contains(fileWords, flag.Name) {
			keys = append(keys, flag.Name)
		}
	})
	o.Name, o.Source, o.Create, o.Heartbeat = section.Name, section.Source, true, f.options.Heartbeat
	for _, k := range section.Keys {
		if !slices.Contains(keys, k.Name) {
			return nil, usageError("unknown key %q%s", k.Name, suggest.Hint(k.Name, slices.Values(keys)))
		} else if err := set.Set(k.Name, k.Value); err != nil {
			return nil, usageError("%s = %s: expected a value of the type %s", k.Name, k.Value, set.Lookup(k.Name).Value.Type())
		}
		if k.Inherited && (k.Name == "slot" || k.Name == "on-truncate") {
			set.Lookup(k.Name).Changed = false // they are for the source's replicated feeds
		}
	}
	o.After = feedconfig.SplitList(*after)
	if err := checkHideMissing(&o.Definition, section); err != nil {
		return nil, err
	}
	if feedconfig.IsRelativeMapping(one.mapping) {
		// A relative path would turn ./yahoo into the name of a built-in mapping.
		config, err := filepath.Abs(f.config)
		if err != nil {
			return nil, err
		}
		one.mapping = filepath.Join(filepath.Dir(config), one.mapping)
	}
	if o.Yes = o.Yes || f.options.Yes; o.ID != "" || o.Members {
		o.TableName, o.Create = noTable, true
	}
	if o.DatedBy != "" || o.Quotes.From != "" {
		o.Layout.Cadence = cmp.Or(o.Layout.Cadence, "day")
	}
	o.TableName = cmp.Or(o.TableName, section.Name)
	series, err := protocol.ParseSeries(o.Series)
	if err != nil {
		return nil, usageError("series = %s: %v", o.Series, err)
	}
	o.Series = series.String()
	if err = one.complete(set, []string{section.URL}); o.Poll > 0 {
		o.Slot = ""
	}
	return one, err
}

// defineQuoteKeys defines the keys with which quotes complete a feed's bars.
func (f *feedFlags) defineQuoteKeys(set *pflag.FlagSet) {
	for name, value := range f.options.Quotes.Keys() {
		set.StringVar(value, name, "", "")
	}
	for name, value := range f.options.QuoteHours.Keys() {
		set.StringVar(value, name, "", "")
	}
	set.DurationVar(&f.options.QuotePoll, "quote-poll", 0, "")
}

// checkAmong checks the keys that only a configuration file has, and how its feeds fit together.
func (f *feedFlags) checkAmong(all []*feedFlags) error {
	o := &f.options
	at := slices.IndexFunc(all, func(other *feedFlags) bool { return other.options.Name == o.References && other.options.ID != "" })
	switch {
	case o.TableName != noTable && slices.ContainsFunc(all, func(other *feedFlags) bool { return other != f && other.options.TableName == o.TableName }):
		return fmt.Errorf("another feed also fills the table %s, and each would remove the other's reports", o.TableName)
	case o.DatedBy != "" && (o.DatedBy != record.ByCommit || o.Words["date"] != ""):
		return fmt.Errorf("dated-by = %s: expected %s, and no key date", o.DatedBy, record.ByCommit)
	case o.Backfill && o.DatedBy == "":
		return errors.New("backfill applies to a feed with dated-by")
	case o.StopOn != "" && o.Poll == 0:
		return errors.New("stop-on applies to a polled feed; set poll, such as poll = 30s")
	case o.Members && o.ID+o.DatedBy != "":
		return errors.New("members excludes id and dated-by; a link table refers to its subjects with subject and references")
	case !o.Members && o.MemberDays != dataset.MemberDays{}:
		return errors.New("member-from, member-to, member-through and member-as-of need members = true")
	case o.MemberDays.Validate() != nil:
		return o.MemberDays.Validate()
	case o.Quotes.Query != "" && o.Poll == 0:
		return errors.New("a quote-query cannot be replicated; set poll, such as poll = 30s")
	case o.QuotePoll < 0 || o.QuotePoll > 0 && (o.Poll == 0 || o.Quotes.From == ""):
		return errors.New("quote-poll must be positive, and applies to a polled feed with quotes")
	case o.Quotes.From == "" && o.QuoteHours != quotes.Hours{}:
		return errors.New("quote-hours and quote-after-close apply to quotes that complete bars; move them to the section that has the key quotes")
	case o.Quotes.From != "" && o.Layout.Cadence != "day":
		return errors.New("quotes complete daily bars, and need cadence = day")
	case o.References == "":
	case o.ID != "":
		return errors.New("id and references exclude each other")
	case at < 0:
		return fmt.Errorf("references = %s: expected the name of a feed that has the key id", o.References)
	case all[at].options.Source != o.Source:
		return fmt.Errorf("references = %s: both feeds must have the same source", o.References)
	}
	return nil
}

// checkAfter checks that the feed can wait for the feeds that the key after names.
func (f *feedFlags) checkAfter(all []*feedFlags) error {
	o := &f.options
	for _, name := range o.After {
		at := slices.IndexFunc(all, func(other *feedFlags) bool { return other.options.Name == name && other.options.Source == o.Source })
		switch {
		case at < 0:
			return fmt.Errorf("after = %s: expected the name of a feed of the same source", name)
		case o.TableName == noTable || len(all[at].options.After) > 0:
			return fmt.Errorf("after = %s: only a feed of reports can come after another, which must not have the key after itself", name)
		case o.Poll > 0 && all[at].options.Poll == 0:
			return fmt.Errorf("after = %s: a polled feed can only come after a polled feed; set poll under [feed %[1]s]", name)
		}
	}
	return nil
}

// checkHideMissing checks the key hide-missing. Under [source], it applies to the feeds with an ID.
func checkHideMissing(d *record.Definition, section feedconfig.Feed) error {
	own := slices.ContainsFunc(section.Keys, func(k feedconfig.Key) bool { return k.Name == record.HideMissingKey && !k.Inherited })
	switch {
	case !d.HideMissing:
	case d.ID == "" && own:
		return usageError("hide-missing needs the key id; set it in the feed of the subjects")
	case d.ID == "":
		d.HideMissing = false
	case protocol.CheckListed(section.Name, protocol.CheckText) != nil:
		return usageError("hide-missing stores the name of the feed in a tag, so the name cannot have a semicolon")
	}
	return nil
}
