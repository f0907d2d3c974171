package pipeline

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// With a market zone, several rows of the source may share one report. Deleting one of the rows
// must leave the latest of the others, which only the source knows. The answer may include later
// transactions. That is harmless, since their changes follow.

// origin describes the row of a change whose identity other rows may have.
type origin struct {
	recency dataset.Recency
	key     string // the subject as the source spells it; "" = a query cannot select it
	unsure  bool   // another row may decide the report: see Batch.Recheck
	doubted bool   // The subject has skipped rows, so Recheck reads all its rows.
}

// maxListedSubjects bounds the subjects that a query lists. Beyond it, the query reads all of them.
const maxListedSubjects = 10_000

// originOf returns the origin of a change that was made of the last row.
func (b *Batch) originOf(c *Change, row *dataset.Row) origin {
	p, declared := b.plan, c.report.DeclareDate
	b.timed = b.timed || b.record.Timing.Timed || b.feed.DatedBy != ""
	clears := c.removes || p.IsLong() && protocol.IsMissing(c.report.Values[0])
	// With skip-empty, a removed row may be an empty duplicate, which no comparison has counted.
	o := origin{unsure: b.mayRepeat(c) || b.record.Empty && !b.Unique}
	if p.Market().Zone.Given() && b.feed.DatedBy == "" {
		shared := p.Market().Daily || declared.Given && declared.Seconds%protocol.SecondsPerDay == 0
		o.recency, o.unsure = b.record.Timing.Recency, o.unsure || shared && (clears || b.Rereads)
	}
	if b.Unindexed && !p.hasWholeReports(b.feed) {
		o.unsure = true // FindDuplicates cannot tell from the table which rows such a source has.
	}
	_, o.doubted = b.feed.bad.doubts[c.report.Subject]
	if o.unsure = o.unsure || o.doubted; o.unsure || b.Unindexed {
		o.key = p.spelling(row, p.subjectField())
	}
	return o
}

// subjectField returns the field that is the whole subject; -1 = there is none.
func (p *Plan) subjectField() int {
	if len(p.subject) != 1 {
		return -1
	}
	return p.subject[0]
}

// spelling returns origin.key from a field of a row, which may be -1.
func (p *Plan) spelling(row *dataset.Row, field int) string {
	if field < 0 || p.Fields[field].Kind > sqldb.Decimal {
		return ""
	}
	return string(row.Fields[field])
}

// NeedsRecheck reports whether Recheck would query the source.
func NeedsRecheck(changes []Change) bool {
	for i := range changes {
		if changes[i].unsure {
			return true
		}
	}
	return false
}

// Recheck returns the changes to store. It replaces each change that other rows of its day may
// overrule with the latest of those rows. For attributes, it reads the rows that the next Store
// needs. Queries of the source must already see the changes.
func (b *Batch) Recheck(ctx context.Context, changes []Change) ([]Change, error) {
	if !NeedsRecheck(changes) {
		return changes, nil
	}
	if !b.plan.HasReports() {
		return changes, b.attributes.read(ctx, changes)
	}
	changes, err := b.rereadDoubted(ctx, changes)
	if err != nil || !NeedsRecheck(changes) {
		return changes, err
	}
	return changes, b.recheckDays(ctx, changes)
}

// recheckDays replaces the unsure changes of reports in place.
func (b *Batch) recheckDays(ctx context.Context, changes []Change) error {
	latest := map[identity]*latestRow{}
	for i := range changes {
		if changes[i].unsure {
			latest[changes[i].identity()] = &latestRow{}
		}
	}
	if err := b.eachRow(ctx, b.around(changes), func(row *dataset.Row) { b.findLatest(row, latest) }); err != nil {
		return fmt.Errorf("read the other rows of a day: %w", err)
	}
	for i := range changes {
		c := &changes[i]
		if !c.unsure {
			continue
		}
		found := latest[c.identity()]
		if found.rows > 0 {
			*c = found.Change
		}
		if found.rows > 1 || b.feed.repeats.watched() {
			b.feed.repeats.recount(b.repeatOf(c), repeat{rows: found.rows})
		}
		c.unsure = false
	}
	return nil
}

// latestRow is the row that decides a report.
type latestRow struct {
	Change
	rows int // that have its identity and its time
}

// findLatest updates the entry of latest that has the identity of a row, if there is one.
func (b *Batch) findLatest(row *dataset.Row, latest map[identity]*latestRow) {
	bad, usable := b.plan.convert(row, &b.record)
	if !usable || b.record.NoReport {
		return // a bad row is reported when it changes
	}
	c := b.candidate(bad != nil)
	if latest[c.identity()] == nil { // the ID may have been unknown at the change
		c.report.Subject = strings.Clone(b.record.Report.Subject)
	}
	if old := latest[c.identity()]; old != nil {
		old.offer(c, b.plan)
	}
}

// candidate returns the put of the row that was converted last.
func (b *Batch) candidate(flawed bool) Change {
	c := Change{flawed: flawed, origin: origin{recency: b.record.Timing.Recency}}
	c.report, c.column = b.report()
	return c
}

// offer takes another row of the identity into account.
func (l *latestRow) offer(c Change, p *Plan) {
	switch {
	case p.IsLong() && protocol.IsMissing(c.report.Values[0]) && !c.flawed:
	case l.rows == 0 || l.recency < c.recency:
		*l = latestRow{c, 1}
	case l.recency == c.recency:
		l.rows++
		c.report, c.flawed = p.agree(&l.report, &c.report), true
		l.Change = c
	}
}

// eachRow calls a function with the rows of the source that pass a filter.
func (b *Batch) eachRow(ctx context.Context, filter *source.Filter, call func(*dataset.Row)) error {
	r, err := b.feed.Read(ctx, source.Query{Filter: filter})
	if err != nil {
		return err
	}
	defer r.Close()
	if !slices.Equal(r.Fields, b.plan.Fields) {
		return fmt.Errorf("%w: the columns of the source have changed", fault.ErrRestart)
	}
	for err = r.NextRow(); err == nil; err = r.NextRow() {
		call(&r.Row)
	}
	if err != io.EOF {
		return err
	}
	return nil
}

// around returns a filter that includes all rows of the unsure changes' reports.
func (b *Batch) around(changes []Change) *source.Filter {
	const margin = 2 * protocol.SecondsPerDay // exceeds the distance between any two zones
	p := b.plan
	from, to, subjects := int64(protocol.MaxTime), int64(protocol.MinTime), map[string]bool{}
	for i := range changes {
		if c := &changes[i]; c.unsure {
			day := protocol.DayStart(c.report.ReportDate)
			from, to, subjects[c.key] = min(from, day-margin), max(to, day+protocol.SecondsPerDay+margin), true
		}
	}
	filter := p.among(p.subjectField(), subjects)
	if column := p.typedDateColumn(); column != "" && from >= protocol.MinTime && to <= protocol.MaxTime {
		filter.DateColumn, filter.From, filter.To = column, from, to
	}
	return filter
}

// among returns a filter that includes the rows with some values of origin.key in a field.
func (p *Plan) among(field int, subjects map[string]bool) *source.Filter {
	if len(subjects) > maxListedSubjects || subjects[""] {
		return &source.Filter{}
	}
	return &source.Filter{KeyColumn: p.Fields[field].Name, Keys: slices.Sorted(maps.Keys(subjects))}
}
