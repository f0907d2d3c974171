package polling

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/budget"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
)

// defaultQuotePoll is the longest interval of polls of quotes without the key quote-poll.
const defaultQuotePoll = time.Second

// quotePoller polls the quotes of a feed beside its bars, with its own interval and its own part of
// the source's budget. nil = the feed has no quotes.
type quotePoller struct {
	session *pipeline.Session
	copied  chan struct{} // closed once the table has its bars and indicators
	// turn is the right to change the session's cursor. The bars have it during their polls.
	turn sync.Mutex

	busy     time.Duration // of the last poll's queries
	sum      *sqldb.Sum    // taken between two readings that were equal; nil = unknown
	changing bool          // the last reading has found changes, so a checksum would only add load
}

// runWithQuotes is run for a feed that may have quotes. An error of either table ends both.
func (p *poller) runWithQuotes(ctx context.Context) (err error) {
	if p.quotePlan == nil {
		return p.run(ctx)
	}
	p.session.OpenQuotes(p.quotePlan)
	p.feed.Record.Status.AwaitQuotes()
	q := &quotePoller{session: p.session, copied: make(chan struct{})}
	if p.session.Staleness(p.plan, p.setup) == "" {
		close(q.copied)
	}
	p.quotes = q
	q.turn.Lock()
	defer q.turn.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	var beside sync.WaitGroup
	beside.Go(func() { cancel(q.run(ctx)) })
	cancel(p.run(ctx))
	beside.Wait()
	return context.Cause(ctx)
}

// afterBars follows each poll of the bars. It completes a copy with the quotes.
func (q *quotePoller) afterBars(ctx context.Context) error {
	if q == nil {
		return nil
	}
	select {
	case <-q.copied:
	default:
		if err := q.poll(ctx); err != nil {
			return err
		}
		close(q.copied)
	}
	return q.session.ReportQuotes(ctx)
}

// during lends the session to the quotes while the poller of the bars waits.
func (q *quotePoller) during(wait func() error) error {
	if q != nil {
		q.turn.Unlock()
		defer q.turn.Lock()
	}
	return wait()
}

func (q *quotePoller) interval() time.Duration {
	return cmp.Or(q.session.Feed.QuotePoll, min(q.session.Feed.Poll, defaultQuotePoll))
}

// run polls until an error.
func (q *quotePoller) run(ctx context.Context) error {
	select {
	case <-q.copied:
	case <-ctx.Done():
		return ctx.Err()
	}
	f := q.session.Feed
	account := f.Budget.Account(f.Name + ",quotes") // no feed's name has a comma
	if err := f.Keys.Await(ctx); err != nil {
		return err
	}
	for {
		if account.Wait() > f.Heartbeat {
			f.Warn.Once("poll-load delays the polls of the quotes; raise poll-load or quote-poll")
		}
		if err := account.Await(ctx); err != nil {
			return err
		}
		began := time.Now()
		err := q.measure(ctx, account)
		if err == nil && q.turn.TryLock() {
			err = cmp.Or(q.session.ReportQuotes(ctx), q.session.ReportRecovery(ctx))
			q.turn.Unlock()
		}
		if err != nil {
			return err
		}
		if err := pause.For(ctx, max(q.interval()/2, q.interval()-time.Since(began))); err != nil {
			return err
		}
	}
}

// measure polls, and charges the queries. A poll that is far slower than the last has waited, as
// for a lock. That is no load, and must not be followed by a far longer pause.
func (q *quotePoller) measure(ctx context.Context, account budget.Account) error {
	var busy atomic.Int64
	err := q.poll(sqldb.WithMeter(ctx, func(d time.Duration) { busy.Add(int64(d)) }))
	limit := max(250*time.Millisecond, 4*q.busy)
	q.busy = time.Duration(busy.Load())
	account.Charge(min(q.busy, limit))
	return err
}

func (q *quotePoller) poll(ctx context.Context) error {
	began := time.Now()
	if err := q.update(ctx); err != nil {
		return err
	}
	q.session.Feed.Record.Status.SetQuotesDue(began.Add(q.interval()))
	return nil
}

// update reads the quotes, unless their checksum shows that they have not changed.
func (q *quotePoller) update(ctx context.Context) error {
	book := q.session.Quotes
	var before *sqldb.Sum
	if !q.changing {
		if sum, err := book.Checksum(ctx); err == nil { // otherwise the reading reports the cause
			before = &sum
		}
	}
	if before != nil && q.sum != nil && *before == *q.sum {
		return book.Review(ctx)
	}
	rows, err := book.ReadAll(ctx, "")
	if err != nil {
		return err
	}
	if before == nil && !q.changing {
		q.session.Feed.Warn.Once("the source has not computed the checksum of the quotes, so an idle poll has read all of them")
	}
	q.sum = nil
	if q.changing, err = book.Replace(ctx, rows); !q.changing {
		q.sum = before
	}
	return err
}
