package polling

import (
	"context"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
)

// quotePoller polls the quotes of a feed beside its bars. nil = the feed has no quotes.
type quotePoller struct {
	plan   *quotebook.Plan
	book   *quotebook.Poller
	copied chan struct{} // It is closed once the table has its indicators, and has had its first copy.
	// polled asks the goroutine of the bars, which alone may change the cursor, to report.
	polled chan struct{}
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
	q.book = &quotebook.Poller{Book: quotebook.Open(p.session, q.plan)}
	p.feed.Record.Status.AwaitStage()
	hasIndicators := quotebook.CanStandIn(p.feed) && len(p.plan.Created()) == 0 // A copy may first wait for poll-load.
	if hasIndicators || p.addition != nil || p.session.Staleness(p.plan, p.setup) == "" {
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
		if err := q.book.Poll(ctx); err != nil {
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
	return q.book.Run(ctx, func() {
		select {
		case q.polled <- struct{}{}:
		default:
		}
	})
}
