package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/dates"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// asker sends one kind of query and returns the answer as a grid.
type asker func(ctx context.Context, c *client.Client) (*grid, error)

// query is one kind of `kamaitachi query`.
type query struct {
	kind, short string
	ask         func(f *pflag.FlagSet, a *asked) asker // adds to the flags
	examples    string                                 // each on a line of its own, behind a line end
}

// tagExample gives tags to the sample, which has none.
const tagExample = `
  printf 'subject,tag.sector\nus:AAPL,technology\nus:XOM,energy\n' | kamaitachi import -members -`

// queries has the kinds in the order of the help text.
var queries = []query{
	{"snapshot", "one report of each subject, ranked by an indicator", askSnapshot, `
  kamaitachi query snapshot -topic us_listed -ids operating_income -field operating_income -report-types annual -limit 5
  kamaitachi query snapshot -subjects us:AAPL -ids 1001 -at 2016-09-30 -known-at 2016-10-31 -o json`},
	{"period", "all reports of subjects within a range of dates", askPeriod, `
  kamaitachi query period -subjects us:AAPL -ids 1001 -from 2015 -to 2016 -superseded`},
	{"recent", "the newest reports of subjects", askRecent, `
  kamaitachi query recent -subjects us:AAPL -ids 1001,1002 -limit 4`},
	{"select", "the subjects that have a tag, ranked by an indicator", askSelect, tagExample + `
  kamaitachi query select -topic us_listed -kind sector -keyword tech -ids assets -field assets`},
	{"tables", "the tables and their indicators", askTables, `
  kamaitachi query tables`},
	{"subjects", "the subjects, or those that match a search", askSubjects, `
  kamaitachi query subjects -q paper
  kamaitachi query subjects -topic us_listed -limit 20`},
	{"topics", "the topics and their subject counts", askTopics, `
  kamaitachi query topics`},
	{"tags", "the tags of a kind and their subject counts", askTags, tagExample + `
  kamaitachi query tags -kind sector -topic us_listed`},
	{"stats", "the statistics of a node", askStats, `
  kamaitachi query stats -addr localhost:7080`},
}

func queryCommand(s Streams) *cobra.Command {
	all := command.Text{Name: "query", Args: "KIND [flags]", Short: "query a node"}
	for _, q := range queries {
		if strings.Contains(all.Examples, tagExample) {
			q.examples = strings.TrimPrefix(q.examples, tagExample)
		}
		all.Examples += q.examples
	}
	all.Examples += "\n"
	return command.Group(all, queryCommands(link{Streams: s})...)
}

// queryCommands returns a command for each kind of query.
func queryCommands(l link) (kinds []*cobra.Command) {
	for _, q := range queries {
		kinds = append(kinds, queryKindCommand(l, q))
	}
	return kinds
}

func queryKindCommand(l link, q query) *cobra.Command {
	t := command.Text{Name: q.kind, Args: "[flags]", Short: q.short, Examples: q.examples + "\n", FlagGroups: queryGroups}
	return command.New(t, 0, func(f *pflag.FlagSet) command.Run {
		l := l // each has its own -addr
		l.flags(f)
		format := l.outputFlag(f)
		timeout := f.Duration("timeout", 10*time.Second, "stop waiting after this `time`")
		a := &asked{}
		ask := q.ask(f, a)
		if f.Lookup("ids") != nil { // it shows values
			l.numbersFlag(f)
		}
		return func(ctx context.Context, _ []string) error {
			if a.err != nil {
				return a.err
			}
			a.format = *format
			spellLimit(&a.ranking.Limit, len(a.subjects), *format)
			ctx, cancel := context.WithTimeout(ctx, *timeout)
			defer cancel()
			return atExpression(a.run(ctx, &l, *format, ask), &protocol.Screen{Where: a.where})
		}
	})
}

// run sends the query and prints the answer.
func (a *asked) run(ctx context.Context, l *link, format string, ask asker) error {
	s := l.Streams
	if err := checkFormat(format); err != nil {
		return err
	}
	c, done, err := l.connect(ctx)
	if err != nil {
		return err
	}
	defer done()
	if err := a.convertBounds(ctx, c, l.set); err != nil {
		return err
	}
	asking, delay := watchDelay(ctx)
	g, err := ask(asking, c)
	if err != nil {
		return err
	}
	if a.note != "" {
		fmt.Fprintf(s.Err, "kamaitachi query: warning: %s\n", a.note)
	}
	if err := warnOfUnanswered(ctx, c, a.keysToLookUp(ctx, c, g), g, s.Err); err != nil {
		return err
	}
	if format == "table" {
		g.applyFormats(ctx, c, a.shown(), l.numbers.on(s.Out, s.Env))
	}
	if err := g.print(s.Out, format); err != nil {
		return err
	}
	if g.more {
		fmt.Fprintln(s.Err, "more rows follow; -limit -1 shows all")
	}
	printNotices(s.Err, delay.addTo(g.notices))
	return nil
}

