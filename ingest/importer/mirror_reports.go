package importer

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bounds of the source's rows that are compared with one query for stored reports.
const (
	diffSubjects = 128
	diffBytes    = 1 << 20
)

// sourceRow is a report of the source.
type sourceRow struct {
	protocol.Report
	seen    []float64 // its values as queries show them: with the inherited ones
	stored  []float64 // It has the stored values, by the source's columns, if the subject exceeds its limit.
	kind    changeKind
	values  int  // that differ
	rewrite bool // although it seems equal

	recency dataset.Recency
}

// sourceSeries are the reports of a subject in the source, ordered by compareRows.
type sourceSeries struct {
	removed     int   // stored reports that the source lacks
	lastRemoved int64 // the latest of their report dates

	subject string
	rows    []sourceRow
	stored  int  // reports
	full    bool // a node rejects even a replacement, so a changed report is removed first
}

// differ compares the series of the source with the stored ones, a few at a time.
type differ struct {
	*mirror
	unseen  map[string]bool // subjects that have stored reports and were not compared yet
	ids     []string        // of the table
	columns []int           // of each of ids in the source; -1 = it has none
	flagged []bool          // whether each of ids follows splits
	marker  int             // the place of MirrorOptions.Provisional in ids; -1 = none
	added   []int           // columns of the source that the table lacks

	series  []sourceSeries
	all     []sourceRow // of series
	bytes   int
	decoder rowDecoder
	out     []byte
}

// compareReports fills puts and removals.
func (m *mirror) compareReports() error {
	d := differ{mirror: m, unseen: map[string]bool{}, ids: m.o.Table.IDs()}
	m.sum.Written, m.sum.Changes.Counted = 0, true
	d.matchColumns()
	if m.o.Table.Number != 0 {
		err := m.eachStoredSubject(protocol.ListSubjects{Table: m.table.Name, MinReports: 1}, func(s *protocol.Subject, _ []protocol.SubjectVersion) {
			if m.mo.Only == nil || m.mo.Only(s.Key) {
				d.unseen[strings.Clone(s.Key)] = true
			} else {
				m.sum.Stored += m.mo.Imprint.marks[s.Key].reports
			}
		})
		if err != nil {
			return err
		}
	}
	if err := m.rows.eachSubject(d.add); err != nil {
		return err
	}
	if err := d.compare(); err != nil {
		return err
	}
	for _, subject := range slices.Sorted(maps.Keys(d.unseen)) {
		if err := d.add(subject, nil); err != nil {
			return err
		}
	}
	return cmp.Or(d.compare(), spillError(m.puts.out.Flush()), spillError(m.removals.out.Flush()))
}

func (d *differ) matchColumns() {
	names := d.src.Columns()
	d.marker = -1
	for _, in := range d.o.Table.Indicators {
		if !in.Retired {
			if name := d.mo.Provisional; name != "" && (name == in.ID || name == in.Code) {
				d.marker = len(d.columns)
			}
			d.columns = append(d.columns, slices.IndexFunc(names, func(name string) bool { return name == in.ID || name == in.Code }))
			d.flagged = append(d.flagged, dataset.FlagOf(in) != "")
		}
	}
	for column := range names {
		if !slices.Contains(d.columns, column) {
			d.added = append(d.added, column)
		}
	}
}

func compareRows(a, b *protocol.Report) int {
	if a.ReportDate != b.ReportDate {
		return cmp.Compare(a.ReportDate, b.ReportDate)
	}
	return cmp.Or(strings.Compare(a.Type, b.Type), compareDeclared(a.DeclareDate, b.DeclareDate))
}

