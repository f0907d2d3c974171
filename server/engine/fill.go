package engine

import (
	"math"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// ref is one report of an answer.
type ref struct {
	s      *series
	row    int // report of s
	number uint32
}

// fillNewest fills in a page with the newest reports of subjects: values from the chunks, and the
// heads where asked for.
func (p *plan) fillNewest(numbers []uint32, sc *scratch, r *protocol.Result) error {
	if err := sc.engine.checkSize(len(numbers), len(p.columns)); err != nil {
		return err
	}
	p.fillSubjects(numbers, r)
	if r.With&protocol.WithReports != 0 {
		for _, n := range numbers {
			r.Heads = append(r.Heads, p.head(p.table.summaryOf(n).head))
		}
	}
	sc.places = p.fillValues(grow(r, len(numbers)*len(p.columns)), numbers, sc.places[:0])
	return nil
}

// fillSubjects fills in the subjects of a page. Where their short keys are all that is read of them
// the others are left out.
func (p *plan) fillSubjects(numbers []uint32, r *protocol.Result) {
	if !r.EncodeOnly { // most such results are printed, which needs no short key
		for _, n := range numbers {
			r.Subjects = append(r.Subjects, p.subject(n))
		}
		r.Ordinals = append(r.Ordinals, numbers...)
		return
	}
	p.root.prefetchKeys(numbers)
	subjects, keys := r.MoreRows(len(numbers))
	whole := r.With&protocol.WithSubjects != 0
	for i, n := range numbers {
		k := p.root.shortKey(n)
		if keys[i] = *k; whole || k.IsLong() {
			subjects[i] = p.subject(n)
		}
	}
}

// filledAtOnce is how many rows fillValues fills in together: a processor has about as many cache
// misses in flight.
const filledAtOnce = 32

// fillValues copies the asked columns of subjects that have a report. places is working memory.
//
// It finds the rows first, and then copies column by column, so that little work lies between two
// of the reads that wait for memory. Row by row that took a loop before which reads ahead.
func (p *plan) fillValues(out []float64, numbers []uint32, places []int32) []int32 {
	var rows [filledAtOnce]*uint64
	var last *shape // places are those in it
	for from, n := 0, 0; from < len(numbers); from += n {
		var shape *shape
		shape, n = p.table.rowsOf(numbers[from:], &rows)
		if shape != last {
			last, places = shape, shape.placesOf(p.columns, places[:0])
		}
		if p.table.distant() {
			prefetchRows(rows[:n], shape.stride, places)
		}
		at := from
		for _, place := range places {
			copyPlaces(out[at:at+n], rows[:n], place)
			at += len(numbers)
		}
	}
	return places
}

// rowsOf finds the rows of the first subjects, as many as have the same columns, and returns how
// many these are.
func (t *table) rowsOf(numbers []uint32, rows *[filledAtOnce]*uint64) (s *shape, n int) {
	for _, number := range numbers[:min(len(numbers), filledAtOnce)] {
		c := t.chunks[number>>chunkBits]
		if c.shape != s {
			if n > 0 {
				break
			}
			s = c.shape
		}
		rows[n%filledAtOnce] = c.first(number)
		n++
	}
	return s, n
}

// copyPlaces copies the word at a place of each row, which has so many; place 0 is no value.
func copyPlaces(dst []float64, rows []*uint64, place int32) {
	dst = dst[:len(rows)]
	if place == 0 {
		for i := range dst {
			dst[i] = protocol.Missing
		}
		return
	}
	for i, row := range rows {
		dst[i] = *(*float64)(unsafe.Add(unsafe.Pointer(row), 8*uintptr(place)))
	}
}

// fillPicked fills in a page with the reports by which candidates were picked, from their series,
// and the heads where asked for.
func (p *plan) fillPicked(items []rank.Item, sc *scratch, r *protocol.Result) error {
	if err := sc.engine.checkSize(len(items), len(p.columns)); err != nil {
		return err
	}
	out := grow(r, len(items)*len(p.columns))
	for i, it := range items {
		s, err := p.seriesOf(it.Number, sc)
		if err != nil {
			return err
		}
		r.AppendRow(p.refOf(it.Number))
		row := int(sc.rows[it.Place])
		if r.With&protocol.WithReports != 0 {
			r.Heads = append(r.Heads, p.head(s.report(row)))
		}
		for c, column := range p.columns {
			out[c*len(items)+i] = s.value(row, column)
		}
		sc.arena.release(s)
	}
	return nil
}

// head returns what a row says about its report.
func (t *tableAt) head(rep report) protocol.Head {
	return protocol.Head{
		ReportDate:  rep.date,
		DeclareDate: rep.declareDate(),
		Type:        t.root.types[rep.typ()],
		Period:      t.root.periods[rep.period()],
		Year:        rep.year(),
	}
}

// fillRefs fills in subjects, heads and values of reports.
func (p *plan) fillRefs(refs []ref, r *protocol.Result) {
	r.With |= protocol.WithReports
	rows := len(refs)
	out := grow(r, rows*len(p.columns))
	r.Heads = slices.Grow(r.Heads, rows)[:rows]
	for from, to := 0, 0; from < rows; from = to {
		s := refs[from].s
		subject, short := p.refOf(refs[from].number)
		for to = from; to < rows && refs[to].s == s; to++ {
			r.AppendRow(subject, short)
			r.Heads[to] = p.head(s.report(refs[to].row))
		}
		for c, column := range p.columns {
			s.column(out[c*rows+from:c*rows+to], column, refs[from:to])
		}
	}
}

// column fills in a column of some reports of s.
func (s *series) column(dst []float64, column int, refs []ref) {
	place := s.shape.place(column)
	for i := range dst {
		dst[i] = protocol.Missing
		if place >= 0 {
			dst[i] = math.Float64frombits(s.row(refs[i].row)[place])
		}
	}
}

// pageOf returns the subjects of items, in memory that the next page takes.
func (s *scratch) pageOf(items []rank.Item) []uint32 {
	s.page = s.page[:0]
	for i := range items {
		s.page = append(s.page, items[i].Number)
	}
	return s.page
}

// grow makes r.Values n long, reusing its memory, and returns it.
func grow(r *protocol.Result, n int) []float64 {
	if cap(r.Values) < n {
		r.Values = make([]float64, n)
	}
	r.Values = r.Values[:n]
	return r.Values
}
