package quotebook

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Between two attempts of a feed, whether it is polled or replicated, a stand-in polls its quotes.
// It knows only the stored table and the source's quotes, so no fault of the bars concerns it.

// standIn is the goroutine of those polls.
type standIn struct {
	cancel context.CancelFunc
	ended  chan struct{}
}

func (s *standIn) isRunning() bool {
	select {
	case <-s.ended:
		return false
	default:
		return true
	}
}

// CanStandIn reports whether a feed has quotes that can do without its bars. They cannot until the
// feed has completed a copy with its present definition.
func CanStandIn(f *pipeline.Feed) bool {
	_, hasQuotes := f.Stage.(*Stage)
	return hasQuotes && f.Record.Known().Compared != 0 && !f.IsNew()
}

// StandIn follows an attempt that has ended for a reason, and polls the feed's quotes until Relieve
// unless they share that reason. Both functions belong to the goroutine of the session.
func StandIn(ctx context.Context, s *pipeline.Session, reason error) error {
	if !CanStandIn(s.Feed) || !s.Claimed() || fault.IsOfQuotes(reason) || errors.Is(reason, pipeline.ErrLeader) {
		return nil
	}
	stage := s.Feed.Stage.(*Stage)
	if stage.standIn != nil && stage.standIn.isRunning() {
		return nil
	}
	if err := s.Renew(ctx); err != nil { // No delayed write may change what the new book has read.
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	stage.standIn = &standIn{cancel, ended}
	go func() {
		defer close(ended)
		defer cancel()
		stage.pollAlone(ctx, s)
	}()
	return nil
}

// Relieve ends the polls of StandIn. The session must be renewed before it writes reports again.
func Relieve(f *pipeline.Feed) {
	if stage, ok := f.Stage.(*Stage); ok && stage.standIn != nil {
		stage.standIn.cancel()
		<-stage.standIn.ended
		stage.standIn = nil
	}
}

// pollAlone polls until the context ends, or a write may have been left behind.
func (s *Stage) pollAlone(ctx context.Context, session *pipeline.Session) {
	for warned, usable := false, true; usable; warned = true {
		p, err := s.inspectAlone(ctx, session.Table())
		if err == nil {
			poller := Poller{Book: newBook(session, p)}
			err = poller.Run(ctx, func() {})
			usable = poller.isUsable()
		}
		if ctx.Err() == nil && !warned {
			s.feed.Log.Warn("the quotes are interrupted too", "error", err)
		}
		if usable && pause.For(ctx, s.feed.Heartbeat) != nil {
			return
		}
	}
}

// inspectAlone plans the quotes from the indicators of the table that a session has claimed.
func (s *Stage) inspectAlone(ctx context.Context, table string) (*Plan, error) {
	subjects, err := s.feed.Mapper.SubjectPlan(ctx)
	if err != nil {
		return nil, err
	}
	if subjects.Target().Name != table {
		return nil, errors.New("the feed has not copied its bars into the table " + subjects.Target().Name)
	}
	if err := s.reserveColumns(subjects); err != nil {
		return nil, err
	}
	return s.inspect(ctx, subjects)
}
