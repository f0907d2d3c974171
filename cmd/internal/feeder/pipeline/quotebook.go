package pipeline

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// QuoteBook keeps the quotes of a table during one attempt of its feed. Every write of reports goes
// through it, one at a time, so quotes may be written while bars are being copied.
type QuoteBook struct {
	*QuotePlan
	session *Session
	faults  atomic.Pointer[[]string] // of the last review; nil = there was none

	mutex    sync.Mutex // follows the directory's lock
	ledger   *quoteLedger
	err      error     // of a write that may have been applied, so that the ledger is unusable
	compared time.Time // when the stored quotes were last read
	checked  time.Time // when the market zone was
	reported time.Time // when faults was set
}

// OpenQuotes starts an attempt with a new book, unless the plan is nil.
func (s *Session) OpenQuotes(p *QuotePlan) {
	if p == nil {
		return
	}
	now := time.Now()
	s.Quotes = &QuoteBook{QuotePlan: p, session: s, ledger: newQuoteLedger(p), compared: now, checked: now, reported: now}
}

// use runs a function that has the ledger to itself, within Keys.Use.
func (q *QuoteBook) use(ctx context.Context, do func() error) error {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if q.err == nil {
		q.err = q.ledger.prepare(ctx)
	}
	if q.err == nil {
		q.err = do()
	}
	return q.err
}

// pass passes changes to a writer, with their effects on the stored quotes. The book may be nil.
func (q *QuoteBook) pass(ctx context.Context, changes []Change, write func([]Change) error) error {
	if q == nil || len(changes) == 0 {
		return write(changes)
	}
	return q.use(ctx, func() error {
		merged, err := q.ledger.merge(ctx, changes)
		if err != nil {
			return err
		}
		return write(merged)
	})
}

// write stores changes and keeps the cursor.
func (q *QuoteBook) write(ctx context.Context, changes []Change) error {
	b := Batch{plan: q.bars, limit: q.feed.Record.WriteBytes()}
	for len(changes) > 0 {
		var w protocol.FeedWrite
		changes = b.fill(&w, changes)
		if err := q.session.Write(ctx, &w); err != nil {
			return err
		}
	}
	return nil
}

// putBars writes reports of a copy.
func (q *QuoteBook) putBars(ctx context.Context, w *protocol.Put) error {
	if !slices.Equal(w.IDs, q.bars.Columns()) {
		return fmt.Errorf("%w: the indicators of the table have changed", fault.ErrRestart)
	}
	changes := make([]Change, len(w.Reports))
	for i, r := range w.Reports {
		changes[i].report = r
	}
	return q.pass(ctx, changes, func(merged []Change) error { return q.write(ctx, merged) })
}

// removeBars writes removals of a copy.
func (q *QuoteBook) removeBars(ctx context.Context, removals []protocol.Removal) error {
	changes := make([]Change, len(removals))
	for i, r := range removals {
		changes[i] = Change{report: protocol.Report{Subject: r.Subject, ReportDate: r.ReportDate, Type: r.Type, DeclareDate: r.DeclareDate},
			removes: true}
	}
	return q.pass(ctx, changes, func(merged []Change) error { return q.write(ctx, merged) })
}

// Replace applies all rows of the source, and reviews the book. It reports whether any row has
// changed.
func (q *QuoteBook) Replace(ctx context.Context, rows QuoteRows) (changed bool, err error) {
	err = q.review(ctx, func(l *quoteLedger) (changes []Change) {
		for id, old := range l.rows {
			if _, stays := rows[id]; !stays && !old.Equal(quotes.Row{}) {
				changes = append(changes, quoteChange(id, quotes.Row{}))
			}
		}
		for id, row := range rows {
			if !row.Equal(l.rows[id]) {
				changes = append(changes, quoteChange(id, row))
			}
		}
		changed = len(changes) > 0
		return changes
	})
	return changed, err
}

// Complete is Replace for rows that are no newer than the stored changes. It applies only the rows
// that no change has named.
func (q *QuoteBook) Complete(ctx context.Context, rows QuoteRows) error {
	return q.review(ctx, func(l *quoteLedger) (changes []Change) {
		for id, row := range rows {
			if _, known := l.rows[id]; !known && !l.truncated {
				changes = append(changes, quoteChange(id, row))
			}
		}
		return changes
	})
}

// Review applies what has changed outside the source's quotes: zones, keys and the present time. At
// the interval of comparisons, it also repairs the stored quotes.
func (q *QuoteBook) Review(ctx context.Context) error {
	return q.review(ctx, func(*quoteLedger) []Change { return nil })
}

func (q *QuoteBook) review(ctx context.Context, news func(*quoteLedger) []Change) error {
	l := q.ledger
	return q.feed.Keys.Use(ctx, func() error {
		return q.use(ctx, func() error {
			if err := q.refresh(ctx); err != nil {
				return err
			}
			changes, err := l.merge(ctx, append(l.takeDoubtful(), news(l)...))
			if err != nil {
				return err
			}
			if l.zones.settled() || time.Since(q.reported) > subjectsWait {
				q.faults.Store(new(l.faults()))
				q.reported = time.Now()
			}
			return q.write(ctx, changes)
		})
	})
}

// refresh reads from the cluster what others may have changed.
func (q *QuoteBook) refresh(ctx context.Context) error {
	l, f := q.ledger, q.feed
	if f.Compare > 0 && time.Since(q.compared) > f.Compare {
		clear(l.stored.tails)
		l.outdated, q.compared = true, time.Now()
	}
	switch {
	case f.Quotes.Zone != "" && l.zones.due():
		changed, err := l.zones.load(ctx)
		l.outdated = l.outdated || changed
		return err
	case f.Quotes.Zone == "" && time.Since(q.checked) > f.Heartbeat:
		q.checked = time.Now()
		table, err := f.Table(ctx)
		if err == nil && table.MarketZone != q.bars.table.MarketZone {
			return fmt.Errorf("%w: the market zone of the table has changed", fault.ErrRestart)
		}
		return err
	}
	return nil
}

// skippedQuotes are the quotes that degrade a feed.
type skippedQuotes struct {
	count  int
	reason string
}

// ReportQuotes stores which quotes are skipped, if that has changed. It belongs to the goroutine of
// the session.
func (s *Session) ReportQuotes(ctx context.Context) error {
	faults := s.Quotes.faults.Load()
	if faults == nil {
		return nil
	}
	now := skippedQuotes{count: len(*faults)}
	if now.count > 0 {
		now.reason = "skipping quotes: " + strings.Join((*faults)[:min(now.count, maxListedRows)], " | ")
	}
	if now == s.Feed.badQuotes {
		return nil
	}
	if now.count > s.Feed.badQuotes.count {
		s.Feed.Log.Warn(now.reason, "count", now.count)
	}
	s.Feed.badQuotes = now
	return s.Advance(ctx, &protocol.FeedWrite{}, s.Cursor)
}
