package screen

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// slider evaluates a column on one subject's current reports at many dates.
//
// A function over a daily clock reads nothing that is dated after the day of its step 0. So several
// dates can share the limits of the last of them, unless one sees something else up to that day
// than the date before it: a late report, a restatement, or a split. A new segment begins there.
type slider struct {
	universe // its tables have no limits; those of a segment are in the view of its steps
	rows     steps
	seen     expr.Block
	values   [maxTile]float64 // of a stored column
	results  [maxTile]float64 // by track.current
}

var sliderPool = sync.Pool{New: func() any { return new(slider) }}

func (s *slider) release() {
	s.rows.end()
	s.end()
	s.service = nil
	sliderPool.Put(s)
}

// sliderOf returns the slider, with the tables of a column.
func (s *sweep) sliderOf(u *universe, c *sweptColumn) *slider {
	if s.slider == nil {
		s.slider = sliderPool.Get().(*slider)
		s.slider.start(u.ctx, View{Root: u.Root, Reader: u.Reader})
		s.slider.service, s.slider.sweep, s.slider.own, s.slider.tables = u.service, s, s.own, s.slider.tables[:0]
	}
	for _, slot := range c.inputs.Tables {
		s.slider.addTable(u, slot)
	}
	for _, from := range c.splits {
		s.slider.addTable(u, from.slot)
	}
	return s.slider
}

// addTable opens a table with the report types that a universe reads.
func (s *slider) addTable(u *universe, slot int) {
	for _, d := range s.tables {
		if d.slot == slot {
			return
		}
	}
	d := s.spareTable()
	*d = *u.table(slot).inHindsight()
	d.hindsight, s.tables = false, append(s.tables, d)
}

// slide computes a subject's values from the current date to the end of the tile. It reports false
// if the limits of some date hide a part of the day of its step 0 that the column may read.
func (s *sweep) slide(u *universe, c *sweptColumn, number uint32, compute func(*expr.Block) []float64) bool {
	t, breaks := s.track(u, c.slot, number), s.splitDates(u, c, number)
	if in := c.inputs; c.id != "" {
		if t.midDay && (len(in.Tables) > 1 || len(in.Subjects) > 0 || in.Sections) {
			return false
		}
		breaks = union(breaks, t.restated)
		for _, key := range in.Subjects {
			if other, ok := u.Root.Find(key); ok {
				breaks = union(breaks, union(s.lateReports(u, c.slot, other), s.splitDates(u, c, other)))
			}
		}
	}
	k, row := s.sliderOf(u, c), s.rowOf(number)
	chunk := s.chunkOf(u, c, row)
	if t.count < maxTile {
		k.results[t.count] = protocol.Missing
	}
	for first := s.now - s.first; first < len(t.current) && u.err == nil; {
		end := s.next(&breaks, first)
		k.begin(c.slot, &s.tile()[end-1])
		if k.addRows(number, t.reports, int32(t.current[end-1]), int32(t.current[first])+1); k.rows.rows > 0 {
			k.seen = k.rows.Block(0)
			copy(k.results[t.current[end-1]:], compute(&k.seen))
			u.fail(k.err)
		}
		if !c.walkOnly {
			chunk.store(row, first, t.current[first:end], &k.results)
		}
		first = end
	}
	return true
}

// begin starts a segment of a table, whose last date is given.
func (s *slider) begin(slot int, last *queryDate) {
	s.at, s.day = protocol.At(last.at), dayOf(last.at) // for splits and sections
	s.known = protocol.Instant{Seconds: last.known, Given: last.known != series.Latest}
	s.ownKnown = protocol.Instant{Seconds: last.ownKnown, Given: last.ownKnown != series.Latest}
	s.rows.reset(&s.universe, s.table(slot))
	s.rows.views = append(s.rows.views, stepView{to: last.at, known: s.sweep.knownIn(slot, last)})
}

// addRows makes the reports [from, end) of a track the steps.
func (s *slider) addRows(number uint32, reports []positionRun, from, end int32) {
	for _, r := range reports {
		if skip := max(from, 0); skip < min(end, r.length) {
			s.rows.add(stepRun{subject: number, position: r.first + skip, length: min(end, r.length) - skip})
		}
		from, end = from-r.length, end-r.length
	}
}

// store takes the results of a row's current reports, from a date on.
func (s *sweptChunk) store(row uint32, date int, current []uint8, results *[maxTile]float64) {
	for len(current) > 0 {
		dates := s.pages[date/pageDates][date%pageDates:]
		n := min(len(dates), len(current))
		for i, report := range current[:n] {
			dates[i][row&model.ChunkMask] = results[report]
		}
		date, current = date+n, current[n:]
	}
}
