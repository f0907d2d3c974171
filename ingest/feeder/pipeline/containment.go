package pipeline

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file decides what a bad row does to the table, for copies and changes of all kinds of feed.
// The fault stays with the row's subject and its dates:
//
//   - A bad cell makes only its value missing. The row keeps its report, even without any value, so
//     that an older report does not take its place. If the table merges amendments, the value is
//     also withheld from the earlier declarations, because the report would inherit it.
//   - A row without a valid identity, or beyond its subject's limit, is skipped. If it may be its
//     subject's current report, the values of that subject's newest report are withheld.
//
// A lost split ratio would leave figures unadjusted, so its report gets a marker (actions.go). No
// bad row delays the table.

// convert turns a row into a record. usable says that rec has the row, which then lacks its bad
// cells. bad names the first fault, and the row by its identity: a row number means nothing in a
// database. For a usable row, convert also sets p.lost.
func (p *Plan) convert(row *dataset.Row, rec *dataset.Record) (bad *dataset.RowError, usable bool) {
	p.lost = nil
	err := p.convertWhole(row, rec)
	if err == nil {
		return nil, true
	}
	bad, _ = errors.AsType[*dataset.RowError](err) // There is no other kind.
	if bad.Skip {
		return bad, false
	}
	bad.Reason = fmt.Errorf("%w; the row has %s", bad.Reason, p.describe(row, p.Key))
	rest := dataset.Row{Line: row.Line, Fields: slices.Clone(row.Fields), Types: row.Types}
	for ; err != nil; err = p.convertWhole(&rest, rec) {
		field := p.BadField()
		if field < 0 || len(rest.Fields[field]) == 0 || slices.Contains(p.Key, field) || slices.Contains(p.subject, field) {
			return bad, false
		}
		p.lost = append(p.lost, p.ColumnsOf(field)...)
		rest.Fields[field] = nil
	}
	if rec.Empty {
		rec.Empty, rec.NoReport = false, false
	}
	if slices.ContainsFunc(p.lost, p.marker.describesActions) {
		p.mark(rec)
		if p.marker.obstacle != nil {
			bad.Reason = fmt.Errorf("%w; figures across this split are wrong until the feed can mark it: %w", bad.Reason, p.marker.obstacle)
		}
	}
	return bad, true
}

// convertWhole fails for a row with any fault.
func (p *Plan) convertWhole(row *dataset.Row, rec *dataset.Record) error {
	if err := p.Convert(row, rec); err != nil {
		return err
	}
	if p.marker.isMarked(row, rec) {
		p.mark(rec)
	}
	if u := &rec.Attributes; p.HasReports() && u.Set&protocol.FieldTopics != 0 && !u.Effective.Given {
		u.TopicMode = protocol.AddTopics // A feed of reports does not own its subjects' topics.
	}
	if p.keyTag != "" {
		return p.identify(row, rec)
	}
	return p.ReadMembership(row, rec)
}

// doubt is what the bad rows of a subject put in doubt among its other rows.
type doubt struct {
	until protocol.Instant // It is the latest report date that a skipped row may have.
	cells []badCell
}

// badCell is a value that an amendment has lost, and must not inherit.
type badCell struct {
	amendment identity // It has neither a subject nor a column.
	column    int
}

// doubts has the doubt of each subject that has one. Subjects are spelled as in changes.
type doubts map[string]doubt

// doubtOf returns the subject of a skipped row, and the latest report date that the row may have.
// The subject is "" if the row puts no report in doubt.
func (f *Feed) doubtOf(p *Plan, row *dataset.Row) (subject string, until int64) {
	if !p.HasReports() || f.DatedBy != "" { // Such a row ends its subject's history anyway.
		return "", 0
	}
	defer p.spellReference(row)()
	place, misplaced := p.Misplaced(row)
	switch {
	case !misplaced:
		return "", 0
	case place.ReportDate.Given:
		return f.spelling(place.Subject), place.ReportDate.Seconds
	}
	return f.spelling(place.Subject), protocol.MaxTime
}

// add notes a result of doubtOf.
func (d *doubts) add(subject string, until int64) {
	if subject != "" {
		d.join(subject, doubt{until: protocol.At(until)})
	}
}

