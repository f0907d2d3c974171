package pipeline

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/subjectlimit"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A row beyond the limit of its subject is a bad row. Only the cluster knows how many reports a
// subject has, so a batch learns of the limit when a write is rejected.

// excessRows describes the rows that a subject has no room for.
type excessRows struct {
	until  int64 // It is the latest of their report dates.
	newest int64 // The subject has a stored report of this date or later. It spares reading all reports.
}

// reviewExcess forgets the skipped rows that some changes replace or remove. If the changes free a
// place in a full subject, or remove its latest skipped row, it requires a copy, because only the
// source has the skipped rows and the withheld values.
func (b *Batch) reviewExcess(ctx context.Context, changes []Change) error {
	bad := &b.feed.bad
	if len(bad.reasons) == 0 {
		bad.full = nil
	}
	for i := 0; i < len(changes) && len(bad.full) > 0; i++ {
		id := changes[i].identity()
		row := b.feed.Hash.report(id)
		switch skipped := bad.full[id.subject]; {
		case skipped == nil:
		case changes[i].removes && id.date == skipped.until:
			return b.session.RequireCopy(ctx, fmt.Errorf("%w: the subject %s has lost its latest skipped row", fault.ErrRestart, id.subject))
		case bad.reasons[row] != "":
			bad.set(row, "")
			b.touched.add(touch{row: row})
		case changes[i].removes:
			return b.session.RequireCopy(ctx, fmt.Errorf("%w: the subject %s has room for rows that were skipped", fault.ErrRestart, id.subject))
		}
	}
	return nil
}

// makeRoom handles the failure of w, which has the first of some changes. If a subject is full, it
// returns the changes that remain to be written, and otherwise the failure.
func (b *Batch) makeRoom(ctx context.Context, changes []Change, w *protocol.FeedWrite, failure error) ([]Change, error) {
	limit := fault.LimitOf(failure)
	if limit == subjectlimit.Versions { // a copy skips them
		return nil, b.session.RequireCopy(ctx, fmt.Errorf("%w: %w", fault.ErrRestart, fault.Retry(failure)))
	}
	subject, stored, full := subjectlimit.ParseReports(limit)
	if !full {
		return nil, failure
	}
	for i := range w.Put.Reports {
		if w.Put.Reports[i].Subject == subject {
			stored--
		}
	}
	own, others := netChangesOf(subject, changes)
	removals, puts, err := b.fit(ctx, own, protocol.MaxSubjectRows-stored)
	if err == nil {
		removals, puts, err = b.withholdNewest(ctx, subject, removals, puts)
	}
	if err == nil && len(removals) == 0 && len(puts)+len(others) == len(changes) {
		return nil, failure // the same write would follow
	}
	// Until the puts have replaced the removed reports, only a copy can recover from a crash.
	interim := b.session.Cursor
	interim.Position = ""
	for err == nil && len(removals) > 0 {
		part := &protocol.FeedWrite{}
		removals = b.fill(part, removals)
		err = b.session.Advance(ctx, part, interim)
	}
	return append(puts, others...), err
}

// netChangesOf separates the last change of each report of a subject from other subjects' changes.
func netChangesOf(subject string, changes []Change) (own, others []Change) {
	places := map[identity]int{}
	for _, c := range changes {
		at, repeated := places[c.identity()]
		switch {
		case c.subject != nil || c.report.Subject != subject:
			others = append(others, c)
		case repeated:
			own[at] = c
		default:
			places[c.identity()] = len(own)
			own = append(own, c)
		}
	}
	return own, others
}

// fit skips the new reports of one subject that exceed its room. A node counts a replaced report
// twice, so every stored report that changes is among the removals.
func (b *Batch) fit(ctx context.Context, changes []Change, room int) (removals, puts []Change, err error) {
	from, to := int64(protocol.MaxTime), int64(protocol.MinTime)
	for i := range changes {
		from, to = min(from, changes[i].report.ReportDate), max(to, changes[i].report.ReportDate)
	}
	stored := map[identity]bool{}
	err = b.feed.stored.each(ctx, b.plan, changes, from, to, func(r protocol.Report) { stored[(&Change{report: r}).identity()] = true })
	if err != nil {
		return nil, nil, err
	}
	for _, c := range changes {
		if stored[c.identity()] {
			removals = append(removals, Change{report: c.report, removes: true})
			if c.removes {
				room++
			}
		}
	}
	for _, c := range changes {
		switch {
		case c.removes:
		case stored[c.identity()]:
			puts = append(puts, c)
		case room > 0:
			room--
			puts = append(puts, c)
		default:
			excess := importer.Excess{Report: c.report}
			row := b.feed.Rejects.noteExcess(&b.feed.bad, excess)
			b.touched.add(touch{row: row})
			if err := b.feed.Rejects.skip(row, excess); err != nil {
				return nil, nil, b.session.Suspend(ctx, err)
			}
		}
	}
	return removals, puts, nil
}

// withholdNewest extends the result of fit, so that the newest reports of a subject have no values
// if a skipped row may be its current report.
func (b *Batch) withholdNewest(ctx context.Context, subject string, removals, puts []Change) (_, _ []Change, err error) {
	skipped := b.feed.bad.full[subject]
	if skipped == nil {
		return removals, puts, nil
	}
	replaced := map[identity]bool{}
	for i := range removals {
		replaced[removals[i].identity()] = true
	}
	newest := int64(protocol.MinTime)
	for i := range puts {
		newest = max(newest, puts[i].report.ReportDate)
	}
	var unchanged []Change
	ofSubject := []Change{{report: protocol.Report{Subject: subject}}}
	err = b.feed.stored.each(ctx, b.plan, ofSubject, max(skipped.newest, newest), protocol.MaxTime, func(r protocol.Report) {
		if c := (Change{report: r}); r.ReportDate >= newest && !replaced[c.identity()] {
			if r.ReportDate > newest {
				newest, unchanged = r.ReportDate, nil
			}
			unchanged = append(unchanged, c)
		}
	})
	if skipped.newest = newest; err != nil || newest > skipped.until {
		return removals, puts, err
	}
	for _, c := range unchanged {
		if !slices.EqualFunc(c.report.Values, b.plan.blank(c.report.Values), isSameValue) {
			removals, puts = append(removals, Change{report: c.report, removes: true}), append(puts, c)
		}
	}
	for i := range puts {
		if r := &puts[i].report; r.ReportDate == newest {
			r.Values = b.plan.blank(r.Values)
		}
	}
	return removals, puts, nil
}
