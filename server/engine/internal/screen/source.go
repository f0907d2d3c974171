package screen

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// subjectBlock is one block of a universe. It implements expr.Source.
type subjectBlock struct {
	universe *universe
	chunk    int      // whose subjects they are; -1 = those of numbers
	numbers  []uint32 // of the subjects, where they are those of no chunk
	first    int      // the place of the first of them among all members
	len      int
	members  expr.Bits // have a report that counts, and belong to the universe
	deriving bool      // a derived column is computed from the block
	live     bool      // that column is; see derivedUse

	derivation *derivation // nil until the block reads a derived column

	reports []*placedReports // the first used of them belong to this block
	used    int

	subjects *steps // the rows from which walks begin; nil until the first one

	near  int       // where the last report lay in its series
	dates []float64 // see days
}

// days returns memory for the report dates of the block.
func (s *subjectBlock) days() []float64 {
	s.dates = sized(s.dates, s.len)
	return s.dates
}

// begin makes s a block of a chunk, or of some subjects where chunk is -1.
func (s *subjectBlock) begin(chunk int, numbers []uint32) {
	s.chunk, s.numbers, s.len, s.used = chunk, numbers, len(numbers), 0
	if s.derivation != nil {
		s.derivation.begun = false
	}
	if chunk >= 0 {
		s.len = model.ChunkRows
	}
}

func (s *subjectBlock) end() {
	s.numbers, s.used = nil, 0
	s.derivation.end()
	if s.subjects != nil {
		s.subjects.end()
	}
	for _, p := range s.reports {
		p.table, p.shown = nil, nil
	}
}

// number returns the number of a subject.
func (s *subjectBlock) number(i int) uint32 {
	if s.chunk >= 0 {
		return uint32(s.chunk<<model.ChunkBits | i)
	}
	return s.numbers[i]
}

// dropUnreported takes subjects out of members that have no report which counts.
func (s *subjectBlock) dropUnreported() {
	own := s.universe.table(s.universe.own)
	if s.atDate(own) {
		reported := expr.Present(s.headsAt(own, expr.ReportDate))
		s.keep(&reported)
		return
	}
	if own.shown == nil && s.universe.sweeping() {
		s.keepListed(own.base)
		reported := expr.Present(s.headsOf(own, expr.ReportDate, s.days()))
		s.keep(&reported)
		return
	}
	if own.shown != nil && s.chunk >= 0 {
		s.keepListed(own.shown)
		return
	}
	current := s.place(expr.Place{Table: s.universe.own})
	for i := range s.len {
		if s.members.Has(i) && !current.has(s, i) {
			s.members[i/64] &^= 1 << (i % 64)
		}
	}
}

// keepListed keeps the members of a chunk that have a report in a table. It leaves a list as it is.
func (s *subjectBlock) keepListed(t *model.Table) {
	if s.chunk < 0 {
		return
	}
	if c := t.Chunk(s.chunk); c != nil {
		s.keep(reportedRows(c))
	} else {
		s.members = expr.Bits{}
	}
}

// keep takes all others out of the members.
func (s *subjectBlock) keep(only *expr.Bits) {
	for i := range s.members {
		s.members[i] &= only[i]
	}
}

// Numbers implements expr.Source, as what follows does.
func (s *subjectBlock) Numbers(at expr.Place, column int, dst []float64) []float64 {
	if at.Formula {
		return s.formulaNumbers(at.Table, column, dst)
	}
	if at.Flow != expr.AsFiled {
		return s.computed(at, column, dst)
	}
	d := s.universe.table(at.Table)
	_, adjusted := s.universe.splitsOf(at.Table, column)
	if s.universe.sweep != nil && at.Earlier == 0 && (adjusted || !s.atDate(d)) {
		if values := s.swept(d, column, dst); values != nil {
			return s.dropOld(d, values, at.Within, dst)
		}
	}
	if adjusted {
		return s.adjustedNumbers(at, column, dst)
	}
	if at.Earlier == 0 {
		switch {
		case s.atDate(d):
			return s.dropOld(d, s.cachedAt(d, column, dst), at.Within, dst)
		case at.Other:
		case d.shown != nil && s.chunk >= 0:
			return s.ofChunk(d.shown.Chunk(s.chunk), column, dst)
		case d.shown == nil && s.chunk < 0 && s.universe.paged && !s.deriving:
			if values := s.cachedAt(d, column, dst); values != nil {
				return values // without a search in the series of each row
			}
		}
	}
	p := s.place(at)
	switch {
	case p.shown == nil:
		s.ofSeries(p, column, dst)
	case s.chunk >= 0:
		values := s.ofChunk(p.shown.Chunk(s.chunk), column, dst)
		if !at.Other {
			return values
		}
		copy(dst, values) // which may be a view
	default:
		for i, n := range s.numbers {
			dst[i] = protocol.Missing
			if c, row := p.shown.ChunkOf(n); c != nil {
				dst[i] = c.Value(row, column)
			}
		}
	}
	if at.Other {
		s.dropAbsent(p, at, dst)
	}
	return dst
}

