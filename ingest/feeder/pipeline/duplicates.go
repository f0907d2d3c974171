package pipeline

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// FindDuplicates precedes Recheck for changes in the order of commits. If the source lacks a unique
// index, it finds the rows that are inserted beside another row of their identity, and leaves all
// changes of that identity to Recheck.
//
// It asks the table, because the source may already be past the time at which both rows existed.
// Other changes are stored as they were committed, so their transactions stay atomic.
func (b *Batch) FindDuplicates(ctx context.Context, changes []Change) error {
	if !b.Unindexed || !b.plan.hasWholeReports(b.feed) {
		return nil
	}
	return b.feed.Keys.Use(ctx, func() error {
		taken, err := b.takenIdentities(ctx, changes)
		if err != nil {
			return err
		}
		for i := range changes {
			c := &changes[i]
			if c.subject != nil || c.staged != nil {
				continue
			}
			id := b.repeatOf(c)
			if c.crowded || c.inserts && taken[id] {
				b.feed.repeats.addRows(id, 1) // Recheck counts them exactly.
			}
			taken[id] = !c.removes
			c.unsure = c.unsure || b.mayRepeat(c)
		}
		return nil
	})
}

// hasWholeReports reports whether each row is a report with dates of its own.
func (p *Plan) hasWholeReports(f *Feed) bool { return p.HasReports() && !p.IsLong() && f.DatedBy == "" }

// takenIdentities returns the stored reports that inserts among some changes may meet.
func (b *Batch) takenIdentities(ctx context.Context, changes []Change) (map[repeatID]bool, error) {
	var inserts []Change
	from, to := int64(protocol.MaxTime), int64(protocol.MinTime)
	for _, c := range changes {
		if c.inserts && c.subject == nil && c.staged == nil {
			c.report.Subject = b.feed.Keys.Of(c.report.Subject)
			inserts = append(inserts, c)
			from, to = min(from, c.report.ReportDate), max(to, c.report.ReportDate)
		}
	}
	taken := map[repeatID]bool{}
	if b.plan.table.Number == 0 {
		return taken, nil
	}
	err := b.feed.stored.each(ctx, b.plan, inserts, from, to, func(r protocol.Report) {
		isProvisional := len(b.plan.Reserved) > 0 && !protocol.IsMissing(r.Values[b.plan.Reserved[0]])
		taken[b.feed.repeatOf(b.plan, &r, 0)] = !isProvisional
	})
	return taken, err
}
