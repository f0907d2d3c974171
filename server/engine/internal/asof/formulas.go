package asof

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Evaluation is some formulas of a table, and the moment at which they are computed. The table is
// the moment's own.
type Evaluation struct {
	Moment  Moment
	Columns []int
	// Types selects the reports of the table.
	Types series.TypeChoice
}

// For returns the moment at which a query reads a formula of the table in a slot. That table
// becomes the moment's own.
func (m *Moment) For(slot int) Moment {
	next := *m
	next.own, next.ownKnown = slot, m.knownIn(slot)
	next.storedOwn = m.storedOwn && slot == m.own
	return next
}

// ForFormulas returns the moment without the rules that cannot change the values of some formulas
// of its own table. These values then stay cached from day to day, and are shared by screens,
// rankings and histories.
func (m *Moment) ForFormulas(rt *model.Root, columns []int) Moment {
	next, c := *m, rt.Catalog()
	if _, dated := c.Traits(m.own, columns); m.IsPresent() && !dated && !rt.ZonedAttributes() {
		next.day = 0
	}
	// Other shards may have reports of the future.
	if !rt.FormulasPartial(m.own, columns) && !formulasReadFuture(rt, m.own, columns, m.until) {
		next.until = noLimit
	}
	if m.shares.Given && !c.AdjustsAny(m.own, columns) {
		next.shares = ShareBasis{}
	}
	return next
}

// ReadsFuture reports whether some formulas of a table read a table with reports that are dated too
// far after the time now to be visible. Their values can then change without a write.
func ReadsFuture(rt *model.Root, slot int, columns []int, now int64) bool {
	return formulasReadFuture(rt, slot, columns, endOfTomorrow(now))
}

// formulasReadFuture reports whether the limit Moment.until may hide a report from some formulas.
func formulasReadFuture(rt *model.Root, slot int, columns []int, until int64) bool {
	hides := func(table int) bool { return hidesFuture(rt, table, until) }
	return slices.ContainsFunc(columns, func(column int) bool {
		return slices.ContainsFunc(rt.Catalog().Formula(slot, column).Reads, hides)
	})
}
