package model

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// SplitsOf divides the setting Splits of a table into a table reference and an indicator.
func SplitsOf(setting string) (table, indicator string, ok bool) { return strings.Cut(setting, ".") }

// Splits returns the table and the column that hold the split ratios for a table, if it names any.
func (c *Catalog) Splits(slot int) (table, column int, ok bool) {
	ref, indicator, ok := SplitsOf(c.tables[slot].Splits)
	if !ok {
		return 0, 0, false
	}
	if table, ok = c.Find(ref); !ok {
		return 0, 0, false
	}
	column, ok = c.columns[table].Column(indicator)
	return table, column, ok
}

// defaultTypes are the default report types of a catalog's tables, as dictionary numbers.
type defaultTypes struct {
	of     *Catalog
	bySlot [][]uint32 // ends with the last table that has any
}

// finishDefaultTypes numbers the default report types if the catalog has changed. A type gets its
// number before any report has it, so the numbers hold as long as the catalog does.
func (b *Builder) finishDefaultTypes() {
	c := b.next.catalog
	if b.next.defaults.of == c {
		return
	}
	d := defaultTypes{of: c}
	for slot, t := range c.tables {
		for _, name := range t.ReportTypes {
			for len(d.bySlot) <= slot {
				d.bySlot = append(d.bySlot, nil)
			}
			d.bySlot[slot] = append(d.bySlot[slot], b.next.dictionaries.Types.Intern(name))
		}
	}
	b.next.defaults = d
}

// DefaultTypes gives a choice that names no report types those of the table, if it has any
// (docs/internals/spec/semantics.md, rule 28).
func (r *Root) DefaultTypes(slot int, t *series.TypeChoice) {
	if all := r.defaults.bySlot; slot < len(all) && all[slot] != nil && t.Types == nil && !t.NoTypes {
		t.Types, t.Ranked = all[slot], true
	}
}

// FollowsSplits reports whether an indicator is adjusted by its table's split ratios, if there are
// any.
func (c *Catalog) FollowsSplits(slot, column int) bool {
	in := &c.tables[slot].Indicators[column]
	return in.PerShare || in.Shares
}
