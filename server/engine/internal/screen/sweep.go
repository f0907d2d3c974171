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

// sweep holds the columns of a universe for the dates of a tile: stored ones, and outermost
// functions over time. When a block reads a column, each member that lacks its value gets it for
// the following dates too, in one of two ways:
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
	own      int // the table that has pit.Date.OwnKnown; negative = none
	columns  map[sweptKey]*sweptColumn
	tracks   map[int][]*pit.Track // by table and row
	sections map[string]*sectionResults
	// inner has the sweeps of other universes at the same dates: those of formulas, and of among.
	inner map[any]*sweep
	// rows numbers the subjects densely, if the first block of the tile was a list. Otherwise a
	// subject's row is its number.
	rows     map[uint32]uint32
	numbered bool // a row is in use
	bytes    int  // of the tile

	slider *slider
	held   *subjectBlock
}

type sweptKey struct {
	slot int
	derivedID
	walkOnly bool // it has no values; see expr.Machine.Demand
}

// sweptColumn is a column of a sweep.
type sweptColumn struct {
	sweptKey
	function expr.SweptColumn // unless it is stored, and has no id
	inputs   *expr.Inputs
	splits   []pit.SplitSource // that adjust its inputs
	holds    bool              // its value changes only with the visible reports, and these are few
	chunks   []*sweptChunk
}

// sweptChunk is the values of 256 rows.
type sweptChunk struct {
	until [model.ChunkRows]uint16 // the first date of the tile for which a row has no value
	whole expr.Bits               // the rows for which that is the tile's end
	pages []*sweepPage            // nil = there was no room
}

// sweepPage is the values of a chunk at consecutive dates. The padding spreads those of one row
// over the sets of the processor's cache.
type sweepPage [pageDates][model.ChunkRows + 8]float64

const (
	pageDates    = 16
	pageRowBytes = int(unsafe.Sizeof(sweepPage{})) / pageDates
)

var pagePool = sync.Pool{New: func() any { return new(sweepPage) }}

func (s *sweptChunk) at(date int) *[model.ChunkRows + 8]float64 {
	return &s.pages[uint(date)/pageDates][uint(date)%pageDates]
}

// innerSweep returns the sweep of another universe, whose table is given.
func (s *sweep) innerSweep(key any, slot int) *sweep {
	if s.inner[key] == nil {
		if slot != s.own {
			slot = -1
		}
		putInMap(&s.inner, key, &sweep{timeline: s.timeline, own: slot})
	}
	return s.inner[key]
}

// tooLateFor reports whether a formula is first needed at the last dates of a tile, as when a quote
// has invalidated only these. A sweep would locate all subjects at all dates of the tile, while a
// single date finds the unchanged subjects in the cache.
func (s *sweep) tooLateFor(f *model.Formula) bool {
	const lastDates = 5 // the last trading days of exchanges may differ by a week
	left := s.end - s.now
	return s.inner[f] == nil && !s.panel && !s.uncached && left <= lastDates && left < s.now-s.first
}

