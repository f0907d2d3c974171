package engine

import (
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// fillNewest fills in a page with the newest reports of subjects: values from the chunks, and the
// heads where asked for.
func (p *plan) fillNewest(numbers []uint32, sc *scratch, r *protocol.Result) error {
	if err := sc.checkSize(len(numbers), len(p.columns)); err != nil {
		return err
	}
	p.fillSubjects(numbers, r)
	if r.With&protocol.WithReports != 0 {
		for _, n := range numbers {
			r.Heads = append(r.Heads, p.head(p.Table.Summary(n).Newest))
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
	p.Root.PrefetchKeys(numbers)
	subjects, keys := r.MoreRows(len(numbers))
	whole := r.With&protocol.WithSubjects != 0
	for i, n := range numbers {
		k := p.Root.ShortKey(n)
		if keys[i] = *k; whole || k.IsLong() {
			subjects[i] = p.subject(n)
		}
	}
}

// fillValues copies the asked columns of subjects that have a report. places is working memory.
//
// It finds the rows first, and then copies column by column, so that little work lies between two
// of the reads that wait for memory. Row by row that took a loop before which reads ahead.
func (p *plan) fillValues(out []float64, numbers []uint32, places []int32) []int32 {
	var rows [model.RowBatch]*uint64
	var last *series.Shape // places are those in it
	for from, n := 0, 0; from < len(numbers); from += n {
		var shape *series.Shape
		shape, n = p.Table.Rows(numbers[from:], &rows)
		if shape != last {
			last, places = shape, placesOf(shape, p.columns, places[:0])
		}
		if p.Table.Distant() {
			prefetchRows(rows[:n], shape.RowStride(), places)
		}
		at := from
		for _, place := range places {
			copyPlaces(out[at:at+n], rows[:n], place)
			at += len(numbers)
		}
	}
	return places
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
	if err := sc.checkSize(len(items), len(p.columns)); err != nil {
		return err
	}
	out := grow(r, len(items)*len(p.columns))
	for i, it := range items {
		s, err := p.Root.OpenSeries(&sc.Reader, p.Slot, it.Number)
		if err != nil {
			return err
		}
		r.AppendRow(p.refOf(it.Number))
		var row int
		if len(sc.rows) > 0 {
			row = int(sc.rows[it.Place])
		} else if row = s.Newest(&p.filter, p.From, p.To); row < 0 {
			return sc.Reader.Err() // Only a failed load can hide the report of a candidate.
		}
		if r.With&protocol.WithReports != 0 {
			r.Heads = append(r.Heads, p.head(s.Report(row)))
		}
		for c, column := range p.columns {
			out[c*len(items)+i] = s.Value(row, column)
		}
		s.Release()
	}
	return nil
}

// head returns what a row says about its report.
func (p *plan) head(rep series.Report) protocol.Head {
	return protocol.Head{
		ReportDate:  rep.Date,
		DeclareDate: rep.DeclareDate(),
		Type:        p.Root.Types()[rep.Type()],
		Period:      p.Root.Periods()[rep.Period()],
		Year:        rep.Year(),
	}
}

// fillRefs fills in subjects, heads and values of reports.
func (p *plan) fillRefs(refs []series.Ref, r *protocol.Result) {
	r.With |= protocol.WithReports
	rows := len(refs)
	out := grow(r, rows*len(p.columns))
	r.Heads = slices.Grow(r.Heads, rows)[:rows]
	for from, to := 0, 0; from < rows; from = to {
		s := refs[from].Cursor
		subject, short := p.refOf(refs[from].Subject)
		for to = from; to < rows && refs[to].Cursor == s; to++ {
			r.AppendRow(subject, short)
			r.Heads[to] = p.head(s.Report(int(refs[to].Position)))
		}
		for c, column := range p.columns {
			for i := from; i < to; i++ {
				out[c*rows+i] = s.Value(int(refs[i].Position), column)
			}
		}
	}
}

// pageOf returns the subjects of items, in memory that the next page takes.
func (s *scratch) pageOf(items []rank.Item) []uint32 {
	s.Page = s.Page[:0]
	for i := range items {
		s.Page = append(s.Page, items[i].Number)
	}
	return s.Page
}

// grow makes r.Values n long, reusing its memory, and returns it.
func grow(r *protocol.Result, n int) []float64 {
	if cap(r.Values) < n {
		r.Values = make([]float64, n)
	}
	r.Values = r.Values[:n]
	return r.Values
}

// placesOf appends the index of each column among the words of a chunk's row, which begins with the
// date; 0 = it is not there.
func placesOf(s *series.Shape, columns []int, places []int32) []int32 {
	for _, column := range columns {
		places = append(places, int32(1+s.Index(column)))
	}
	return places
}

// prefetchRows asks for the words at some places of rows that are stride words apart.
func prefetchRows(rows []*uint64, stride int, places []int32) {
	prefetch.Places(rows, placesToPrefetch(stride, places))
}

// placesToPrefetch returns the places of a row of so many words that are worth a hint: one of them
// where the row is at most a cache line.
func placesToPrefetch(stride int, places []int32) []int32 {
	if stride <= model.LineWords {
		return places[:min(len(places), 1)]
	}
	return places
}
