package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file supplies the data that a program reads for one block of subjects. Searching each
// subject's series for its current report always works, and the embedded pit.Block does that, but
// it is the slowest way. The methods here choose a faster source where one applies:
//
//   - The chunks of pit.Table.Shown. That is a snapshot whose newest reports are the current
//     reports: the table itself, or an as-of view. It is nil if there is no such snapshot. The
//     column cache keeps contiguous copies of a chunk's columns (columnviews.go).
//   - A derived column, which caches the values of a chunk at one date (derivation.go).
//   - The time index, which finds the reports of a chunk at any past date. It serves the dates that
//     are not worth caching (admission.go).
//   - The sweep, which computes a column for many dates at once (sweep.go).
//
// The heads of reports are their metadata, such as the report date, as opposed to their values.

// subjectBlock is one block of a universe: either a chunk, or a list of up to 256 subjects. It
// implements expr.Source.
type subjectBlock struct {
	pit.Block
	universe *universe
	// first is the index of a list block's first subject among all members.
	first int
	// deriving is set if the block computes values for a derived column or for the sweep, on behalf
	// of another block.
	deriving bool
	// live is set if the block computes a derived column that follows the newest data; see
	// derivedUse.live.
	live bool
	// ofChanged is set if the block is a block of changed subjects (changedblock.go), or computes a
	// column for such a block.
	ofChanged bool

	// needed holds the rows whose values the program still uses. See Need.
	needed expr.Bits

	// derivation is nil until the block reads a derived column.
	derivation *derivation
	// dates is the buffer that the method days returns.
	dates []float64
}

// listBlockChunk is the value of pit.Block.Chunk in a block that is a list of subjects.
const listBlockChunk = -1

// readsChunk reports whether the block's rows are the subjects of a chunk, rather than a list.
func (s *subjectBlock) readsChunk() bool { return s.Chunk >= 0 }

// hasNoMembers reports whether no row of the block is a member.
func (s *subjectBlock) hasNoMembers() bool { return s.Members == (expr.Bits{}) }

// days returns a scratch buffer for the report days of the block.
func (s *subjectBlock) days() []float64 {
	s.dates = buffers.Sized(s.dates, s.Len)
	return s.dates
}

// begin points the block at a chunk of a universe. If chunk is listBlockChunk, the block is the
// list of subjects in numbers.
func (s *subjectBlock) begin(u *universe, chunk int, numbers []uint32) {
	s.universe = u
	s.needed = expr.FirstBits(expr.BlockSize)
	s.Begin(&u.reader, chunk, numbers)
	if s.derivation != nil {
		s.derivation.begun = false
	}
}

// Need implements expr.PartialSource. It spares the other rows the functions over time of a date
// that is not worth caching.
func (s *subjectBlock) Need(rows expr.Bits) { s.needed = rows }

// end drops the block's references to the data of the query.
func (s *subjectBlock) end() {
	s.End()
	s.derivation.end()
}

// tryDirectRead reports whether the caller should read a table through the pit.Block, without the
// column cache and without the sweep. That applies to a chunk at a past date that is not worth
// caching; see admissionPolicy.bypassesCache.
//
// A daily table that the time index lacks is then read from its series. tryDirectRead charges a
// quick screen for that, and returns false if the screen cannot pay. Any other table is read
// directly only if the time index has the chunk's reports.
func (s *subjectBlock) tryDirectRead(table *pit.Table) bool {
	if !s.readsChunk() || !s.universe.derived.admission.bypassesCache(table) {
		return false
	}
	return s.Indexed(table.Slot) || table.Rules().Daily && s.universe.budget.Spend(countBits(&s.Members))
}

// dropUnreported removes the members that have no visible report in the query's table. It uses the
// same source as the block's columns will, so that nothing is searched twice. In a cache or a
// sweep, such members have a missing report date.
func (s *subjectBlock) dropUnreported() {
	table := s.universe.reader.OwnTable()
	if s.tryDirectRead(table) {
		s.KeepReported(table.Slot)
		return
	}
	if s.usesDateCache(table) {
		reported := expr.Present(s.headsAt(table, expr.ReportDate))
		s.Keep(&reported)
		return
	}
	if table.Shown == nil && s.universe.sweeping() {
		// Do not sweep the subjects that have no report at any date.
		s.keepReportedInChunk(table.Base)
		reported := expr.Present(s.headsOf(table, expr.ReportDate, s.days()))
		s.Keep(&reported)
		return
	}
	if table.Shown != nil && s.readsChunk() {
		s.keepReportedInChunk(table.Shown)
		return
	}
	s.KeepReported(table.Slot)
}

// keepReportedInChunk removes the members of a chunk that have no report at all in the table t. It
// leaves a list block unchanged.
func (s *subjectBlock) keepReportedInChunk(t *model.Table) {
	if !s.readsChunk() {
		return
	}
	if c := t.Chunk(s.Chunk); c != nil {
		s.Keep(c.Reported())
	} else {
		s.Members = expr.Bits{}
	}
}

