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

// amended are the reports of a series that inherit values.
type amended struct {
	heirs []model.Heir
	puts  []series.Put // with the inherited values
}

// asFiled returns a series of the base root without its inherited values.
func (d *draft) asFiled(slot int, n uint32, s series.Cursor) series.Cursor {
	origins := d.base.Table(slot).Origins(n)
	if len(origins) == 0 {
		return s
	}
	editor, puts := d.w.editor(), make([]series.Put, 0, len(origins))
	for _, heir := range origins {
		i := editor.Find(s, heir.ID)
		if i < 0 {
			continue // its block could not be loaded, and the reader has the error
		}
		values := s.AppendValues(nil, i)
		for _, column := range s.Shape().Columns() {
			values[column] = heir.From.Own(int(column), values[column])
		}
		puts = append(puts, series.Put{Report: s.Report(i), Values: values})
	}
	return d.reader.Open(editor.Apply(s, series.Edit{Puts: puts, Stamp: s.Stamp()}))
}

// inheriting returns a series for the next root: with inherited values and their origins, if its
// table merges amendments.
func (d *draft) inheriting(slot int, n uint32, changes *staged, s series.Cursor) (series.Cursor, model.Origins) {
	if !s.Exists() || d.next.Catalog().Table(slot).Amendments != protocol.AmendmentsMerge {
		return s, nil
	}
	var a amended
	for _, span := range changes.amendable(s, d.table(slot).base.Origins(n)) {
		a.add(s, span)
	}
	if len(a.puts) == 0 {
		return s, nil
	}
	return d.reader.Open(d.w.editor().Apply(s, series.Edit{Puts: a.puts, Stamp: s.Stamp()})), model.NewOrigins(a.heirs)
}

// positions are the reports [first, end) of a series.
type positions struct{ first, end int }

// amendable returns where the series, as it is now, may have reports that inherit values: at the
// dates that were written, and at those that had such reports before. A span has whole dates.
func (s *staged) amendable(now series.Cursor, before model.Origins) (spans []positions) {
	if s.anywhere || 2*len(s.edits) > now.Len() {
		return []positions{{0, now.Len()}}
	}
	var dates []int64
	for _, put := range s.edits {
		dates = append(dates, put.Date)
	}
	for _, heir := range before {
		dates = append(dates, heir.Date)
	}
	slices.Sort(dates)
	for _, date := range slices.Compact(dates) {
		if first, end := now.Between(date, date); end-first > 1 {
			spans = append(spans, positions{int(first), int(end)})
		}
	}
	return spans
}

// add adds the reports of a span that inherit values.
func (a *amended) add(s series.Cursor, span positions) {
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
			if values, sources := from.Next(date, r.DeclareDate(), own); sources != nil {
				a.heirs = append(a.heirs, model.Heir{ID: r.ID(), From: sources})
				a.puts = append(a.puts, series.Put{Report: r, Values: values})
			}
			byType[r.Type()] = from
		}
	}
}

// restageAmended stages the series of a table whose values depend on its setting Amendments, so
// that finish derives them again.
func (d *draft) restageAmended(slot int) {
	d.eachSeries(slot, func(n uint32, s series.Cursor) bool {
		var a amended
		if !s.Regular(0, s.Len()) {
			a.add(s, positions{0, s.Len()})
		}
		if len(a.heirs) > 0 {
			d.table(slot).staged(n).replace(s)
		}
		return true
	})
}

// inheritedValues counts the inherited values in those series of a table that are not staged.
func (d *draft) inheritedValues(slot int) (values int) {
	edit := d.table(slot)
	for n := range d.base.SubjectLimit() {
		if origins := edit.base.Origins(n); len(origins) > 0 && edit.series[n] == nil {
			values += origins.Values()
		}
	}
	return values
}

// inherit gives the stored rows of a subject their inherited values, and returns their origins.
func (l *loading) inherit(rows []protocol.Report) model.Origins {
	var heirs []model.Heir
	model.Inherit(l.info, rows, func(r *protocol.Report, from model.Sources) {
		typ, _, _ := l.names(r)
		heirs = append(heirs, model.Heir{ID: series.IDOf(r, typ), From: from})
	})
	return model.NewOrigins(heirs)
}