// join adds a doubt to that of a subject.
func (d *doubts) join(subject string, more doubt) {
	if *d == nil {
		*d = doubts{}
	}
	all := (*d)[subject]
	if more.until.Given && (!all.until.Given || all.until.Seconds < more.until.Seconds) {
		all.until = more.until
	}
	all.cells = append(all.cells, more.cells...)
	(*d)[strings.Clone(subject)] = all
}

// inheritedCells returns the bad cells of the last usable row that its report would inherit.
func (p *Plan) inheritedCells(r *protocol.Report) (cells []badCell) {
	if p.table.Amendments != protocol.AmendmentsMerge || !r.DeclareDate.Given {
		return nil
	}
	typ := strings.Clone(cmp.Or(r.Type, p.table.DefaultReportType, protocol.DefaultReportType))
	for _, column := range p.lost {
		cells = append(cells, badCell{identity{typ: typ, date: r.ReportDate, declared: r.DeclareDate}, column})
	}
	return cells
}

// isInheritedFrom reports whether the amendment would take the value of a report.
func (b *badCell) isInheritedFrom(r *protocol.Report) bool {
	a := &b.amendment
	return r.ReportDate == a.date && r.Type == a.typ && (!r.DeclareDate.Given || r.DeclareDate.Seconds < a.declared.Seconds)
}

// withhold clears the values that are in doubt among all the reports of a subject. It replaces
// their lists of values, which other reports may share.
func (p *Plan) withhold(reports []*protocol.Report, d doubt) {
	withheld := p.withheldDate(reports, d.until)
	for _, r := range reports {
		if withheld == protocol.At(r.ReportDate) {
			r.Values = p.blank(r.Values)
		}
		for _, c := range d.cells {
			if c.isInheritedFrom(r) {
				r.Values = widened(slices.Clone(r.Values), c.column+1)
				r.Values[c.column] = protocol.Missing
			}
		}
	}
}

// blank returns the values of a withheld report. Its split ratio and its marker stay, because no
// later report supersedes them.
func (p *Plan) blank(values []float64) []float64 {
	kept := widened(nil, len(values))
	for column, value := range values {
		if p.marker.describesActions(column) {
			kept[column] = value
		}
	}
	return kept
}

// regularGap is the longest average distance between the days of a subject that reports regularly
// (docs/reference/as-of.md#tables-of-events).
const regularGap = 8 * protocol.SecondsPerDay

// withheldDate returns the report date whose values are withheld from a subject that has some good
// reports, and skipped rows up to a date. Events such as dividends are never withheld, because a
// later event does not supersede them.
func (p *Plan) withheldDate(reports []*protocol.Report, until protocol.Instant) protocol.Instant {
	if len(reports) == 0 || !until.Given {
		return protocol.Instant{}
	}
	var dates []int64
	for _, r := range reports {
		dates = append(dates, r.ReportDate)
	}
	slices.Sort(dates)
	dates = slices.Compact(dates)
	gaps := len(dates) - 1
	newest := dates[gaps]
	areEvents := p.Market().Daily && (gaps == 0 || newest-dates[0] > int64(gaps)*regularGap)
	return protocol.Instant{Given: newest <= until.Seconds && !areEvents, Seconds: newest}
}

// agree returns the report of two rows that share an identity. Unless the query orders the rows, a
// value in which they differ is missing, and stays missing if the result meets further rows.
func (p *Plan) agree(earlier, later *protocol.Report) protocol.Report {
	both := *later
	if p.ordered {
		return both
	}
	width := max(len(earlier.Values), len(later.Values))
	others := widened(slices.Clone(earlier.Values), width)
	both.Values = widened(slices.Clone(later.Values), width)
	losesAction := false
	for column, value := range both.Values {
		if other := others[column]; value != other {
			both.Values[column] = protocol.Missing
			losesAction = losesAction || !p.IsLong() && (p.marker.isAction(column, value) || p.marker.isAction(column, other))
		}
	}
	if losesAction {
		both.Values = p.marker.marked(both.Values)
	}
	if earlier.Period != later.Period {
		both.Period = ""
	}
	if earlier.Year != later.Year {
		both.Year = 0
	}
	return both
}
