package derived

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// changedIn returns the subjects whose values a write may have changed in a view.
func (v *viewFormulas) changedIn(c *Change) []uint32 {
	changed := slices.Clone(c.Touched)
	for _, slot := range v.reads {
		changed = append(changed, c.Written[slot]...)
	}
	slices.Sort(changed)
	return slices.Compact(changed)
}

// changedSince is changedIn for all writes between two roots with the catalog of the view.
func (v *viewFormulas) changedSince(from, to *Root) []uint32 {
	if from.Draft() == to.Draft() {
		return nil
	}
	c := Change{Touched: model.RedatedSince(&from.Root, &to.Root), Written: map[int][]uint32{}}
	for _, slot := range v.reads {
		c.Written[slot] = model.ChangedSince(&from.Root, &to.Root, slot)
	}
	return v.changedIn(&c)
}

// countRewritten returns how many of the changed subjects have had more than ticks.
func (v *viewFormulas) countRewritten(from, to *Root, changed []uint32) (count int) {
	for _, n := range changed {
		if slices.ContainsFunc(v.reads, func(slot int) bool { return to.Table(slot).Summary(n).History > from.Applied() }) {
			count++
		}
	}
	return count
}

// othersChanged reports whether of() may read other values at a later root, so that more
// than the changed subjects differ. These are in ascending order.
func (v *viewFormulas) othersChanged(from, to *Root, changed []uint32) bool {
	if !v.inputs.HasOthers() {
		return false
	}
	return from.SubjectsVersion() != to.SubjectsVersion() || v.inputs.MayRead(&to.Root, func(n uint32) bool {
		_, found := slices.BinarySearch(changed, n)
		return found
	})
}

// agesChanged reports whether other reports may be overdue at a later root, so that more than the
// changed subjects differ.
func (a *AsOfView) agesChanged(from, to *Root, reader *series.Reader) bool {
	if len(a.formulas.inputs.Ages) == 0 {
		return false
	}
	return slices.ContainsFunc(a.formulas.reads, func(slot int) bool {
		var types series.TypeChoice
		if slot == a.key.slot {
			types = a.key.typeChoice()
		}
		return a.key.moment.MovesNewestDay(&from.Root, &to.Root, reader, slot, types)
	})
}

// maxAdvanceCost bounds what a write computes for one view, in the unit of screen_cost.
const maxAdvanceCost = 20_000_000

// maxIdleTicks is how many ticks of all subjects a view follows while no query uses it. They cost
// about what lists lose until a dropped view is back, during which they hold up the event loops.
const maxIdleTicks = 3

// advanceFormulas returns a formula view at a later root, at which only the changed subjects may
// differ. It returns nil if the view must be built again, or is not worth keeping up to date. Its
// indexes and rank columns are left to the caller.
func (m *Manager) advanceFormulas(a *AsOfView, from, to *Root, changed []uint32, reader *series.Reader) *AsOfView {
	if len(changed) == 0 {
		return a
	}
	next := *a
	next.idle += len(changed)
	if a.use.take(markForApply) {
		next.unasked, next.idle = 0, 0
	}
	next.unasked += a.formulas.countRewritten(from, to, changed)
	subjects := to.Table(a.key.slot).SeriesCount()
	limit := maxUnaskedChanges(subjects)
	if a.key.across || a.formulas.othersChanged(from, to, changed) || next.unasked > limit || next.idle > max(limit, maxIdleTicks*subjects) {
		return nil
	}
	if to.FormulaCost(a.key.slot, a.formulas.columns, len(changed), 0) > maxAdvanceCost {
		return nil
	}
	memoryOnly := reader.MemoryOnly
	reader.MemoryOnly = true // the store does not have the write yet
	defer func() {
		reader.MemoryOnly = memoryOnly
		reader.Reset() // an error drops only this view
	}()
	if a.agesChanged(from, to, reader) {
		return nil
	}
	t, filter := model.NewTableBuilder(a.Table, m.shapes), next.key.filter()
	for _, n := range changed {
		s, err := to.OpenSeries(reader, a.key.slot, n)
		if err != nil {
			return nil
		}
		at := -1
		if s.Exists() {
			at = s.Newest(&filter, a.key.limits.From, a.key.limits.To)
		}
		if at >= 0 || a.Table.Latest(n).Exists() {
			t.Project(n, s, at)
		}
		s.Release()
	}
	if m.fillFormulas(context.Background(), t, to, next.key.evaluation(a.formulas.columns), changed, reader) != nil {
		return nil
	}
	next.Table = t.Table()
	return &next
}

