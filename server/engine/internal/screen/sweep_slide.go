package screen

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file implements sliding, the way in which a sweep (sweep.go) computes a column for one
// subject at many dates. An ordinary block has one row for each subject, at one date. Sliding turns
// that around: its block has one row for each report that is the subject's current report at some
// date. mean(close, 20d) at 100 consecutive days then reads about 120 reports instead of 2,000.
//
// All rows of such a block are read with the limits of its last date, although the earlier dates
// must not see later data. That is safe because a function over daily reports starts at its row's
// report, and reads nothing that is dated after that report's day. It is not safe if a later date
// sees a different past, because of a late report, a restatement or a stock split. The dates are
// therefore cut into segments at each such change, and each segment is one block.
//
// Sliding produces the values of one subject at all dates, but the sweep stores the values of all
// subjects at one date together. Storing each subject separately would write every CPU cache line 8
// times. Sliding therefore works on a band, which is 8 subjects with adjacent rows in the sweep. It
// computes each subject into its own buffer, called a lane, and then stores all lanes together.

// slider is the working memory for sliding.
type slider struct {
	// reports builds the block of a segment.
	reports pit.Slider
	// values is the buffer for reading a stored column.
	values [pit.MaxTile]float64
	// lanes is indexed by row modulo bandRows.
	lanes [bandRows]laneBuffer
	// numbers is a scratch buffer of subjectBlock.slide.
	numbers []uint32
}

// bandRows is the number of rows in a band. Their values at one date fill a CPU cache line.
const bandRows = 8

// laneBuffer is the working memory of one row of a band.
type laneBuffer struct {
	// results holds the row's values, newest first: index 0 is the last date of the tile.
	results [pit.MaxTile]float64
	// shared caches the arguments that several windows have in common. For example, the means of
	// close over 20 days and over 60 days both need the values of close.
	shared expr.SharedArguments
	// sharedEnd is the end of the segment to which these arguments belong, or 0 if there is no such
	// segment.
	sharedEnd int
}

var sliderPool = sync.Pool{New: func() any { return new(slider) }}

// release adds the slider's work to the Service's counters, and returns the slider to the pool.
func (s *slider) release(service *Service) {
	const formulaValues = 0
	service.countWork(formulaValues, s.reports.End())
	sliderPool.Put(s)
}

// sliderOf returns the sweep's slider, prepared to read the tables that a column needs.
func (s *sweep) sliderOf(r *pit.Reader, c *sweptColumn) *slider {
	if s.slider == nil {
		s.slider = sliderPool.Get().(*slider)
		s.slider.reports.Start(r, s.ownSlot)
	}
	s.slider.addTables(r, c.inputs.Tables, c.splits)
	return s.slider
}

// addTables opens the tables of some inputs, and those of their split ratios.
func (s *slider) addTables(r *pit.Reader, slots []int, splits []pit.SplitSource) {
	for _, slot := range slots {
		s.reports.AddTable(r, slot)
	}
	for _, source := range splits {
		s.reports.AddTable(r, source.Slot)
	}
}

// slidesOn reports whether a column whose inputs allow sliding can slide for the subject of a
// track.
//
// The obstacle is a date whose limits end in the middle of the day of its current report, at noon
// for example. With the limits of a later date, the function would see that afternoon's data in
// other tables, in other subjects or in cross-sections. If the track has such a date, the column
// slides only if it reads none of these.
func (s *sweptColumn) slidesOn(t *pit.Track) bool {
	inputs := s.inputs
	readsOneSeries := len(inputs.Tables) == 1 && len(inputs.Subjects) == 0 && !inputs.Sections
	return !t.MidDay || readsOneSeries
}

