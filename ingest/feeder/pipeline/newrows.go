package pipeline

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// countNewRows returns how many rows the source has gained at least, by the reports of some changes
// that the table lacks. It is 0 unless polls count the source's rows, and a row is a report. A
// row that was bad, empty or too old for the table counts too, which costs at most a comparison.
func (b *Batch) countNewRows(ctx context.Context, changes []Change) (int64, error) {
	if b.feed.Watermark == "" || !b.plan.HasReports() || b.plan.IsLong() || b.feed.DatedBy != "" || b.plan.table.Number == 0 {
		return 0, nil
	}
	var puts []Change
	absent, from, to := map[identity]bool{}, int64(protocol.MaxTime), int64(protocol.MinTime)
	for i := range changes {
		if c := &changes[i]; c.subject == nil && c.staged == nil && !c.removes {
			puts, absent[c.identity()] = append(puts, *c), true
			from, to = min(from, c.report.ReportDate), max(to, c.report.ReportDate)
		}
	}
	err := b.feed.stored.each(ctx, b.plan, puts, from, to, func(r protocol.Report) {
		delete(absent, (&Change{report: r}).identity())
	})
	return int64(len(absent)), err
}
