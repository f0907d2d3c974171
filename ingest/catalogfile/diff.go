package catalogfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// item is a table's settings, a calendar, an indicator, a formula or a saved screen.
type item struct {
	id    itemID
	lines []string // "key: value" for each field; "" if it has its default
}

type itemID struct{ kind, table, name string }

func (i itemID) String() string {
	if i.name == "" {
		return i.kind + " " + i.table
	}
	return i.kind + " " + i.table + "." + i.name
}

func itemsOf(catalog []*protocol.Table) (items []item) {
	for _, t := range canonical(catalog) {
		collect := func(kind, name string, fields []field) {
			lines := make([]string, len(fields))
			for i, f := range fields {
				if n := nodeOf(f.Value); n != nil {
					lines[i] = f.Key + ": " + oneLine(n, false)
				}
			}
			items = append(items, item{itemID{kind, t.Name, name}, lines})
		}
		collect("table", "", tableFields(t))
		for i := range t.Calendars {
			collect("calendar", t.Calendars[i].Name, schema.CalendarFields(&t.Calendars[i]))
		}
		for in := range destination.Indicators(t) {
			collect("indicator", in.ID, indicatorFields(in))
		}
		for _, f := range t.Formulas {
			collect("formula", f.ID, schema.FormulaFields(&f))
		}
		for i := range t.Screens {
			collect("screen", t.Screens[i].Name, screenoption.SavedFields(&t.Screens[i]))
		}
	}
	return items
}

// oneLine returns a value for display. Different values of a field give different texts.
func oneLine(n *yaml.Node, nested bool) string {
	var parts []string
	switch {
	case n.Kind == yaml.SequenceNode:
		for _, child := range n.Content {
			parts = append(parts, oneLine(child, true))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case n.Kind == yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			parts = append(parts, pair[0].Value+": "+oneLine(pair[1], true))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case n.Tag == "!!str" && (nested || n.Style != 0 || strings.HasPrefix(n.Value, `"`)):
		return strconv.Quote(n.Value)
	}
	return n.Value
}

// difference is what distinguishes two catalogs. Its text is empty if they are equal.
type difference struct {
	text                    strings.Builder
	added, changed, removed int
}

func compare(before, after []*protocol.Table) *difference {
	d := &difference{}
	oldItems, unmatched := itemsOf(before), map[itemID][]string{}
	for _, old := range oldItems {
		unmatched[old.id] = old.lines
	}
	for _, it := range itemsOf(after) {
		if old, exists := unmatched[it.id]; !exists {
			d.added++
			d.describe("+", it.id, make([]string, len(it.lines)), it.lines)
		} else if !slices.Equal(old, it.lines) {
			d.changed++
			d.describe("~", it.id, old, it.lines)
		}
		delete(unmatched, it.id)
	}
	for _, old := range oldItems {
		if unmatched[old.id] != nil {
			d.removed++
			d.describe("-", old.id, old.lines, make([]string, len(old.lines)))
		}
	}
	return d
}

func (d *difference) describe(sign string, id itemID, before, after []string) {
	fmt.Fprintln(&d.text, sign, id)
	for i := range before {
		if before[i] != after[i] && before[i] != "" {
			fmt.Fprintln(&d.text, "    -", before[i])
		}
		if before[i] != after[i] && after[i] != "" {
			fmt.Fprintln(&d.text, "    +", after[i])
		}
	}
}

func (d *difference) empty() bool { return d.text.Len() == 0 }
