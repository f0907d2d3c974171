package pipeline

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// In long format a row is one value. A report exists while one of its rows has a value, even a
// bad one.

// longReader joins the adjacent rows of each report.
type longReader struct {
	*Reader
	report  protocol.Report // so far; no Subject = none
	guesses *dataset.Guesses
	given   map[int]bool // These columns of the report have had a row.
}

// Next implements dataset.Source.
func (l *longReader) Next(rec *dataset.Record) error {
	for {
		err, done := l.Reader.Next(rec), l.report
		if err == io.EOF && done.Subject != "" {
			done.Values = widened(done.Values, len(l.Columns()))
			*rec, l.report = dataset.Record{Report: done, Guesses: l.guesses}, protocol.Report{}
			return nil
		} else if err != nil || rec.NoReport {
			return err
		}
		l.guesses = rec.Guesses
		column, value := l.Cell()
		if protocol.IsMissing(value) && !l.flawed {
			continue
		}
		begins := (&Change{report: done}).identity() != (&Change{report: rec.Report}).identity()
		if begins {
			l.report = rec.Report
			l.report.Subject, l.report.Values = strings.Clone(rec.Report.Subject), nil
			clear(l.given)
		}
		l.report.Values = widened(l.report.Values, len(l.Columns()))
		if l.given[column] {
			value = l.repeatValue(&l.report, column, value)
		}
		l.given[column] = true
		l.report.Values[column] = value
		if l.marker.isLost(column, value) {
			l.report.Values = l.marker.marked(l.report.Values)
		}
		if begins && done.Subject != "" {
			done.Values = widened(done.Values, len(l.Columns()))
			*rec = dataset.Record{Report: done, Line: rec.Line - 1, Guesses: l.guesses}
			return nil
		}
	}
}

func widened(values []float64, n int) []float64 {
	for len(values) < n {
		values = append(values, protocol.Missing)
	}
	return values
}

// wholeReports applies changes of single values to the stored reports, and returns the results.
func (b *Batch) wholeReports(ctx context.Context, cells []Change) (changes []Change, err error) {
	if err := b.createIndicators(ctx); err != nil {
		return nil, err
	}
	places, from, to := map[identity]int{}, int64(protocol.MaxTime), int64(protocol.MinTime)
	for i := range cells {
		c := Change{report: cells[i].report}
		if _, ok := places[c.identity()]; !ok {
			c.report.Values = widened(nil, len(b.plan.Columns()))
			places[c.identity()], changes = len(changes), append(changes, c)
			from, to = min(from, c.report.ReportDate), max(to, c.report.ReportDate)
		}
	}
	err = b.feed.stored.each(ctx, b.plan, changes, from, to, func(r protocol.Report) {
		if at, ok := places[(&Change{report: r}).identity()]; ok {
			changes[at].report = r
		}
	})
	for i := range cells {
		c := &cells[i]
		whole := &changes[places[(&Change{report: c.report}).identity()]]
		whole.flawed = whole.flawed || c.flawed
		r := &whole.report
		if r.Values[c.column] = protocol.Missing; !c.removes {
			r.Values[c.column], r.Period, r.Year = c.report.Values[0], c.report.Period, c.report.Year
		}
		if marker := &b.plan.marker; marker.exists && marker.isRatio(c.column) {
			r.Values[marker.column] = protocol.Missing
			if value := r.Values[c.column]; (c.flawed || value < 0) && marker.isLost(c.column, value) {
				r.Values = marker.marked(r.Values)
			}
		}
	}
	for i := range changes {
		hasValues := slices.ContainsFunc(changes[i].report.Values, func(v float64) bool { return !protocol.IsMissing(v) })
		changes[i].removes = !hasValues && !changes[i].flawed
	}
	return changes, err
}

// createIndicators adds the indicators that rows have named, and the table if it has had no rows.
func (b *Batch) createIndicators(ctx context.Context) (err error) {
	names := b.plan.Created()[b.created:]
	if len(names) == 0 {
		return nil
	}
	if err := b.session.createIndicators(ctx, b.plan, names); err != nil {
		return err
	}
	b.created += len(names)
	b.plan.table, err = b.feed.Table(ctx)
	return err
}

// createIndicators adds indicators to the table of a plan, and creates the table if it is missing.
func (s *Session) createIndicators(ctx context.Context, p *Plan, names []string) error {
	if len(names) == 0 {
		return nil
	}
	t := p.table
	if t.Number != 0 {
		t = protocol.Table{Name: t.Name, DefaultReportType: t.DefaultReportType}
	}
	for _, id := range names {
		t.Indicators = append(t.Indicators, s.Feed.Mapping.Indicator(id))
	}
	return s.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{t}})
}

// storedSubjects is the number of subjects whose reports are read with one query.
const storedSubjects = 128

// contents reads what the cluster stores, for changes that depend on it.
type contents struct{ record *record.Record }

// each calls a function with the stored reports between two dates of the subjects of some
// changes. They have the columns of the plan.
func (c *contents) each(ctx context.Context, p *Plan, changes []Change, from, to int64, call func(protocol.Report)) error {
	q := protocol.Period{Range: protocol.Range{From: protocol.At(from), To: protocol.At(to)},
		View: protocol.View{Table: p.table.Name, With: protocol.WithReports | protocol.WithSuperseded}}
	var columns []int
	for column, id := range p.Columns() {
		if !slices.Contains(p.Created(), id) || slices.ContainsFunc(p.table.Indicators, func(in protocol.Indicator) bool { return in.ID == id }) {
			q.IDs, columns = append(q.IDs, id), append(columns, column)
		}
	}
	if len(columns) == 0 {
		return nil
	}
	subjects := map[string]bool{}
	for i := range changes {
		subjects[changes[i].report.Subject] = true
	}
	for q.Subjects = range slices.Chunk(slices.Sorted(maps.Keys(subjects)), storedSubjects) {
		err := importer.EachStored(ctx, c.record.Reports, q, func(stored *protocol.Result) {
			for i, h := range stored.Heads {
				r := protocol.Report{Subject: stored.Subjects[i].Key, ReportDate: h.ReportDate, Type: h.Type, DeclareDate: h.DeclareDate,
					Period: h.Period, Year: h.Year, Values: widened(nil, len(p.Columns()))}
				for j, column := range columns {
					r.Values[column] = stored.Value(i, j)
				}
				call(r)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}