// add adds the encoded rows of a subject.
func (d *differ) add(subject string, data []byte) error {
	from := len(d.all)
	d.bytes += len(data)
	for len(data) > 0 {
		r := protocol.Report{Subject: subject}
		data = d.decoder.decode(data, &r)
		r.Type = cmp.Or(r.Type, d.table.DefaultReportType, protocol.DefaultReportType)
		var recency dataset.Recency
		if d.table.MarketZone != "" {
			recency, data = dataset.Recency(binary.LittleEndian.Uint64(data)), data[8:]
		}
		d.all = append(d.all, sourceRow{Report: r, seen: r.Values, recency: recency})
	}
	d.withhold(subject, d.all[from:])
	rows, err := d.distinct(d.all[from:])
	if err != nil {
		return err
	}
	if len(rows) > protocol.MaxSubjectRows && d.mo.OnExcess == nil {
		return fmt.Errorf("%w: subject %q has %d reports, at most %d are allowed", ErrLimit, subject, len(rows), protocol.MaxSubjectRows)
	}
	if d.table.Amendments == protocol.AmendmentsMerge {
		inherit(rows)
	}
	d.series = append(d.series, sourceSeries{subject: subject, rows: rows})
	if len(d.series) < diffSubjects && d.bytes < diffBytes {
		return nil
	}
	return d.compare()
}

// distinct sorts the rows of a subject, and returns the last one of each identity that the table
// keeps.
func (d *differ) distinct(rows []sourceRow) ([]sourceRow, error) {
	order := func(a, b sourceRow) int { return compareRows(&a.Report, &b.Report) }
	if !slices.IsSortedFunc(rows, order) {
		places := make([]int, len(rows)) // rows are too large to be moved by a stable sort
		for i := range places {
			places[i] = i
		}
		slices.SortFunc(places, func(a, b int) int { return cmp.Or(compareRows(&rows[a].Report, &rows[b].Report), a-b) })
		unsorted := slices.Clone(rows)
		for i, place := range places {
			rows[i] = unsorted[place]
		}
	}
	d.findRepeats(rows)
	kept, s := rows[:0], &d.sum
	for i := range rows {
		switch r := &rows[i]; {
		case i+1 == len(rows) || compareRows(&r.Report, &rows[i+1].Report) != 0:
			s.Written++
			switch {
			case r.ReportDate >= d.cutoff:
				kept = append(kept, *r)
			case d.o.Ratios.HasSplit(d.src.Columns(), r.Values):
				r.Values = d.o.Ratios.only(d.src.Columns(), r.Values)
				r.seen = r.Values
				kept = append(kept, *r)
			default:
				s.Expired++
			}
		case d.mo.Parts && rows[i+1].join(r):
		case sameContent(&r.Report, &rows[i+1].Report):
			s.Repeated++
		case d.o.rejectsConflicts() && r.recency|rows[i+1].recency == 0:
			return nil, newConflict(&r.Report, 0)
		case d.o.Mapping.Form().Duplicates == dataset.DuplicatesLast:
			s.Superseded++
		default:
			if s.Superseded++; s.FirstSuperseded == "" {
				s.FirstSuperseded = "a row of " + IdentityText(&r.Report)
			}
		}
	}
	return kept, nil
}

// join adds the values that only an earlier part of the report has, and reports whether the parts
// have no indicator in common.
func (s *sourceRow) join(earlier *sourceRow) (disjoint bool) {
	values := make([]float64, max(len(s.Values), len(earlier.Values)))
	disjoint = true
	for column := range values {
		own, other := valueAt(s.Values, column), valueAt(earlier.Values, column)
		if protocol.IsMissing(own) {
			own = other
		} else if !protocol.IsMissing(other) {
			disjoint = false
		}
		values[column] = own
	}
	s.Values, s.seen = values, values
	return disjoint
}

func valueAt(values []float64, column int) float64 {
	if column < 0 || column >= len(values) {
		return protocol.Missing
	}
	return values[column]
}

func sameValue(a, b float64) bool { return a == b || a != a && b != b }

func sameContent(a, b *protocol.Report) bool {
	for column := range max(len(a.Values), len(b.Values)) {
		if !sameValue(valueAt(a.Values, column), valueAt(b.Values, column)) {
			return false
		}
	}
	return a.Period == b.Period && a.Year == b.Year
}