// peersOf returns the columns that slide together with c, including c. These peers are the
// program's sliding functions over time. Computing all of them for one band before the next band
// lets them share their arguments, and keeps the band's reports in the CPU cache.
//
// A column slides alone in three cases:
//
//   - It is not a function over time.
//   - The block computes a derived column, and so has other members than the peers need.
//   - The query uses the column cache, which may already have the other columns.
func (s *subjectBlock) peersOf(c *sweptColumn) (columns []*sweptColumn) {
	if !c.isFunctionOverTime() || s.deriving || s.universe.dates.caches() {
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
	slider := sw.sliderOf(r, c)
	columns := s.peersOf(c)
	sharesArguments := len(columns) > 1
	slider.numbers = s.AppendNumbers(slider.numbers[:0], members)
	for numbers := slider.numbers; len(numbers) > 0 && r.Err() == nil; {
		// Take the first n subjects, whose rows lie in the same band.
		n := 1
		band := sw.rowOf(numbers[0]) / bandRows
		for n < len(numbers) && sw.rowOf(numbers[n])/bandRows == band {
			n++
		}
		// The lanes now belong to other subjects, so their shared arguments are invalid.
		for i := range slider.lanes {
			slider.lanes[i].sharedEnd = 0
		}
		for _, peer := range columns {
			sw.slideBand(r, peer, numbers[:n], sharesArguments)
		}
		numbers = numbers[n:]
	}
}

// slideBand computes a column from the current date to the end of the tile, for the subjects in
// numbers, which lie in one band. It skips subjects that already have values or cannot slide.
// sharesArguments is set if the column has peers.
//
// If the column stores values but has no room for them, slideBand does nothing. A walkOnly column
// stores no values. It is evaluated all the same, because the evaluation records on which days its
// cross-sections are needed.
func (s *sweep) slideBand(r *pit.Reader, c *sweptColumn, numbers []uint32, sharesArguments bool) {
	slider := s.sliderOf(r, c)
	chunk := s.chunkOf(r, c, s.rowOf(numbers[0]))
	currentDate := s.dateInTile()
	if !c.hasRoomIn(chunk) {
		return
	}
	computedRows := make([]uint32, 0, bandRows)
	for _, number := range numbers {
		row := s.rowOf(number) & model.ChunkMask
		track := s.locatedTrack(r, c.slot, number)
		hasValue := int(chunk.filledUntil[row]) > currentDate
		if hasValue || !c.slidesOn(track) {
			continue
		}
		segmentStarts := s.segmentStartsOf(r, c, track, number)
		for first := currentDate; first < s.tile.Len() && r.Err() == nil; {
			// The segment consists of the dates [first, end).
			end := s.nextDate(&segmentStarts, first)
			lane := &slider.lanes[row%bandRows]
			segment := slider.reports.Segment(&s.tile, track, first, end)
			var shared *expr.SharedArguments
			if sharesArguments {
				shared = lane.argumentsOfSegment(end)
			}
			values := slider.compute(c, segment, shared)
			r.Fail(slider.reports.Err())
			if !c.walkOnly {
				// lane.results is newest first, so skip the tile's dates after the segment.
				spread(lane.results[s.tile.Len()-end:], values, track.Current[first:end])
			}
			first = end
		}
		chunk.filledUntil[row] = pit.MaxTile
		chunk.complete.Set(int(row))
		computedRows = append(computedRows, row)
	}
	if !c.walkOnly {
		chunk.store(computedRows, &slider.lanes, currentDate, s.tile.Len())
	}
}

// segmentStartsOf returns the dates at which a new segment of a subject's column begins, because
// they see a different past than the date before. track is the subject's track in the column's
// table.
func (s *sweep) segmentStartsOf(r *pit.Reader, c *sweptColumn, track *pit.Track, number uint32) expr.Bits {
	starts := s.splitDates(r, c, number)
	if !c.isFunctionOverTime() {
		// The column reads only the current report, so only splits can change its values.
		return starts
	}
	// The function may also read the past of other subjects, such as an index.
	for _, key := range c.inputs.Subjects {
		if other, ok := r.Root.Resolve(key); ok {
			starts = union(starts, s.tile.LateReports(r, s.trackOf(c.slot, other)))
			starts = union(starts, s.splitDates(r, c, other))
		}
	}
	return union(starts, track.Restated)
}

// argumentsOfSegment returns the cache of arguments that peer columns share in a segment, which is
// identified by the date at which it ends. It first empties a cache that belongs to another
// segment.
func (l *laneBuffer) argumentsOfSegment(end int) *expr.SharedArguments {
	if l.sharedEnd != end {
		l.sharedEnd = end
		l.shared.Reset()
	}
	return &l.shared
}

// compute evaluates a column on the block of a segment, and returns one value for each of its
// reports, newest first. The block is nil if the segment has no reports, and then the result is nil
// too.
func (s *slider) compute(c *sweptColumn, block *expr.Block, shared *expr.SharedArguments) []float64 {
	switch {
	case block == nil:
		return nil
	case c.isFunctionOverTime():
		return c.function.Compute(block, shared)
	case c.isReportAttribute():
		return block.Values(c.reportAttribute(), s.values[:block.Len])
	}
	return block.Numbers(expr.Place{Table: c.slot}, c.column, s.values[:block.Len])
}

// spread gives each date of a segment the value of its current report. Several dates may have the
// same current report, as the days of a weekend do.
//
// values has one value for each report, and dst receives one value for each date, both newest
// first. current has one entry for each date, oldest first, which identifies the date's report; see
// pit.Track.Current.
//
// For example, take a Thursday, a Friday and a Saturday, with current = [1, 0, 0]. If values has
// the reports of [Friday, Thursday], then dst receives the values of [Friday, Friday, Thursday].
func spread(dst, values []float64, current []uint8) {
	// If each date has its own report, the values need no mapping.
	if len(values) == len(current) {
		copy(dst, values)
		return
	}
	last := len(current) - 1
	for date, report := range current {
		dst[last-date] = protocol.Missing
		// The entries of current count from the newest report of the whole tile, whereas values
		// begins with the report of the segment's last date, so subtract that report's index. For a
		// date without a report, the result is out of range.
		if i := int(report - current[last]); i < len(values) {
			dst[last-date] = values[i]
		}
	}
}

// store copies the results of a band from its lanes into the chunk, for the dates [first, end).
// rows lists the rows of the band that have been computed. end must be the end of the tile, because
// the lanes count their dates backwards from there.
func (s *sweptChunk) store(rows []uint32, lanes *[bandRows]laneBuffer, first, end int) {
	if len(rows) < bandRows {
		for _, row := range rows {
			for i, v := range lanes[row%bandRows].results[:end-first] {
				s.at(end - 1 - i)[row&model.ChunkMask] = v
			}
		}
		return
	}
	// The band is full, so write the 8 values of each date together. The loop over the lanes is
	// unrolled for speed.
	// Round the row down to the start of its band.
	firstRow := rows[0] & model.ChunkMask &^ (bandRows - 1)
	for i := range lanes[0].results[:end-first] {
		line := (*[bandRows]float64)(s.at(end - 1 - i)[firstRow:])
		line[0] = lanes[0].results[i]
		line[1] = lanes[1].results[i]
		line[2] = lanes[2].results[i]
		line[3] = lanes[3].results[i]
		line[4] = lanes[4].results[i]
		line[5] = lanes[5].results[i]
		line[6] = lanes[6].results[i]
		line[7] = lanes[7].results[i]
	}
}