// Numbers implements expr.Source. It returns a column's value for each row, from the report that
// the argument place selects. It tries the sources in this order: a direct read, the sweep, a
// derived column, the table's chunk, and the series. The result is either dst or shared memory,
// which the caller must not modify.
func (s *subjectBlock) Numbers(place expr.Place, column int, dst []float64) []float64 {
	if place.Formula {
		return s.formulaNumbers(place.Table, column, dst)
	}
	if place.Flow != expr.AsFiled {
		// A single quarter (sq) or a trailing year (ttm) combines several reports, so it needs the
		// series.
		return s.Block.Numbers(place, column, dst)
	}
	table := s.universe.reader.Table(place.Table)
	// adjusted is set if the column's values must be adjusted for stock splits.
	_, adjusted := s.universe.reader.SplitsOf(place.Table, column)
	readsCurrent := place.Earlier == 0
	// A direct read normally uses the time index, which has only unadjusted values. Those of a
	// daily table are cheap to adjust, since a split rarely follows the current report.
	mayReadDirectly := readsCurrent && (!adjusted || table.Rules().Daily)
	if mayReadDirectly && s.tryDirectRead(table) {
		if table.Rules().Daily {
			return s.Block.Numbers(place, column, dst)
		}
		if s.IndexedNumbers(table.Slot, column, dst) {
			return s.dropOld(table, dst, &place, dst)
		}
	}
	// An unadjusted column prefers a derived column to the sweep, so that later queries find it.
	maySweep := s.universe.dates.sweep != nil && readsCurrent
	if maySweep && (adjusted || !s.usesDateCache(table)) {
		if values := s.sweptValues(table, column, dst); values != nil {
			return s.dropOld(table, values, &place, dst)
		}
	}
	if adjusted {
		return s.adjustedNumbers(place, column, dst)
	}
	switch {
	case !readsCurrent:
		// Only the series has earlier reports.
	case s.usesDateCache(table):
		return s.dropOld(table, s.cachedAt(table, column, dst), &place, dst)
	case table.Shown != nil && s.readsChunk():
		values := s.chunkColumn(table.Shown.Chunk(s.Chunk), column, dst)
		// place.Other is false if the column is in the query's own table, and has no maximum age.
		// Every member then has a report that counts.
		if !place.Other {
			return values
		}
		// Otherwise the rows without a recent enough report must become missing. values may be
		// shared with the cache, so change a copy.
		copy(dst, values)
		if c := table.Shown.Chunk(s.Chunk); c != nil {
			keepOnlyRows(c.Reported(), dst)
		}
		return s.dropOld(table, dst, &place, dst)
	case table.Shown == nil && s.readsPageOfChunks() && !place.Other:
		// Evaluating the condition and the sort keys by chunks has probably cached this column,
		// which saves a search in the series of each row.
		if values := s.cachedAt(table, column, dst); values != nil {
			return values
		}
	}
	return s.Block.Numbers(place, column, dst)
}

// readsPageOfChunks reports whether the block computes the output columns of a page whose subjects
// were picked from a universe of chunks.
func (s *subjectBlock) readsPageOfChunks() bool {
	return !s.readsChunk() && s.universe.members.paged && !s.deriving
}

// Positions implements expr.Source. It returns the position of each row's report in its series. If
// the caller only needs to know whether a report exists, any number will do. Positions then returns
// the report days, or 0, which need no search in the series.
func (s *subjectBlock) Positions(place expr.Place, dst []float64) []float64 {
	if !place.Exists {
		return s.Block.Positions(place, dst)
	}
	table := s.universe.reader.Table(place.Table)
	firstDay, limited := s.universe.reader.FirstDayAt(&place)
	if place.Age.Limited {
		return s.timelyPositions(table, place.Age, dst)
	}
	if limited && s.tryDirectRead(table) {
		// The time index compares the dates without reading the reports.
		clear(dst)
		return keepOnlyRows(new(s.ReportedSince(table.Slot, firstDay)), dst)
	}
	days := s.headsOf(table, expr.ReportDate, dst)[:len(dst)]
	if !limited {
		return days
	}
	copy(dst, days)
	return keepFrom(dst, firstDay, dst)
}

// adjustedID is the id of the derived columns that hold the adjusted values of current reports.
const adjustedID = "per share"

// adjustedNumbers returns a column that is adjusted for stock splits. The adjusted values of the
// current reports are cached, because finding the splits takes a scan for each subject.
func (s *subjectBlock) adjustedNumbers(place expr.Place, column int, dst []float64) []float64 {
	u := s.universe
	table := u.reader.Table(place.Table)
	if s.ofChanged && place == (expr.Place{Table: place.Table}) {
		// Adjusting a few current values is cheaper than copying the views of their chunks.
		return s.AdjustedCurrent(table, column, dst)
	}
	// Read without the cache in two cases. An earlier report is never cached. A block that is
	// computing another derived column needs the values only once, unless that column is live, and
	// so is recomputed after writes.
	if place.Earlier != 0 || s.deriving && !s.live {
		return s.Block.Numbers(place, column, dst)
	}
	id := derivedID{id: adjustedID, column: column}
	inputs := expr.Inputs{
		Tables:  []int{place.Table},
		Newest:  []int{place.Table},
		Columns: []expr.Column{{Table: place.Table, Column: column}},
	}
	// If some rows are not cached yet, lookupDerived returns a block of those rows to compute.
	values, pending := s.lookupDerived(table, id, &inputs, dst)
	if pending != nil {
		values = s.StoreDerived(pending.AdjustedCurrent(table, column, s.derivation.values[:pending.Len]))
	}
	// The column cannot be cached.
	if values == nil {
		return s.Block.Numbers(place, column, dst)
	}
	copy(dst, values)
	// The expression limits the age of the report, which the cached values ignore.
	if place.Within.N > 0 {
		s.DropAbsent(place, dst)
	}
	return dst
}

