package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// screenCommand is `kamaitachi screen`.
func screenCommand(l link) *cobra.Command {
	return command.New(screenText, 1, func(f *pflag.FlagSet) command.Run {
		l.flags(f)
		format := l.outputFlag(f)
		l.numbersFlag(f)
		timeout := f.Duration("timeout", time.Minute, "stop waiting after this `time`")
		q := protocol.Backtest{Screen: protocol.Screen{Notices: true}}
		dates := screenFlags(f, &q.Screen)
		savedFlag(f, &q.Screen)
		filterFlag(f, &q.Screen)
		selectFlag(f, &q.Screen)
		return func(ctx context.Context, args []string) error {
			if len(args) > 0 {
				q.Where = args[0]
			}
			if err := dates.resolve(&q); err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(ctx, *timeout)
			defer cancel()
			if err := l.resolveSaved(ctx, f, &q); err != nil {
				return err
			}
			spellLimit(&q.Limit, q.Named(), *format)
			if len(q.Dates) > 0 {
				err := screenAtDates(ctx, &l, *format, &q)
				return l.withOtherTables(ctx, atExpression(err, &q.Screen), q.Table)
			}
			var r *protocol.ScreenResult
			a := asked{subjects: q.Subjects, screen: &q.Screen}
			err := a.run(ctx, &l, *format, func(ctx context.Context, c *client.Client) (_ *grid, err error) {
				if r, err = fetchScreen(ctx, c, q.Screen); err != nil {
					return nil, err
				}
				return screenGrid(r, q.TopPer.By != ""), nil
			})
			if err == nil && *format == "table" {
				fmt.Fprintf(l.Err, "%s; %d are shown%s\n", screenCounts(r), len(r.Rows), leftOutNote(r.LeftOut))
			}
			return l.withOtherTables(ctx, atExpression(err, &q.Screen), q.Table)
		}
	})
}

// screenCounts says how the condition divides the universe.
func screenCounts(r *protocol.ScreenResult) string {
	if r.Unknown == 0 {
		return fmt.Sprintf("%d of %d subjects satisfy the condition%s", r.Total, r.Universe, keptNote(r))
	}
	counts := fmt.Sprintf("%s match, %s do not, %s lack data",
		humanize.Comma(int64(r.Total)), humanize.Comma(int64(r.Universe-r.Total-r.Unknown)), humanize.Comma(int64(r.Unknown)))
	if r.Kept != r.Total {
		counts += fmt.Sprintf("; %d matches are the first of their groups", r.Kept)
	}
	return counts
}

// leftOutNote ends a line of counts with the number of overdue and delisted subjects, if any.
func leftOutNote(count int) string {
	if count == 0 {
		return ""
	}
	return fmt.Sprintf("; %d left out as overdue or delisted (-fresh none keeps them)", count)
}

func keptNote(r *protocol.ScreenResult) string {
	if r.Kept == r.Total {
		return ""
	}
	return fmt.Sprintf(", %d are the first of their groups", r.Kept)
}

// limitUsage describes -limit of screens and rankings.
const limitUsage = "rows; -1 = all (default 10, but all with -subjects or in other formats than table)"

func screenFlags(f *pflag.FlagSet, q *protocol.Screen) *dateFlags {
	universeFlags(f, q)
	topPerFlags(f, q)
	d := &dateFlags{}
	d.defineDates(f)
	d.defineKnownAt(f, q)
	f.IntVar(&q.Offset, "offset", 0, "rows to skip")
	f.IntVar(&q.Limit, "limit", 0, limitUsage)
	return d
}

// universeFlags defines the flags of every question about a universe.
func universeFlags(f *pflag.FlagSet, q *protocol.Screen) {
	columnFlags(f, q)
	f.Func("sort", "sort by these `expressions`, comma separated; each may be followed by desc (default) or asc", func(v string) error {
		for _, item := range splitExpressions(v) {
			q.Sort = append(q.Sort, screenoption.SortKey(item))
		}
		return nil
	})
}

// columnFlags is universeFlags without -sort.
func columnFlags(f *pflag.FlagSet, q *protocol.Screen) {
	f.StringVar(&q.Table, "table", "", "`table` by name or number (default 1)")
	f.StringVar(&q.Topic, "topic", "", "only subjects of this `topic`")
	subjectsVar(f, &q.Subjects, "only these subject `keys`, comma separated")
	optionFlags(f, q)
	f.BoolVar(&q.Today, "universe-now", false, "use the current names, topics and tags of subjects, not those as of that date")
	f.Func("columns", "`columns`, comma separated: names, or NAME = EXPRESSION", func(v string) error {
		for _, item := range splitExpressions(v) {
			q.Columns = append(q.Columns, screenoption.Column(item))
		}
		return nil
	})
}

