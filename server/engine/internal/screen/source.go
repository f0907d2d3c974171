package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// subjectBlock is one block of a universe: either a chunk, or a list of up to 256 subjects. It
// implements expr.Source. It takes each column from a cache or from the sweep if possible, and
// otherwise lets the pit.Block read the reports.
type subjectBlock struct {
	pit.Block
	universe *universe
	// first is the index of a list block's first subject among all members.
	first int
	// deriving is set if the block is used to compute a derived column.
	deriving bool
	// live is set if that derived column is live; see derivedUse.
	live bool

	// derivation is nil until the block reads a derived column.
	derivation *derivation
	// dates is the buffer that days returns.
	dates []float64
}

// days returns a scratch buffer for the report days of the block.
func (s *subjectBlock) days() []float64 {
	s.dates = buffers.Sized(s.dates, s.Len)
	return s.dates
}

// begin points the block at a chunk of a universe. If chunk is -1, the block is the list of
// subjects in numbers.
func (s *subjectBlock) begin(u *universe, chunk int, numbers []uint32) {
	s.universe = u
	s.Begin(&u.reader, chunk, numbers)
	if s.derivation != nil {
		s.derivation.begun = false
	}
}

func (s *subjectBlock) end() {
	s.End()
	s.derivation.end()
}

// readsDirectly reports whether the block reads a table without the column cache and without the
// sweep; see admissionPolicy.bypassesCache. For a daily table, it charges the budget for the read.
func (s *subjectBlock) readsDirectly(table *pit.Table) bool {
	if s.Chunk < 0 || !s.universe.derived.admission.bypassesCache(table) {
		return false
	}
	if table.Rules().Daily {
		return s.universe.budget.Spend(countBits(&s.Members))
	}
	return s.Indexed(table.Slot)
}

// dropUnreported removes the members that have no visible report in the query's table.
func (s *subjectBlock) dropUnreported() {
	own := s.universe.reader.OwnTable()
	if s.readsDirectly(own) {
		s.KeepReported(own.Slot)
		return
	}
	if s.usesDateCache(own) {
		reported := expr.Present(s.headsAt(own, expr.ReportDate))
		s.Keep(&reported)
		return
	}
	if own.Shown == nil && s.universe.sweeping() {
		s.keepListed(own.Base)
		reported := expr.Present(s.headsOf(own, expr.ReportDate, s.days()))
		s.Keep(&reported)
		return
	}
	if own.Shown != nil && s.Chunk >= 0 {
		s.keepListed(own.Shown)
		return
	}
	s.KeepReported(own.Slot)
}

// keepListed removes the members of a chunk that have no report in a table. It leaves a list block
// unchanged.
func (s *subjectBlock) keepListed(t *model.Table) {
	if s.Chunk < 0 {
		return
	}
	if c := t.Chunk(s.Chunk); c != nil {
		s.Keep(reportedRows(c))
	} else {
		s.Members = expr.Bits{}
	}
}

// Numbers implements expr.Source. It returns a column from the cheapest source that applies: the
// time index, the sweep, a derived column, a view of the chunk, or the series.
func (s *subjectBlock) Numbers(at expr.Place, column int, dst []float64) []float64 {
	if at.Formula {
		return s.formulaNumbers(at.Table, column, dst)
	}
	if at.Flow != expr.AsFiled {
		return s.Block.Numbers(at, column, dst)
	}
	table := s.universe.reader.Table(at.Table)
	_, adjusted := s.universe.reader.SplitsOf(at.Table, column)
	if at.Earlier == 0 && (!adjusted || table.Rules().Daily) && s.readsDirectly(table) {
		if table.Rules().Daily {
			return s.Block.Numbers(at, column, dst)
		}
		if s.IndexedNumbers(table.Slot, column, dst) {
			return s.dropOld(table, dst, at.Within, dst)
		}
	}
	if s.universe.dates.sweep != nil && at.Earlier == 0 && (adjusted || !s.usesDateCache(table)) {
		if values := s.sweptValues(table, column, dst); values != nil {
			return s.dropOld(table, values, at.Within, dst)
		}
	}
	if adjusted {
		return s.adjustedNumbers(at, column, dst)
	}
	switch {
	case at.Earlier != 0:
	case s.usesDateCache(table):
		return s.dropOld(table, s.cachedAt(table, column, dst), at.Within, dst)
	case table.Shown != nil && s.Chunk >= 0:
		values := s.chunkColumn(table.Shown.Chunk(s.Chunk), column, dst)
		if !at.Other {
			return values
		}
		// values may be a shared view, which must not be modified.
		copy(dst, values)
		if c := table.Shown.Chunk(s.Chunk); c != nil {
			keepOnlyRows(reportedRows(c), dst)
		}
		return s.dropOld(table, dst, at.Within, dst)
	case table.Shown == nil && s.Chunk < 0 && s.universe.members.paged && !s.deriving && !at.Other:
		if values := s.cachedAt(table, column, dst); values != nil {
			// Picking the page has probably cached this column, which saves a search in the series
			// of each row.
			return values
		}
	}
	return s.Block.Numbers(at, column, dst)
}

