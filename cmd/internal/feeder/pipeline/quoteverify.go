package pipeline

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// quoteTransit is how long a comparison waits for the quotes that are on their way to the table.
const quoteTransit = 2 * time.Second

// storesQuotes reports whether the table of a plan has all indicators of the quotes.
func (f *Feed) storesQuotes(p *Plan) bool {
	return !slices.ContainsFunc(f.quoteColumns, func(c quotes.Column) bool { return slices.Contains(p.Created(), c.Indicator) })
}

// spareQuotes makes a mirror of bars accept the stored quotes.
func (f *Feed) spareQuotes(ctx context.Context, p *Plan, m *importer.MirrorOptions) error {
	if !f.HasQuotes() {
		return nil
	}
	m.Provisional = f.quoteColumns[0].Indicator
	newest, err := f.newestQuote(ctx, p)
	m.Newest = protocol.Instant{Given: newest > protocol.MinTime, Seconds: newest}
	return err
}

// newestQuote returns the day of the newest stored quote if the table has a retention, which counts
// from that day. Otherwise it returns protocol.MinTime.
func (f *Feed) newestQuote(ctx context.Context, p *Plan) (int64, error) {
	newest := int64(protocol.MinTime)
	if p.table.Keep == "" || !f.storesQuotes(p) {
		return newest, nil
	}
	keys := map[string]map[int64]bool{}
	err := sqldb.Subjects(f.Record.Subjects).Each(ctx, func(s *protocol.Subject) { keys[strings.Clone(s.Key)] = nil })
	stored := storedTails{feed: f, table: p.table.Name, tails: map[string]*quotes.Tail{}}
	if err == nil {
		err = stored.load(ctx, keys)
	}
	for _, t := range stored.tails {
		if t.HasQuote(t.Newest()) {
			newest = max(newest, t.Newest())
		}
	}
	return newest, err
}

// quoteComparison compares the source's quotes with the table.
type quoteComparison struct {
	*QuotePlan
	newestBars map[string]int64 // of the source, by subject
	cutoff     int64            // of the table's retention

	differences map[string]quoteDifference // by ID
	faults      []string
}

type quoteDifference struct {
	report string
	stored bool
}

// verifyQuotes adds the quotes to the comparison of the bars that a reader has read.
func (f *Feed) verifyQuotes(ctx context.Context, r *Reader, sum *importer.MirrorSummary) error {
	p, err := f.InspectQuotes(ctx, r.Plan)
	if err != nil || p == nil {
		return err
	}
	c := quoteComparison{QuotePlan: p, newestBars: r.newest, cutoff: protocol.MinTime}
	if err := c.findCutoff(ctx); err != nil {
		return err
	}
	rows, err := p.ReadAll(ctx, "")
	if err == nil {
		err = c.compare(ctx, rows)
	}
	sum.Rows += len(rows)
	sum.Rejected += len(c.faults)
	for _, reason := range c.faults {
		f.Rejects.Log(errors.New(reason))
	}
	if err == nil && len(c.differences) > 0 && f.storesQuotes(p.bars) {
		err = c.compareAgain(ctx, rows)
	}
	for i, id := range slices.Sorted(maps.Keys(c.differences)) {
		count, kind := &sum.Changes.New, "not stored"
		if c.differences[id].stored {
			count, kind = &sum.Changes.Changed, "differs"
		}
		*count++
		if i < maxListedRows {
			sum.Examples = append(sum.Examples, kind+": "+c.differences[id].report)
		}
	}
	return err
}

func (q *quoteComparison) findCutoff(ctx context.Context) error {
	keep, err := protocol.ParseRetention(q.bars.table.Keep)
	if err != nil || keep.N == 0 {
		return err
	}
	newest, err := q.feed.newestQuote(ctx, q.bars)
	for _, date := range q.newestBars {
		newest = max(newest, date)
	}
	q.cutoff = keep.Cutoff(newest)
	return err
}

// compare finds the rows for which a feeder would write a report.
func (q *quoteComparison) compare(ctx context.Context, rows QuoteRows) error {
	l := newQuoteLedger(q.QuotePlan)
	l.rows = rows
	if err := l.prepare(ctx); err != nil {
		return err
	}
	if err := l.zones.preview(ctx); err != nil {
		return err
	}
	keys := map[string]map[int64]bool{}
	for key := range l.ids {
		keys[key] = nil
		if !q.feed.storesQuotes(q.bars) {
			l.stored.tails[key] = &quotes.Tail{Whole: true}
		}
	}
	if err := l.stored.load(ctx, keys); err != nil {
		return err
	}
	newest := map[string]int64{}
	for key, tail := range l.stored.tails {
		if date, ok := q.newestBars[key]; ok {
			tail.PutBar(date, true)
		}
		newest[key] = tail.Newest()
	}
	q.differences = map[string]quoteDifference{}
	for id := range rows {
		for _, c := range l.applyRow(nil, id) {
			if r := &c.report; r.ReportDate >= q.cutoff {
				q.differences[id] = quoteDifference{fmt.Sprintf("the quote of %s on %s", r.Subject, times.Format(r.ReportDate)),
					r.ReportDate <= newest[r.Subject]}
			}
		}
	}
	q.faults = l.faults()
	return nil
}

// compareAgain keeps only the differences that outlast quoteTransit while their rows do not change.
// Otherwise no comparison could succeed while the market is open.
func (q *quoteComparison) compareAgain(ctx context.Context, rows QuoteRows) error {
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
