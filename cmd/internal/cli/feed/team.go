package feed

import (
	"context"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// team is the sessions of a group, with their work in the background.
type team struct {
	sessions   []*session
	cancel     context.CancelCauseFunc
	background sync.WaitGroup
}

// join claims a feed.
func (t *team) join(ctx context.Context, f *Feeder, p *plan) (*session, error) {
	s, err := f.claim(ctx, p.destination())
	if err != nil {
		return nil, f.named(err)
	}
	t.sessions = append(t.sessions, s)
	return s, nil
}

// run runs the work of the sessions, with heartbeats. A failure in the background ends the work.
func (t *team) run(ctx context.Context, work func(context.Context) error) (err error) {
	ctx, t.cancel = context.WithCancelCause(ctx)
	for _, s := range t.sessions {
		t.every(ctx, s.o.Heartbeat/2, func(ctx context.Context) error {
			if time.Since(*s.lastWrite.Load()) < s.o.Heartbeat/2 {
				return nil
			}
			return s.write(ctx, &protocol.FeedWrite{})
		})
	}
	for _, s := range t.sessions {
		if s.o.ID != "" && err == nil { // a crash may have interrupted a rename
			err = s.named(s.directory.settle(ctx, s, nil))
		}
	}
	if err == nil {
		err = work(ctx)
	}
	t.cancel(err)
	if t.background.Wait(); isStop(err) { // a new session might not meet its cause again
		return err
	}
	return context.Cause(ctx)
}

// every calls a function periodically until the sessions end.
func (t *team) every(ctx context.Context, interval time.Duration, call func(context.Context) error) {
	t.background.Go(func() {
		for pause.For(ctx, interval) == nil {
			if err := call(ctx); err != nil {
				t.cancel(err)
				return
			}
		}
	})
}
