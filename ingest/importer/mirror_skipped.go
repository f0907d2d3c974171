package importer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrUnidentified means that a mirror would remove what may belong to a rejected row, without
// MirrorOptions.Yes.
var ErrUnidentified = errors.New("rejected rows cannot be matched with stored data")

// reportKey is the identity of a report.
type reportKey struct {
	subject, typ string
	date         int64
	declared     protocol.Instant
}

// skippedRows are the rejected rows of a file. The file does not lack them, so a mirror keeps what
// is stored for them.
type skippedRows struct {
	subjects map[string]bool
	reports  map[reportKey]bool
	// unidentified counts the rows that do not show what they are about, and first is one of them.
	unidentified int
	first        string
}

// add notes a rejected row for a table.
func (s *skippedRows) add(row *dataset.RowError, t *protocol.Table) {
	if row.Identity == nil {
		s.unidentified++
		s.first = cmp.Or(s.first, fmt.Sprintf("%s:%d", row.File, row.Line))
		return
	}
	if s.subjects == nil {
		s.subjects, s.reports = map[string]bool{}, map[reportKey]bool{}
	}
	r, shift := &row.Identity.Report, row.Identity.Shift
	key := reportKey{r.Subject, cmp.Or(r.Type, t.DefaultReportType, protocol.DefaultReportType), r.ReportDate, r.DeclareDate}
	s.subjects[r.Subject], s.reports[key] = true, true

	// The report may be stored at the instants of the row's local midnights (midnight.go).
	key.date += int64(shift.ReportDate)
	key.declared.Seconds += int64(shift.DeclareDate)
	s.reports[key] = true
}

// has reports whether a rejected row has the identity of a stored report.
func (s *skippedRows) has(id *protocol.Report) bool {
	return s.reports != nil && s.reports[reportKey{id.Subject, id.Type, id.ReportDate, id.DeclareDate}]
}

// unidentifiedError is the error of a mirror with some removals and an unidentified row.
func (s *skippedRows) unidentifiedError(removals int) error {
	return fmt.Errorf("%w: %d have no readable subject and dates, such as %s, so the mirror may wrongly remove or clear %d reports or "+
		"subjects; nothing was written; correct the rows, or add -yes", ErrUnidentified, s.unidentified, s.first, removals)
}

// noteRejected is the OnReject of a file's mirror.
func (m *mirror) noteRejected(row *dataset.RowError) {
	m.skipped.add(row, &m.table)
	if m.o.OnReject != nil {
		m.o.OnReject(row)
	}
}

// protectValues handles a report whose stored values are row i of a result. In a file with a row
// for each value, a rejected row leaves a gap in its report, which must not clear the stored value.
func (d *differ) protectValues(r *sourceRow, id *protocol.Report, res *protocol.Result, i int) {
	known := d.skipped.has(id)
	if !known && d.skipped.unidentified == 0 {
		return
	}
	for j, column := range d.columns {
		stored := res.Value(i, j)
		if protocol.IsMissing(stored) || !protocol.IsMissing(valueAt(r.seen, column)) {
			continue
		}
		if !known {
			d.emptied++
			return
		}
		if column < 0 {
			continue // the file has no such indicator, so the mirror clears it in all reports
		}
		r.Values, r.seen = withValue(r.Values, column, stored), withValue(r.seen, column, stored)
	}
}

// withhold applies MirrorOptions.Withhold to the rows of a subject.
func (d *differ) withhold(subject string, rows []sourceRow) {
	if d.mo.Withhold == nil {
		return
	}
	d.mo.Withhold(subject, func(yield func(*protocol.Report) bool) {
		for i := range rows {
			if !yield(&rows[i].Report) {
				return
			}
		}
	})
	for i := range rows {
		rows[i].seen = rows[i].Values
	}
}

// withValue returns a copy of values in which a column has a value.
func withValue(values []float64, column int, v float64) []float64 {
	values = slices.Clone(values)
	for len(values) <= column {
		values = append(values, protocol.Missing)
	}
	values[column] = v
	return values
}