// putInMap sets an entry of a map that may be nil.
func putInMap[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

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
	for _, of := range s.sections {
		of.dropUnused(s.memory)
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

func (s *sweep) release(service *Service) {
	s.endTile()
	for _, of := range s.sections {
		of.dropUnused(s.memory) // all are unused now
	}
	for _, inner := range s.inner {
		inner.release(service)
	}
	if s.slider != nil {
		s.slider.release(service)
	}
}

// reserve counts memory of the tile.
func (s *sweep) reserve(r *pit.Reader, bytes int) {
	s.bytes = s.bytes + bytes
	s.memory.tiles = s.memory.tiles + bytes
	r.Fail(s.memory.hold())
}

// sweeping reports whether the current blocks read reports through the sweep. A short page of a
// large universe does not, because the next date has other subjects on it.
func (u *universe) sweeping() bool {
	const shortPage = 8
	return u.dates.tiled() && (!u.members.paged || u.members.count()*shortPage >= u.Root.Table(u.reader.Own).SeriesCount())
}

// exprBlock returns the block as expressions see it.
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

// sweptValues returns a column of the current reports, or one of attributeColumn, from the sweep.
// It returns nil if the block is to read the reports itself.
func (s *subjectBlock) sweptValues(d *pit.Table, column int, dst []float64) []float64 {
	if d.Shown != nil || !s.universe.sweeping() {
		return nil
	}
	c := s.sweptColumn(sweptKey{slot: d.Slot, derivedID: derivedID{column: column}}, nil)
	if !s.fillSwept(c) {
		return nil
	}
	return s.readSwept(c, dst)
}

// sweptColumn returns a column of the tile. inputs is nil for a stored one.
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
	c := &sweptColumn{sweptKey: key, inputs: inputs, holds: !inputs.Dated && !inputs.Sections && len(inputs.Subjects) == 0}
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

// chunkOf returns the chunk of a row, which gets its pages if there is room.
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
	if pages := (s.tile.Len() + pageDates - 1) / pageDates; s.memory.tiles+pages*pageDates*pageRowBytes <= s.memory.limit {
		s.reserve(r, pages*pageDates*pageRowBytes)
		for range pages {
			c.chunks[k].pages = append(c.chunks[k].pages, pagePool.Get().(*sweepPage))
		}
	}
	return c.chunks[k]
}

// fillSwept gives all members their values at the current date, and reports whether there was room.
func (s *subjectBlock) fillSwept(c *sweptColumn) bool {
	r := &s.universe.reader
	w := s.universe.dates.sweep
	var whole, sliding, rest expr.Bits
	if s.Chunk >= 0 && w.rows == nil && s.Members != rest {
		whole = w.chunkOf(r, c, s.Number(0)).whole
	}
	for word, members := range s.Members {
		for left := members &^ whole[word]; left != 0 && r.Err() == nil; left &= left - 1 {
			i := word*64 + bits.TrailingZeros64(left)
			row := w.rowOf(s.Number(i))
			switch chunk := w.chunkOf(r, c, row); {
			case chunk.pages == nil && !c.walkOnly:
				return false
			case int(chunk.until[row&model.ChunkMask]) > w.now-w.first:
			case c.inputs.Slides && c.slidesOn(w.locatedTrack(r, c.slot, s.Number(i))):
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

// computeAndHold computes a function for some members at the current date, and repeats each value
// while it is valid.
func (s *subjectBlock) computeAndHold(c *sweptColumn, members expr.Bits) {
	r := &s.universe.reader
	w := s.universe.dates.sweep
	if w.held == nil {
		w.held = &subjectBlock{deriving: true}
	}
	w.held.begin(s.universe, s.Chunk, s.List)
	w.held.Members = members
	now := w.now - w.first
	for i, v := range c.function.Compute(&expr.Block{Source: w.held, Len: s.Len, Members: members}, nil) {
		if !members.Has(i) {
			continue
		}
		row := w.rowOf(s.Number(i))
		end := now + 1
		if c.holds {
			changes := w.splitDates(r, c, s.Number(i))
			for _, slot := range c.inputs.Tables {
				changes = union(changes, w.tile.Filings(r, w.trackOf(slot, s.Number(i))))
			}
			end = w.nextDate(&changes, now)
		}
		chunk := w.chunkOf(r, c, row)
		chunk.until[row&model.ChunkMask] = uint16(end)
		for date := now; date < end; date++ {
			chunk.at(date)[row&model.ChunkMask] = v
		}
	}
}

// readSwept returns the values of a filled column: in dst, or as a view. Rows that are not members
// have any value, but their attributes are missing.
func (s *subjectBlock) readSwept(c *sweptColumn, dst []float64) []float64 {
	w := s.universe.dates.sweep
	if c.walkOnly || s.Members == (expr.Bits{}) {
		return pit.AllMissing(dst)
	}
	if s.Chunk >= 0 && w.rows == nil {
		values := c.chunks[s.Chunk].at(w.now - w.first)[:len(dst)]
		if c.column >= 0 {
			return values
		}
		copy(dst, values)
		return keepOnlyRows(&s.Members, dst)
	}
	for i := range pit.AllMissing(dst) {
		if s.Members.Has(i) {
			row := w.rowOf(s.Number(i))
			dst[i] = c.chunks[row>>model.ChunkBits].at(w.now - w.first)[row&model.ChunkMask]
		}
	}
	return dst
}
