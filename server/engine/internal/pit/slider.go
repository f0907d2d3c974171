package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Slider reads the reports of a Track as the rows of one block of steps, so that the windows of
// consecutive dates share their steps.
type Slider struct {
	// The tables of reader have no limits on dates. Segment puts the limits into the view of its
	// steps instead.
	reader Reader
	rows   steps
	block  expr.Block
}

// Start begins to read the same root as the reader from. own is the slot of the table that
// Date.OwnKnown limits, or negative if there is no such table.
func (s *Slider) Start(from *Reader, own int) {
	s.reader.Start(from.ctx, from.Root, from.history, nil)
	s.reader.MoveTo(Point{Own: own, Shares: from.Shares})
	s.reader.Sections, s.reader.Ends = from.Sections, from.Ends
}

// End releases the root, and returns the work since Start.
func (s *Slider) End() Work {
	s.rows.end()
	return s.reader.End()
}

// Err returns the first error that occurred while reading a segment.
func (s *Slider) Err() error { return s.reader.err }

// AddTable opens a table with the report types that the reader from uses, unless the table is open
// already. The caller must add all tables that a segment reads, including the tables of split
// ratios.
func (s *Slider) AddTable(from *Reader, slot int) {
	for _, t := range s.reader.tables {
		if t.Slot == slot {
			return
		}
	}
	unlimited := from.Table(slot).inHindsight()
	added := s.reader.addTable(slot, unlimited.Filter)
	added.DateRange = unlimited.DateRange
}

// Segment returns a block whose rows are the reports that are current at the dates [first, end) of
// a tile, newest first. It returns nil if there are no such reports. Tile.Locate must have filled
// the track. All rows read under the limits of the last of these dates. The block is valid until
// the next call.
func (s *Slider) Segment(tile *Tile, track *Track, first, end int) *expr.Block {
	r := &s.reader
	last := &tile.dates[end-1]
	// Splits and cross-sections take their limits from the reader's point.
	r.At = protocol.At(last.At)
	r.Day = DayOf(last.At)
	r.Known = protocol.Instant{Seconds: last.Known, Given: last.Known != series.Latest}
	r.OwnKnown = protocol.Instant{Seconds: last.OwnKnown, Given: last.OwnKnown != series.Latest}
	s.rows.reset(r, r.Table(track.slot))
	s.rows.views = append(s.rows.views, stepView{to: last.At, known: track.knownAt(last)})
	s.addRows(track.number, track.reports, int32(track.Current[end-1]), int32(track.Current[first])+1)
	if s.rows.rows == 0 {
		return nil
	}
	s.block = s.rows.Block(0)
	return &s.block
}

// addRows adds the reports with the indexes [from, end) of a track as steps. The indexes count
// through all runs of reports, as those in Track.Current do.
func (s *Slider) addRows(number uint32, reports []positionRun, from, end int32) {
	for _, r := range reports {
		if skip := max(from, 0); skip < min(end, r.length) {
			s.rows.add(stepRun{subject: number, position: r.first + skip, length: min(end, r.length) - skip})
		}
		// Make the indexes relative to the next run.
		from, end = from-r.length, end-r.length
	}
}
