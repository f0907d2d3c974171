package pipeline

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Which values are withheld from a subject with skipped rows depends on all its rows. A copy has
// those rows. A batch reads them again whenever one of them changes.

// withheld returns importer.MirrorOptions.Withheld for the rows of a reader.
func (r *Reader) withheld() func(string, iter.Seq[int64]) protocol.Instant {
	var byKey doubts
	return func(key string, dates iter.Seq[int64]) protocol.Instant {
		if byKey == nil {
			for subject, until := range r.bad.doubts {
				byKey.add(r.feed.Keys.Of(subject), until)
			}
		}
		if until, isDoubted := byKey[key]; isDoubted {
			return r.withheldDate(dates, until)
		}
		return protocol.Instant{}
	}
}

// doubt makes Recheck read the subject of a skipped row that comes or goes. It does so by a removal
// without a report type, which no report has.
func (b *Batch) doubt(row *dataset.Row, version uint64) {
	if subject, _ := b.feed.doubtOf(b.plan, row); subject != "" {
		from := origin{unsure: true, doubted: true, key: b.plan.spelling(row, b.plan.subjectField())}
		b.open.remove(Change{report: protocol.Report{Subject: subject}, removes: true, origin: from}, version)
	}
}

// rereadDoubted replaces the puts of doubted subjects by all the reports that they should have.
func (b *Batch) rereadDoubted(ctx context.Context, changes []Change) ([]Change, error) {
	keys, rows := map[string]bool{}, map[string]map[identity]*latestRow{}
	for i := range changes {
		if c := &changes[i]; c.doubted {
			keys[c.key], rows[c.report.Subject] = true, map[identity]*latestRow{}
		}
	}
	if len(rows) == 0 {
		return changes, nil
	}
	var found doubts
	err := b.eachRow(ctx, b.plan.among(b.plan.subjectField(), keys), func(row *dataset.Row) {
		bad, usable := b.plan.convert(row, &b.record)
		if !usable && !bad.Skip {
			found.add(b.feed.doubtOf(b.plan, row))
		}
		if !usable || b.record.NoReport {
			return
		}
		c := b.candidate(bad != nil)
		if latest := rows[c.report.Subject]; latest != nil {
			if latest[c.identity()] == nil {
				latest[c.identity()] = &latestRow{}
			}
			latest[c.identity()].offer(c, b.plan)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("read the other rows of a subject that has a bad row: %w", err)
	}
	changes = slices.DeleteFunc(slices.Clone(changes), func(c Change) bool {
		return c.subject == nil && c.staged == nil && rows[c.report.Subject] != nil && (!c.removes || c.report.Type == "")
	})
	for subject, latest := range rows {
		reports := sortedChanges(latest)
		delete(b.feed.bad.doubts, subject)
		if until, isDoubted := found[subject]; isDoubted {
			b.feed.bad.doubts.add(subject, until)
			b.plan.withhold(reports, until)
		}
		changes = append(changes, reports...)
	}
	return changes, nil
}

// sortedChanges returns the rows that decide some reports, oldest first.
func sortedChanges(latest map[identity]*latestRow) (changes []Change) {
	for _, row := range latest {
		if row.rows > 0 {
			changes = append(changes, row.Change)
		}
	}
	slices.SortFunc(changes, func(a, b Change) int { return cmp.Compare(a.report.ReportDate, b.report.ReportDate) })
	return changes
}

// withhold clears the values of withheldDate among all the reports of a subject.
func (p *Plan) withhold(reports []Change, until int64) {
	var dates []int64
	for i := range reports {
		dates = append(dates, reports[i].report.ReportDate)
	}
	withheld := p.withheldDate(slices.Values(dates), until)
	for i := range reports {
		if c := &reports[i]; withheld == protocol.At(c.report.ReportDate) {
			c.report.Values, c.flawed = widened(nil, len(c.report.Values)), true
		}
	}
}