// chunkColumn returns a stored column of a chunk, either from the column cache or as a copy in dst.
// If c is nil or lacks the column, all values are missing. The values of rows without a report are
// undefined.
func (s *subjectBlock) chunkColumn(c *model.Chunk, column int, dst []float64) []float64 {
	// index is the column's position within the chunk, or negative if the chunk lacks the column.
	index := -1
	if c != nil {
		index = c.Shape().Index(column)
	}
	if index < 0 {
		return pit.AllMissing(dst)
	}
	view, cached := s.universe.service.columns.column(c, index)
	if !cached {
		s.universe.budget.Spend(copySpare)
	}
	if view != nil {
		return view[:len(dst)]
	}
	c.CopyColumn(index, dst)
	return dst
}

// headsOf returns one item of the current reports' metadata, such as their report date. It gives
// the same result as pit.Block.Heads, but uses a cache or the sweep if possible.
func (s *subjectBlock) headsOf(table *pit.Table, attribute expr.Attribute, dst []float64) []float64 {
	if s.tryDirectRead(table) {
		return s.Heads(table.Slot, attribute, dst)
	}
	if s.usesDateCache(table) {
		if values := s.headsAt(table, attribute); values != nil {
			return values
		}
		return s.Heads(table.Slot, attribute, dst)
	}
	if values := s.shownHeads(table, attribute, dst); values != nil {
		return values
	}
	if values := s.sweptValues(table, attributeColumn(attribute), dst); values != nil {
		return values
	}
	return s.Heads(table.Slot, attribute, dst)
}

// headsID is the id of the derived columns of shownHeads.
const headsID = "heads"

// shownHeads returns an attribute of a chunk's newest reports from a derived column. It returns nil
// if the current reports are not the newest reports, or if the block cannot use a derived column. A
// derived column suits these attributes because it stays valid after a tick, whereas a cached copy
// of a chunk's column does not.
func (s *subjectBlock) shownHeads(table *pit.Table, attribute expr.Attribute, dst []float64) []float64 {
	seesNewest := table.Shown == table.Base
	if !seesNewest || !s.readsChunk() || s.deriving && !s.live || !s.universe.dates.caches() {
		return nil
	}
	id := derivedID{id: headsID, column: attributeColumn(attribute)}
	values, pending := s.lookupDerived(table, id, &expr.Inputs{Tables: []int{table.Slot}}, dst)
	if pending != nil {
		values = s.StoreDerived(pending.Heads(table.Slot, attribute, s.derivation.values[:pending.Len]))
	}
	return values
}

// Values implements expr.Source. It returns a numeric attribute of each row's subject, or of the
// subject's current report in the query's table.
func (s *subjectBlock) Values(a expr.Attribute, dst []float64) []float64 {
	if !a.OfReport() {
		return s.Block.Values(a, dst)
	}
	return s.headsOf(s.universe.reader.OwnTable(), a, dst)
}

// Texts implements expr.Source. It is like Values, for an attribute that is a text. The texts of a
// report, such as its type, are read as numbers and then converted.
func (s *subjectBlock) Texts(a expr.Attribute, dst []string) []string {
	if !a.OfReport() {
		return s.Block.Texts(a, dst)
	}
	var numbers [expr.BlockSize]float64
	return pit.Labels(s.universe.Root, a, s.Values(a, numbers[:len(dst)]), dst)
}

// costPerSpare converts the cost of functions over time into the allowance of a quick screen, which
// is counted in uncached values (quick.go). This much cost counts as one value.
const costPerSpare = 512

// Walk implements expr.Walker. It finds the reports that a function over time reads, for a batch of
// rows that begins at the row first. At the first batch, it charges a quick screen for the whole
// block.
func (s *subjectBlock) Walk(w *expr.Walk, first int, wanted []bool) (expr.Steps, int) {
	if first == 0 {
		rows := s.Members
		for i, isWanted := range wanted {
			if !isWanted {
				rows[i/64] &^= 1 << (i % 64)
			}
		}
		charge := w.Cost * float64(countBits(&rows)) / costPerSpare
		// The cap keeps a huge cost from overflowing an int.
		s.universe.budget.Spend(int(min(charge, exceedsQuickSpare)))
	}
	return s.Block.Walk(w, first, wanted)
}
