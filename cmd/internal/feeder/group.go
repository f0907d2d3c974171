package feeder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/source"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/source/polling"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/source/replication"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bounds of the wait between two sessions.
const (
	minBackoff = 100 * time.Millisecond
	maxBackoff = 15 * time.Second
)

// reloadTime is how long a table that was absent may lack its keys or most of its rows before the
// feed stops.
const reloadTime = 10 * time.Minute

// group is feeds that start, fail and stop together: those that share a replication slot, or polled
// feeds that share their subjects.
type group struct {
	feeds    []*pipeline.Feed // those with an ID column are first
	lead     *pipeline.Feed   // the first feed, which has the options that all share
	source   source.Source
	reach    func(context.Context) error // tests the route to the source
	log      *slog.Logger
	absentAt time.Time // when a table was last missing or replaced
	standbys int       // how often the slot may have been left to a dead connection
}

// groupsOf divides feeds into groups. A feed and the feed that it references must have the same
// source, and both be polled or both replicated.
func groupsOf(feeds []*pipeline.Feed, log *slog.Logger) (groups []*group) {
	feeds = slices.Clone(feeds)
	slices.SortStableFunc(feeds, func(a, b *pipeline.Feed) int { return min(len(b.ID), 1) - min(len(a.ID), 1) })
	byKey, byName := map[[2]string]*group{}, map[string]*pipeline.Feed{}
	for _, f := range feeds {
		if f.References != "" {
			f.ReferTo(byName[f.References])
		}
		byName[f.Name] = f
		key := [2]string{f.Source, ""}
		if f.Poll > 0 {
			key[1] = cmp.Or(f.References, f.Name)
		}
		if g := byKey[key]; g != nil {
			g.feeds, g.log = append(g.feeds, f), log.With("source", f.Source)
			continue
		}
		byKey[key] = &group{feeds: []*pipeline.Feed{f}, lead: f, log: f.Log}
		groups = append(groups, byKey[key])
	}
	for _, g := range groups {
		g.reach = g.lead.Database.Reach
		if g.lead.Poll > 0 {
			g.source = polling.New(g.feeds)
		} else {
			g.source = replication.New(g.feeds, g.log)
		}
	}
	return groups
}

// run follows the source until the context ends, which is no error, or an error needs an operator.
func (g *group) run(ctx context.Context) error {
	defer g.release(context.WithoutCancel(ctx))
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		began, advances, claims := time.Now(), g.advances(), g.claims()
		err := g.follow(ctx)
		if g.advances() > advances || time.Since(began) > 2*maxBackoff {
			backoff = minBackoff
		}
		switch {
		case ctx.Err() != nil:
		case errors.Is(err, fault.ErrTakenOver) && g.lead.Configured():
			g.stepDown()
		case errors.Is(err, fault.ErrFenced):
			return err
		case g.awaitsTable(err):
			backoff = min(backoff, max(g.lead.Heartbeat, minBackoff))
			g.log.Warn("waiting for the source's table", "error", err)
			g.recordFailure(ctx, err)
		case fault.IsPermanent(err):
			g.recordFailure(ctx, err)
			return err
		case errors.Is(err, fault.ErrRestart), errors.Is(err, protocol.ErrCursorMismatch):
			g.log.Info("restarting the session", "reason", err)
		default:
			g.log.Warn("the feed is interrupted", "error", err, "retry", backoff)
			g.recordFailure(ctx, err)
			g.handOver(ctx, err, claims)
		}
		if pause.For(ctx, backoff/2+mathrand.N(backoff/2)) != nil || ctx.Err() != nil { //nolint:gosec // jitter
			g.log.Info("stopped")
			return nil
		}
	}
}

// advances counts the progress of the last feed, which the others precede.
func (g *group) advances() int64 { return g.feeds[len(g.feeds)-1].Record.Status.Advances() }

// follow runs one session of each feed.
func (g *group) follow(ctx context.Context) error {
	err := g.awaitTurn(ctx)
	for _, f := range g.feeds {
		f.Begin()
	}
	if err != nil {
		return err
	}
	return g.whileReachable(ctx, func(ctx context.Context) error { return g.source.Follow(ctx, &team{group: g}) })
}

// awaitsTable reports whether an error comes from a table that is being replaced. One that the feed
// has never read is more likely misspelled.
func (g *group) awaitsTable(err error) bool {
	if sqldb.IsAbsent(err) && !slices.ContainsFunc(g.feeds, (*pipeline.Feed).IsNew) {
		g.absentAt = time.Now()
		return true
	}
	return (fault.IsOfTable(err) || errors.Is(err, importer.ErrMassRemoval)) && time.Since(g.absentAt) < reloadTime
}

// recordFailure stores an error in the status of all feeds. An error of one feed may quote its
// rows, so the others only name that feed.
func (g *group) recordFailure(ctx context.Context, err error) {
	for _, f := range g.feeds {
		if name := fault.Feed(err); name != "" && name != f.Name {
			f.Record.StoreFailure(ctx, fmt.Errorf("the feed %s of the same source has failed", name))
		} else {
			f.Record.StoreFailure(ctx, err)
		}
	}
}
