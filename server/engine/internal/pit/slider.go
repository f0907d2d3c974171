package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Slider reads the reports of a Track as the rows of one block of steps, so that the windows of
// consecutive dates share their steps.
type Slider struct {
	reader Reader // its tables have no limits; those of a segment are in the view of its steps
	rows   steps
	block  expr.Block
}

// Start begins to read the root of a reader. own is the table that Date.OwnKnown limits; negative =
// none.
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

// Err returns the first error of reading a segment.
func (s *Slider) Err() error { return s.reader.err }

// AddTable opens a table with the report types of a reader, unless it is open. All tables that a
// segment reads must be open, including those of split ratios.
func (s *Slider) AddTable(from *Reader, slot int) {
	for _, t := range s.reader.tables {
		if t.Slot == slot {
			return
		}
	}
	whole := from.Table(slot).inHindsight()
	s.reader.addTable(slot, whole.Filter).DateRange = whole.DateRange
}

// Segment returns the reports of a located track that are current at the dates [first, end) of its
// tile, newest first, or nil if there are none. All rows read under the limits of the last of these
// dates. The block is valid until the next call.
func (s *Slider) Segment(tile *Tile, track *Track, first, end int) *expr.Block {
	r, last := &s.reader, &tile.dates[end-1]
	r.At, r.Day = protocol.At(last.At), DayOf(last.At) // for splits and sections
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

// addRows makes the reports [from, end) of a track the steps.
func (s *Slider) addRows(number uint32, reports []positionRun, from, end int32) {
	for _, r := range reports {
		if skip := max(from, 0); skip < min(end, r.length) {
			s.rows.add(stepRun{subject: number, position: r.first + skip, length: min(end, r.length) - skip})
		}
		from, end = from-r.length, end-r.length
	}
}
