package screen

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// slider evaluates a column on one subject's current reports at many dates.
//
// A function over a daily clock reads nothing that is dated after the day of its step 0. So several
// dates can share the limits of the last of them, unless one sees something else up to that day
// than the date before it: a late report, a restatement, or a split. A new segment begins there.
type slider struct {
	reports pit.Slider
	values  [pit.MaxTile]float64 // of a stored column
	lanes   [bandRows]laneBuffer
	numbers []uint32 // scratch
}

// bandRows is the size of a band: adjacent rows whose values at one date share a line of the
// processor's cache. They slide together, so that each line is written once.
const bandRows = 8

// laneBuffer is the working memory of one row of a band.
type laneBuffer struct {
	results   [pit.MaxTile]float64 // by date, from the last date of the tile back
	shared    expr.SharedArguments
	sharedEnd int // the end of the segment that shared serves; 0 = none
}

var sliderPool = sync.Pool{New: func() any { return new(slider) }}

func (s *slider) release(service *Service) {
	service.countWork(0, s.reports.End())
	sliderPool.Put(s)
}

// sliderOf returns the slider, with the tables of a column.
func (s *sweep) sliderOf(r *pit.Reader, c *sweptColumn) *slider {
	if s.slider == nil {
		s.slider = sliderPool.Get().(*slider)
		s.slider.reports.Start(r, s.own)
	}
	for _, slot := range c.inputs.Tables {
		s.slider.reports.AddTable(r, slot)
	}
	for _, from := range c.splits {
		s.slider.reports.AddTable(r, from.Slot)
	}
	return s.slider
}

// slidesOn reports whether a column that slides does so on a track. It does not if the limits of
// some date hide a part of the day of its step 0 that the column may read.
func (s *sweptColumn) slidesOn(t *pit.Track) bool {
	in := s.inputs
	return !t.MidDay || len(in.Tables) == 1 && len(in.Subjects) == 0 && !in.Sections
}

// peersOf returns the columns that slide together with a column, including it. A query that uses
// the cache may find the other columns there, and a block that fills the cache has other members.
func (s *subjectBlock) peersOf(c *sweptColumn) (columns []*sweptColumn) {
	if c.id == "" || s.deriving || s.universe.dates.caches() {
		return []*sweptColumn{c}
	}
	for _, function := range c.function.AppendPeers(nil) {
		columns = append(columns, s.sweptFunction(function))
	}
	return columns
}

// slide computes a column and its peers for some members, from the current date to the end of the
// tile.
func (s *subjectBlock) slide(c *sweptColumn, members expr.Bits) {
	r := &s.universe.reader
	w := s.universe.dates.sweep
	k := w.sliderOf(r, c)
	columns := s.peersOf(c)
	k.numbers = s.AppendNumbers(k.numbers[:0], members)
	for numbers := k.numbers; len(numbers) > 0 && r.Err() == nil; {
		n := 1
		band := w.rowOf(numbers[0]) / bandRows
		for n < len(numbers) && w.rowOf(numbers[n])/bandRows == band {
			n++
		}
		for i := range k.lanes {
			k.lanes[i].sharedEnd = 0
		}
		for _, peer := range columns {
			w.slideBand(r, peer, numbers[:n], len(columns) > 1)
		}
		numbers = numbers[n:]
	}
}

// slideBand computes a column for those subjects of a band that lack it, if there is room.
func (s *sweep) slideBand(r *pit.Reader, c *sweptColumn, numbers []uint32, shares bool) {
	k := s.sliderOf(r, c)
	chunk := s.chunkOf(r, c, s.rowOf(numbers[0]))
	now := s.now - s.first
	if chunk.pages == nil && !c.walkOnly {
		return
	}
	rows := make([]uint32, 0, bandRows)
	for _, number := range numbers {
		row := s.rowOf(number) & model.ChunkMask
		t := s.locatedTrack(r, c.slot, number)
		if int(chunk.until[row]) > now || !c.slidesOn(t) {
			continue
		}
		breaks := s.breaksOf(r, c, t, number)
		for first := now; first < s.tile.Len() && r.Err() == nil; {
			end := s.nextDate(&breaks, first)
			to := &k.lanes[row%bandRows]
			values := k.compute(c, k.reports.Segment(&s.tile, t, first, end), to.sharedUntil(end, shares))
			r.Fail(k.reports.Err())
			if !c.walkOnly {
				spread(to.results[s.tile.Len()-end:], values, t.Current[first:end])
			}
			first = end
		}
		chunk.until[row] = pit.MaxTile
		chunk.whole.Set(int(row))
		rows = append(rows, row)
	}
	if !c.walkOnly {
		chunk.store(rows, &k.lanes, now, s.tile.Len())
	}
}

// breaksOf returns the dates at which a new segment of a subject's column begins.
func (s *sweep) breaksOf(r *pit.Reader, c *sweptColumn, t *pit.Track, number uint32) expr.Bits {
	breaks := s.splitDates(r, c, number)
	if c.id == "" {
		return breaks
	}
	for _, key := range c.inputs.Subjects {
		if other, ok := r.Root.Find(key); ok {
			breaks = union(breaks, union(s.tile.LateReports(r, s.trackOf(c.slot, other)), s.splitDates(r, c, other)))
		}
	}
	return union(breaks, t.Restated)
}

// sharedUntil returns the shared arguments of the segment that ends before a date, or nil.
func (l *laneBuffer) sharedUntil(end int, shares bool) *expr.SharedArguments {
	if !shares {
		return nil
	}
	if l.sharedEnd != end {
		l.sharedEnd = end
		l.shared.Reset()
	}
	return &l.shared
}

// compute evaluates a column on the rows of a segment, which may be nil.
func (s *slider) compute(c *sweptColumn, rows *expr.Block, shared *expr.SharedArguments) []float64 {
	switch {
	case rows == nil:
		return nil
	case c.id != "":
		return c.function.Compute(rows, shared)
	case c.column < 0:
		return rows.Values(expr.Attribute(-1-c.column), s.values[:rows.Len])
	}
	return rows.Numbers(expr.Place{Table: c.slot}, c.column, s.values[:rows.Len])
}

// spread gives each date of a segment the value of its current report. dst and values begin with
// the newest date and report.
func spread(dst, values []float64, current []uint8) {
	if len(values) == len(current) { // each date has a report of its own
		copy(dst, values)
		return
	}
	last := len(current) - 1
	for date, report := range current {
		dst[last-date] = protocol.Missing
		if i := int(report - current[last]); i < len(values) {
			dst[last-date] = values[i]
		}
	}
}

// store takes the results of some rows of a band at the dates [first, end). The tile ends at end.
func (s *sweptChunk) store(rows []uint32, from *[bandRows]laneBuffer, first, end int) {
	if len(rows) < bandRows {
		for _, row := range rows {
			for i, v := range from[row%bandRows].results[:end-first] {
				s.at(end - 1 - i)[row&model.ChunkMask] = v
			}
		}
		return
	}
	row := rows[0] & model.ChunkMask &^ (bandRows - 1)
	for i := range from[0].results[:end-first] {
		to := (*[bandRows]float64)(s.at(end - 1 - i)[row:])
		to[0] = from[0].results[i]
		to[1] = from[1].results[i]
		to[2] = from[2].results[i]
		to[3] = from[3].results[i]
		to[4] = from[4].results[i]
		to[5] = from[5].results[i]
		to[6] = from[6].results[i]
		to[7] = from[7].results[i]
	}
}
