package feed

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// batch turns changed rows into changes, and writes them.
type batch struct {
	*session
	plan   *plan
	mapped protocol.SubjectUpdate // the attributes that rows can set
	limit  int                    // bytes of a write

	open    transaction
	day     int64    // of its commit
	touched *touched // by a running comparison; nil = there is none
	created int      // how many of the plan's new indicators exist

	// described has the last attributes that report rows gave each subject. Writing them with every
	// report would invalidate cached responses.
	described map[string]*protocol.SubjectUpdate
	record    dataset.Record
	keyRow    dataset.Row
}

func (s *session) newBatch(p *plan) *batch {
	s.note(&s.cursor, p) // for a cursor of an earlier release
	return &batch{session: s, plan: p, mapped: p.attributes(), limit: s.writeBytes(), day: today(), described: map[string]*protocol.SubjectUpdate{}}
}

// remove removes what a row has written. Only the identity of the row is read. version tells it
// from other rows with that identity.
func (b *batch) remove(row *dataset.Row, version uint64) {
	p, key, rec := b.plan, &b.keyRow, &b.record
	if b.touched != nil || b.bad.count() > 0 {
		hash := b.hashOf(row, p.identity)
		b.bad.set(hash, "")
		b.touched.add(touch{row: hash})
	}
	key.Fields, key.Types = append(key.Fields[:0], make([][]byte, len(row.Fields))...), row.Types
	for _, i := range p.identity {
		key.Fields[i] = row.Fields[i]
	}
	if p.keyTag != "" {
		if *rec = (dataset.Record{}); p.identify(key, rec) != nil {
			return
		}
	} else if p.Convert(key, rec) != nil || rec.NoReport && p.HasReports() {
		return // it has written nothing
	}
	c := change{removes: true}
	if p.HasReports() {
		c.report, c.column = b.report()
		c.report.Values = nil
	} else {
		c.subject = new(b.mapped)
		c.subject.Key, c.subject.Effective = strings.Clone(rec.Report.Subject), rec.Attributes.Effective
	}
	b.open.remove(c, version)
}

// report returns a copy of the report of the last row, and in long format the column of its value.
func (b *batch) report() (r protocol.Report, column int) {
	r = b.record.Report
	r.Subject, r.Type = strings.Clone(r.Subject), cmp.Or(r.Type, b.plan.table.DefaultReportType, protocol.DefaultReportType)
	if b.o.DatedBy != "" {
		r.ReportDate = b.day
	}
	if b.plan.IsLong() {
		r.Values = make([]float64, 1)
		column, r.Values[0] = b.plan.Cell()
	} else {
		r.Values = slices.Clone(r.Values)
	}
	return r, column
}

// put adds a row. It fails if that is bad and may not be skipped. The source's log keeps such a row
// even after it is corrected, so the caller must require a copy.
func (b *batch) put(row *dataset.Row, version uint64) error {
	rec := &b.record
	if bad := b.plan.convert(row, rec); bad != nil {
		return b.reject(row, bad)
	}
	if rec.Attributes.Set != 0 || !b.plan.HasReports() {
		u := new(dataset.CloneAttributes(&rec.Attributes))
		if !b.plan.HasReports() {
			b.open.put(change{subject: u}, version)
		} else if !reflect.DeepEqual(b.described[u.Key], u) {
			b.described[u.Key], b.open.described = u, append(b.open.described, change{subject: new(*u)})
		}
	}
	if !rec.NoReport {
		r, column := b.report()
		b.open.put(change{report: r, column: column}, version)
	}
	return nil
}

func (b *batch) reject(row *dataset.Row, bad *dataset.RowError) error {
	if bad.Skip {
		return nil
	}
	b.logRejected(bad)
	hash := b.hashOf(row, b.plan.identity)
	b.bad.add(hash, bad)
	if b.touched.add(touch{row: hash}); b.o.MaxErrors < 0 {
		return nil
	}
	if b.skipped[b.hash(row)] = true; len(b.skipped) <= b.o.MaxErrors {
		return nil
	}
	return badRowError(bad)
}

// store writes changes, in several parts if they exceed a write. Only the last part has the new
// position.
func (b *batch) store(ctx context.Context, changes []change, position string, last commit) error {
	changes, err := b.resolve(ctx, changes)
	switch {
	case err != nil || len(changes) == 0:
	case b.plan.IsLong():
		changes, err = b.wholeReports(ctx, changes)
	case b.o.DatedBy != "":
		changes, err = b.datedReports(ctx, changes)
	}
	next := b.cursor
	next.Last = last
	for done := false; err == nil && !done; {
		w := &protocol.FeedWrite{}
		if changes = b.fill(w, changes); len(changes) == 0 {
			next.Position, done = position, true
		}
		err = b.advance(ctx, w, next)
	}
	return b.named(err)
}

// fill moves changes into a write until it is full, and returns the others.
func (b *batch) fill(w *protocol.FeedWrite, changes []change) []change {
	for i, bytes := 0, 0; i < len(changes); i++ {
		c := &changes[i]
		if bytes += c.size(); bytes > b.limit && i > 0 {
			return changes[i:]
		}
		b.touched.addChange(c)
		switch r := &c.report; {
		case c.subject != nil && c.removes:
			w.Subjects = append(w.Subjects, c.subject.Cleared())
		case c.subject != nil:
			w.Subjects = append(w.Subjects, *c.subject)
		case c.removes:
			w.Remove(r.Subject, r.ReportDate, r.Type, r.DeclareDate)
		default:
			w.Put.IDs, w.Put.Reports = b.plan.Columns(), append(w.Put.Reports, *r)
		}
	}
	return nil
}