// computed returns a column whose values are not the stored ones.
func (s *subjectBlock) computed(at expr.Place, column int, dst []float64) []float64 {
	p := s.place(at)
	allMissing(dst)
	for i := range dst {
		if !s.members.Has(i) || !p.has(s, i) {
			continue
		}
		of := s.series(p.table, i)
		if !of.Exists() {
			continue
		}
		row := int(p.rows[i])
		if p.shown != nil {
			row = s.lookIn(of, p, nil, i)
		}
		if row >= 0 {
			dst[i] = s.universe.valueAt(p.table, of, s.number(i), row, column, at.Flow)
		}
		of.Release()
	}
	if at.Other {
		s.dropAbsent(p, at, dst)
	}
	return dst
}

// ofChunk returns a column of a chunk, nil having none: a view, or a copy in dst. Rows without a
// report may give any value.
func (s *subjectBlock) ofChunk(c *model.Chunk, column int, dst []float64) []float64 {
	place := -1
	if c != nil {
		place = c.Shape().Index(column)
	}
	if place < 0 {
		return allMissing(dst)
	}
	view, cached := s.universe.service.columns.column(c, place)
	if !cached {
		s.universe.spend(copySpare)
	}
	if view != nil {
		return view[:len(dst)]
	}
	c.CopyColumn(place, dst)
	return dst
}

// ofSeries copies a column of the reports that are looked for in the series.
func (s *subjectBlock) ofSeries(p *placedReports, column int, dst []float64) {
	for i := range dst {
		dst[i] = protocol.Missing
		if p.rows[i] < 0 {
			continue
		}
		if of := s.series(p.table, i); of.Exists() {
			dst[i] = of.Value(int(p.rows[i]), column)
			of.Release()
		}
	}
}

// dropAbsent makes the values of another table missing where a subject has no report there, or one
// that is too old.
func (s *subjectBlock) dropAbsent(p *placedReports, at expr.Place, dst []float64) {
	for i := range dst {
		if dst[i] != dst[i] || !s.members.Has(i) {
			continue
		}
		r, ok := p.report(s, i)
		if ok && at.Within.N > 0 {
			ok = dayOf(r.Date) >= at.Within.Start(s.universe.day)
		}
		if !ok {
			dst[i] = protocol.Missing
		}
	}
}

// listed returns the day that an attribute says as 2009-10-30; any other text says none.
func listed(text string) float64 {
	if len(text) == len(time.DateOnly) {
		if seconds, err := protocol.ParseDay(time.DateOnly, text); err == nil {
			return float64(dayOf(seconds))
		}
	}
	return protocol.Missing
}

// Values implements expr.Source.
func (s *subjectBlock) Values(a expr.Attribute, dst []float64) []float64 {
	if a == expr.At {
		for i := range dst {
			dst[i] = float64(s.universe.day)
		}
		return dst
	}
	if a == expr.ListingDate {
		for i := range dst {
			dst[i] = protocol.Missing
			if s.members.Has(i) {
				dst[i] = listed(s.universe.subject(s.number(i)).ListingDate)
			}
		}
		return dst
	}
	return s.heads(a, dst)
}

// heads returns what the current reports say of themselves, as attributeOf has it. Where
// there is none it is missing.
func (s *subjectBlock) heads(a expr.Attribute, dst []float64) []float64 {
	return s.headsOf(s.universe.table(s.universe.own), a, dst)
}

// headsOf is heads for any table.
func (s *subjectBlock) headsOf(d *datedTable, a expr.Attribute, dst []float64) []float64 {
	if s.atDate(d) {
		if values := s.headsAt(d, a); values != nil {
			return values
		}
	} else if values := s.swept(d, attributeColumn(a), dst); values != nil {
		return values
	}
	p := s.place(expr.Place{Table: d.slot})
	for i := range dst {
		dst[i] = protocol.Missing
		if r, ok := p.report(s, i); ok && s.members.Has(i) {
			dst[i] = attributeOf(r, a)
		}
	}
	return dst
}

// Texts implements expr.Source.
func (s *subjectBlock) Texts(a expr.Attribute, dst []string) []string {
	u := s.universe
	if a == expr.ReportType || a == expr.Period {
		var numbers [expr.BlockSize]float64
		return u.labels(a, s.heads(a, numbers[:len(dst)]), dst)
	}
	for i := range dst {
		dst[i] = ""
		if !s.members.Has(i) {
			continue
		}
		switch of := u.subject(s.number(i)); a {
		case expr.SubjectKey:
			dst[i] = of.Key
		case expr.Name:
			dst[i] = of.Name
		case expr.Status:
			dst[i] = of.Status
		case expr.Category:
			dst[i] = of.Category
		}
	}
	return dst
}

// labels fills dst with the report types or periods that have the given numbers.
func (u *universe) labels(a expr.Attribute, numbers []float64, dst []string) []string {
	names := u.Root.Types()
	if a == expr.Period {
		names = u.Root.Periods()
	}
	for i, n := range numbers {
		if dst[i] = ""; n == n {
			dst[i] = names[int(n)]
		}
	}
	return dst
}

// Sets implements expr.Source.
func (s *subjectBlock) Sets(kind string, dst *expr.Sets) *expr.Sets {
	for i := range s.len {
		if s.members.Has(i) {
			of := s.universe.subject(s.number(i))
			if kind == "" {
				for _, topic := range of.Topics {
					dst.Add(topic)
				}
			}
			for j := range of.Tags {
				if kind != "" && of.Tags[j].Kind == kind {
					dst.Add(of.Tags[j].Text)
				}
			}
		}
		dst.End()
	}
	return dst
}
