package quotebook

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// quoteTransit is how long a comparison waits for the quotes that are on their way to the table.
const quoteTransit = 2 * time.Second

// quoteComparison compares the source's quotes with the table.
type quoteComparison struct {
	*Plan
	newestBars map[string]int64 // of the source, by subject
	cutoff     int64            // of the table's retention
	current    bool             // the source is not behind

	differences map[string]quoteDifference // by ID
	faults      []string
	advised     bool // The warnings about all rows are logged.
}

type quoteDifference struct {
	report string
	stored bool
}

// Verify implements pipeline.Stage.
func (s *Stage) Verify(ctx context.Context, bars *pipeline.Plan, newest map[string]int64, sum *importer.MirrorSummary) error {
	p, err := Inspect(ctx, s.feed, bars)
	if err != nil {
		return err
	}
	c := quoteComparison{Plan: p, newestBars: newest, cutoff: protocol.MinTime}
	if err := c.findCutoff(ctx); err != nil {
		return err
	}
	replica, err := s.feed.Origin.Replica(ctx)
	if err != nil {
		return err
	}
	c.current = replica.IsCurrent()
	rows, err := p.ReadAll(ctx, "")
	if err == nil {
		err = c.compare(ctx, rows)
	}
	sum.Rows += len(rows)
	sum.Rejected += len(c.faults)
	for _, reason := range c.faults {
		s.feed.Rejects.Log(errors.New(reason))
	}
	if err == nil && len(c.differences) > 0 && s.isStored(p.bars) {
		err = c.compareAgain(ctx, rows)
	}
	for i, id := range slices.Sorted(maps.Keys(c.differences)) {
		count, kind := &sum.Changes.New, "not stored"
		if c.differences[id].stored {
			count, kind = &sum.Changes.Changed, "differs"
		}
		*count++
		if i < pipeline.MaxListedRows {
			sum.Examples = append(sum.Examples, kind+": "+c.differences[id].report)
		}
	}
	return err
}

func (q *quoteComparison) findCutoff(ctx context.Context) error {
	keep, err := protocol.ParseRetention(q.bars.Target().Keep)
	if err != nil || keep.N == 0 {
		return err
	}
	newest, err := q.stage.Newest(ctx, q.bars)
	for _, date := range q.newestBars {
		newest = max(newest, date)
	}
	q.cutoff = keep.Cutoff(newest)
	return err
}

// compare finds the rows for which a feeder would write a report.
func (q *quoteComparison) compare(ctx context.Context, rows Rows) error {
	l := newQuoteLedger(q.Plan)
	l.rows = rows
	l.news.AnyVolume = true // The feeder may know the volume of an earlier quote, which a bar has replaced.
	if err := l.prepare(ctx); err != nil {
		return err
	}
	if err := l.zones.preview(ctx); err != nil {
		return err
	}
	keys := map[string]map[int64]bool{}
	for key := range l.ids {
		keys[key] = nil
		if !q.stage.isStored(q.bars) {
			l.stored.tails[key] = &quotes.Tail{Whole: true}
		}
	}
	if err := l.stored.load(ctx, keys); err != nil {
		return err
	}
	newest := map[string]int64{}
	for key, tail := range l.stored.tails {
		if date, ok := q.newestBars[key]; ok {
			tail.PutBar(date, nil, true)
		}
		newest[key] = tail.Newest()
	}
	q.differences = map[string]quoteDifference{}
	for id := range rows {
		for _, c := range l.applyRow(nil, id, q.current) {
			if r := c.Report(); r.ReportDate >= q.cutoff {
				q.differences[id] = quoteDifference{fmt.Sprintf("the quote of %s on %s", r.Subject, times.Format(r.ReportDate)),
					r.ReportDate <= newest[r.Subject]}
			}
		}
	}
	q.faults = l.faults()
	if !q.advised {
		q.advised = true
		l.warnOfHours()
	}
	return nil
}

// compareAgain keeps only the differences that outlast quoteTransit while their rows do not change.
// Otherwise no comparison could succeed while the market is open.
func (q *quoteComparison) compareAgain(ctx context.Context, rows Rows) error {
	if err := pause.For(ctx, quoteTransit); err != nil {
		return err
	}
	maps.DeleteFunc(rows, func(id string, _ quotes.Row) bool { return q.differences[id].report == "" })
	if err := q.compare(ctx, rows); err != nil {
		return err
	}
	now, err := q.ReadAll(ctx, "")
	maps.DeleteFunc(q.differences, func(id string, _ quoteDifference) bool { return !now[id].Equal(rows[id]) })
	return err
}