// formulas advances a formula view and its sorted indexes.
func (d *derivedEdit) formulas(m *Manager, p *AsOfView) *AsOfView {
	if p.formulas.catalog != d.next.Catalog() || slices.ContainsFunc(p.formulas.reads, func(slot int) bool { return d.Stale[slot] }) {
		return nil
	}
	changed := p.formulas.changedIn(d.Change)
	next := m.advanceFormulas(p, d.base, d.next, changed, d.reader)
	if next == nil || next == p {
		return next
	}
	next.ranks = m.rebuildRanks(p, TableRef{d.next, p.key.slot, next.Table}, changed)
	if p.indexes.len() == 0 {
		return next
	}
	return d.withIndexes(p, next, changed)
}

// rebuildRanks returns the rank columns of a view, with new ones in place of those in which many
// subjects change. Moving these would take milliseconds, during which no list could use any ranks.
func (m *Manager) rebuildRanks(p *AsOfView, to TableRef, changed []uint32) rankColumns {
	many := max(mostMoved, int(to.Root.SubjectLimit())/changeShare)
	if p.ranks.len() == 0 || len(changed) <= many {
		return p.ranks
	}
	sc := m.sessions.Get().(*Session)
	if to.Root.SubjectLimit() <= pooledRanks {
		defer m.sessions.Put(sc)
	}
	columns := slices.Clone(p.ranks.all())
	for i, c := range columns {
		if countMoves(p.Table, to.Table, c.key.column, changed) > many {
			columns[i] = &rankColumn{key: c.key, ranks: *ranksOf(to, c.key, sc)}
		}
	}
	return newRankColumns(newDerivedSet(columns))
}

// countMoves returns how many of the changed subjects have another sort key in a column.
func countMoves(from, to *model.Table, column int, changed []uint32) (count int) {
	for _, n := range changed {
		was, had := from.Latest(n).Key(column)
		if is, has := to.Latest(n).Key(column); was != is || had != has {
			count++
		}
	}
	return count
}

// hasFormulaRanks reports whether a formula view has a rank column.
func (r *Root) hasFormulaRanks() bool {
	return slices.ContainsFunc(r.asOfViews.all(), func(p *AsOfView) bool { return p.ranks.len() > 0 })
}

// moveFormulaRanks brings the rank columns of formula views up to next.
func (m *Manager) moveFormulaRanks(base, next *Root, c *Change) {
	for _, p := range next.asOfViews.all() {
		if p.ranks.len() == 0 {
			continue
		}
		before := base.asOfViews.find(&p.key)
		kept := keep(p.ranks.all(), func(r *rankColumn) bool { return before.ranks.find(&r.key) == r })
		if len(kept) == 0 {
			continue // all were rebuilt
		}
		for _, n := range p.formulas.changedIn(c) {
			m.moving = moveIn(kept, p.key.slot, n, before.Table.Latest(n), p.Table.Latest(n), m.moving)
		}
	}
	clear(m.moving[:cap(m.moving)])
}

// ofFormulas reports whether what was built is a formula view, or belongs to one.
func (b *builtView) ofFormulas() bool {
	return b.asOf.HasFormulas() || b.asOfKey != nil && b.asOfKey.computed || b.ranks != nil && b.at.Table != b.at.Root.Table(b.at.Slot)
}

// adoptFormulas puts a formula view, or one of its indexes or rank columns, into a root.
func (m *Manager) adoptFormulas(next *Root, of *builtView) {
	if of.at.Root.Catalog() != next.Catalog() {
		return
	}
	if p := of.asOf; p != nil {
		if next.asOfViews.find(&p.key).has(p.formulas.columns) {
			return
		}
		reader := m.pager.NewReader()
		if p = m.advanceFormulas(p, of.at.Root, next, p.formulas.changedSince(of.at.Root, next), &reader); p != nil {
			next.asOfViews = next.asOfViews.put(p)
		}
		return
	}
	views := of.at.Root.asOfViews.all()
	i := slices.IndexFunc(views, func(p *AsOfView) bool { return p.Table == of.at.Table })
	if i < 0 {
		return // the query has built the view too
	}
	in := next.asOfViews.find(&views[i].key)
	if in == nil || in.formulas != views[i].formulas {
		return // dropped or replaced
	}
	with, changed := *in, in.formulas.changedSince(of.at.Root, next)
	if r := of.ranks; r != nil {
		for _, n := range changed {
			moveIn([]*rankColumn{r}, r.key.slot, n, of.at.Table.Latest(n), in.Table.Latest(n), nil)
		}
		with.ranks = in.ranks.put(r)
	} else if o := of.index.advance(of.at, TableRef{next, in.key.slot, in.Table}, changed); o != nil {
		with.indexes = in.indexes.put(o)
	}
	next.asOfViews = next.asOfViews.put(&with)
}