// asked has the flags that several kinds share.
type asked struct {
	view     protocol.View
	screen   *protocol.Screen // instead of view
	ranking  protocol.Ranking
	subjects []string
	topic    string
	where    string
	fresh    string
	at       protocol.Instant
	span     protocol.Range
	note     string // a warning about the answer
	format   string // the value of -o
	err      error
}

func (a *asked) viewFlags(f *pflag.FlagSet) {
	f.StringVar(&a.view.Table, "table", "", "`table` by name or number (default 1)")
	listVar(f, &a.view.IDs, "ids", "indicator `ids` or codes, comma separated")
	reportTypeFlags(f, &a.view.ReportTypes)
	momentVar(f, &a.view.KnownAt, "known-at", reaching, "only reports declared by this `date` or UTC second")
	a.view.With = protocol.WithSubjects | protocol.WithReports
}

// supersededFlag defines the flag that shows superseded declarations.
func (a *asked) supersededFlag(f *pflag.FlagSet) {
	f.BoolFunc("superseded", "every declaration, including those that a later one of the same date and type replaces (default false)",
		func(v string) error {
			on, err := strconv.ParseBool(v)
			if a.view.With &^= protocol.WithSuperseded; on {
				a.view.With |= protocol.WithSuperseded
			}
			return err
		})
}

// adjustedFlag defines the flag that adjusts a history. end names the flag that ends its range.
func adjustedFlag(f *pflag.FlagSet, end string) *bool {
	return f.Bool("adjusted", false, "adjust values and formulas for the splits up to today, "+end+" or -known-at, whichever is earliest")
}

func (a *asked) rankingFlags(f *pflag.FlagSet) {
	f.StringVar(&a.ranking.Field, "field", "", "sort by this `indicator`, or by report_date")
	f.Func("order", "`order`: desc (default) or asc", func(v string) error {
		switch v {
		case "desc", "-1":
			a.ranking.Order = protocol.Descending
		case "asc", "1":
			a.ranking.Order = protocol.Ascending
		default:
			return fmt.Errorf("want desc or asc")
		}
		return nil
	})
	choices(f, "order", "desc", "asc")
	f.IntVar(&a.ranking.Offset, "offset", 0, "rows to skip")
	f.IntVar(&a.ranking.Limit, "limit", 0, limitUsage)
}

func (a *asked) subjectFlag(f *pflag.FlagSet) {
	subjectsVar(f, &a.subjects, "subject `keys`, comma separated")
}

func (a *asked) spanFlags(f *pflag.FlagSet) {
	momentVar(f, &a.span.From, "from", times.Lower, "reports on or after this `date` or UTC second")
	momentVar(f, &a.span.To, "to", times.Upper, "reports up to this `date` or UTC second")
}

func askSnapshot(f *pflag.FlagSet, a *asked) asker {
	a.viewFlags(f)
	a.rankingFlags(f)
	a.subjectFlag(f)
	a.spanFlags(f)
	f.StringVar(&a.topic, "topic", "", "all subjects of this `topic`")
	momentVar(f, &a.at, "at", times.Upper, "the newest reports as of this `date` or UTC second")
	a.whereFlag(f)
	a.freshFlag(f)
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		q := protocol.Snapshot{View: a.view, Ranking: a.ranking, Subjects: a.subjects, Topic: a.topic,
			Timestamp: a.at, Range: a.span, Where: a.where, Notices: true, Fresh: a.fresh}
		return rankingGrid(ctx, c, &q, &q.Ranking)
	}
}

// rankingGrid returns all requested rows of a query. ranking points into q.
func rankingGrid(ctx context.Context, c *client.Client, q protocol.Query, ranking *protocol.Ranking) (*grid, error) {
	r, err := fetchRanking(ctx, c, q, ranking)
	if err != nil {
		return nil, err
	}
	g := resultGrid(r)
	g.notices, g.more = r.Notices, ranking.Limit == 0 && r.With&protocol.WithMore != 0
	return g, nil
}

func (a *asked) whereFlag(f *pflag.FlagSet) {
	f.StringVar(&a.where, "where", "", "only subjects whose newest report satisfies this `condition` (docs/reference/expressions.md)")
}

func (a *asked) freshFlag(f *pflag.FlagSet) {
	f.Func("fresh", "`none` keeps the overdue and delisted subjects of a topic", func(v string) error {
		if v != protocol.FreshNone {
			return errors.New("a ranking accepts only none; to limit the age of its reports, use -from")
		}
		a.fresh = v
		return nil
	})
	choices(f, "fresh", protocol.FreshNone)
}

func askPeriod(f *pflag.FlagSet, a *asked) asker {
	a.viewFlags(f)
	a.subjectFlag(f)
	a.spanFlags(f)
	a.supersededFlag(f)
	adjusted := adjustedFlag(f, "-to")
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		var r protocol.Result
		err := c.Period(ctx, &protocol.Period{View: a.view, Subjects: a.subjects, Range: a.span, Adjusted: *adjusted}, &r)
		return resultGrid(&r), err
	}
}

