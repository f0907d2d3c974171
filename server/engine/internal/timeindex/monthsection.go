package timeindex

import (
	"hash/maphash"
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// DayQuery selects the current reports of a chunk of a daily table.
type DayQuery struct {
	Slot, Chunk int
	// Day is the last day of which the query sees reports. It must see every report up to that day
	// that is known from its midnight, and has a selected type.
	Day int64
	// Filter selects the report types. Its limit on declare dates is ignored.
	Filter *series.Filter
	// Build builds the month if the cache lacks it, and the Admission agrees.
	Build bool
}

var monthSeed = maphash.MakeSeed()

// SeekDay is Seek for a daily table.
func (r *Reader) SeekDay(s *Section, q DayQuery) bool {
	s.Reset()
	c := r.root.Table(q.Slot).Chunk(q.Chunk)
	if c == nil || r.cache == nil || !r.root.Switches().On(caches.Months) {
		return false
	}
	first, _ := monthOf(q.Day)
	n := name{kind: monthKind, slot: q.Slot, month: first}
	set := r.set(n, false)
	if set == nil && q.Build && r.admission.Admits(maphash.Comparable(monthSeed, n)) {
		set = r.set(n, true)
	}
	m := load[month](set, q.Chunk)
	if q.Build && (m == nil || m.wornOut(m.patchFor(c))) {
		m = r.buildMonth(set, q.Slot, q.Chunk, q.Day)
	}
	if m == nil {
		return false
	}
	p := m.patchFor(c)
	if p == nil || q.Build && p.count > 0 && !r.budget.Spend(p.count) {
		return false
	}
	s.reader, s.month, s.slot, s.chunk = r, m, q.Slot, q.Chunk
	s.Changed, s.behind = p.changed, p.history < m.built.history
	s.upTo = 2<<(q.Day-first) - 1
	s.findInMonth(q.Filter)
	r.root.Switches().NoteUse(caches.Months)
	return true
}

// findInMonth sets Reported. It leaves a subject with a type that the filter rejects to the caller.
func (s *Section) findInMonth(f *series.Filter) {
	m := s.month
	types := series.Filter{Types: f.Types, NoTypes: f.NoTypes}
	for i, form := range m.forms {
		if types.Passes(form) {
			continue
		}
		for row := range m.present.Rows {
			if int(m.form[row]) == i || int(m.earlierForm[row]) == i {
				s.Changed.Set(row)
			}
		}
	}
	s.Reported = m.begun
	newcomers := m.present.AndNot(m.begun)
	for row := range newcomers.Rows {
		if m.days[row]&s.upTo != 0 {
			s.Reported.Set(row)
		}
	}
	s.Reported = s.Reported.AndNot(s.Changed)
}

// monthColumn is a stored column of a month.
type monthColumn struct {
	// history identifies the month, and version is that of the chunk from which the values were
	// read.
	history, version uint64
	// days has the current values at the start of the month, and on each day of month.traded.
	days [][model.ChunkRows]float64
	// lacks marks the rows that had changed before the column was built.
	lacks expr.Bits
}

// monthColumn implements Column for a daily table.
func (s *Section) monthColumn(number int, wanted expr.Bits, dst []float64) bool {
	r, m := s.reader, s.month
	set := r.set(name{kind: monthColumnKind, slot: s.slot, column: number, month: m.first}, true)
	column := load[monthColumn](set, s.chunk)
	if column == nil || column.history != m.built.history || column.lacks.And(s.Reported) != (expr.Bits{}) {
		column = s.transposeMonth(set, number)
	}
	if column == nil {
		r.budget.Spend(model.ChunkRows) // The caller now searches every series.
		return false
	}
	copy(dst, column.days[bits.OnesCount32(m.traded&s.upTo)][:])
	for row := range s.Changed.Rows {
		dst[row] = protocol.Missing
	}
	// A tick leaves the month valid, so the values of the newest reports come from the chunk.
	if c := s.rows(); c.Version() != column.version {
		ended := m.ended.And(s.Reported.And(wanted))
		for row := range ended.Rows {
			if m.days[row]&^s.upTo == 0 && m.position(c, row, s.upTo) == 0 {
				dst[row] = c.Value(row, number)
			}
		}
	}
	return true
}

// transposeMonth is transpose for a month.
func (s *Section) transposeMonth(set *partSet, number int) *monthColumn {
	r, m, c := s.reader, s.month, s.rows()
	count := bits.OnesCount32(m.traded) + 1
	bytes := count * model.ChunkRows * 8
	if s.behind || !r.mayBuild(set, s.chunk, bytes) {
		return nil
	}
	column := &monthColumn{history: m.built.history, version: c.Version(), lacks: m.patchFor(c).changed}
	column.days = make([][model.ChunkRows]float64, count)
	for row := range model.ChunkRows {
		column.days[0][row] = protocol.Missing
	}
	var values [model.ChunkRows][maxMonthDays]float64
	r.eachSeries(s.slot, s.chunk, nil, func(row int, of series.Cursor) {
		if column.lacks.Has(row) {
			return
		}
		position, inside := m.position(c, row, ^uint32(0)), bits.OnesCount32(m.days[row])
		of.Column(values[row][:inside], number, position)
		if m.begun.Has(row) {
			column.days[0][row] = of.Value(position+inside, number)
		}
	})
	if r.history.Err() != nil {
		return nil
	}
	// Each iteration takes the earliest remaining day. A subject's values are ordered newest first.
	for k, traded := 1, m.traded; traded != 0; k, traded = k+1, traded&(traded-1) {
		day := bits.TrailingZeros32(traded)
		for row, days := range &m.days {
			column.days[k][row] = column.days[k-1][row]
			if days>>day&1 != 0 {
				column.days[k][row] = values[row][bits.OnesCount32(days>>day)-1]
			}
		}
	}
	r.cache.put(set, s.chunk, column, bytes)
	return column
}
