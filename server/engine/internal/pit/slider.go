package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
)

// This file lets a query at many dates evaluate a function over time once for all dates. For
// mean(close, 50d) at 20 consecutive trading days, the 20 current reports become the rows of one
// block. Their windows overlap, so the walk reads 69 reports instead of 1,000.
//
// A Tile holds the dates, and a Track holds the report that is current at each date. A segment is a
// range of the dates whose reports can all be read under the same limits. The caller chooses the
// segments.

// Slider reads the reports of a Track as the rows of one block of steps, so that the windows of
// consecutive dates share their steps.
type Slider struct {
	// The tables of this reader have no limits on dates, so they serve all segments. Segment puts
	// the limits on the rows instead, as a stepView.
	reader Reader
	// segment holds the rows of the last segment, and block presents these rows to package expr.
	segment steps
	block   expr.Block
	days    dayBlock
}

// Start begins to read the same root as source. ownSlot is the slot of the table that Date.OwnKnown
// limits, or negative if there is no such table.
func (s *Slider) Start(source *Reader, ownSlot int) {
	s.reader.Start(source.ctx, source.Root, source.history, nil)
	s.reader.MoveTo(asof.Unlimited(ownSlot, source.Shares()))
	s.reader.Sections, s.reader.Ends = source.Sections, source.Ends
}

// End releases the root, and returns the work since Start.
func (s *Slider) End() Work {
	s.segment.end()
	return s.reader.End()
}

// Err returns the first error that occurred while reading a segment.
func (s *Slider) Err() error { return s.reader.err }

// AddTable opens a table with the report types that source uses, unless the table is open already.
// The caller must add all tables that a segment reads, including the tables of split ratios.
func (s *Slider) AddTable(source *Reader, slot int) {
	unlimited := source.Table(slot).inHindsight()
	for _, t := range s.reader.tables {
		if t.Slot == slot {
			// An earlier tile may have had another rule for reports without a declare date.
			t.Filter.Lagged, t.unlimited = unlimited.Filter.Lagged, nil
			return
		}
	}
	s.reader.addTable(slot, unlimited.Filter, unlimited.DateRange)
}

// Segment returns a block whose rows are the reports that are current at the dates [first, end) of
// a tile, newest first. It returns nil if there are no such reports. Tile.Locate must have filled
// the track. All rows read under the limits of the last of these dates. The block is valid until
// the next call.
func (s *Slider) Segment(tile *Tile, track *Track, first, end int) *expr.Block {
	r := &s.reader
	last := &tile.dates[end-1]
	// Splits and cross-sections take their limits from the reader's moment. The tables stay open.
	r.Moment = r.AtDate(last)
	s.segment.reset(r, r.Table(track.slot))
	s.segment.views = append(s.segment.views, stepView{to: last.At, known: track.knownAt(last)})
	// Dates are ordered oldest first, and reports newest first. The last date therefore has the
	// lowest index of a report.
	newest, oldest := int32(track.Current[end-1]), int32(track.Current[first])
	s.addRows(track.number, track.reports, newest, oldest+1)
	if s.segment.Len() == 0 {
		return nil
	}
	s.block = s.segment.Block(0)
	return &s.block
}

// addRows adds the reports with the indexes [first, end) of a track as rows. The indexes count
// through all runs of reports, as those in Track.Current do. An index beyond the last run, which
// stands for a date without a report, adds nothing.
func (s *Slider) addRows(number uint32, reports []positionRun, first, end int32) {
	for _, r := range reports {
		// The indexes [low, high) are the part of the range that lies in this run.
		low, high := max(first, 0), min(end, r.length)
		if low < high {
			s.segment.add(stepRun{subject: number, position: r.first + low, length: high - low})
		}
		// Make the indexes relative to the next run.
		first, end = first-r.length, end-r.length
	}
}
