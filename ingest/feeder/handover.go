package feeder

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// A feeder that cannot use its source releases its feeds, and keeps trying. A feeder claims only
// after it has checked the source. So the feeds pass to the first feeder that reaches the source,
// and keep their owner while no feeder does.

const (
	suspiciousLag    = 2 * time.Second  // from which a feeder tests its route to the source
	reachInterval    = 5 * time.Second  // between such tests
	unreachableAfter = 10 * time.Second // of failed tests
)

// whileReachable runs the sessions of a group, and ends them if the source becomes unreachable. A
// query on a route that drops packets would otherwise wait for minutes, while heartbeats keep a
// standby waiting.
func (g *group) whileReachable(ctx context.Context, follow func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() { cancel(g.watchRoute(ctx)) })
	err := follow(ctx)
	cancel(nil)
	watching.Wait()
	if cause := context.Cause(ctx); errors.Is(cause, fault.ErrUnreachable) && !fault.IsStop(err) {
		return cause
	}
	return err
}

// watchRoute returns ErrUnreachable once a feed is behind and the source does not respond.
func (g *group) watchRoute(ctx context.Context) error {
	isBehind := func(f *pipeline.Feed) bool { return f.Record.Status.Lag() >= suspiciousLag }
	var failingSince time.Time
	for wait := time.Second; pause.For(ctx, wait) == nil; {
		var err error
		began := time.Now()
		wait = time.Second
		if slices.ContainsFunc(g.feeds, isBehind) {
			wait = reachInterval
			err = g.lead.Origin.Reach(ctx)
		}
		if err == nil {
			failingSince = time.Time{}
			continue
		}
		if failingSince.IsZero() {
			failingSince = began
		}
		if time.Since(failingSince) >= unreachableAfter {
			return fmt.Errorf("%w: %w", fault.ErrUnreachable, fault.Retry(err))
		}
	}
	return ctx.Err()
}

// claims counts the claims of the feeds.
func (g *group) claims() (n int64) {
	for _, f := range g.feeds {
		n += f.Record.Session()
	}
	return n
}

// handOver releases the feeds after their failure is recorded, if the source was unreachable or
// failed its checks. claims is the count from before the attempt.
func (g *group) handOver(ctx context.Context, failure error, claims int64) {
	unreachable := errors.Is(failure, fault.ErrUnreachable)
	if unreachable {
		g.standbys++ // the source may still hold the slot for the lost connection
	}
	if unreachable || g.claims() == claims {
		g.release(ctx)
	}
}
