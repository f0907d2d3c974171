package polling

import (
	"cmp"
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// wakeRest is the least time between a poll and a poll that unknown IDs trigger.
const wakeRest = time.Second

// awaitPoll waits until the next poll is due, or is wanted for unknown IDs or for a replica that
// has recovered. A wanted poll waits at least for rest, so that it cannot keep the source busy.
func awaitPoll(ctx context.Context, due, rest time.Duration, wanted, recovered <-chan struct{}) error {
	rest = min(due, max(rest, wakeRest))
	if err := pause.For(ctx, rest); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
	case <-time.After(due - rest):
	case <-wanted:
	case <-recovered:
	}
	select {
	case <-wanted: // the poll also serves these IDs
	default:
	}
	return ctx.Err()
}

// unlessRequested returns a wait that ends as soon as another feed requests a poll.
func (p *poller) unlessRequested(wait func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if p.requested {
			return nil
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		done := make(chan error, 1)
		go func() { done <- wait(ctx) }()
		select {
		case err := <-done:
			return err
		case <-p.feed.Polls.Requested():
			p.requested = true
			cancel()
			<-done
			return nil
		}
	}
}

// idle runs a wait between two polls. Meanwhile it stores the status after each poll of quotes, and
// looks at the table and at a replica once per heartbeat, however long the wait is.
func (p *poller) idle(ctx context.Context, wait func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error)
	go func() { done <- wait(ctx) }()
	ticker := time.NewTicker(p.feed.Heartbeat)
	defer ticker.Stop()
	for {
		var err error
		select {
		case err := <-done:
			return err
		case <-p.quotes.news():
			err = cmp.Or(p.quotes.book.Report(ctx), p.session.ReportRecovery(ctx))
		case <-ticker.C:
			err = p.tend(ctx)
		}
		if err != nil {
			cancel()
			<-done
			return err
		}
	}
}

func (p *poller) tend(ctx context.Context) error {
	if p.due.IsZero() { // a write would end the state "failing" before any poll has succeeded
		return nil
	}
	recovered, err := p.replica.Watch(ctx, p.session)
	if err != nil {
		return err
	}
	if recovered && len(p.recovered) == 0 {
		p.recovered <- struct{}{}
	}
	return p.session.ReviewTable(ctx)
}
