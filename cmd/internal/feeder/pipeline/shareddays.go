package pipeline

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// With a market zone, several rows of the source may share one report. Deleting one of the rows
// must leave the latest of the others, which only the source knows. The answer may include later
// transactions. That is harmless, since their changes follow.

// origin describes the row of a change in a table with a market zone.
type origin struct {
	recency dataset.Recency
	key     string // the subject as the source spells it; "" = a query cannot select it
	unsure  bool   // another row may decide the report: see Batch.Recheck
}

// maxListedSubjects bounds the subjects that a query lists. Beyond it, the query reads all of them.
const maxListedSubjects = 10_000

// originOf returns the origin of a change that was made of the last row.
func (b *Batch) originOf(c *Change, row *dataset.Row) origin {
	p, declared := b.plan, c.report.DeclareDate
	b.timed = b.timed || b.record.Timing.Timed || b.feed.DatedBy != ""
	if !p.Market().Zone.Given() || b.feed.DatedBy != "" {
		return origin{}
	}
	shared := p.Market().Daily || declared.Given && declared.Seconds%protocol.SecondsPerDay == 0
	clears := c.removes || p.IsLong() && protocol.IsMissing(c.report.Values[0])
	o := origin{recency: b.record.Timing.Recency, unsure: shared && (clears || b.Rereads)}
	if o.unsure && len(p.subject) == 1 && p.Fields[p.subject[0]].Kind <= sqldb.Decimal {
		o.key = string(row.Fields[p.subject[0]])
	}
	return o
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

// Recheck replaces each change that other rows of its day may overrule with the latest of those
// rows. Queries of the source must already see the changes.
func (b *Batch) Recheck(ctx context.Context, changes []Change) error {
	if !NeedsRecheck(changes) {
		return nil
	}
	latest := map[identity]*Change{}
	for i := range changes {
		if changes[i].unsure {
			latest[changes[i].identity()] = nil
		}
	}
	if err := b.findLatest(ctx, b.feed.Subquery()+" WHERE "+b.around(changes), latest); err != nil {
		return fmt.Errorf("read the other rows of a day: %w", err)
	}
	for i := range changes {
		c := &changes[i]
		if found := latest[c.identity()]; c.unsure && found != nil {
			*c = *found
		}
		c.unsure = false
	}
	return nil
}

// findLatest sets each entry of latest to the latest good row of a query that has its identity.
func (b *Batch) findLatest(ctx context.Context, sql string, latest map[identity]*Change) error {
	r, err := b.feed.Read(ctx, sqldb.Query{SQL: sql})
	if err != nil {
		return err
	}
	defer r.Close()
	if !slices.Equal(r.Fields, b.plan.Fields) {
		return fmt.Errorf("%w: the columns of the source have changed", fault.ErrRestart)
	}
	for err = r.NextRow(); err == nil; err = r.NextRow() {
		if b.plan.Convert(&r.Row, &b.record) != nil || b.record.NoReport {
			continue // a bad row is reported when it changes
		}
		c := Change{origin: origin{recency: b.record.Timing.Recency}}
		c.report, c.column = b.report()
		if b.plan.IsLong() && protocol.IsMissing(c.report.Values[0]) {
			continue
		}
		if old, wanted := latest[c.identity()]; wanted && (old == nil || old.recency <= c.recency) {
			latest[c.identity()] = new(c)
		}
	}
	if err != io.EOF {
		return err
	}
	return nil
}

// around returns a condition that includes all rows of the unsure changes' reports.
func (b *Batch) around(changes []Change) string {
	const margin = 2 * protocol.SecondsPerDay // exceeds the distance between any two zones
	p, db := b.plan, b.feed.Database
	from, to, subjects := int64(protocol.MaxTime), int64(protocol.MinTime), map[string]bool{}
	for i := range changes {
		if c := &changes[i]; c.unsure {
			day := protocol.DayStart(c.report.ReportDate)
			from, to, subjects[c.key] = min(from, day-margin), max(to, day+protocol.SecondsPerDay+margin), true
		}
	}
	condition := "1 = 1"
	if at := p.DateField(); at >= 0 && from >= protocol.MinTime && to <= protocol.MaxTime {
		if field := p.Fields[at]; field.Kind == sqldb.Local || field.Kind == sqldb.Instant {
			condition = fmt.Sprintf("%s BETWEEN '%s' AND '%s'", db.Quote(field.Name), times.Format(from), times.Format(to))
		}
	}
	keys := slices.Sorted(maps.Keys(subjects))
	if len(keys) <= maxListedSubjects && !slices.ContainsFunc(keys, func(key string) bool { return !sqldb.IsPlain(key) }) {
		condition += fmt.Sprintf(" AND %s IN ('%s')", db.Quote(p.Fields[p.subject[0]].Name), strings.Join(keys, "', '"))
	}
	return condition
}
