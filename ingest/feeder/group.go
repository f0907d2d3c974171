package feeder

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	mathrand "math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/follow"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/polling"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/replication"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bounds of the wait between two sessions.
const (
	minBackoff = 100 * time.Millisecond
	maxBackoff = 15 * time.Second
)

// backoff is the wait before a retry. It doubles, unless the last attempt has made progress.
type backoff struct{ last time.Duration }

func (b *backoff) wait(ctx context.Context, progress bool, limit time.Duration) error {
	if progress {
		b.last = 0
	}
	b.last = min(max(2*b.last, minBackoff), limit, maxBackoff)
	return cmp.Or(pause.For(ctx, b.last/2+mathrand.N(b.last/2)), ctx.Err()) //nolint:gosec // jitter
}

// group is feeds that one feeder must own together: those that share a replication slot, or polled
// feeds that share their subjects or wait for each other. It is a follow.Group.
type group struct {
	feeds    []*pipeline.Feed // those with an ID column are first
	lead     *pipeline.Feed   // the first feed, which has the options that all share
	method   follow.Method
	log      *slog.Logger
	block    func(*pipeline.Feed, error) // notes that a feed needs an operator
	standbys int                         // how often the slot may have been left to a dead connection

	related  []*pipeline.Feed                        // of other groups, with the same subjects: see fencing.go
	yieldsTo *group                                  // the replicated group of those feeds, if this group polls
	refence  atomic.Pointer[context.CancelCauseFunc] // restart, as of the last fenceRelated

	// The rest belongs to the current call of follow.
	sessions   []*pipeline.Session
	cancel     context.CancelCauseFunc // ends Supervise
	restart    context.CancelCauseFunc // like cancel, but it also works before Supervise
	background sync.WaitGroup
}

// groupsOf divides feeds into groups. A feed and the feed that it references must have the same
// source.
func groupsOf(feeds []*pipeline.Feed, log *slog.Logger) (groups []*group) {
	pipeline.Introduce(feeds)
	feeds = subjectsFirst(feeds)
	pipeline.Link(feeds)
	byKey, keys := map[groupKey]*group{}, groupKeys(feeds)
	for i, f := range feeds {
		key := keys[i]
		if g := byKey[key]; g != nil {
			g.feeds, g.log = append(g.feeds, f), log.With("source", f.Source)
			continue
		}
		byKey[key] = &group{feeds: []*pipeline.Feed{f}, lead: f, log: f.Log}
		groups = append(groups, byKey[key])
	}
	for _, g := range groups {
		g.chooseMethod()
	}
	relate(groups)
	return groups
}

// groupKey is the same for the feeds of a group. polled is "" for replicated feeds.
type groupKey struct{ source, polled string }

// groupKeys returns the key of each feed. A polled feed joins the group of its leaders, since it
// cannot wait for the polls of another feeder.
func groupKeys(feeds []*pipeline.Feed) []groupKey {
	keys := make([]groupKey, len(feeds))
	for i, f := range feeds {
		if keys[i].source = f.Source; f.Poll > 0 {
			keys[i].polled = cmp.Or(f.References, f.Name)
		}
	}
	for i, f := range feeds {
		for j, leader := range feeds {
			if f.Poll == 0 || !f.ComesAfter(leader) {
				continue
			}
			merged := keys[i]
			for k := range keys {
				if keys[k] == merged {
					keys[k] = keys[j]
				}
			}
		}
	}
	return keys
}

// subjectsFirst returns the feeds with an ID column, and then the others.
func subjectsFirst(feeds []*pipeline.Feed) []*pipeline.Feed {
	return slices.SortedStableFunc(slices.Values(feeds), func(a, b *pipeline.Feed) int { return min(len(b.ID), 1) - min(len(a.ID), 1) })
}

func (g *group) chooseMethod() {
	if g.lead.Poll > 0 {
		g.method = polling.New(g.feeds)
	} else {
		g.method = replication.New(g.feeds, g.log)
	}
}

// run follows the source until the context ends, or the group has lost all its feeds.
func (g *group) run(ctx context.Context) {
	defer g.release(context.WithoutCancel(ctx))
	var retry backoff
	for len(g.feeds) > 0 {
		began, advances, claims, limit := time.Now(), g.advances(), g.claims(), maxBackoff
		switch err := g.follow(ctx); {
		case ctx.Err() != nil:
		case errors.Is(err, fault.ErrTakenOver) && g.lead.Policy.Leases:
			g.standBy(ctx)
		case errors.Is(err, fault.ErrFenced):
			g.dismiss(ctx, err)
		case errors.Is(err, fault.ErrRestart):
			g.log.Info("restarting the session", "reason", err)
		case errors.Is(err, protocol.ErrCursorMismatch):
			g.log.Info("restarting the session", "reason", "the record of a feed has changed, as after feed resume, a takeover, a drop or a restore")
		default:
			limit = g.report(ctx, err)
			if ctx.Err() == nil {
				g.handOver(ctx, err, claims)
			}
		}
		if retry.wait(ctx, g.advances() > advances || time.Since(began) > 2*maxBackoff, limit) != nil {
			g.log.Info("stopped")
			return
		}
	}
}

// advances counts the progress of the feeds.
func (g *group) advances() (n int64) {
	for _, f := range g.feeds {
		n += f.Record.Status.Advances()
	}
	return n
}

// follow runs one session of each feed.
func (g *group) follow(ctx context.Context) error {
	err := g.awaitTurn(ctx)
	for _, f := range g.feeds {
		f.Begin()
	}
	if err != nil {
		return err
	}
	ctx, g.restart = context.WithCancelCause(ctx)
	defer g.restart(nil)
	return g.whileReachable(ctx, func(ctx context.Context) error { return g.method.Follow(ctx, g) })
}

// report reports an error that has ended all sessions, and returns the longest wait before a retry.
// An error of one feed may quote its rows, so the others only show their lag.
func (g *group) report(ctx context.Context, err error) time.Duration {
	limit := maxBackoff
	for _, f := range g.feeds {
		f.Health.SetBusy(false)
		if cmp.Or(fault.Feed(err), f.Name) == f.Name {
			limit = min(limit, g.reportFeed(ctx, f, err))
		}
	}
	return limit
}

// dismiss gives up a feed that was dropped, or that belongs to another program.
func (g *group) dismiss(ctx context.Context, err error) {
	g.report(ctx, err)
	g.feeds = slices.DeleteFunc(g.feeds, func(f *pipeline.Feed) bool { return cmp.Or(fault.Feed(err), f.Name) == f.Name })
	if len(g.feeds) > 0 {
		g.chooseMethod()
	}
}
