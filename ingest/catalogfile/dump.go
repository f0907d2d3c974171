package catalogfile

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Dump writes a catalog as a file that Read accepts.
func Dump(w io.Writer, catalog []*protocol.Table) error {
	root, exact := mapping(nil, 0), literal(true)
	exact.LineComment = "omitted settings of these tables and indicators are reset to their defaults"
	add(root, "exact", exact)
	return encode(w, root, canonical(catalog))
}

// WriteDefinitions writes tables as a file that leaves all else unchanged, below the lines of a
// comment. Formulas keep their order.
func WriteDefinitions(w io.Writer, comment []string, definitions []*protocol.Table) error {
	for _, line := range comment {
		printable := strings.Map(func(r rune) rune {
			if !unicode.IsPrint(r) { // YAML has more line breaks than \n
				return unicode.ReplacementChar
			}
			return r
		}, line)
		if _, err := fmt.Fprintln(w, strings.TrimSpace("# "+printable)); err != nil {
			return err
		}
	}
	return encode(w, mapping(nil, 0), definitions)
}

// encode writes a file with the keys of root, and then the tables.
func encode(w io.Writer, root *yaml.Node, tables []*protocol.Table) error {
	byName := mapping(nil, 0)
	for _, t := range tables {
		add(byName, t.Name, tableNode(t))
	}
	add(root, "tables", byName)
	encoder := yaml.NewEncoder(w)
	encoder.SetIndent(2)
	return cmp.Or(encoder.Encode(root), encoder.Close())
}

// canonical returns copies of the tables that do not depend on the order of their creation.
// Indicators keep their order, because writes without ids depend on it.
func canonical(catalog []*protocol.Table) []*protocol.Table {
	tables := byname.Portable(catalog)
	slices.SortFunc(tables, func(a, b *protocol.Table) int { return cmp.Compare(a.Name, b.Name) })
	for _, t := range tables {
		if t.DefaultReportType == protocol.DefaultReportType {
			t.DefaultReportType = ""
		}
		slices.SortFunc(t.Formulas, func(a, b protocol.Formula) int { return cmp.Compare(a.ID, b.ID) })
		t.Calendars = slices.SortedFunc(slices.Values(t.Calendars), func(a, b protocol.Calendar) int { return cmp.Compare(a.Name, b.Name) })
		slices.SortFunc(t.Screens, func(a, b protocol.SavedScreen) int { return cmp.Compare(a.Name, b.Name) })
	}
	return tables
}

func tableNode(t *protocol.Table) *yaml.Node {
	calendars, indicators, formulas, screens := mapping(nil, 0), mapping(nil, 0), mapping(nil, 0), mapping(nil, 0)
	for i := range t.Calendars {
		add(calendars, t.Calendars[i].Name, mapping(schema.CalendarFields(&t.Calendars[i]), 0))
	}
	for in := range destination.Indicators(t) {
		add(indicators, in.ID, mapping(indicatorFields(in), yaml.FlowStyle))
	}
	for _, f := range t.Formulas {
		if f == (protocol.Formula{ID: f.ID, Expression: f.Expression}) {
			add(formulas, f.ID, text(f.Expression))
		} else {
			add(formulas, f.ID, mapping(schema.FormulaFields(&f), 0))
		}
	}
	for i := range t.Screens {
		add(screens, t.Screens[i].Name, mapping(screenoption.SavedFields(&t.Screens[i]), 0))
	}
	n := mapping(tableFields(t), 0)
	add(n, "calendars", unlessEmpty(calendars))
	add(n, "indicators", unlessEmpty(indicators))
	add(n, "formulas", unlessEmpty(formulas))
	add(n, "screens", unlessEmpty(screens))
	return n
}