// Positions implements expr.Source. If the caller only needs to know whether a report exists, it
// returns the report days instead, which need no search in the series.
func (s *subjectBlock) Positions(at expr.Place, dst []float64) []float64 {
	if !at.Exists {
		return s.Block.Positions(at, dst)
	}
	table := s.universe.reader.Table(at.Table)
	return s.dropOld(table, s.headsOf(table, expr.ReportDate, dst)[:len(dst)], at.Within, dst)
}

// adjustedID is the id of the derived columns that hold the adjusted values of current reports.
const adjustedID = "per share"

// adjustedNumbers returns a column that is adjusted for stock splits. The adjusted values of the
// current reports are cached, because finding the splits takes a scan for each subject.
func (s *subjectBlock) adjustedNumbers(at expr.Place, column int, dst []float64) []float64 {
	if at.Earlier != 0 || s.deriving && !s.live {
		return s.Block.Numbers(at, column, dst)
	}
	u := s.universe
	table := u.reader.Table(at.Table)
	id := derivedID{id: adjustedID, column: column}
	inputs := expr.Inputs{
		Tables:  []int{at.Table},
		Newest:  []int{at.Table},
		Columns: []expr.Column{{Table: at.Table, Column: column}},
	}
	values, from := s.lookupDerived(table, id, &inputs, dst)
	if from != nil {
		values = s.StoreDerived(from.AdjustedCurrent(table, column, s.derivation.values[:s.Len]))
	}
	if values == nil {
		return s.Block.Numbers(at, column, dst)
	}
	copy(dst, values)
	if at.Within.N > 0 {
		s.DropAbsent(at, dst)
	}
	return dst
}

// chunkColumn returns a stored column of a chunk, as a cached view or as a copy in dst. If c is nil
// or lacks the column, all values are missing. The values of rows without a report are undefined.
func (s *subjectBlock) chunkColumn(c *model.Chunk, column int, dst []float64) []float64 {
	place := -1
	if c != nil {
		place = c.Shape().Index(column)
	}
	if place < 0 {
		return pit.AllMissing(dst)
	}
	view, cached := s.universe.service.columns.column(c, place)
	if !cached {
		s.universe.budget.Spend(copySpare)
	}
	if view != nil {
		return view[:len(dst)]
	}
	c.CopyColumn(place, dst)
	return dst
}

// headsOf returns an attribute of the current reports, such as their report date. It gives the same
// result as pit.Block.Heads, but uses a cache or the sweep if possible.
func (s *subjectBlock) headsOf(table *pit.Table, a expr.Attribute, dst []float64) []float64 {
	if s.readsDirectly(table) {
		return s.Heads(table.Slot, a, dst)
	}
	if s.usesDateCache(table) {
		if values := s.headsAt(table, a); values != nil {
			return values
		}
	} else if values := s.shownHeads(table, a, dst); values != nil {
		return values
	} else if values := s.sweptValues(table, attributeColumn(a), dst); values != nil {
		return values
	}
	return s.Heads(table.Slot, a, dst)
}

// headsID is the id of the derived columns of shownHeads.
const headsID = "heads"

// shownHeads returns an attribute of a chunk's newest reports from a derived column, or nil if the
// block cannot use such a column. Unlike a view of the chunk, a derived column stays valid after a
// tick.
func (s *subjectBlock) shownHeads(table *pit.Table, a expr.Attribute, dst []float64) []float64 {
	if table.Shown != table.Base || s.Chunk < 0 || s.deriving || !s.universe.dates.caches() {
		return nil
	}
	id := derivedID{id: headsID, column: attributeColumn(a)}
	values, from := s.lookupDerived(table, id, &expr.Inputs{Tables: []int{table.Slot}}, dst)
	if from != nil {
		values = s.StoreDerived(from.Heads(table.Slot, a, s.derivation.values[:]))
	}
	return values
}

// Values implements expr.Source.
func (s *subjectBlock) Values(a expr.Attribute, dst []float64) []float64 {
	if !a.OfReport() {
		return s.Block.Values(a, dst)
	}
	return s.headsOf(s.universe.reader.OwnTable(), a, dst)
}

// Texts implements expr.Source.
func (s *subjectBlock) Texts(a expr.Attribute, dst []string) []string {
	if !a.OfReport() {
		return s.Block.Texts(a, dst)
	}
	var numbers [expr.BlockSize]float64
	return pit.Labels(s.universe.Root, a, s.Values(a, numbers[:len(dst)]), dst)
}

// costPerSpare is the cost of windows that counts as one uncached value of a quick screen.
const costPerSpare = 512

// Walk implements expr.Walker.
func (s *subjectBlock) Walk(w *expr.Walk, first int, wanted []bool) (expr.Steps, int) {
	if first == 0 {
		s.universe.budget.Spend(int(min(w.Cost*float64(countBits(&s.Members))/costPerSpare, quickSpare+1)))
	}
	return s.Block.Walk(w, first, wanted)
}
