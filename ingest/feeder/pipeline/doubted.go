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

// Which values are withheld from a subject with bad rows depends on all its rows. A copy has
// those rows. A batch reads them again whenever one of them changes.

// withholder returns importer.MirrorOptions.Withhold for the rows of a reader.
func (r *Reader) withholder() func(string, iter.Seq[*protocol.Report]) {
	var byKey doubts
	return func(key string, reports iter.Seq[*protocol.Report]) {
		if byKey == nil {
			for subject, d := range r.bad.doubts {
				byKey.join(r.feed.Keys.Of(subject), d)
			}
		}
		if d, isDoubted := byKey[key]; isDoubted {
			r.withhold(slices.Collect(reports), d)
		}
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
		if cells := b.plan.inheritedCells(&c.report); cells != nil {
			found.join(c.report.Subject, doubt{cells: cells})
		}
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
		if d, isDoubted := found[subject]; isDoubted {
			b.feed.bad.doubts.join(subject, d)
			b.plan.withholdAmong(reports, d)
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

// withholdAmong is withhold for the puts of all the reports of a subject.
func (p *Plan) withholdAmong(puts []Change, d doubt) {
	reports := make([]*protocol.Report, len(puts))
	for i := range puts {
		reports[i] = &puts[i].report
	}
	if !p.IsLong() {
		p.withhold(reports, d)
		return
	}
	withheld := p.withheldDate(reports, d.until)
	for i := range puts { // Each put has one value.
		if c := &puts[i]; withheld == protocol.At(c.report.ReportDate) && !p.marker.describesActions(c.column) {
			c.report.Values, c.flawed = widened(nil, 1), true
		}
	}
}
