package screen

import (
	"math/bits"
	"sync"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// sweep computes the columns of a universe for all dates of a tile (timeline.go). Its columns are
// stored columns and outermost functions over time. When a block reads a column, each member that
// lacks a value gets values for the following dates too, in one of two ways:
//
//   - Sliding (sweep_slide.go). The subject's current reports at those dates are the rows of one
//     block of steps, so a daily window reads each report once. A panel slides all its windows on
//     a few subjects before it takes the next subjects.
//   - Holding. The value is computed as in a single screen, and repeated up to the date at which
//     another report or split becomes visible.
//
// Both give the value of a single screen, apart from the rounding of windows that slide.
type sweep struct {
	*timeline
	// own is the slot of the table to which pit.Date.OwnKnown applies. It is negative if there is
	// no such table.
	own     int
	columns map[sweptKey]*sweptColumn
	// tracks is indexed by table slot, and then by row.
	tracks   map[int][]*pit.Track
	sections map[string]*sectionResults
	// inner holds the sweeps of other universes at the same dates: the universes of formulas and of
	// among.
	inner map[any]*sweep
	// rows maps subject numbers to dense row numbers, if the first block of the tile was a list. If
	// it is nil, a subject's row is its number.
	rows map[uint32]uint32
	// numbered is set once the tile has chosen how to number its rows.
	numbered bool
	// bytes is the memory that the sweep has reserved for the current tile.
	bytes int

	slider *slider
	// held is the scratch block of computeAndHold.
	held *subjectBlock
}

// sweptKey identifies a column of a sweep.
type sweptKey struct {
	slot int
	derivedID
	// walkOnly is set if the column stores no values, because its steps only demand cross-sections;
	// see expr.Machine.Demand.
	walkOnly bool
}

// sweptColumn holds the values of a stored column, or of a function over time, at the dates of the
// current tile.
type sweptColumn struct {
	sweptKey
	// function computes the column. It is unset for a stored column, whose id is empty.
	function expr.SweptColumn
	inputs   *expr.Inputs
	// splits lists the sources of the split ratios that adjust the column's inputs.
	splits []pit.SplitSource
	// holds is set if a value can be repeated until another report or split becomes visible. That
	// requires that the column reads no daily table, and depends on nothing else that changes with
	// the date.
	holds  bool
	chunks []*sweptChunk
}

// sweptChunk holds the values of 256 rows of a column, at the dates of a tile.
type sweptChunk struct {
	// until holds, for each row, the first date of the tile at which the row has no value.
	until [model.ChunkRows]uint16
	// whole marks the rows that have values up to the end of the tile.
	whole expr.Bits
	// pages is nil if the memory limit left no room for the values.
	pages []*sweepPage
}

// sweepPage holds the values of a chunk at consecutive dates. The padding spreads the values of one
// row over the sets of the CPU cache.
type sweepPage [pageDates][model.ChunkRows + 8]float64

const (
	pageDates    = 16
	pageRowBytes = int(unsafe.Sizeof(sweepPage{})) / pageDates
)

var pagePool = sync.Pool{New: func() any { return new(sweepPage) }}

// at returns the values of all rows at a date, which is an index into the tile.
func (s *sweptChunk) at(date int) *[model.ChunkRows + 8]float64 {
	return &s.pages[uint(date)/pageDates][uint(date)%pageDates]
}

// innerSweep returns the sweep of another universe, and creates it if necessary. key identifies
// that universe, and slot is its table.
func (s *sweep) innerSweep(key any, slot int) *sweep {
	if s.inner[key] == nil {
		if slot != s.own {
			slot = -1
		}
		putInMap(&s.inner, key, &sweep{timeline: s.timeline, own: slot})
	}
	return s.inner[key]
}

// tooLateFor reports whether a formula is first needed so late in a tile that it should not be
// swept. That happens when a new price has invalidated only the last dates. A sweep would locate
// all subjects at all dates of the tile, whereas a single date finds the unchanged subjects in the
// cache.
func (s *sweep) tooLateFor(f *model.Formula) bool {
	// The last trading days of exchanges may differ by up to a week.
	const lastDates = 5
	left := s.end - s.now
	return s.inner[f] == nil && !s.panel && !s.uncached && left <= lastDates && left < s.now-s.first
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
	for _, rows := range s.tracks {
		for _, t := range rows {
			if t != nil {
				t.Reset()
			}
		}
	}
	for _, cross := range s.sections {
		cross.dropUnused(s.memory)
	}
	for _, inner := range s.inner {
		inner.endTile()
	}
	s.memory.tiles -= s.bytes
	s.columns = nil
	s.rows = nil
	s.numbered = false
	s.bytes = 0
}

// release frees all memory of the sweep at the end of its timeline.
func (s *sweep) release(service *Service) {
	s.endTile()
	for _, cross := range s.sections {
		// endTile has marked all days as unused, so this frees them all.
		cross.dropUnused(s.memory)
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
	s.bytes = s.bytes + bytes
	s.memory.tiles = s.memory.tiles + bytes
	r.Fail(s.memory.hold())
}

// sweeping reports whether the current blocks read reports through the sweep. A short page of a
// large universe does not, because the next date has other subjects on its page.
func (u *universe) sweeping() bool {
	const shortPage = 8
	return u.dates.tiled() && (!u.members.paged || u.members.count()*shortPage >= u.Root.Table(u.reader.Own).SeriesCount())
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

// Sweep implements expr.Sweeper.
func (s *subjectBlock) Sweep(function expr.SweptColumn, dst []float64) []float64 {
	c := s.sweptFunction(function)
	if (c.inputs.Slides || c.holds) && s.fillSwept(c) {
		return s.readSwept(c, dst)
	}
	copy(dst, function.Compute(&expr.Block{Source: s, Len: s.Len, Members: s.Members}, nil))
	return dst
}

// sweptFunction returns the column of a function over time, ready to be computed in this run.
func (s *subjectBlock) sweptFunction(function expr.SweptColumn) *sweptColumn {
	inputs := function.Inputs()
	c := s.sweptColumn(sweptKey{inputs.Tables[0], derivedID{id: function.ID()}, function.WalkOnly}, inputs)
	c.function = function
	return c
}

// sweptValues returns a stored column of the current reports from the sweep. column may also be an
// attributeColumn. It returns nil if the block has to read the reports itself.
func (s *subjectBlock) sweptValues(table *pit.Table, column int, dst []float64) []float64 {
	if table.Shown != nil || !s.universe.sweeping() {
		return nil
	}
	c := s.sweptColumn(sweptKey{slot: table.Slot, derivedID: derivedID{column: column}}, nil)
	if !s.fillSwept(c) {
		return nil
	}
	return s.readSwept(c, dst)
}

// sweptColumn returns a column of the current tile, and creates it if necessary. inputs is nil for
// a stored column.
func (s *subjectBlock) sweptColumn(key sweptKey, inputs *expr.Inputs) *sweptColumn {
	u, w := s.universe, s.universe.dates.sweep
	if c := w.columns[key]; c != nil {
		return c
	}
	if !w.numbered && s.Chunk < 0 && !u.members.paged {
		w.rows = map[uint32]uint32{}
	}
	w.numbered = true
	if inputs == nil {
		inputs = (&expr.Inputs{Tables: []int{key.slot}, Slides: true})
		if key.column >= 0 {
			inputs.Columns = []expr.Column{{Table: key.slot, Column: key.column}}
		}
	}
	c := &sweptColumn{
		sweptKey: key,
		inputs:   inputs,
		holds:    !inputs.Dated && !inputs.Sections && len(inputs.Subjects) == 0,
	}
	for _, slot := range inputs.Tables {
		c.holds = c.holds && !u.reader.Table(slot).Rules().Daily
	}
	for _, in := range inputs.Columns {
		if from, ok := u.reader.SplitsOf(in.Table, in.Column); ok {
			c.splits = append(c.splits, from.SplitSource)
		}
	}
	putInMap(&w.columns, key, c)
	return c
}

// rowOf returns a subject's row in the columns of the tile, and assigns a row if necessary.
func (s *sweep) rowOf(number uint32) uint32 {
	s.numbered = true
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

// chunkOf returns the chunk of a column that contains a row. A new chunk gets pages only if they
// fit into the memory limit.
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
	s.dateBytes += pageRowBytes
	pages := (s.tile.Len() + pageDates - 1) / pageDates
	if s.memory.tiles+pages*pageDates*pageRowBytes <= s.memory.limit {
		s.reserve(r, pages*pageDates*pageRowBytes)
		for range pages {
			c.chunks[k].pages = append(c.chunks[k].pages, pagePool.Get().(*sweepPage))
		}
	}
	return c.chunks[k]
}

// fillSwept makes sure that all members have a value in a column at the current date. It returns
// false if there is no room for the values, or if the reader has failed.
func (s *subjectBlock) fillSwept(c *sweptColumn) bool {
	r := &s.universe.reader
	sw := s.universe.dates.sweep
	var whole, sliding, rest expr.Bits
	if s.Chunk >= 0 && sw.rows == nil && s.Members != (expr.Bits{}) {
		whole = sw.chunkOf(r, c, s.Number(0)).whole
	}
	for word, members := range s.Members {
		for left := members &^ whole[word]; left != 0 && r.Err() == nil; left &= left - 1 {
			i := word*64 + bits.TrailingZeros64(left)
			row := sw.rowOf(s.Number(i))
			switch chunk := sw.chunkOf(r, c, row); {
			case chunk.pages == nil && !c.walkOnly:
				return false
			case int(chunk.until[row&model.ChunkMask]) > sw.now-sw.first:
				// The row already has a value at this date.
			case c.inputs.Slides && c.slidesOn(sw.locatedTrack(r, c.slot, s.Number(i))):
				sliding.Set(i)
			default:
				rest.Set(i)
			}
		}
	}
	if sliding != (expr.Bits{}) {
		s.slide(c, sliding)
	}
	if rest != (expr.Bits{}) {
		s.computeAndHold(c, rest)
	}
	return r.Err() == nil
}

// computeAndHold computes a function for the given members at the current date, and repeats each
// value for the following dates at which it stays valid.
func (s *subjectBlock) computeAndHold(c *sweptColumn, members expr.Bits) {
	r := &s.universe.reader
	sw := s.universe.dates.sweep
	if sw.held == nil {
		sw.held = &subjectBlock{deriving: true}
	}
	sw.held.begin(s.universe, s.Chunk, s.List)
	sw.held.Members = members
	now := sw.now - sw.first
	for i, v := range c.function.Compute(&expr.Block{Source: sw.held, Len: s.Len, Members: members}, nil) {
		if !members.Has(i) {
			continue
		}
		row := sw.rowOf(s.Number(i))
		end := now + 1
		if c.holds {
			changes := sw.splitDates(r, c, s.Number(i))
			for _, slot := range c.inputs.Tables {
				changes = union(changes, sw.tile.Filings(r, sw.trackOf(slot, s.Number(i))))
			}
			end = sw.nextDate(&changes, now)
		}
		chunk := sw.chunkOf(r, c, row)
		chunk.until[row&model.ChunkMask] = uint16(end)
		for date := now; date < end; date++ {
			chunk.at(date)[row&model.ChunkMask] = v
		}
	}
}

// readSwept returns the values of a filled column at the current date, in dst or in the sweep's own
// memory. Rows that are not members have undefined values, except in a column of an attribute,
// where they are missing.
func (s *subjectBlock) readSwept(c *sweptColumn, dst []float64) []float64 {
	sw := s.universe.dates.sweep
	if c.walkOnly || s.Members == (expr.Bits{}) {
		return pit.AllMissing(dst)
	}
	if s.Chunk >= 0 && sw.rows == nil {
		values := c.chunks[s.Chunk].at(sw.now - sw.first)[:len(dst)]
		if c.column >= 0 {
			return values
		}
		copy(dst, values)
		return keepOnlyRows(&s.Members, dst)
	}
	for i := range pit.AllMissing(dst) {
		if s.Members.Has(i) {
			row := sw.rowOf(s.Number(i))
			dst[i] = c.chunks[row>>model.ChunkBits].at(sw.now - sw.first)[row&model.ChunkMask]
		}
	}
	return dst
}