// amends reports whether two reports are declarations of one date and type.
func amends(a, b *protocol.Report) bool { return a.ReportDate == b.ReportDate && a.Type == b.Type }

// inherit gives sorted rows the values of earlier declarations (docs/internals/spec/semantics.md,
// rule 29).
func inherit(rows []sourceRow) {
	for i := range rows {
		r := &rows[i]
		for j := i - 1; j >= 0 && amends(&rows[j].Report, &r.Report); j-- {
			if !rows[j].DeclareDate.Given && r.DeclareDate.Seconds < r.ReportDate {
				continue
			}
			own := r.seen
			r.seen = make([]float64, max(len(own), len(rows[j].Values)))
			for column := range r.seen {
				if r.seen[column] = valueAt(own, column); protocol.IsMissing(r.seen[column]) {
					r.seen[column] = valueAt(rows[j].Values, column)
				}
			}
		}
	}
}

// allReports returns a query of whole series, which still lacks its subjects.
func allReports(table string, ids []string) protocol.Period {
	q := protocol.Period{Range: protocol.Range{From: protocol.At(protocol.MinTime), To: protocol.At(protocol.MaxTime)},
		View: protocol.View{Table: table, IDs: ids, With: protocol.WithReports | protocol.WithSuperseded}}
	if len(q.IDs) == 0 {
		q.IDs = []string{protocol.ReportDateField} // a query needs a column
	}
	return q
}

// compare compares the series that were added, and forgets them.
func (d *differ) compare() error {
	q := allReports(d.table.Name, d.ids)
	bySubject := map[string]*sourceSeries{}
	for i := range d.series {
		if s := &d.series[i]; d.unseen[s.subject] {
			delete(d.unseen, s.subject)
			q.Subjects, bySubject[s.subject] = append(q.Subjects, s.subject), s
		}
	}
	err := d.ctx.Err()
	if err == nil && len(q.Subjects) > 0 {
		err = eachDeclared(d.ctx, d.o.Stored, &d.o.Table, q, func(res *protocol.Result, omitted bool) {
			for i := range res.Subjects {
				d.match(bySubject[res.Subjects[i].Key], res, i, omitted)
			}
		})
	}
	if err != nil {
		return err
	}
	for i := range d.series {
		if err := d.skipExcess(&d.series[i]); err != nil {
			return err
		}
		d.finish(&d.series[i])
		d.markSeries(&d.series[i])
	}
	d.series, d.all, d.bytes, d.decoder.values = d.series[:0], d.all[:0], 0, d.decoder.values[:0]
	return nil
}

// match compares a stored report with the source. For omitted, see eachDeclared.
func (d *differ) match(s *sourceSeries, res *protocol.Result, i int, omitted bool) {
	h := &res.Heads[i]
	id := protocol.Report{Subject: s.subject, ReportDate: h.ReportDate, Type: h.Type, DeclareDate: h.DeclareDate}
	at, found := sortFind(s.rows, &id)
	if !found && d.isProvisional(res, i) && !hasBegun(s.rows[at:]) {
		return
	}
	s.stored++
	if !found && d.skipped.has(&id) {
		return
	}
	if !found {
		if s.removed++; s.removed == 1 || h.ReportDate > s.lastRemoved {
			s.lastRemoved = h.ReportDate
		}
		d.sum.example(&d.sum.Removed, "not in the source", func() string { return IdentityText(&id) })
		d.out = appendRow(d.out[:0], &id)
		d.removals.write(s.subject, d.out)
		d.rewriteLater(s.rows, at, &id)
		d.countUndo(&id, res, i, nil)
		return
	}
	r := &s.rows[at]
	d.protectValues(r, &id, res, i)
	if len(s.rows) > protocol.MaxSubjectRows {
		r.stored = d.storedValues(res, i)
	}
	for j, column := range d.columns {
		stored, read := res.Value(i, j), valueAt(r.seen, column)
		if omitted && d.flagged[j] {
			read = valueAt(r.Values, column)
		}
		if !sameValue(stored, read) {
			r.values++
			if protocol.IsMissing(read) {
				d.sum.Cleared.AddValue(d.ids[j], &id)
			}
		}
	}
	for _, column := range d.added {
		if !protocol.IsMissing(valueAt(r.seen, column)) {
			r.values++
		}
	}
	if r.kind = kindSame; r.values > 0 || r.Period != h.Period || cmp.Or(r.Year, times.Year(r.ReportDate)) != h.Year {
		r.kind = kindChanged
		d.sum.Cleared.addLabels(h, &r.Report)
		d.countUndo(&id, res, i, r)
	}
}

