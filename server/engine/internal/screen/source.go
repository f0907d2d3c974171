package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// subjectBlock is one block of a universe. It implements expr.Source: it takes each column from a
// cache or from the sweep if it can, and otherwise has the pit.Block read the reports.
type subjectBlock struct {
	pit.Block
	universe *universe
	first    int  // the place of its first subject among all members
	deriving bool // a derived column is computed from the block
	live     bool // that column is live; see derivedUse

	derivation *derivation // nil until the block reads a derived column
	dates      []float64   // see days
}

// days returns memory for the report dates of the block.
func (s *subjectBlock) days() []float64 {
	s.dates = buffers.Sized(s.dates, s.Len)
	return s.dates
}

// begin makes s a block of a universe: of a chunk, or of some subjects where chunk is -1.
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

// readsDirectly reports whether the block reads a table without the cache by date and without the
// sweep.
func (s *subjectBlock) readsDirectly(d *pit.Table) bool {
	if s.Chunk < 0 || !s.universe.derived.admission.bypassesCache(d) {
		return false
	}
	if d.Rules().Daily {
		return s.universe.budget.Spend(countBits(&s.Members))
	}
	return s.Indexed(d.Slot)
}

// dropUnreported takes subjects out of members that have no report which counts.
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

// keepListed keeps the members of a chunk that have a report in a table. It leaves a list as it is.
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

// Numbers implements expr.Source, as what follows does.
func (s *subjectBlock) Numbers(at expr.Place, column int, dst []float64) []float64 {
	if at.Formula {
		return s.formulaNumbers(at.Table, column, dst)
	}
	if at.Flow != expr.AsFiled {
		return s.Block.Numbers(at, column, dst)
	}
	d := s.universe.reader.Table(at.Table)
	_, adjusted := s.universe.reader.SplitsOf(at.Table, column)
	if at.Earlier == 0 && (!adjusted || d.Rules().Daily) && s.readsDirectly(d) {
		if d.Rules().Daily {
			return s.Block.Numbers(at, column, dst)
		}
		if s.IndexedNumbers(d.Slot, column, dst) {
			return s.dropOld(d, dst, at.Within, dst)
		}
	}
	if s.universe.dates.sweep != nil && at.Earlier == 0 && (adjusted || !s.usesDateCache(d)) {
		if values := s.sweptValues(d, column, dst); values != nil {
			return s.dropOld(d, values, at.Within, dst)
		}
	}
	if adjusted {
		return s.adjustedNumbers(at, column, dst)
	}
	switch {
	case at.Earlier != 0:
	case s.usesDateCache(d):
		return s.dropOld(d, s.cachedAt(d, column, dst), at.Within, dst)
	case d.Shown != nil && s.Chunk >= 0:
		values := s.chunkColumn(d.Shown.Chunk(s.Chunk), column, dst)
		if !at.Other {
			return values
		}
		copy(dst, values) // which may be a view
		if c := d.Shown.Chunk(s.Chunk); c != nil {
			keepOnlyRows(reportedRows(c), dst)
		}
		return s.dropOld(d, dst, at.Within, dst)
	case d.Shown == nil && s.Chunk < 0 && s.universe.members.paged && !s.deriving && !at.Other:
		if values := s.cachedAt(d, column, dst); values != nil {
			return values // without a search in the series of each row
		}
	}
	return s.Block.Numbers(at, column, dst)
}

// Positions implements expr.Source. The date of a report also shows that it exists, and is known
// without a search in its series.
func (s *subjectBlock) Positions(at expr.Place, dst []float64) []float64 {
	if !at.Exists {
		return s.Block.Positions(at, dst)
	}
	d := s.universe.reader.Table(at.Table)
	return s.dropOld(d, s.headsOf(d, expr.ReportDate, dst)[:len(dst)], at.Within, dst)
}

// adjustedID is the id of the derived columns that hold the adjusted values of current reports.
const adjustedID = "per share"

// adjustedNumbers returns a column that is adjusted for splits. That of the current reports is
// cached, because finding the splits takes a scan for each subject.
func (s *subjectBlock) adjustedNumbers(at expr.Place, column int, dst []float64) []float64 {
	if at.Earlier != 0 || s.deriving && !s.live {
		return s.Block.Numbers(at, column, dst)
	}
	u := s.universe
	d := u.reader.Table(at.Table)
	id := derivedID{id: adjustedID, column: column}
	inputs := expr.Inputs{Tables: []int{at.Table}, Newest: []int{at.Table}, Columns: []expr.Column{{Table: at.Table, Column: column}}}
	values, from := s.lookupDerived(d, id, &inputs, dst)
	if from != nil {
		values = s.StoreDerived(from.AdjustedCurrent(d, column, s.derivation.values[:s.Len]))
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

// chunkColumn returns a column of a chunk, nil having none: a view, or a copy in dst. Rows without
// a report may give any value.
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

// headsOf is pit.Block.Heads, from a cache or from the sweep if it can be.
func (s *subjectBlock) headsOf(d *pit.Table, a expr.Attribute, dst []float64) []float64 {
	if s.readsDirectly(d) {
		return s.Heads(d.Slot, a, dst)
	}
	if s.usesDateCache(d) {
		if values := s.headsAt(d, a); values != nil {
			return values
		}
	} else if values := s.shownHeads(d, a, dst); values != nil {
		return values
	} else if values := s.sweptValues(d, attributeColumn(a), dst); values != nil {
		return values
	}
	return s.Heads(d.Slot, a, dst)
}

// headsID is the id of the derived columns of shownHeads.
const headsID = "heads"

// shownHeads returns an attribute of the newest reports of a chunk from a derived column, or nil.
// Unlike a view of the chunk, that column outlives ticks.
func (s *subjectBlock) shownHeads(d *pit.Table, a expr.Attribute, dst []float64) []float64 {
	if d.Shown != d.Base || s.Chunk < 0 || s.deriving || !s.universe.dates.caches() {
		return nil
	}
	values, from := s.lookupDerived(d, derivedID{headsID, attributeColumn(a)}, &expr.Inputs{Tables: []int{d.Slot}}, dst)
	if from != nil {
		values = s.StoreDerived(from.Heads(d.Slot, a, s.derivation.values[:]))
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
