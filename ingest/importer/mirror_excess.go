package importer

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Excess is a row beyond a limit of its subject.
type Excess struct {
	Report  protocol.Report // its identity; a version has its day as the DeclareDate
	Version bool            // it is a dated version of attributes
}

// Error names the row and the limit.
func (e Excess) Error() string {
	if e.Version {
		return fmt.Sprintf("%s, effective %s: a subject has at most %d dated versions", e.Report.Subject,
			times.Format(e.Report.DeclareDate.Seconds), protocol.MaxVersions)
	}
	return fmt.Sprintf("%s: a subject has at most %d reports in a table, so delete older rows at the source", IdentityText(&e.Report),
		protocol.MaxSubjectRows)
}

// skipExcess shortens a compared series to the limit. Stored reports keep their places, and the
// oldest new reports get the remaining places.
func (d *differ) skipExcess(s *sourceSeries) error {
	if d.mo.OnExcess == nil || len(s.rows) < protocol.MaxSubjectRows {
		return nil
	}
	room := protocol.MaxSubjectRows
	for i := range s.rows {
		if s.rows[i].kind != kindNew {
			room--
		}
	}
	kept, until := s.rows[:0], int64(protocol.MinTime)
	for _, r := range s.rows {
		if r.kind == kindNew {
			room--
		}
		if r.kind != kindNew || room >= 0 {
			kept = append(kept, r)
			continue
		}
		until = r.ReportDate
		d.sum.Written--
		d.sum.Rejected++
		if err := d.mo.OnExcess(Excess{Report: r.Report}); err != nil {
			return err
		}
	}
	s.rows, s.full = kept, true
	if newest := kept[len(kept)-1].ReportDate; newest <= until && d.mo.Blank != nil {
		for i := len(kept) - 1; i >= 0 && kept[i].ReportDate == newest; i-- {
			d.blank(&kept[i])
		}
	}
	return nil
}

// blank applies MirrorOptions.Blank to a row that was compared already.
func (d *differ) blank(r *sourceRow) {
	r.Values, r.seen = d.mo.Blank(r.Values), d.mo.Blank(r.seen)
	if r.kind == kindNew {
		return
	}
	r.kind, r.values = kindSame, 0
	for column := range max(len(r.seen), len(r.stored)) {
		if !sameValue(valueAt(r.seen, column), valueAt(r.stored, column)) {
			r.kind = kindChanged
			r.values++
		}
	}
}

// storedValues returns the values of row i of a result by the columns of the source.
func (d *differ) storedValues(res *protocol.Result, i int) []float64 {
	values := slices.Repeat([]float64{protocol.Missing}, len(d.src.Columns()))
	for j, column := range d.columns {
		if column >= 0 {
			values[column] = res.Value(i, j)
		}
	}
	return values
}

// skipExcessVersions keeps the oldest dated versions of each subject, up to the limit.
func (m *mirror) skipExcessVersions() error {
	for key, a := range m.described {
		if m.mo.OnExcess == nil || len(a.days) <= protocol.MaxVersions {
			continue
		}
		for _, day := range slices.Sorted(maps.Keys(a.days))[protocol.MaxVersions:] {
			delete(a.days, day)
			m.sum.Rejected++
			if err := m.mo.OnExcess(Excess{Report: protocol.Report{Subject: key, DeclareDate: protocol.At(day)}, Version: true}); err != nil {
				return err
			}
		}
	}
	return nil
}
