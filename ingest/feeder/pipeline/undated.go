package pipeline

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A source without dates has only the current values of each subject, so their history exists only
// in the table: a report for each day on which they changed. Nothing may therefore delete it: a row
// that is gone or skipped ends it with a report without values.

func (p *Plan) today() int64 { return p.Market().Zone.Day(time.Now().Unix()) }

// firstDay returns the day of the feed's first copy.
func (c *contents) firstDay(p *Plan) int64 { return cmp.Or(c.record.Known().Undated, p.today()) }

// histories returns the stored reports of the subjects of some changes, oldest first.
func (c *contents) histories(ctx context.Context, p *Plan, changes []Change) (map[string][]protocol.Report, error) {
	all := map[string][]protocol.Report{}
	err := c.each(ctx, p, changes, protocol.MinTime, protocol.MaxTime, func(r protocol.Report) { all[r.Subject] = append(all[r.Subject], r) })
	for _, reports := range all {
		slices.SortFunc(reports, func(a, b protocol.Report) int { return cmp.Compare(a.ReportDate, b.ReportDate) })
	}
	return all, err
}

func isSameValue(a, b float64) bool { return a == b || protocol.IsMissing(a) && protocol.IsMissing(b) }

// extend returns a history that ends with the values of a report, and how many of its reports are
// unchanged.
func (f *Feed) extend(p *Plan, history []protocol.Report, r protocol.Report) (_ []protocol.Report, same int) {
	n := len(history)
	if n > 0 {
		r.Values = widened(r.Values, len(history[0].Values))
	}
	switch {
	case n == 0 && r.Values == nil:
		return nil, 0
	case n == 0:
		return f.backfilled(p, []protocol.Report{r}), 0
	case slices.EqualFunc(history[n-1].Values, r.Values, isSameValue):
		return history, n
	case history[n-1].ReportDate >= r.ReportDate:
		n--
		r.ReportDate = history[n].ReportDate
	}
	return append(history[:n], r), n
}

// backfilled returns a history that has a report at record.Beginning exactly if the feed backfills,
// and the history starts with its first copy.
func (f *Feed) backfilled(p *Plan, history []protocol.Report) []protocol.Report {
	switch {
	case len(history) == 0:
	case history[0].ReportDate == record.Beginning:
		if !f.Backfill {
			return history[1:]
		}
	case f.Backfill && history[0].ReportDate <= f.stored.firstDay(p):
		first := history[0]
		first.ReportDate = record.Beginning
		return slices.Insert(history, 0, first)
	}
	return history
}

// datedReports returns what changes of current values do to the histories.
func (b *Batch) datedReports(ctx context.Context, current []Change) (changes []Change, err error) {
	all, err := b.feed.stored.histories(ctx, b.plan, current)
	for i := range current {
		subject := current[i].report.Subject
		b.touched.add(touch{subject: subject, whole: true})
		history, same := b.feed.extend(b.plan, all[subject], current[i].report)
		for _, r := range history[same:] {
			changes = append(changes, Change{report: r})
		}
		all[subject] = history
	}
	return changes, err
}

// undatedReader yields the history of each subject.
type undatedReader struct {
	*Reader
	ctx     context.Context
	places  map[string]int // of the subjects in current; nil = all are read
	current []Change       // of subjects whose histories are not read yet
	ready   []protocol.Report
}

// Next implements dataset.Source.
func (u *undatedReader) Next(rec *dataset.Record) error {
	for len(u.ready) == 0 {
		if err := u.fill(rec); err != nil || len(u.current) == 0 {
			return cmp.Or(err, io.EOF)
		}
		some := u.current[:min(len(u.current), storedSubjects)]
		all, err := u.feed.stored.histories(u.ctx, u.Plan, some)
		if err != nil {
			return err
		}
		for i := range some {
			stored := u.feed.backfilled(u.Plan, all[some[i].report.Subject])
			history, _ := u.feed.extend(u.Plan, stored, some[i].report)
			if len(stored) > 0 && len(history) > len(stored) {
				u.noteEnded(&history[len(stored)-1], &history[len(stored)])
			}
			u.ready = append(u.ready, history...)
		}
		u.current = u.current[len(some):]
	}
	*rec, u.ready = dataset.Record{Report: u.ready[0]}, u.ready[1:]
	return nil
}

// noteEnded counts the values of a subject's last report that its new report lacks. They stay in
// the history, so a mirror sees no loss, but they are no longer current.
func (u *undatedReader) noteEnded(last, next *protocol.Report) {
	for i, value := range last.Values {
		if !protocol.IsMissing(value) && protocol.IsMissing(next.Values[i]) {
			u.ended.AddValue(u.Columns()[i], last)
		}
	}
}

// addEnded moves the counts of noteEnded into a summary.
func (r *Reader) addEnded(sum *importer.MirrorSummary) {
	sum.Cleared.Values += r.ended.Values
	sum.Cleared.Example = cmp.Or(sum.Cleared.Example, r.ended.Example)
	r.ended = importer.Cleared{}
}

// fill adds the rows to current, one for each subject, and then the subjects that have none.
func (u *undatedReader) fill(rec *dataset.Record) error {
	add := func(r protocol.Report) {
		r.Subject, r.ReportDate, r.Values = strings.Clone(r.Subject), u.today(), slices.Clone(r.Values)
		at, repeated := u.places[r.Subject]
		if !repeated {
			u.places[r.Subject] = len(u.current)
			u.current = append(u.current, Change{report: r})
			return
		}
		u.repeats.addRows(subjectID(r.Subject), 1)
		u.current[at].report = u.agree(&u.current[at].report, &r)
	}
	for u.places != nil {
		if err := u.Reader.Next(rec); err == nil {
			add(rec.Report)
			continue
		} else if err != io.EOF {
			return err
		}
		err := sqldb.Subjects(u.feed.Record.Subjects).Each(u.ctx, func(s *protocol.Subject) {
			if _, seen := u.places[s.Key]; !seen && u.covers(s.Key) {
				add(protocol.Report{Subject: s.Key})
			}
		})
		if u.places = nil; err != nil {
			return err
		}
	}
	return nil
}
