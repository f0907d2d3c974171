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
// A function over daily steps reads nothing that is dated after the day of its newest step, step 0.
// Consecutive dates can therefore be evaluated together, under the limits of the last date. Such a
// run of dates is a segment. A new segment begins at each date that sees a different past than the
// date before it, because of a late report, a restatement or a split.
type slider struct {
	reports pit.Slider
	// values is the buffer for reading a stored column.
	values [pit.MaxTile]float64
	lanes  [bandRows]laneBuffer
	// numbers is a scratch buffer of subjectBlock.slide.
	numbers []uint32
}

// bandRows is the size of a band. A band is a run of adjacent rows whose values at one date share a
// CPU cache line. These rows slide together, so that each line is written once.
const bandRows = 8

// laneBuffer is the working memory of one row of a band.
type laneBuffer struct {
	// results is indexed by date, backwards from the last date of the tile.
	results [pit.MaxTile]float64
	shared  expr.SharedArguments
	// sharedEnd is the end of the segment for which shared is valid, or 0 if there is no such
	// segment.
	sharedEnd int
}

var sliderPool = sync.Pool{New: func() any { return new(slider) }}

func (s *slider) release(service *Service) {
	service.countWork(0, s.reports.End())
	sliderPool.Put(s)
}

// sliderOf returns the sweep's slider, prepared to read the tables that a column needs.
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

// slidesOn reports whether a sliding column can slide for the subject of a track. It cannot if some
// date lies in the middle of the day of its step 0, and the column reads other tables, other
// subjects or cross-sections. These could have data from the hidden rest of that day.
func (s *sweptColumn) slidesOn(t *pit.Track) bool {
	in := s.inputs
	return !t.MidDay || len(in.Tables) == 1 && len(in.Subjects) == 0 && !in.Sections
}

// peersOf returns the columns that slide together with c, including c. A column slides alone if the
// query uses the cache, which may already have the other columns, or if the block computes a
// derived column, and so has other members.
func (s *subjectBlock) peersOf(c *sweptColumn) (columns []*sweptColumn) {
	if c.id == "" || s.deriving || s.universe.dates.caches() {
		return []*sweptColumn{c}
	}
	for _, function := range c.function.AppendPeers(nil) {
		columns = append(columns, s.sweptFunction(function))
	}
	return columns
}

// slide computes a column and its peers for the given members, from the current date to the end of
// the tile.
func (s *subjectBlock) slide(c *sweptColumn, members expr.Bits) {
	r := &s.universe.reader
	sw := s.universe.dates.sweep
	sl := sw.sliderOf(r, c)
	columns := s.peersOf(c)
	sl.numbers = s.AppendNumbers(sl.numbers[:0], members)
	for numbers := sl.numbers; len(numbers) > 0 && r.Err() == nil; {
		n := 1
		band := sw.rowOf(numbers[0]) / bandRows
		for n < len(numbers) && sw.rowOf(numbers[n])/bandRows == band {
			n++
		}
		for i := range sl.lanes {
			sl.lanes[i].sharedEnd = 0
		}
		for _, peer := range columns {
			sw.slideBand(r, peer, numbers[:n], len(columns) > 1)
		}
		numbers = numbers[n:]
	}
}

// slideBand computes a column for the subjects of a band that lack its values. It does nothing if
// there is no room for the values. shares says whether peer columns share their arguments.
func (s *sweep) slideBand(r *pit.Reader, c *sweptColumn, numbers []uint32, shares bool) {
	sl := s.sliderOf(r, c)
	chunk := s.chunkOf(r, c, s.rowOf(numbers[0]))
	now := s.now - s.first
	if chunk.pages == nil && !c.walkOnly {
		return
	}
	rows := make([]uint32, 0, bandRows)
	for _, number := range numbers {
		row := s.rowOf(number) & model.ChunkMask
		track := s.locatedTrack(r, c.slot, number)
		if int(chunk.until[row]) > now || !c.slidesOn(track) {
			continue
		}
		breaks := s.breaksOf(r, c, track, number)
		for first := now; first < s.tile.Len() && r.Err() == nil; {
			end := s.nextDate(&breaks, first)
			rowLane := &sl.lanes[row%bandRows]
			values := sl.compute(c, sl.reports.Segment(&s.tile, track, first, end), rowLane.sharedUntil(end, shares))
			r.Fail(sl.reports.Err())
			if !c.walkOnly {
				spread(rowLane.results[s.tile.Len()-end:], values, track.Current[first:end])
			}
			first = end
		}
		chunk.until[row] = pit.MaxTile
		chunk.whole.Set(int(row))
		rows = append(rows, row)
	}
	if !c.walkOnly {
		chunk.store(rows, &sl.lanes, now, s.tile.Len())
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

// sharedUntil returns the arguments that peer columns share in the segment that ends before the
// date end. It returns nil if shares is false.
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

// compute evaluates a column on the rows of a segment. It returns nil if rows is nil.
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
	// Each date has its own report, so the values need no mapping.
	if len(values) == len(current) {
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

// store copies the results of a band's rows from their lanes into the chunk, for the dates [first,
// end). end must be the end of the tile.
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
