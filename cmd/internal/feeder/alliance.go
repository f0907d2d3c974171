package feeder

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/pipeline"
)

// alliance keeps the replicated group of a source, and the polled groups that share subjects with
// it, in one feeder. A second feeder would not learn of renames, and would write to outdated keys.
//
// The groups fail and restart separately. After its claims and before its first write, a group
// fences all other feeders out of the allied feeds. Of two feeders, the one that claims later
// therefore ends the sessions of the other, or gives up.
//
// The replicated group has precedence: its feeder takes the polled feeds even from a live owner. So
// a feeder that cannot replicate keeps polling, but only until a standby can do both.
//
// A nil alliance is that of a group without allies.
type alliance struct {
	replicated, polled []*pipeline.Feed
	// restart ends the session of the replicated group that has last displaced other feeders.
	restart atomic.Pointer[context.CancelCauseFunc]
}

// ally gives the groups their alliances.
func ally(groups []*group) {
	for _, leader := range groups {
		if leader.lead.Poll > 0 {
			continue
		}
		a := &alliance{replicated: slices.Clone(leader.feeds)}
		for _, g := range groups {
			if g.lead.Poll > 0 && slices.ContainsFunc(leader.feeds, g.lead.Keys.SharedWith) {
				a.polled = append(a.polled, g.feeds...)
				g.alliance, leader.alliance = a, a
			}
		}
	}
}

// mustWait reports whether a polled group must stand by. held says whether another feeder has one
// of the group's own feeds.
func (a *alliance) mustWait(ctx context.Context, held bool) (bool, error) {
	if a == nil {
		return held, nil
	}
	if held {
		if restart := a.restart.Load(); restart != nil { // that feeder's file may lack the replicated feeds
			(*restart)(fmt.Errorf("%w: another feeder has claimed a feed with the same subjects", fault.ErrRestart))
		}
		return true, nil
	}
	for _, f := range a.replicated {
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

// secure fences other feeders out of the allies of a group that has made a claim. restart ends the
// group's session.
func (a *alliance) secure(ctx context.Context, g *group, restart context.CancelCauseFunc) error {
	if a == nil {
		return nil
	}
	if g.lead.Poll > 0 {
		for _, f := range a.replicated {
			if err := f.Record.RevokeExpired(ctx); err != nil {
				return fault.Shared(err)
			}
		}
	} else {
		for _, f := range a.polled {
			if err := f.Record.Displace(ctx); err != nil {
				return fault.Shared(err)
			}
		}
		a.restart.Store(&restart)
	}
	for _, f := range g.feeds {
		f.Keys.Expire()
	}
	return nil
}
