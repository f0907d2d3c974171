package timeindex

import (
	"slices"
	"sort"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Query selects the current reports of a chunk, as series.Cursor.Newest does without a first date.
type Query struct {
	Slot, Chunk int
	To          int64
	Filter      *series.Filter
	Build       bool // build the index if the cache lacks it
}

// Section is the current reports of a chunk. The zero value is not valid.
type Section struct {
	Reported expr.Bits // the rows that have a current report, without those of Changed
	Changed  expr.Bits // the rows that the caller must read from their series

	reader      *Reader
	slot, chunk int
	behind      bool // the root is older than the index

	// A section of a daily table has a month, and a bit for each day of it that the query sees.
	month *month
	upTo  uint32

	// Any other section has the remaining fields.
	order   *order
	known   int64
	current entries
	// last has each subject's last entry that passes the filter. It differs from current if the
	// filter prefers another report type of the same date.
	last      entries
	states    entries // see knowledge
	hasStates bool
}

// Valid reports whether Seek has filled the section.
func (s *Section) Valid() bool { return s.order != nil || s.month != nil }

// Reset makes the section invalid, and releases the index.
func (s *Section) Reset() { s.order, s.month = nil, nil }

// rows returns the chunk of the section.
func (s *Section) rows() *model.Chunk { return s.reader.root.Table(s.slot).Chunk(s.chunk) }

// Seek fills a section, and reports whether there is an index for it. The reader must cover the
// table.
func (r *Reader) Seek(s *Section, q Query) bool {
	s.Reset()
	c := r.root.Table(q.Slot).Chunk(q.Chunk)
	if c == nil {
		return false
	}
	set := r.set(name{kind: orderKind, slot: q.Slot}, q.Build)
	o := load[order](set, q.Chunk)
	if q.Build && (o == nil || o.wornOut(o.patchFor(c))) {
		o = r.buildOrder(set, q.Slot, q.Chunk)
	}
	if o == nil {
		return false
	}
	p := o.patchFor(c)
	if q.Build && p.count > 0 && !r.budget.Spend(p.count) {
		return false
	}
	s.reader, s.order, s.slot, s.chunk = r, o, q.Slot, q.Chunk
	s.Changed, s.behind, s.hasStates = p.changed, c.Version() < o.version, false
	s.find(q.To, q.Filter)
	r.root.Switches().NoteUse(caches.TimeIndex)
	return true
}

func (s *Section) find(to int64, f *series.Filter) {
	o := s.order
	s.known = series.Latest
	if f.HasKnown {
		s.known = f.Known
	}
	end := len(o.links)
	hidden := func(k int) bool { return o.dates[k].date > to || o.dates[k].firstKnown > s.known }
	if k := sort.Search(len(o.dates), hidden); k < len(o.dates) {
		end = int(o.dates[k].first)
	}
	o.replay(&s.last, end/checkpointInterval, end)
	for row := range s.Changed.Rows {
		s.last[row] = 0
	}
	if f.Types != nil || f.NoTypes {
		s.skipFiltered(f)
	}
	s.skipUnknown()
	s.current = s.last
	if f.Ranked {
		s.prefer(f)
	}
}

// skipUnknown steps back from the reports that were not known yet, and sets Reported.
func (s *Section) skipUnknown() {
	links, known := s.order.links, s.known
	for word := range s.Reported {
		var reported uint64
		last := (*[64]int32)(s.last[64*word:])
		for i, e := range last {
			// During a reporting season the first step is unpredictable, so it has no branch.
			// Halving the times prevents an overflow, and the loop decides the ties.
			l := &links[e]
			e += (l.previous - e) & int32((known>>1-l.known>>1)>>63)
			for links[e].known > known {
				e = links[e].previous
			}
			last[i] = e
			reported = reported>>1 | uint64(-int64(e))&(1<<63)
		}
		s.Reported[word] = reported
	}
}

func (s *Section) skipFiltered(f *series.Filter) {
	o := s.order
	for row, e := range &s.last {
		for e != 0 && !f.Passes(o.reports[e]) {
			e = o.links[e].previous
		}
		s.last[row] = e
	}
}

// prefer chooses the most preferred report type of each subject's current date.
func (s *Section) prefer(f *series.Filter) {
	o := s.order
	for row, last := range &s.last {
		best := len(f.Types)
		for e := last; e != 0 && best > 0 && o.reports[e].Date == o.reports[last].Date; e = o.links[e].previous {
			if rank := slices.Index(f.Types, o.reports[e].Type()); rank < best && f.Passes(o.reports[e]) {
				s.current[row], best = e, rank
			}
		}
	}
}

// Report returns the current report of a row of Reported.
func (s *Section) Report(row int) series.Report {
	if s.month != nil {
		return s.month.report(row, s.upTo)
	}
	return s.order.reports[s.current[row]]
}

// Days fills dst with the day of each current report. The other rows are missing.
func (s *Section) Days(dst []float64) {
	out := (*[model.ChunkRows]float64)(dst)
	if m := s.month; m != nil {
		for row := range out {
			out[row] = float64(m.day(row, s.upTo))
		}
	} else {
		for row, e := range &s.current {
			out[row] = float64(protocol.DayStart(s.order.reports[e].Date) / protocol.SecondsPerDay)
		}
	}
	others := new(expr.FirstBits(model.ChunkRows)).AndNot(s.Reported)
	for row := range others.Rows {
		out[row] = protocol.Missing
	}
}

// Position returns the position of that report in its series.
func (s *Section) Position(row int) int {
	if s.month != nil {
		return s.month.position(s.rows(), row, s.upTo)
	}
	return int(s.order.links[s.current[row]].position)
}

// Since returns the rows of Reported whose current report is not dated before a day.
func (s *Section) Since(day int64) (rows expr.Bits) {
	if s.month != nil {
		return s.Reported.And(s.month.since(day, s.upTo))
	}
	date, dates := day*protocol.SecondsPerDay, s.order.dates
	k := sort.Search(len(dates), func(k int) bool { return dates[k].date >= date })
	if k == len(dates) {
		return rows
	}
	// Entries ascend by date, so comparing their numbers compares their dates.
	lastEarlier := int64(dates[k].first - 1)
	for word := range rows {
		var since uint64
		for _, e := range (*[64]int32)(s.current[64*word:]) {
			since = since>>1 | uint64(lastEarlier-int64(e))&(1<<63)
		}
		rows[word] = since
	}
	return rows
}
