package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var catalogSaveText = command.Text{
	Name: "save", Args: "NAME [CONDITION] [flags]", Short: "save a screen under a name",
	Long: "Stores a screen in the catalog, or replaces the one of that name whole. It takes the flags of screen. Run it with -saved NAME,\n" +
		"which may be combined with -at, -every, -known-at, -offset, -limit, -sort, -topic, -subjects and -params.",
	FlagGroups: queryGroups,
	Examples: `
  kamaitachi catalog save growing 'yoy(operating_revenue) > 20%' -columns revenue_ttm -sort revenue_ttm -limit 50
  kamaitachi screen -saved growing -at 2016-09-30 -limit 5
`}

var catalogShowText = command.Text{
	Name: "show", Args: "NAME [flags]", Short: "show a saved screen",
	Examples: `
  kamaitachi catalog show fast_growth
`}

// savedFlag defines -saved.
func savedFlag(f *pflag.FlagSet, q *protocol.Screen) {
	f.StringVar(&q.Saved, "saved", "", "run the saved screen of this `name`; flags may override its dates, page, sort, universe and parameters")
}

// overrideSavedPage lets only the flags that were given override the page of a saved screen.
func overrideSavedPage(f *pflag.FlagSet, q *protocol.Screen) {
	if q.Saved != "" && f.Changed("offset") {
		q.Offset = cmp.Or(q.Offset, protocol.All) // 0 would leave the saved offset
	}
}

// resolveSaved fills in the saved screen that a request names, if it names one: the output and the
// paging depend on its fields.
func (l *link) resolveSaved(ctx context.Context, f *pflag.FlagSet, q protocol.Screening) error {
	if q.Question().Saved == "" {
		return nil
	}
	overrideSavedPage(f, q.Question())
	c, done, err := l.connect(ctx)
	if err != nil {
		return err
	}
	defer done()
	return c.ResolveSaved(ctx, q)
}

// saveFlags defines the flags of `kamaitachi catalog save`.
func saveFlags(f *pflag.FlagSet, l link) command.Run {
	l.flags(f)
	title := f.String("title", "", "`title` of the screen")
	var q protocol.Backtest
	dates := screenFlags(f, &q.Screen)
	return func(ctx context.Context, args []string) error {
		if len(args) == 0 {
			return usageError("a name is required")
		}
		if len(args) > 1 {
			q.Where = args[1]
		} else if strings.ContainsAny(args[0], "<>=(") {
			return usageError("%.80q looks like a condition; the name comes first", args[0])
		}
		// A relative -known-at stays relative, to follow a date that overrides the saved one.
		if err := (&dateFlags{at: dates.at, every: dates.every}).resolve(&q); err != nil {
			return err
		}
		s := protocol.SavedScreen{Name: args[0], Title: *title, Dates: q.Dates, Known: dates.known, Lag: dates.lag, Screen: q.Screen}
		s.Screen.Table = ""
		screenoption.SpellKnowledge(&s)
		did := "saved"
		err := l.changeCatalog(ctx, func(tables []*protocol.Table) (change []protocol.Table, err error) {
			at, err := destination.FindTable(tables, cmp.Or(q.Table, "1"))
			if err != nil {
				return nil, err
			}
			if old, _, err := protocol.FindSaved(tables, s.Name); err == nil {
				if did = "replaced"; old != tables[at] {
					change = append(change, protocol.Table{Name: old.Name, Screens: []protocol.SavedScreen{{Name: s.Name, Delete: true}}})
				}
			}
			return append(change, protocol.Table{Name: tables[at].Name, Screens: []protocol.SavedScreen{s}}), nil
		})
		if err == nil {
			fmt.Fprintf(l.Out, "%s the screen %s\n", did, s.Name)
		}
		return atExpression(err, &q.Screen)
	}
}

// askScreens is `kamaitachi catalog screens`.
func askScreens(*pflag.FlagSet, *asked) asker {
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		var catalog protocol.Catalog
		err := c.Catalog(ctx, &catalog)
		g := &grid{columns: []string{"name", "table", "title", "where", "sort"}}
		for _, t := range catalog.Tables {
			for i := range t.Screens {
				s := &t.Screens[i]
				g.rows = append(g.rows, textCells(s.Name, t.Name, s.Title, s.Screen.Where, screenoption.SortText(s.Screen.Sort...)))
			}
		}
		return g, err
	}
}

// showFlags defines the flags of `kamaitachi catalog show`.
func showFlags(f *pflag.FlagSet, l link) command.Run {
	ask := analysisFlags(f, &l, nil)
	return func(ctx context.Context, args []string) error {
		if len(args) == 0 {
			return usageError("the name of a saved screen is required")
		}
		_, err := ask(ctx, nil, func(ctx context.Context, c *client.Client, _ string) (*grid, error) {
			var catalog protocol.Catalog
			if err := c.Catalog(ctx, &catalog); err != nil {
				return nil, err
			}
			t, s, err := protocol.FindSaved(catalog.Tables, args[0])
			if err != nil {
				return nil, err
			}
			return savedGrid(t, s), nil
		})
		return err
	}
}

// savedGrid returns the fields that a saved screen has, as the flags of `catalog save` give them.
func savedGrid(t *protocol.Table, s *protocol.SavedScreen) *grid {
	q := &s.Screen
	selection := ""
	if by := q.Selection; by != (protocol.Selection{}) {
		selection = fmt.Sprintf("topic %q, tag %q, keyword %q, exact %t, subject %q", by.Topic, by.Kind, by.Keyword, by.Match == protocol.MatchExact, by.Subject)
	}
	number := func(n int) string { return strings.TrimPrefix(strconv.Itoa(n), "0") }
	g := &grid{columns: []string{"field", "value"}}
	fields := [][2]string{{"name", s.Name}, {"title", s.Title}, {"table", t.Name}, {"where", q.Where}, {"topic", q.Topic},
		{"subjects", strings.Join(q.Subjects, ",")}, {"selection", selection}}
	for _, o := range screenoption.All {
		fields = append(fields, [2]string{o.Flag(), o.Text(q)})
	}
	for _, field := range slices.Concat(fields, [][2]string{{"universe-now", strings.TrimPrefix(strconv.FormatBool(q.Today), "false")},
		{"columns", screenoption.ColumnsText(q.Columns...)}, {"sort", screenoption.SortText(q.Sort...)},
		{"top-per", number(q.TopPer.Limit)}, {"by", q.TopPer.By},
		{"at", screenoption.At{SavedScreen: s}.String()}, {"known-at", screenoption.KnownAt{SavedScreen: s}.String()},
		{"offset", number(q.Offset)}, {"limit", number(q.Limit)}}) {
		if field[1] != "" {
			g.rows = append(g.rows, textCells(field[:]...))
		}
	}
	return g
}
