package feeder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/source/follow"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// team is the sessions of a group, with their work in the background. It is a follow.Supervisor.
type team struct {
	group      *group
	members    []*follow.Member
	cancel     context.CancelCauseFunc
	restart    context.CancelCauseFunc // like cancel, but it also works before Run
	background sync.WaitGroup
}

// endsSession reports whether an error of a feed ends the sessions of its whole group.
func endsSession(f *pipeline.Feed, err error) bool {
	return err != nil && (!f.Policy.FailsAlone || fault.IsShared(err))
}

// Join implements follow.Supervisor.
func (t *team) Join(ctx context.Context, members []*follow.Member) error {
	t.members = members
	for _, m := range members {
		if endsSession(m.Feed, m.Err) {
			return m.Err
		}
	}
	if !slices.ContainsFunc(members, func(m *follow.Member) bool { return m.Err == nil || !m.Feed.IsNew() }) {
		for _, m := range members { // a file in which nothing works ends the process before any claim
			t.group.roster.report(ctx, m.Feed, m.Err)
		}
	}
	for _, m := range members {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := t.claim(ctx, m)
		if endsSession(m.Feed, err) || err != nil && !fault.IsPermanent(err) {
			return m.Feed.Named(err)
		}
		m.Err = cmp.Or(m.Err, err)
	}
	return t.group.alliance.secure(ctx, t.group, t.restart)
}

// claim claims a feed, and keeps or lifts its hold.
func (t *team) claim(ctx context.Context, m *follow.Member) (err error) {
	f := m.Feed
	judged := f.Record.Known()
	held := f.Holds.Held()
	if held != nil && fault.HoldOf(f.Health.Blocker()) == fault.HoldOf(held) {
		held = f.Health.Blocker() // it has the details
	}
	m.Err = cmp.Or(held, m.Err)
	if m.Err != nil {
		f.Record.Status.SetFailure(m.Err)
	} else {
		f.Health.Block(nil)
	}
	m.Session, err = f.Claim(ctx, m.Plan)
	switch {
	case err != nil:
		return err
	case m.Session.Cursor.Hold != judged.Hold || m.Session.Cursor.HeldWith != judged.HeldWith:
		return fault.Shared(fmt.Errorf("%w: the feed was stopped or resumed while its source was checked", fault.ErrRestart))
	case held != nil || judged.Hold == "":
		return nil
	}
	m.Session.Cursor.Hold, m.Session.Cursor.HeldWith = "", ""
	return m.Session.Renew(ctx)
}

// Rejoin implements follow.Supervisor.
func (t *team) Rejoin(ctx context.Context, m *follow.Member, p *pipeline.Plan) error {
	switch {
	case m.Session == nil:
		s, err := m.Feed.Claim(ctx, p)
		if err != nil {
			return m.Feed.Named(err)
		}
		m.Session = s
		t.beat(ctx, s)
		if err := t.group.alliance.secure(ctx, t.group, t.restart); err != nil {
			return err
		}
	case m.Session.Table() != p.Destination():
		if m.Session.Cursor.Compared != 0 {
			if err := m.Feed.Record.CheckClaim(ctx, p.Destination()); err != nil {
				return m.Feed.Named(err)
			}
		}
		return fault.Shared(fmt.Errorf("%w: the record of the feed %s needs another table", fault.ErrRestart, m.Feed.Name))
	}
	if err := m.Session.Renew(ctx); err != nil {
		return err
	}
	return m.Session.FinishRenames(ctx)
}

func (t *team) beat(ctx context.Context, s *pipeline.Session) {
	t.Every(ctx, s.Feed.Heartbeat/2, func(ctx context.Context) error { return s.Feed.Named(s.Heartbeat(ctx)) })
}

// Keep implements follow.Supervisor.
func (t *team) Keep(ctx context.Context, m *follow.Member, attempt func(context.Context) error) {
	f := m.Feed
	t.Go(func() error {
		var retry backoff
		for err := m.Err; ; err = nil {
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
				held, failed := t.suspend(ctx, m, err)
				if failed != nil {
					return f.Named(failed)
				}
				limit = t.group.roster.report(ctx, f, err)
				if held { // feed resume changes the cursor, which restarts the session
					return nil
				}
			}
			if err := retry.wait(ctx, f.Record.Status.Advances() > advances, limit); err != nil {
				return err
			}
		}
	})
}

// suspend stores what a failure means for the next attempt of any feeder, and reports whether the
// feed has a hold. A polled feed without a hold keeps its watermark.
func (t *team) suspend(ctx context.Context, m *follow.Member, reason error) (held bool, err error) {
	if t.group.roster.awaitsTable(m.Feed, reason) {
		reason = fault.Retry(reason)
	}
	if m.Session == nil {
		return fault.HoldOf(reason) != "", nil
	}
	if fault.HoldOf(reason) != "" || m.Feed.Poll == 0 {
		m.Feed.Record.Status.SetFailure(reason)
		if err := m.Session.Suspend(ctx, reason); !errors.Is(err, reason) {
			return false, err
		}
	}
	return m.Session.Cursor.Hold != "", nil
}

// Run runs the work of the sessions, with heartbeats. A failure in the background ends the work.
func (t *team) Run(ctx context.Context, work func(context.Context) error) (err error) {
	ctx, t.cancel = context.WithCancelCause(ctx)
	for _, m := range t.members {
		if m.Session != nil {
			t.beat(ctx, m.Session)
		}
	}
	for _, m := range t.members {
		if err == nil && m.Err == nil {
			m.Err = m.Session.FinishRenames(ctx)
			if !fault.IsPermanent(m.Err) {
				err = m.Err
			}
		}
	}
	if err == nil {
		err = work(ctx)
	}
	t.cancel(err)
	if t.background.Wait(); fault.IsStop(err) { // a new session might not meet its cause again
		return err
	}
	return context.Cause(ctx)
}

// Go implements follow.Supervisor.
func (t *team) Go(task func() error) {
	t.background.Go(func() {
		if err := task(); err != nil {
			t.cancel(err)
		}
	})
}

// Every implements follow.Supervisor.
func (t *team) Every(ctx context.Context, interval time.Duration, task func(context.Context) error) {
	t.Go(func() (err error) {
		for err == nil && pause.For(ctx, interval) == nil {
			err = task(ctx)
		}
		return err
	})
}

// TableReplaced implements follow.Supervisor.
func (t *team) TableReplaced(f *pipeline.Feed) { t.group.roster.noteAbsence(f) }

// Standbys implements follow.Supervisor.
func (t *team) Standbys() int { return t.group.standbys }