func askRecent(f *pflag.FlagSet, a *asked) asker {
	a.viewFlags(f)
	a.subjectFlag(f)
	a.supersededFlag(f)
	adjusted := adjustedFlag(f, "the last of -periods")
	limit := f.Int("limit", protocol.DefaultRecentLimit, "maximum `number` of reports of each subject, -1 = all; with -superseded every declaration counts")
	var periods []string
	listVar(f, &periods, "periods", "period `ends` (20231231, 2023Q4, 2023), comma separated")
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		q := protocol.Recent{View: a.view, Subjects: a.subjects, Limit: *limit, Adjusted: *adjusted}
		var bounds []dates.Bound
		for _, p := range periods {
			day, err := times.Date(p)
			if err != nil {
				return nil, fmt.Errorf("-periods: %q: %w", p, err)
			}
			q.Periods, bounds = append(q.Periods, day), append(bounds, boundOf(p))
		}
		if cmp.Or(bounds...).Given {
			if err := convertBounds(ctx, c, &q, &dates.Bounds{Periods: bounds}); err != nil {
				return nil, err
			}
		}
		var r protocol.Result
		err := c.Query(ctx, &q, &r)
		return resultGrid(&r), err
	}
}

func askSelect(f *pflag.FlagSet, a *asked) asker {
	a.viewFlags(f)
	a.rankingFlags(f)
	a.spanFlags(f)
	momentVar(f, &a.at, "at", times.Upper, "the newest reports as of this `date` or UTC second")
	a.whereFlag(f)
	a.freshFlag(f)
	var sel protocol.Selection
	f.StringVar(&sel.Kind, "kind", "concept", "`kind` of tag that subjects must have")
	f.StringVar(&sel.Topic, "topic", "", "`topic` that subjects must be in")
	f.StringVar(&sel.Subject, "subject", "", "only this `subject`")
	f.StringVar(&sel.Keyword, "keyword", "", "`text` that the tag must contain")
	f.Func("match", "`how` the tag is compared with the keyword: contains (default) or exact", func(v string) error {
		switch v {
		case "contains":
			sel.Match = protocol.MatchContains
		case "exact":
			sel.Match = protocol.MatchExact
		default:
			return fmt.Errorf("want contains or exact")
		}
		return nil
	})
	choices(f, "match", "contains", "exact")
	period := f.Bool("period", false, "return the reports date by date instead of only the newest")
	return func(ctx context.Context, c *client.Client) (g *grid, err error) {
		if *period {
			q := protocol.SelectPeriod{Selection: sel, View: a.view, Ranking: a.ranking, Range: a.span, Where: a.where, Notices: true}
			g, err = rankingGrid(ctx, c, &q, &q.Ranking)
		} else {
			q := protocol.SelectSnapshot{Selection: sel, View: a.view, Ranking: a.ranking, Timestamp: a.at, Range: a.span,
				Where: a.where, Notices: true, Fresh: a.fresh}
			g, err = rankingGrid(ctx, c, &q, &q.Ranking)
		}
		if err == nil && len(g.rows) == 0 {
			err = a.noteKind(ctx, c, sel.Kind, sel.Topic)
		}
		return g, err
	}
}

func askTables(*pflag.FlagSet, *asked) asker {
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		var catalog protocol.Catalog
		err := c.Catalog(ctx, &catalog)
		return tableGrid(catalog.Tables), err
	}
}

// listVar defines a flag with a comma separated list. It rejects an empty list, such as an unset
// variable of a script, which would otherwise select everything.
func listVar(f *pflag.FlagSet, dst *[]string, name, usage string) {
	f.Func(name, usage, func(v string) error {
		items := splitList(v)
		if len(items) == 0 {
			return errors.New("the list is empty, and so selects nothing; omit the flag for its default")
		}
		*dst = append(*dst, items...)
		return nil
	})
}

// subjectsVar defines the flag -subjects of a query, in which an empty list selects no subject.
func subjectsVar(f *pflag.FlagSet, dst *[]string, usage string) {
	f.Func("subjects", usage, func(v string) error {
		if *dst == nil {
			*dst = []string{}
		}
		*dst = append(*dst, splitList(v)...)
		return nil
	})
}

// splitList returns the items of a comma-separated list, without the blank ones.
func splitList(text string) (items []string) {
	for item := range strings.SplitSeq(text, ",") {
		if trimmed := strings.TrimSpace(item); trimmed != "" {
			items = append(items, trimmed)
		}
	}
	return items
}

// momentVar defines a flag with a time in any form of package times. read selects the second that
// the flag stands for.
func momentVar(f *pflag.FlagSet, dst *protocol.Instant, name string, read func(string) (int64, error), usage string) {
	f.Func(name, usage, func(v string) error {
		seconds, err := read(v)
		if err != nil {
			return err
		}
		*dst = protocol.At(seconds)
		noteWritten(f, name, v)
		return nil
	})
}