// optionFlags defines the flags of screenoption.All.
func optionFlags(f *pflag.FlagSet, q *protocol.Screen) {
	for _, o := range screenoption.All {
		switch field := o.Field(q).(type) {
		case *string:
			f.StringVar(field, o.Flag(), "", o.Help)
		case *[]string:
			listVar(f, field, o.Flag(), o.Help+", comma separated")
		case *bool:
			f.BoolVar(field, o.Flag(), false, o.Help)
		case *protocol.Params:
			f.Func(o.Flag(), o.Help, func(text string) error { return field.UnmarshalJSON([]byte(text)) })
		case *int:
			f.IntVar(field, o.Flag(), 0, o.Help)
		}
		if alias := *f.Lookup(o.Flag()); o.Alias != "" {
			alias.Name, alias.Usage = o.Alias, "alias of -"+o.Flag()+": "+o.Help
			f.AddFlag(&alias)
		}
	}
}

// momentFlags defines the flags of a single moment.
func momentFlags(f *pflag.FlagSet, q *protocol.Screen) *dateFlags {
	momentVar(f, &q.At, "at", times.AsOf, "the newest reports as of this `date` or UTC second")
	d := &dateFlags{}
	d.defineKnownAt(f, q)
	return d
}

// reportTypeFlags defines -report-types and its alias.
func reportTypeFlags(f *pflag.FlagSet, dst *[]string) {
	listVar(f, dst, "report-types", "only these report `types`, comma separated")
	listVar(f, dst, "report-type", "alias of -report-types: only these report `types`")
}

func topPerFlags(f *pflag.FlagSet, q *protocol.Screen) {
	f.IntVar(&q.TopPer.Limit, "top-per", 0, "keep only the first `number` of subjects in each group; -by defines the groups")
	f.StringVar(&q.TopPer.By, "by", "", "the `grouping` for -top-per: tag(\"KIND\"), category or status")
}

// splitExpressions splits at commas that stand outside of brackets, texts and quoted names.
func splitExpressions(text string) []string {
	var items []string
	depth, quote, from := 0, rune(0), 0
	add := func(to int) {
		if item := strings.TrimSpace(text[from:to]); item != "" {
			items = append(items, item)
		}
		from = to + 1
	}
	for i, c := range text {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '`' || c == '\'' && opensText(text[from:i]):
			quote = c
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == ',' && depth == 0:
			add(i)
		}
	}
	if from < len(text) {
		add(len(text))
	}
	return items
}

// opensText reports whether a single quote after the start of an item begins a text. In a column
// that is only a name, such as owners' equity, it does not.
func opensText(before string) bool { return strings.ContainsAny(before, "=(") }

// screenGrid returns the answer to a screen as a grid.
func screenGrid(r *protocol.ScreenResult, grouped bool) *grid {
	g := &grid{columns: []string{"subject", "name"}, frame: dataframe.OfBriefScreen(r, grouped), notices: r.Notices, renamed: r.Renamed}
	if grouped {
		g.columns = append(g.columns, "group")
	}
	for i := range r.Columns {
		g.columns = append(g.columns, r.Columns[i].Name)
	}
	for i := range r.Rows {
		row := []cell{textCell(r.Rows[i].Subject), textCell(r.Rows[i].Name)}
		if grouped {
			row = append(row, textCell(r.Rows[i].Group))
		}
		for c := range r.Columns {
			row = append(row, screenCell(&r.Columns[c], i))
		}
		g.rows = append(g.rows, row)
	}
	return g
}

func screenCell(c *protocol.ScreenValues, row int) cell {
	switch c.Type {
	case protocol.ValueText:
		return cell{text: c.Texts[row], none: c.Texts[row] == ""}
	case protocol.ValueSet:
		return cell{text: strings.Join(c.Sets[row].Texts, ";"), none: len(c.Sets[row].Texts) == 0}
	}
	v := c.Numbers[row]
	switch {
	case v != v:
		return cell{none: true}
	case c.Type == protocol.ValueDate:
		return textCell(string(protocol.AppendDay(nil, int64(v)*protocol.SecondsPerDay)))
	case c.Type == protocol.ValueCondition:
		return cell{text: fmt.Sprint(v != 0), number: true}
	}
	return numberCell(v)
}
