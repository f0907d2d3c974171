package feeder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// How a group claims its feeds and runs their sessions.

// endsSession reports whether an error of a feed ends the sessions of its whole group.
func endsSession(f *pipeline.Feed, err error) bool {
	return err != nil && (!f.Policy.FailsAlone || fault.IsShared(err))
}

// Join implements follow.Group.
func (g *group) Join(ctx context.Context, sessions []*pipeline.Session) error {
	g.sessions = sessions
	for _, s := range sessions {
		if endsSession(s.Feed, s.Err) {
			return s.Err
		}
	}
	if !slices.ContainsFunc(sessions, func(s *pipeline.Session) bool { return s.Err == nil || !s.Feed.IsNew() }) {
		for _, s := range sessions { // a file in which nothing works ends the process before any claim
			g.reportFeed(ctx, s.Feed, s.Err)
		}
	}
	for _, s := range sessions {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := g.claim(ctx, s)
		if endsSession(s.Feed, err) || err != nil && !fault.IsPermanent(err) {
			return s.Feed.Named(err)
		}
		s.Err = cmp.Or(s.Err, err)
	}
	return g.fenceRelated(ctx)
}

// claim claims a feed, and keeps or lifts its hold.
func (g *group) claim(ctx context.Context, s *pipeline.Session) (err error) {
	f := s.Feed
	judged := f.Record.Known()
	held := f.Holds.Held()
	if held != nil && fault.HoldOf(f.Health.Blocker()) == fault.HoldOf(held) {
		held = f.Health.Blocker() // it has the details
	}
	s.Err = cmp.Or(held, s.Err)
	if s.Err != nil {
		f.Record.Status.SetFailure(s.Err)
	} else {
		f.Health.Block(nil)
	}
	err = s.Claim(ctx, s.Plan)
	switch {
	case err != nil:
		return err
	case s.Cursor.Hold != judged.Hold || s.Cursor.HeldWith != judged.HeldWith:
		return fault.Shared(fmt.Errorf("%w: the feed was stopped or resumed while its source was checked", fault.ErrRestart))
	case held != nil || judged.Hold == "":
		return nil
	}
	s.Cursor.Hold, s.Cursor.HeldWith = "", ""
	return s.Renew(ctx)
}

// Rejoin implements follow.Group.
func (g *group) Rejoin(ctx context.Context, s *pipeline.Session, p *pipeline.Plan) error {
	quotebook.Relieve(s.Feed)
	switch {
	case !s.Claimed():
		if err := s.Claim(ctx, p); err != nil {
			return s.Feed.Named(err)
		}
		g.beat(ctx, s)
		if err := g.fenceRelated(ctx); err != nil {
			return err
		}
	case s.Table() != p.Destination():
		if s.Cursor.Compared != 0 {
			if err := s.Feed.Record.CheckClaim(ctx, p.Destination()); err != nil {
				return s.Feed.Named(err)
			}
		}
		return fault.Shared(fmt.Errorf("%w: the record of the feed %s needs another table", fault.ErrRestart, s.Feed.Name))
	}
	if err := s.Renew(ctx); err != nil {
		return err
	}
	return s.FinishRenames(ctx)
}

func (g *group) beat(ctx context.Context, s *pipeline.Session) {
	g.Every(ctx, s.Feed.Heartbeat/2, func(ctx context.Context) error { return s.Feed.Named(s.Heartbeat(ctx)) })
}

// Keep implements follow.Group.
func (g *group) Keep(ctx context.Context, s *pipeline.Session, attempt func(context.Context) error) {
	f := s.Feed
	g.Go(func() error {
		defer quotebook.Relieve(f)
		var retry backoff
		for err := s.Err; ; err = nil {
			advances, limit := f.Record.Status.Advances(), maxBackoff
			if err == nil {
				f.Health.Block(nil)
				f.Health.SetBusy(true)
				err = attempt(ctx)
			}
			switch {
			case ctx.Err() != nil || endsSession(f, err):
				return err
			case errors.Is(err, fault.ErrRestart):
				f.Health.SetBusy(true)
				f.Log.Info("restarting the feed", "reason", err)
			default:
				f.Health.SetBusy(false)
				held, failed := g.suspend(ctx, s, err)
				if failed != nil {
					return f.Named(failed)
				}
				limit = g.reportFeed(ctx, f, err)
				if held { // feed resume changes the cursor, which restarts the session
					return nil
				}
			}
			if err := quotebook.StandIn(ctx, s, err); err != nil {
				return f.Named(err)
			}
			if err := retry.wait(ctx, f.Record.Status.Advances() > advances, limit); err != nil {
				return err
			}
			// An attempt may compare all rows, which is wasted until the leaders run again.
			for errors.Is(err, pipeline.ErrLeader) && f.CheckLeaders() != nil {
				if err := pause.For(ctx, minBackoff); err != nil {
					return err
				}
			}
		}
	})
}

// suspend stores what a failure means for the next attempt of any feeder, and reports whether the
// feed has a hold. A polled feed without a hold keeps its watermark.
func (g *group) suspend(ctx context.Context, s *pipeline.Session, reason error) (held bool, err error) {
	if awaitsTable(s.Feed, reason) {
		reason = fault.Retry(reason)
	}
	if !s.Claimed() {
		return fault.HoldOf(reason) != "", nil
	}
	if fault.HoldOf(reason) != "" || s.Feed.Poll == 0 {
		s.Feed.Record.Status.SetFailure(reason)
		if err := s.Suspend(ctx, reason); !errors.Is(err, reason) {
			return false, err
		}
	}
	return s.Cursor.Hold != "", nil
}

// Supervise runs the work, with heartbeats. A failure in the background ends the work.
func (g *group) Supervise(ctx context.Context, work func(context.Context) error) (err error) {
	ctx, g.cancel = context.WithCancelCause(ctx)
	for _, s := range g.sessions {
		if s.Claimed() {
			g.beat(ctx, s)
		}
	}
	for _, s := range g.sessions {
		if err == nil && s.Err == nil {
			s.Err = s.FinishRenames(ctx)
			if !fault.IsPermanent(s.Err) {
				err = s.Err
			}
		}
	}
	if err == nil {
		err = work(ctx)
	}
	g.cancel(err)
	if g.background.Wait(); fault.IsStop(err) { // a new session might not meet its cause again
		return err
	}
	return context.Cause(ctx)
}

// Go implements follow.Group.
func (g *group) Go(task func() error) {
	g.background.Go(func() {
		if err := task(); err != nil {
			g.cancel(err)
		}
	})
}

// Every implements follow.Group.
func (g *group) Every(ctx context.Context, interval time.Duration, task func(context.Context) error) {
	g.Go(func() (err error) {
		for err == nil && pause.For(ctx, interval) == nil {
			err = task(ctx)
		}
		return err
	})
}

// Standbys implements follow.Group.
func (g *group) Standbys() int { return g.standbys }