// countUndo counts the undo record of row i of a result, which r replaces. r is nil for a removal.
func (d *differ) countUndo(id *protocol.Report, res *protocol.Result, i int, r *sourceRow) {
	if d.o.Undo == nil {
		return
	}
	states, values := 1, 0
	if r != nil {
		states, values = 2, r.values
	}
	for j, column := range d.columns {
		stored := res.Value(i, j)
		if protocol.IsMissing(stored) {
			continue
		}
		if r == nil {
			values++
			d.undo.overwrites = true
		} else if read := valueAt(r.seen, column); read != stored {
			d.undo.overwrites = true
			if !protocol.IsMissing(read) {
				values++ // The record has both values.
			}
		}
	}
	id.Period = res.Heads[i].Period
	d.undo.add(id.Subject, recordBytes(&d.table, id, states, len(d.ids), values))
}

// sortFind returns the position of an identity in sorted rows.
func sortFind(rows []sourceRow, id *protocol.Report) (at int, found bool) {
	return sort.Find(len(rows), func(i int) int { return compareRows(id, &rows[i].Report) })
}

// rewriteLater marks the declarations from a position on that amend a report which changes. A
// query does not show which of their values were inherited from it.
func (d *differ) rewriteLater(rows []sourceRow, from int, changed *protocol.Report) {
	for i := from; d.table.Amendments == protocol.AmendmentsMerge && i < len(rows) && amends(&rows[i].Report, changed); i++ {
		rows[i].rewrite = true
	}
}

// finish counts the rows of a compared series, and keeps those that must be written.
func (d *differ) finish(s *sourceSeries) {
	c, written, later := &d.sum.Changes, 0, 0
	d.out = d.out[:0]
	for i := range s.rows {
		r := &s.rows[i]
		describe := func() string { return IdentityText(&r.Report) }
		switch r.kind {
		case kindNew:
			r.values = valuesIn([]protocol.Report{r.Report})
			d.sum.example(&c.New, "not stored", describe)
			if r.ReportDate > s.lastRemoved {
				later++
			}
		case kindChanged:
			d.sum.example(&c.Changed, "differs", describe)
		case kindSame:
			c.Same++
		}
		if c.Values += r.values; r.kind == kindSame && !r.rewrite {
			continue
		}
		d.rewriteLater(s.rows, i+1, &r.Report)
		if s.full && r.kind != kindNew {
			d.removals.write(s.subject, appendRow(nil, &r.Report))
		}
		if written++; !d.o.DryRun {
			d.out = appendRow(d.out, &r.Report)
		}
	}
	if d.mo.MovesOn {
		d.sum.Succeeded += min(s.removed, later)
	}
	if len(d.out) > 0 {
		d.puts.write(s.subject, d.out)
	}
	if d.sum.Stored += s.stored; s.stored+written > protocol.MaxSubjectRows { // a node counts replaced reports too
		d.removeFirst = true
		if !s.full {
			d.o.Pace.reports[s.subject] = max(1, protocol.MaxSubjectRows-len(s.rows))
		}
	}
}

// IdentityText names the identity of a report.
func IdentityText(r *protocol.Report) string {
	text := fmt.Sprintf("%s, %s", r.Subject, reportDates{r.ReportDate, r.DeclareDate})
	if r.Type != "" {
		text += ", report_type " + r.Type
	}
	return text
}
