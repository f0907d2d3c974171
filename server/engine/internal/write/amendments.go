package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The series of a root have inherited values (model.Inherit), but a draft works on reports as
// filed, like the store. asFiled converts a series on its way into a draft, and inheriting on its
// way out. Every write is therefore right for amendments without knowing of them.

// amended are the reports of a series that inherit values, as they were filed.
type amended struct {
	filed     []series.Put
	inherited int // values
}

// amendedSeries is keyed by slot and subject. It describes the published root.
type amendedSeries map[int]map[uint32]amended

func (a amendedSeries) set(slot int, n uint32, to amended) {
	switch {
	case to.inherited == 0:
		delete(a[slot], n)
	case a[slot] == nil:
		a[slot] = map[uint32]amended{n: to}
	default:
		a[slot][n] = to
	}
}

// asFiled returns a series of the base root without its inherited values.
func (d *draft) asFiled(slot int, n uint32, s series.Cursor) series.Cursor {
	a, ok := d.w.amended[slot][n]
	if !ok {
		return s
	}
	return d.reader.Open(d.w.editor().Apply(s, series.Edit{Puts: slices.Clone(a.filed), Stamp: s.Stamp()}))
}

// inheriting returns a series for the next root: with inherited values, if its table merges
// amendments. It may be called only for a draft that is committed.
func (d *draft) inheriting(slot int, n uint32, changes *staged, s series.Cursor) series.Cursor {
	var a amended
	var puts []series.Put
	if s.Exists() && d.next.Catalog().Table(slot).Amendments == protocol.AmendmentsMerge {
		for _, span := range changes.amendable(s, d.w.amended[slot][n]) {
			puts = a.inherit(puts, s, span)
		}
	}
	if d.w.amended.set(slot, n, a); len(puts) == 0 {
		return s
	}
	return d.reader.Open(d.w.editor().Apply(s, series.Edit{Puts: puts, Stamp: s.Stamp()}))
}

// positions are the reports [first, end) of a series.
type positions struct{ first, end int }

// amendable returns where the series, as it is now, may have reports that inherit values: at the
// dates that were written, and at those that had such reports before. A span has whole dates.
func (s *staged) amendable(now series.Cursor, before amended) (spans []positions) {
	if s.anywhere || 2*len(s.edits) > now.Len() {
		return []positions{{0, now.Len()}}
	}
	var dates []int64
	for _, put := range slices.Concat(s.edits, before.filed) {
		dates = append(dates, put.Date)
	}
	slices.Sort(dates)
	for _, date := range slices.Compact(dates) {
		if first, end := now.Between(date, date); end-first > 1 {
			spans = append(spans, positions{int(first), int(end)})
		}
	}
	return spans
}

// inherit adds the reports of a span that inherit values: to a as filed, and to puts with those
// values.
func (a *amended) inherit(puts []series.Put, s series.Cursor, span positions) []series.Put {
	for first, end := span.first, 0; first < span.end; first = end {
		date := s.Date(first)
		for end = first + 1; end < span.end && s.Date(end) == date; {
			end++
		}
		if end-first == 1 {
			continue
		}
		byType := map[uint32]model.Inheritance{}
		for i := end - 1; i >= first; i-- {
			r, own := s.Report(i), s.AppendValues(nil, i)
			from := byType[r.Type()]
			if values, n := from.Next(date, r.DeclareDate(), own); n > 0 {
				a.filed, a.inherited = append(a.filed, series.Put{Report: r, Values: own}), a.inherited+n
				puts = append(puts, series.Put{Report: r, Values: values})
			}
			byType[r.Type()] = from
		}
	}
	return puts
}

// restageAmended stages the series of a table whose values depend on its setting Amendments, so
// that finish derives them again.
func (d *draft) restageAmended(slot int) {
	d.eachSeries(slot, func(n uint32, s series.Cursor) bool {
		if !s.Regular(0, s.Len()) && len(new(amended).inherit(nil, s, positions{0, s.Len()})) > 0 {
			d.table(slot).staged(n).replace(s)
		}
		return true
	})
}

// inheritedValues counts the inherited values in those series of a table that are not staged.
func (d *draft) inheritedValues(slot int) (values int) {
	edit := d.table(slot)
	for n, a := range d.w.amended[slot] {
		if edit.series[n] == nil && edit.base.Summary(n).Reports > 0 {
			values += a.inherited
		}
	}
	return values
}

// inherit gives the stored rows of a subject their inherited values, and notes which were amended.
func (l *loading) inherit(n uint32, rows []protocol.Report) {
	var a amended
	model.Inherit(l.info, rows, func(r *protocol.Report, inherited int) {
		typ, period, _ := l.names(r)
		a.filed = append(a.filed, series.Put{Report: series.ReportOf(r, typ, period), Values: slices.Clone(r.Values)})
		a.inherited += inherited
	})
	if a.inherited > 0 {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.amended.set(l.slot, n, a)
	}
}
