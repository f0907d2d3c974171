package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var catalogDefineText = command.Text{
	Name: "define", Args: "[flags] 'NAME = EXPRESSION' ...", Short: "define formulas, which queries use like indicators",
	Long: "Stores named expressions in the catalog (docs/guides/formulas.md). Defining a name again replaces its expression, and keeps the " +
		"title,\nunit, format, topic and fresh that are not given. All definitions take effect together, or none does.",
	Examples: `
  kamaitachi catalog define -table finance 'leverage = assets / equity' -title 'assets to equity' -format 0.0
  kamaitachi catalog define 'size = pct(revenue_ttm)' -topic us_listed -format 0%
  # These need a table of prices:
  kamaitachi catalog define -table finance 'pe = px.close / ttm(eps_diluted)' -title 'price to earnings' -format 0.0
  kamaitachi catalog define -table px 'market = mean(close / ago(close, 1d) - 1)' -fresh 0d
`}

var catalogDeleteText = command.Text{
	Name: "delete", Args: "[flags]", Short: "delete formulas and saved screens",
	Long: "Deletes formulas and saved screens, all or none. What a remaining formula or screen needs cannot be deleted.",
	Examples: `
  kamaitachi catalog delete -table finance -formula current_ratio -screen cash_generators
`}

// fieldsText returns the texts of an indicator or a formula that are not empty, each after a comma.
func fieldsText(fields []schema.Field) (text string) {
	layouts := map[string]string{"title": ", %s %q", "unit": ", %s %q", "format": ", %s %q", "topic": ", %s %s", "fresh": ", %s %s"}
	for _, f := range fields {
		if layouts[f.Key] != "" && f.Text() != "" {
			text += fmt.Sprintf(layouts[f.Key], f.Key, f.Text())
		}
	}
	return text
}

// changeCatalog sends the write that plan makes of the current tables.
func (l *link) changeCatalog(ctx context.Context, plan func(tables []*protocol.Table) ([]protocol.Table, error)) error {
	c, done, err := l.connect(ctx)
	if err != nil {
		return err
	}
	defer done()
	r := &destination.Remote{Client: c}
	tables, err := r.Tables(ctx)
	if err != nil {
		return err
	}
	change, err := plan(tables)
	if err != nil {
		return err
	}
	return r.PutTables(ctx, &protocol.PutTables{Tables: change})
}

// defineFlags defines the flags of `kamaitachi catalog define`.
func defineFlags(f *pflag.FlagSet, l link) command.Run {
	l.flags(f)
	table := f.String("table", "1", "`table` by name or number")
	given := newFieldFlags(f, "formulas")
	topic := f.String("topic", "", "`topic` whose subjects are the universe of functions such as pct and median; \"\" = all subjects")
	return func(ctx context.Context, args []string) error {
		formulas, err := parseFormulas(args)
		if err != nil {
			return err
		}
		if f.Changed("topic") {
			given["topic"] = *topic
		}
		var report []string
		err = l.changeCatalog(ctx, func(tables []*protocol.Table) ([]protocol.Table, error) {
			at, err := destination.FindTable(tables, *table)
			if err != nil {
				return nil, err
			}
			for i := range formulas {
				own, did := &formulas[i], "defined"
				if old := tables[at].Formula(own.ID); old != nil {
					kept := *old
					kept.Expression = own.Expression
					*own, did = kept, "redefined"
				}
				given.applyToFormula(own, l.Err)
				report = append(report, fmt.Sprintf("%s %s.%s", did, tables[at].Name, formulaText(own)))
			}
			return []protocol.Table{{Name: tables[at].Name, Formulas: formulas}}, nil
		})
		if err == nil {
			fmt.Fprintln(l.Out, strings.Join(report, "\n"))
		}
		return err
	}
}

// formulaText returns a formula with its texts, on one line.
func formulaText(f *protocol.Formula) string {
	return f.ID + " = " + termtext.Escape(f.Expression) + fieldsText(schema.FormulaFields(f))
}

// parseFormulas parses arguments of the form NAME = EXPRESSION.
func parseFormulas(args []string) (formulas []protocol.Formula, err error) {
	if len(args) == 0 {
		return nil, usageError("specify a formula: 'NAME = EXPRESSION'")
	}
	for _, arg := range args {
		c := screenoption.Column(arg)
		if c.As == "" || c.Of == "" || strings.HasPrefix(c.Of, "=") {
			return nil, usageError("%.80q: expected NAME = EXPRESSION as one quoted argument, such as 'margin = net_profit / revenue'", arg)
		}
		if slices.ContainsFunc(formulas, func(f protocol.Formula) bool { return f.ID == c.As }) {
			return nil, usageError("%s is defined twice", c.As)
		}
		formulas = append(formulas, protocol.Formula{ID: c.As, Expression: c.Of})
	}
	return formulas, nil
}

// undefineFlags defines the flags of `kamaitachi catalog delete`.
func undefineFlags(f *pflag.FlagSet, l link) command.Run {
	l.flags(f)
	table := f.String("table", "1", "`table` of the formulas, by name or number")
	var formulas, screens []string
	listVar(f, &formulas, "formula", "`names` of formulas, comma separated")
	listVar(f, &screens, "screen", "`names` of saved screens, comma separated")
	return func(ctx context.Context, _ []string) error {
		if len(formulas)+len(screens) == 0 {
			return usageError("specify -formula or -screen; kamaitachi delete deletes reports, indicators and tables")
		}
		var report []string
		err := l.changeCatalog(ctx, func(tables []*protocol.Table) (change []protocol.Table, err error) {
			for _, name := range screens {
				t, _, err := protocol.FindSaved(tables, name)
				if err != nil {
					return nil, err
				}
				change = append(change, protocol.Table{Name: t.Name, Screens: []protocol.SavedScreen{{Name: name, Delete: true}}})
				report = append(report, "deleted the saved screen "+name)
			}
			for _, id := range formulas {
				at, err := destination.FindTable(tables, *table)
				if err != nil {
					return nil, err
				}
				change = append(change, protocol.Table{Name: tables[at].Name, Formulas: []protocol.Formula{{ID: id, Delete: true}}})
				if old := tables[at].Formula(id); old != nil { // the node rejects another name
					report = append(report, "deleted "+tables[at].Name+"."+formulaText(old))
				}
			}
			return change, nil
		})
		if err == nil {
			fmt.Fprintln(l.Out, strings.Join(report, "\n"))
		}
		return err
	}
}

// askFormulas is `kamaitachi catalog formulas`.
func askFormulas(*pflag.FlagSet, *asked) asker {
	return func(ctx context.Context, c *client.Client) (*grid, error) {
		var catalog protocol.Catalog
		err := c.Catalog(ctx, &catalog)
		g := &grid{columns: []string{"table", "id", "expression", "title", "unit", "format", "topic"}}
		if slices.ContainsFunc(catalog.Tables, hasFreshFormula) {
			g.columns = append(g.columns, "fresh")
		}
		for _, t := range catalog.Tables {
			for _, f := range t.Formulas {
				g.rows = append(g.rows, textCells(t.Name, f.ID, f.Expression, f.Title, f.Unit, f.Format, f.Topic, f.Fresh)[:len(g.columns)])
			}
		}
		return g, err
	}
}

func hasFreshFormula(t *protocol.Table) bool {
	return slices.ContainsFunc(t.Formulas, func(f protocol.Formula) bool { return f.Fresh != "" })
}

func textCells(texts ...string) (row []cell) {
	for _, text := range texts {
		row = append(row, textCell(text))
	}
	return row
}
