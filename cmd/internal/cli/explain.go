package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// explainCommand is `kamaitachi explain`.
func explainCommand(l link) *cobra.Command {
	return command.New(explainText, 2, func(f *pflag.FlagSet) command.Run {
		var q protocol.Explain
		ask := analysisFlags(f, &l, &q.Screen)
		universeFlags(f, &q.Screen)
		dates := momentFlags(f, &q.Screen)
		topPerFlags(f, &q.Screen)
		savedFlag(f, &q.Screen)
		filterFlag(f, &q.Screen)
		return func(ctx context.Context, args []string) error {
			if len(args) == 0 {
				return usageError("a subject key is required")
			}
			if q.Subject = args[0]; len(args) > 1 {
				q.Where = args[1]
			}
			if err := dates.resolveKnownAt(&q.Screen); err != nil {
				return err
			}
			if q.Saved != "" && dates.known == protocol.KnownLatest { // The saved screen may have a date.
				q.KnownAt = protocol.At(protocol.MaxTime)
			}
			if err := l.resolveSaved(ctx, f, &q); err != nil {
				return err
			}
			var e protocol.Explanation
			format, err := ask(ctx, q.Subjects, func(ctx context.Context, c *client.Client, format string) (*grid, error) {
				if err := convertBounds(ctx, c, &q, boundsOf(f)); err != nil {
					return nil, err
				}
				err := c.Explain(ctx, &q, &e)
				return explanationGrid(&e, format == "table"), err
			})
			if err == nil && format == "table" {
				fmt.Fprintln(l.Err, verdict(&e))
			}
			return l.withOtherTables(ctx, atExpression(err, &q.Screen), q.Table)
		}
	})
}

// groupsCommand is `kamaitachi groups`.
func groupsCommand(l link) *cobra.Command {
	return command.New(groupsText, 1, func(f *pflag.FlagSet) command.Run {
		q := protocol.Groups{Screen: protocol.Screen{Notices: true}}
		ask := analysisFlags(f, &l, &q.Screen)
		universeFlags(f, &q.Screen)
		dates := &dateFlags{}
		dates.defineDates(f)
		dates.defineKnownAt(f, &q.Screen)
		f.StringVar(&q.By, "by", "", "group by this `expression`, such as tag(\"KIND\"), category or ntile(pe, 5)")
		f.IntVar(&q.Offset, "offset", 0, "groups to skip")
		f.IntVar(&q.Limit, "limit", 0, "groups; -1 = all (default 10, but all in other formats than table)")
		return func(ctx context.Context, args []string) error {
			if len(args) > 0 {
				q.Where = args[0]
			}
			if err := dates.resolveGroups(&q); err != nil {
				return err
			}
			var g *protocol.GroupList
			format, err := ask(ctx, q.Subjects, func(ctx context.Context, c *client.Client, format string) (_ *grid, err error) {
				spellLimit(&q.Limit, 0, format)
				if len(q.Dates) > 0 {
					if g, err = fetchGroupDates(ctx, c, q); err != nil {
						return nil, err
					}
					return groupDatesGrid(&q, g), nil
				}
				if g, err = fetchGroups(ctx, c, q); err != nil {
					return nil, err
				}
				return groupsGrid(g), nil
			})
			if err == nil && format == "table" && len(q.Dates) == 0 {
				fmt.Fprintf(l.Err, "%d of %d subjects satisfy the condition, %d without a group; %d of %d groups are shown%s\n",
					g.Total, g.Universe, g.Ungrouped, len(g.Names), g.Groups, leftOutNote(g.LeftOut))
			} else if err == nil && format == "table" {
				printMostLeftOut(l.Err, q.Dates, func(date int) int { return g.Dates[date].LeftOut })
			}
			q.TopPer.By = q.By // where atExpression looks for a grouping
			return l.withOtherTables(ctx, atExpression(err, &q.Screen), q.Table)
		}
	})
}

// analysisFlags defines the flags of commands that ask one question of a node. The returned
// function asks it, prints the answer and returns the format in which it did. q is the screen
// whose values it shows, or nil.
func analysisFlags(f *pflag.FlagSet, l *link, q *protocol.Screen) func(ctx context.Context, subjects []string,
	ask func(ctx context.Context, c *client.Client, format string) (*grid, error)) (format string, err error) {
	l.flags(f)
	format := l.outputFlag(f)
	if q != nil {
		l.numbersFlag(f)
	}
	timeout := f.Duration("timeout", time.Minute, "stop waiting after this `time`")
	return func(ctx context.Context, subjects []string, ask func(context.Context, *client.Client, string) (*grid, error)) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, *timeout)
		defer cancel()
		a := asked{screen: q}
		return *format, a.run(ctx, l, *format, func(ctx context.Context, c *client.Client) (*grid, error) {
			g, err := ask(ctx, c, *format)
			if err == nil {
				err = warnOfUnknown(ctx, c, "query", unnoticedKeys(ctx, c, subjects, g.notices), l.Err)
			}
			return g, err
		})
	}
}

// verdict says in a line whether a subject satisfies the condition.
func verdict(e *protocol.Explanation) string {
	switch {
	case e.ExcludedBy == protocol.ExcludedByFresh:
		return e.Subject.Subject + " is left out because its current report is too old, or it is delisted; -fresh none keeps it"
	case e.ExcludedBy == protocol.ExcludedByAmong:
		return e.Subject.Subject + " is left out by -among, because of the parts marked as failed"
	case !e.Member:
		return e.Subject.Subject + " does not belong to the universe"
	case !e.Reported:
		return e.Subject.Subject + " has no report at that time"
	case e.Passes:
		return e.Subject.Subject + " satisfies the condition"
	}
	return e.Subject.Subject + " does not satisfy the condition, because of the parts marked as failed"
}

// explanationGrid returns an explanation as a grid. A table indents what is inside other parts; the
// other formats have the depth.
func explanationGrid(e *protocol.Explanation, indent bool) *grid {
	g := &grid{columns: []string{"in", "expression", "value", "failed", "report_date", "declare_date"},
		frame: dataframe.OfExplanation(e)}
	if !indent {
		g.columns = append(g.columns, "depth")
	}
	for i := range e.Parts {
		p := &e.Parts[i]
		text := p.Value.Name
		if indent {
			text = strings.Repeat("  ", p.Depth) + text
		}
		failed := cell{none: true}
		if p.Failed {
			failed = cell{text: "true", number: true}
		}
		row := []cell{textCell(p.In), textCell(text), screenCell(&p.Value, 0), failed, dayCell(p.ReportDate), dayCell(p.DeclareDate)}
		if !indent {
			row = append(row, intCell(int64(p.Depth)))
		}
		g.rows, g.expressions = append(g.rows, row), append(g.expressions, p.Value.Name)
	}
	return g
}

func dayCell(at protocol.Instant) cell {
	if !at.Given {
		return cell{none: true}
	}
	return textCell(string(protocol.AppendDay(nil, at.Seconds)))
}

func groupsGrid(l *protocol.GroupList) *grid {
	g := &grid{columns: []string{"group"}, frame: dataframe.OfGroups(l), notices: l.Notices}
	for i := range l.Columns {
		g.columns = append(g.columns, l.Columns[i].Name)
	}
	for i, name := range l.Names {
		row := []cell{textCell(name)}
		for c := range l.Columns {
			row = append(row, screenCell(&l.Columns[c], i))
		}
		g.rows = append(g.rows, row)
	}
	return g
}
