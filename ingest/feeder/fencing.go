package feeder

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
)

// The replicated group of a source is related to the polled groups that share subjects with it. One
// feeder must own them all: a second feeder would not learn of renames, and would write to outdated
// keys. The polled leaders of its feeds are related too, because a feed can only wait for the polls
// of its own feeder.
//
// The groups fail and restart separately. After its claims and before its first write, a group
// fences all other feeders out of the related feeds. Of two feeders, the one that claims later
// therefore ends the sessions of the other, or gives up.
//
// The replicated group has precedence: its feeder takes the polled feeds even from a live owner. So
// a feeder that cannot replicate keeps polling, but only until a standby can do both.

// relate tells the groups of their related feeds.
func relate(groups []*group) {
	for _, replicated := range groups {
		if replicated.lead.Poll > 0 {
			continue
		}
		for _, g := range groups {
			if g.lead.Poll > 0 && slices.ContainsFunc(g.feeds, replicated.dependsOn) {
				replicated.related = append(replicated.related, g.feeds...)
				g.related, g.yieldsTo = slices.Clone(replicated.feeds), replicated
			}
		}
	}
}

// dependsOn reports whether a feed of the group shares its subjects with another feed, or comes
// after it.
func (g *group) dependsOn(other *pipeline.Feed) bool {
	return slices.ContainsFunc(g.feeds, func(f *pipeline.Feed) bool { return f.Keys.SharedWith(other) || f.ComesAfter(other) })
}

// mustWait reports whether a polled group must stand by. held says whether another feeder has one
// of the group's own feeds.
func (g *group) mustWait(ctx context.Context, held bool) (bool, error) {
	if g.yieldsTo == nil {
		return held, nil
	}
	if held {
		if restart := g.yieldsTo.refence.Load(); restart != nil { // that feeder's file may lack the replicated feeds
			(*restart)(fmt.Errorf("%w: another feeder has claimed a feed with the same subjects", fault.ErrRestart))
		}
		return true, nil
	}
	for _, f := range g.related {
		stored, err := f.Record.Peek(ctx)
		if err != nil {
			return false, err
		}
		if f.Record.HeldByOther(stored) {
			return true, nil
		}
	}
	return false, nil
}

// fenceRelated fences other feeders out of the related feeds, after a claim of the group.
func (g *group) fenceRelated(ctx context.Context) error {
	if len(g.related) == 0 {
		return nil
	}
	for _, f := range g.related {
		fence := f.Record.Displace
		if g.yieldsTo != nil {
			fence = f.Record.RevokeExpired
		}
		if err := fence(ctx); err != nil {
			return fault.Shared(err)
		}
	}
	g.refence.Store(new(g.restart))
	for _, f := range g.feeds {
		f.Keys.Expire()
	}
	return nil
}
