package screen

import (
	"math/bits"
	"slices"
	"sync"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A query at many dates runs its screen at one date after the other, but reading a subject's
// reports again at each date would be slow. A sweep therefore computes ahead. The dates are divided
// into tiles of consecutive dates (timeline.go). When a block reads a column, each member that has
// no value yet gets its values for the following dates of the tile too. At those dates, the block
// finds the values ready.
//
// A column of a sweep is a stored column, an attribute of reports such as the report date, or an
// outermost function over time such as mean(close, 20d). Its values are computed in one of two
// ways:
//
//   - Sliding (sweep_slide.go) evaluates the column for one subject at many dates in one go, so
//     that overlapping windows read each report only once.
//   - Repeating computes the value at the current date as a single screen would, and repeats it up
//     to the date at which another report or stock split becomes visible. This suits quarterly
//     data, which rarely changes.
//
// Both give the values of a single screen, apart from the rounding of windows that slide.
//
// In the sweep's files, a date is usually an index into the current tile, and a row is the index
// under which the sweep stores a subject's values; see rowOf.

// sweep holds the columns of one universe at the dates of the current tile. It also holds the
// results of that universe's cross-sections (sections.go).
type sweep struct {
	*timeline
	// ownSlot is the slot of the query's table, to which asof.Date.OwnKnown applies. It is
	// noOwnSweepSlot in the sweep of a formula of another table.
	ownSlot int
	columns map[sweptKey]*sweptColumn
	// tracks holds a pit.Track for each series, which says which of its reports is current at each
	// date (sweep_tracks.go). It is indexed by table slot, and then by row.
	tracks map[int][]*pit.Track
	// sections holds the results of cross-sections by their id.
	sections map[string]*sectionResults
	// inner holds the sweeps of other universes at the same dates. The key is the owner of that
	// universe: a *model.Formula, or the *optionCondition of the option "among".
	inner map[any]*sweep
	// rows maps subject numbers to consecutive rows, so that a short list of scattered subjects
	// needs few chunks. It is used if the first block of the tile was a list. If the map is nil, a
	// subject's row is its number.
	rows map[uint32]uint32
	// rowsChosen is set once the sweep has decided whether to use the map in the field rows. The
	// choice then stays fixed until the tile ends.
	rowsChosen bool
	// bytes is the memory that the sweep has reserved for the current tile.
	bytes int

	// slider is nil until a column slides.
	slider *slider
	// scratchBlock is the block on which computeAndRepeat evaluates a function.
	scratchBlock *subjectBlock
}

// noOwnSweepSlot is the value of sweep.ownSlot that matches no table.
const noOwnSweepSlot = -1

// sweptKey identifies a column of a sweep.
type sweptKey struct {
	slot int
	derivedID
	// walkOnly is set for a dry run of a function over time. The dry run visits the function's
	// steps only to learn on which days its cross-sections are needed (sections.go). Such a column
	// stores no values, and only records which rows have been visited.
	walkOnly bool
}

// isFunctionOverTime reports whether the column is computed by a function over time, rather than
// read from the current reports.
func (s *sweptKey) isFunctionOverTime() bool { return s.isComputed() }

// isReportAttribute reports whether the column is an attribute of the current reports; see
// attributeColumn.
func (s *sweptKey) isReportAttribute() bool { return s.column < 0 }

// reportAttribute returns the attribute of such a column. It reverses attributeColumn.
func (s *sweptKey) reportAttribute() expr.Attribute { return expr.Attribute(-1 - s.column) }

// sweptColumn holds the values of one column at the dates of the current tile.
type sweptColumn struct {
	sweptKey
	// function computes the column. It is set only for a function over time.
	function expr.SweptColumn
	inputs   *expr.Inputs
	// splits lists the sources of the stock splits that adjust the column's inputs.
	splits []pit.SplitSource
	// repeatable is set if a value stays valid until another report or stock split becomes visible.
	// The column must then read no daily table and no estimates, and depend on nothing else that
	// changes with the date.
	repeatable bool
	// chunks is indexed by row/256. An entry is nil until one of its rows is needed.
	chunks []*sweptChunk
}

// sweptChunk holds the values of 256 rows of a column, at the dates of a tile.
type sweptChunk struct {
	// filledUntil holds, for each row, the first date after the row's computed values.
	filledUntil [model.ChunkRows]uint16
	// complete marks the rows that sliding has filled to the end of the tile, so that a block can
	// skip them without looking at filledUntil.
	complete expr.Bits
	// pages holds the values. It is nil if the column is walkOnly, or if the memory limit left no
	// room.
	pages []*sweepPage
}

// sweepPage holds the values of a chunk at pageDates consecutive dates, indexed by date and then by
// row. It is the unit of allocation, and is unrelated to the page of a result.
type sweepPage [pageDates][paddedChunkRows]float64

const (
	pageDates = 16
	// paddedChunkRows adds one cache line to the values of each date. Without it, the values of one
	// row at consecutive dates would compete for the same sets of the CPU cache.
	paddedChunkRows = model.ChunkRows + 8
	// chunkDateBytes is the memory of one chunk's values at one date.
	chunkDateBytes = int(unsafe.Sizeof(sweepPage{})) / pageDates
)

var pagePool = sync.Pool{New: func() any { return new(sweepPage) }}

// at returns the values of all rows at a date, which is an index into the tile.
func (s *sweptChunk) at(date int) *[paddedChunkRows]float64 {
	return &s.pages[uint(date)/pageDates][uint(date)%pageDates]
}

// hasRoomIn reports whether a chunk of the column can store the column's values. A walkOnly column
// has no values, and so needs no room.
func (s *sweptColumn) hasRoomIn(chunk *sweptChunk) bool { return chunk.pages != nil || s.walkOnly }

// innerSweep returns the sweep of another universe, and creates it if necessary. key identifies
// that universe, and slot is its table.
func (s *sweep) innerSweep(key any, slot int) *sweep {
	if s.inner[key] == nil {
		ownSlot := s.ownSlot
		if slot != ownSlot {
			ownSlot = noOwnSweepSlot
		}
		putInMap(&s.inner, key, &sweep{timeline: s.timeline, ownSlot: ownSlot})
	}
	return s.inner[key]
}

// tooLateFor reports whether a formula is first computed so late in a tile that it should not be
// swept. That happens when the cache had the formula's values for the earlier dates, and a new
// price has invalidated only the last dates. A sweep would find the current reports of all subjects
// at all dates of the tile, whereas a single date finds the unchanged subjects in the cache.
func (s *sweep) tooLateFor(f *model.Formula) bool {
	// The last trading days of exchanges may differ by up to a week.
	const lastDates = 5
	remaining := s.end - s.now
	nearEnd := remaining <= lastDates && remaining < s.dateInTile()
	usesCache := !s.panel && !s.uncached
	alreadySwept := s.inner[f] != nil
	return !alreadySwept && usesCache && nearEnd
}

// putInMap sets an entry of a map, and creates the map if it is nil.
func putInMap[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// endTile frees the values of the current tile, in this sweep and in its inner sweeps.
func (s *sweep) endTile() {
	for _, c := range s.columns {
		for _, chunk := range c.chunks {
			for i := 0; chunk != nil && i < len(chunk.pages); i++ {
				pagePool.Put(chunk.pages[i])
			}
		}
	}
	for _, tracks := range s.tracks {
		for _, track := range tracks {
			if track != nil {
				track.Reset()
			}
		}
	}
	for _, section := range s.sections {
		section.dropUnused(s.memory)
	}
	for _, inner := range s.inner {
		inner.endTile()
	}
	s.memory.tiles -= s.bytes
	s.columns = nil
	s.rows = nil
	s.rowsChosen = false
	s.bytes = 0
}

// release frees all memory of the sweep at the end of its timeline.
func (s *sweep) release(service *Service) {
	s.endTile()
	for _, section := range s.sections {
		// endTile has marked all days as unused, so this frees them all.
		section.dropUnused(s.memory)
	}
	for _, inner := range s.inner {
		inner.release(service)
	}
	if s.slider != nil {
		s.slider.release(service)
	}
}

// reserve adds bytes to the memory of the tile. It fails the reader if the query exceeds its memory
// limit.
func (s *sweep) reserve(r *pit.Reader, bytes int) {
	s.bytes += bytes
	s.memory.tiles += bytes
	r.Fail(s.memory.hold())
}

// sweeping reports whether the current blocks read reports through the sweep. The subjects of a
// result's page are swept only if they are a large part of the table. Otherwise the next date
// probably has other subjects on its page, and the values computed ahead would be wasted.
func (u *universe) sweeping() bool {
	// A page is swept if it has at least an eighth of the table's subjects.
	const maxTableToPage = 8
	return u.dates.tiled() &&
		(!u.members.paged || u.members.count()*maxTableToPage >= u.Root.Table(u.reader.Own()).SeriesCount())
}

// exprBlock returns the block in the form that expressions read.
func (s *subjectBlock) exprBlock() expr.Block {
	b := expr.Block{Source: s, Len: s.Len, Members: s.Members}
	if s.universe.sweeping() {
		b.Sweep = s
		b.Uncached = !s.universe.dates.caches()
	}
	return b
}

// Sweep implements expr.Sweeper. It returns the values of a function over time for the block at the
// current date.
func (s *subjectBlock) Sweep(function expr.SweptColumn, dst []float64) []float64 {
	c := s.sweptFunction(function)
	if c.inputs.Slides || c.repeatable {
		filled := s.fillSwept(c)
		if filled {
			return s.readSwept(c, dst)
		}
	}
	// The function cannot be computed ahead, or has no room, so compute it for this date alone.
	copy(dst, function.Compute(&expr.Block{Source: s, Len: s.Len, Members: s.Members}, nil))
	return dst
}

// sweptFunction returns the sweep's column for a function over time. It updates the column's
// function, because an expr.SweptColumn is valid for only one run of its machine.
func (s *subjectBlock) sweptFunction(function expr.SweptColumn) *sweptColumn {
	inputs := function.Inputs()
	key := sweptKey{slot: inputs.Tables[0], derivedID: derivedID{id: function.ID()}, walkOnly: function.WalkOnly}
	c := s.sweptColumn(key, inputs)
	c.function = function
	return c
}

// sweptValues returns a stored column of the current reports from the sweep. column may also be an
// attributeColumn. It returns nil if the block has to read the reports itself.
func (s *subjectBlock) sweptValues(table *pit.Table, column int, dst []float64) []float64 {
	// If Shown is set, the table's chunks have the current reports, and no sweep is needed. A track
	// finds the newest visible report, which in a table of estimates is not the current report.
	if table.Shown != nil || table.Estimates.Given || !s.universe.sweeping() {
		return nil
	}
	c := s.sweptColumn(sweptKey{slot: table.Slot, derivedID: derivedID{column: column}}, nil)
	if !s.fillSwept(c) {
		return nil
	}
	return s.readSwept(c, dst)
}

// sweptColumn returns a column of the current tile, and creates it if necessary. inputs is nil
// unless the column is a function over time.
func (s *subjectBlock) sweptColumn(key sweptKey, inputs *expr.Inputs) *sweptColumn {
	u := s.universe
	sw := u.dates.sweep
	if c := sw.columns[key]; c != nil {
		return c
	}
	// A universe that is a list gets consecutive rows. The list of a result's page does not,
	// because it was picked from chunks, and the next date reads chunks again.
	if !sw.rowsChosen && !s.readsChunk() && !u.members.paged {
		sw.rows = map[uint32]uint32{}
	}
	sw.rowsChosen = true
	if inputs == nil {
		inputs = &expr.Inputs{Tables: []int{key.slot}, Slides: true}
		if !key.isReportAttribute() {
			inputs.Columns = []expr.Column{{Table: key.slot, Column: key.column}}
		}
	}
	c := &sweptColumn{
		sweptKey: key,
		inputs:   inputs,
		// The day of the query, cross-sections and other subjects can change a value at any date.
		repeatable: !inputs.Dated && !inputs.Sections && len(inputs.Subjects)+len(inputs.Ages) == 0,
	}
	for _, slot := range inputs.Tables {
		table := u.reader.Table(slot)
		c.repeatable = c.repeatable && !table.Rules().Daily && !table.Estimates.Given
	}
	c.splits = splitSourcesOf(&u.reader, inputs.Columns)
	putInMap(&sw.columns, key, c)
	return c
}

// splitSourcesOf returns the distinct sources of the splits that adjust some columns.
func splitSourcesOf(r *pit.Reader, columns []expr.Column) (sources []pit.SplitSource) {
	for _, c := range columns {
		if adjustment, ok := r.SplitsOf(c.Table, c.Column); ok && !slices.Contains(sources, adjustment.SplitSource) {
			sources = append(sources, adjustment.SplitSource)
		}
	}
	return sources
}

// rowOf returns a subject's row in the columns of the tile, and assigns a row if necessary.
func (s *sweep) rowOf(number uint32) uint32 {
	s.rowsChosen = true
	if s.rows == nil {
		return number
	}
	row, ok := s.rows[number]
	if !ok {
		row = uint32(len(s.rows))
		s.rows[number] = row
	}
	return row
}

// alignsWith reports whether the rows of a block are exactly the rows of one sweptChunk. That is so
// if the block is a chunk, and the sweep uses subject numbers as its rows.
func (s *sweep) alignsWith(block *subjectBlock) bool { return block.readsChunk() && s.rows == nil }

// chunkOf returns the chunk of a column that contains a row, and creates the chunk if necessary. A
// new chunk gets pages only if they fit into the memory limit.
func (s *sweep) chunkOf(r *pit.Reader, c *sweptColumn, row uint32) *sweptChunk {
	k := int(row >> model.ChunkBits)
	if k < len(c.chunks) && c.chunks[k] != nil {
		return c.chunks[k]
	}
	c.chunks = buffers.Grown(c.chunks, max(k+1-len(c.chunks), 0))
	c.chunks[k] = new(sweptChunk)
	if c.walkOnly {
		return c.chunks[k]
	}
	// dateBytes measures the memory that one date needs, and so determines the length of the next
	// tile. Count the chunk even if it gets no pages, so that the next tile has room for it.
	s.dateBytes += chunkDateBytes
	pages := (s.tile.Len() + pageDates - 1) / pageDates
	bytes := pages * pageDates * chunkDateBytes
	if s.memory.tiles+bytes <= s.memory.limit {
		s.reserve(r, bytes)
		for range pages {
			c.chunks[k].pages = append(c.chunks[k].pages, pagePool.Get().(*sweepPage))
		}
	}
	return c.chunks[k]
}

// fillSwept computes the values that the block's members lack in a column at the current date, and
// reports whether all members now have a value. It returns false if there is no room for the
// values, or if the reader has failed.
func (s *subjectBlock) fillSwept(c *sweptColumn) bool {
	r := &s.universe.reader
	sw := s.universe.dates.sweep
	var complete, sliding, repeating expr.Bits
	if sw.alignsWith(s) && !s.hasNoMembers() {
		complete = sw.chunkOf(r, c, s.Number(0)).complete
	}
	// Divide the members that have no value yet into those that slide and those that repeat.
	for word, members := range s.Members {
		for remaining := members &^ complete[word]; remaining != 0 && r.Err() == nil; remaining &= remaining - 1 {
			i := word*64 + bits.TrailingZeros64(remaining)
			row := sw.rowOf(s.Number(i))
			chunk := sw.chunkOf(r, c, row)
			switch {
			case !c.hasRoomIn(chunk):
				return false
			case int(chunk.filledUntil[row&model.ChunkMask]) > sw.dateInTile():
				// The row already has a value at this date.
			case c.inputs.Slides && c.slidesOn(sw.locatedTrack(r, c.slot, s.Number(i))):
				sliding.Set(i)
			default:
				repeating.Set(i)
			}
		}
	}
	if sliding != (expr.Bits{}) {
		s.slide(c, sliding)
	}
	if repeating != (expr.Bits{}) {
		s.computeAndRepeat(c, repeating)
	}
	return r.Err() == nil
}

// computeAndRepeat computes a function over time for the given members at the current date, and
// repeats each value for the following dates at which it stays valid. If the column is not
// repeatable, that is only the current date.
func (s *subjectBlock) computeAndRepeat(c *sweptColumn, members expr.Bits) {
	r := &s.universe.reader
	sw := s.universe.dates.sweep
	if sw.scratchBlock == nil {
		sw.scratchBlock = &subjectBlock{deriving: true}
	}
	sw.scratchBlock.begin(s.universe, s.Chunk, s.List)
	sw.scratchBlock.Members = members
	currentDate := sw.dateInTile()
	values := c.function.Compute(&expr.Block{Source: sw.scratchBlock, Len: s.Len, Members: members}, nil)
	for i, value := range values {
		if !members.Has(i) {
			continue
		}
		row := sw.rowOf(s.Number(i))
		end := currentDate + 1
		if c.repeatable {
			// The value holds until the next date that sees a new stock split or a new report.
			changes := sw.splitDates(r, c, s.Number(i))
			for _, slot := range c.inputs.Tables {
				changes = union(changes, sw.tile.Filings(r, sw.trackOf(slot, s.Number(i))))
			}
			end = sw.nextDate(&changes, currentDate)
		}
		chunk := sw.chunkOf(r, c, row)
		chunk.filledUntil[row&model.ChunkMask] = uint16(end)
		for date := currentDate; date < end; date++ {
			chunk.at(date)[row&model.ChunkMask] = value
		}
	}
}

// readSwept returns the block's values of a column at the current date, after fillSwept has
// succeeded. The result is dst or the sweep's own memory. Rows that are not members have undefined
// values, except in a column of an attribute, where they are missing.
func (s *subjectBlock) readSwept(c *sweptColumn, dst []float64) []float64 {
	sw := s.universe.dates.sweep
	s.universe.service.switches.NoteUse(caches.Sweeps)
	if c.walkOnly || s.hasNoMembers() {
		return pit.AllMissing(dst)
	}
	if sw.alignsWith(s) {
		values := c.chunks[s.Chunk].at(sw.dateInTile())[:len(dst)]
		if !c.isReportAttribute() {
			return values
		}
		copy(dst, values)
		return keepOnlyRows(&s.Members, dst)
	}
	pit.AllMissing(dst)
	for i := range dst {
		if s.Members.Has(i) {
			row := sw.rowOf(s.Number(i))
			dst[i] = c.chunks[row>>model.ChunkBits].at(sw.dateInTile())[row&model.ChunkMask]
		}
	}
	return dst
}
