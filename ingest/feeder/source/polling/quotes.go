package polling

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/budget"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// quotePoller polls the quotes of a feed beside its bars, with its own interval and its own part of
// the source's budget. nil = the feed has no quotes.
type quotePoller struct {
	plan    *quotebook.Plan
	book    *quotebook.Book
	session *pipeline.Session
	copied  chan struct{} // It is closed once the table has its indicators, and has had its first copy.
	// polled asks the goroutine of the bars, which alone may change the cursor, to report.
	polled chan struct{}

	busy     time.Duration // of the last poll's queries
	sum      *sqldb.Sum    // taken between two readings that were equal; nil = unknown
	changing bool          // the last reading has found changes, so a checksum would only add load
}

// newQuotePoller checks the quotes that complete a plan. The result has no session yet.
func newQuotePoller(ctx context.Context, f *pipeline.Feed, bars *pipeline.Plan) (*quotePoller, error) {
	plan, err := quotebook.Inspect(ctx, f, bars)
	if plan == nil || err != nil {
		return nil, err
	}
	return &quotePoller{plan: plan, copied: make(chan struct{}), polled: make(chan struct{}, 1)}, nil
}

// runBeside runs the poller of the bars, and polls the quotes meanwhile. An error of either table
// ends both.
func (q *quotePoller) runBeside(ctx context.Context, p *poller) error {
	if q == nil {
		return p.run(ctx)
	}
	q.session, q.book = p.session, quotebook.Open(p.session, q.plan)
	p.feed.Record.Status.AwaitStage()
	if p.addition != nil || p.session.Staleness(p.plan, p.setup) == "" {
		close(q.copied)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var beside sync.WaitGroup
	beside.Go(func() { cancel(q.run(ctx)) })
	cancel(p.run(ctx))
	beside.Wait()
	return context.Cause(ctx)
}

func (q *quotePoller) isRunning() bool {
	select {
	case <-q.copied:
		return true
	default:
		return false
	}
}

// duringCopy follows the start of a copy. It starts the polls of the quotes, if they need not wait.
func (q *quotePoller) duringCopy(ctx context.Context) error {
	if q == nil || q.isRunning() {
		return nil
	}
	concurrent, err := q.book.PrepareCopy(ctx)
	if concurrent {
		close(q.copied)
	}
	return err
}

// afterBars follows each poll of the bars. It completes a first copy with the quotes.
func (q *quotePoller) afterBars(ctx context.Context) error {
	if q == nil {
		return nil
	}
	if !q.isRunning() {
		if err := q.poll(ctx); err != nil {
			return err
		}
		close(q.copied)
	}
	return q.book.Report(ctx)
}

// news receives after each poll of the quotes.
func (q *quotePoller) news() <-chan struct{} {
	if q == nil {
		return nil
	}
	return q.polled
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
		if err := q.measure(ctx, account); err != nil {
			return err
		}
		select {
		case q.polled <- struct{}{}:
		default:
		}
		if err := pause.For(ctx, max(q.plan.Interval()/2, q.plan.Interval()-time.Since(began))); err != nil {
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
	disputed := q.book.IsDisputed()
	err := q.update(ctx, disputed)
	if err == nil && !disputed && q.book.IsDisputed() { // the poll ends only when it has settled that
		err = q.update(ctx, true)
	}
	if err != nil {
		return err
	}
	q.session.Feed.Record.Status.SetStageDue(began.Add(q.plan.Interval()))
	return nil
}

// update reads the quotes, unless their checksum shows that they have not changed. disputed says
// that stored quotes are newer than the source's. They are removed if the source is not behind.
func (q *quotePoller) update(ctx context.Context, disputed bool) error {
	book, current := q.book, false
	if disputed {
		replica, err := q.session.Feed.Origin.Replica(ctx)
		if err != nil {
			return err
		}
		current = replica.IsCurrent()
	}
	var before *sqldb.Sum
	if !q.changing {
		if sum, err := book.Checksum(ctx); err == nil { // otherwise the reading reports the cause
			before = &sum
		}
	}
	if before != nil && q.sum != nil && *before == *q.sum && !current {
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
	if err := q.session.Feed.AwaitLeaders(ctx, pipeline.DigestByReading); err != nil {
		return err
	}
	if q.changing, err = book.Replace(ctx, rows, current); !q.changing {
		q.sum = before
	}
	return err
}
