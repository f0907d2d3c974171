package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/destination"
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
  kamaitachi catalog define 'size = pct(revenue_ttm)' -topic us_listed -fresh 400d -format 0%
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

// displayFlags are -title, -unit and -format.
type displayFlags struct {
	given map[string]string // The names of the flags are the keys of their fields.
}

func (d *displayFlags) define(f *pflag.FlagSet, of string) {
	d.given = map[string]string{}
	for name, usage := range map[string]string{"title": "`title`", "unit": "`unit`", "format": "display `format` (0.00, #,##0, 0.0% or #,##0.0M)"} {
		f.Func(name, usage+" of the "+of+`; "" = none`, func(text string) error {
			d.given[name] = text
			return nil
		})
	}
}

// describe gives an indicator or a formula the texts of the flags that were given.
func (d *displayFlags) describe(fields []schema.Field) {
	for _, f := range fields {
		if text, isGiven := d.given[f.Key]; isGiven {
			_ = f.Parse(text) // These fields accept any text.
		}
	}
}

// addTo completes the write of `catalog set` to a table. Its names may also be those of formulas.
func (d *displayFlags) addTo(change, t *protocol.Table) {
	if len(d.given) == 0 {
		return
	}
	named := change.Indicators
	change.Indicators = nil
	for _, in := range named {
		if f := t.Formula(in.ID); f != nil && in == (protocol.Indicator{ID: in.ID}) {
			change.Formulas = append(change.Formulas, *f)
			d.describe(schema.FormulaFields(&change.Formulas[len(change.Formulas)-1]))
			continue
		}
		d.describe(schema.IndicatorFields(&in))
		change.Indicators = append(change.Indicators, in)
	}
}

// displayText returns those of the texts that are not empty, each after a comma.
func displayText(title, unit, format string) (text string) {
	for _, one := range [][2]string{{"title", title}, {"unit", unit}, {"format", format}} {
		if one[1] != "" {
			text += fmt.Sprintf(", %s %q", one[0], one[1])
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
	topic := f.String("topic", "", "`topic` whose subjects are the universe of functions such as pct and median; \"\" = all subjects")
	var display displayFlags
	display.define(f, "formulas")
	var fresh freshFlag
	fresh.define(f)
	return func(ctx context.Context, args []string) error {
		formulas, err := parseFormulas(args)
		if err != nil {
			return err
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
					own.Title, own.Unit, own.Format, own.Topic, own.Fresh, did = old.Title, old.Unit, old.Format, old.Topic, old.Fresh, "redefined"
				}
				display.describe(schema.FormulaFields(own))
				if f.Changed("topic") {
					own.Topic = *topic
				}
				fresh.apply(own, l.Err)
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
	text := f.ID + " = " + termtext.Escape(f.Expression) + displayText(f.Title, f.Unit, f.Format)
	if f.Topic != "" {
		text += ", topic " + f.Topic
	}
	if f.Fresh != "" {
		text += ", fresh " + f.Fresh
	}
	return text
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

func textCells(texts ...string) (row []cell) {
	for _, text := range texts {
		row = append(row, textCell(text))
	}
	return row
}
