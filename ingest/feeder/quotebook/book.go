package quotebook

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/replicalag"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Book keeps the quotes of a table during one attempt of its feed. Every write of reports goes
// through it, one at a time, so quotes may be written while bars are being copied.
type Book struct {
	*Plan
	session *pipeline.Session
	replica *replicalag.Meter        // Only Prove uses it.
	faults  atomic.Pointer[[]string] // of the last review; nil = there was none

	mutex    sync.Mutex // follows the directory's lock
	ledger   *quoteLedger
	err      error     // of a write that may have been applied, so that the ledger is unusable
	compared time.Time // when the stored quotes were last read
	checked  time.Time // when the settings of the table were
	reported time.Time // when faults was set
}

// errClosed is the error of a book that another book has replaced.
var errClosed = fmt.Errorf("%w: the quotes are kept by another attempt", fault.ErrRestart)

// Open starts an attempt of a session with a new book, and closes the previous book.
func Open(s *pipeline.Session, p *Plan) *Book {
	b := newBook(s, p)
	b.ledger.current = p.feed.Poll == 0 // a stream has each quote in the order of commits
	if previous, ok := s.Merger.(*Book); ok {
		b.ledger.order = previous.close()
	}
	s.Merger = b
	return b
}

func newBook(s *pipeline.Session, p *Plan) *Book {
	now := time.Now()
	b := &Book{Plan: p, session: s, replica: replicalag.NewObserver(p.feed), ledger: newQuoteLedger(p), compared: now, checked: now, reported: now}
	b.ledger.resumed = p.feed.Record.Known().Compared != 0
	return b
}

// close waits for a running write, and prevents all later writes.
func (b *Book) close() order {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.err = errClosed
	return b.ledger.order
}

// isUsable reports whether the book still knows what the table has.
func (b *Book) isUsable() bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.err == nil
}

// Columns implements pipeline.Merger.
func (b *Book) Columns() []string { return b.bars.Columns() }

// use runs a function that has the ledger to itself, within Keys.Use.
func (b *Book) use(ctx context.Context, do func() error) error {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.err == nil {
		b.err = b.ledger.prepare(ctx)
	}
	if b.err == nil {
		b.err = do()
	}
	return b.err
}

// Merge implements pipeline.Merger.
func (b *Book) Merge(ctx context.Context, changes []pipeline.Change, write func([]pipeline.Change) error) error {
	return b.use(ctx, func() error {
		merged, err := b.ledger.merge(ctx, changes)
		if err != nil {
			return err
		}
		return write(merged)
	})
}

// PrepareCopy follows Session.BeginCopy, and reports whether quotes may be written during that
// copy. They may unless it is the first, which must find the table as others have left it. It
// creates the indicators that the reports of quotes need.
func (b *Book) PrepareCopy(ctx context.Context) (concurrent bool, err error) {
	if b.session.Cursor.Compared == 0 || b.bars.Target().Number == 0 {
		return false, nil
	}
	_, err = b.session.Widen(ctx, b.bars)
	return err == nil, err
}

// isDisputed reports whether stored quotes are newer than the source's, and wait for a replace with
// current rows.
func (b *Book) isDisputed() bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return len(b.ledger.disputed) > 0
}

// replace applies all rows of a poll, and reviews the book. current says that the source was not
// behind. It reports whether any row has changed.
func (b *Book) replace(ctx context.Context, rows Rows, current bool) (changed bool, err error) {
	err = b.review(ctx, func(l *quoteLedger) (changes []pipeline.Change) {
		l.current = current
		changes = l.differences(rows, func(string) bool { return true })
		changed = len(changes) > 0
		return changes
	})
	return changed, err
}

// Complete takes all rows of a reading that is no newer than the stored changes. It applies only
// the rows that no change has named.
func (b *Book) Complete(ctx context.Context, rows Rows) error {
	return b.review(ctx, func(l *quoteLedger) (changes []pipeline.Change) {
		for id, row := range rows {
			if _, known := l.rows[id]; !known && !l.truncated {
				changes = append(changes, quoteChange(id, row))
			}
		}
		return changes
	})
}

// Review applies what has changed outside the source's quotes: zones, calendars, keys and the
// present time. At the interval of comparisons, it also repairs the stored quotes.
func (b *Book) Review(ctx context.Context) error {
	return b.review(ctx, func(*quoteLedger) []pipeline.Change { return nil })
}

func (b *Book) review(ctx context.Context, news func(*quoteLedger) []pipeline.Change) error {
	l := b.ledger
	return b.feed.Keys.Use(ctx, func() error {
		return b.use(ctx, func() error {
			if err := b.refresh(ctx); err != nil {
				return err
			}
			defer func(usual bool) { l.current = usual }(l.current)
			fresh := news(l)
			changes, err := l.merge(ctx, append(l.takeDoubtful(fresh), fresh...))
			if err != nil {
				return err
			}
			if l.zones.settled() || time.Since(b.reported) > pipeline.SubjectsWait {
				b.faults.Store(new(l.faults()))
				b.reported = time.Now()
				l.warnOfHours()
			}
			return b.session.WriteChanges(ctx, b.Columns(), changes)
		})
	})
}

// refresh reads from the cluster what others may have changed.
func (b *Book) refresh(ctx context.Context) error {
	l, f := b.ledger, b.feed
	if f.Compare > 0 && time.Since(b.compared) > f.Compare {
		clear(l.stored.tails)
		l.outdated, b.compared = true, time.Now()
	}
	var newCalendars bool
	if time.Since(b.checked) > f.Heartbeat {
		b.checked = time.Now()
		table, err := f.Table(ctx)
		if err != nil {
			return err
		}
		if f.Quotes.Zone == "" && table.MarketZone != b.bars.Target().MarketZone {
			return fmt.Errorf("%w: the market zone of the table has changed", fault.ErrRestart)
		}
		if newCalendars, err = l.zones.closed.adopt(table.Calendars); err != nil {
			return err
		}
	}
	if !newCalendars && (!l.zones.readsTags() || !l.zones.due()) {
		return nil
	}
	changed, err := l.zones.load(ctx)
	l.outdated = l.outdated || changed || newCalendars
	return err
}

// Report stores which quotes are skipped, if that has changed. It belongs to the goroutine of
// the session.
func (b *Book) Report(ctx context.Context) error {
	faults := b.faults.Load()
	if faults == nil {
		return nil
	}
	now := skippedQuotes{count: len(*faults)}
	if now.count > 0 {
		now.reason = "skipping quotes: " + strings.Join((*faults)[:min(now.count, pipeline.MaxListedRows)], " | ")
	}
	if now == b.stage.skipped {
		return nil
	}
	if now.count > b.stage.skipped.count {
		b.feed.Log.Warn(now.reason, "count", now.count)
	}
	b.stage.skipped = now
	return b.session.Advance(ctx, &protocol.FeedWrite{}, b.session.Cursor)
}
