package follow

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
)

// MaxReaders limits the feeds of a group that are checked at once, and the replicated feeds that
// are copied at once. Each needs connections to the source.
const MaxReaders = 4

// checkTimeout is how long the check of one feed may delay the start of the others.
const checkTimeout = 10 * time.Second

var errSlowCheck = errors.New("the source has not described the rows in time; their table may be locked")

// CheckAll checks each feed, concurrently. check gets the index of the feed.
func CheckAll(ctx context.Context, feeds []*pipeline.Feed, check func(context.Context, int) (*pipeline.Plan, error)) []*pipeline.Session {
	sessions, turns := make([]*pipeline.Session, len(feeds)), make(chan struct{}, MaxReaders)
	var checking sync.WaitGroup
	for i, f := range feeds {
		s := &pipeline.Session{Feed: f}
		sessions[i] = s
		turns <- struct{}{}
		checking.Go(func() {
			defer func() { <-turns }()
			limited, cancel := context.WithTimeout(ctx, checkTimeout)
			defer cancel()
			if len(feeds) == 1 {
				limited = ctx
			}
			s.Plan, s.Err = check(limited, i)
			if s.Err != nil && limited.Err() != nil && !fault.IsShared(s.Err) {
				s.Err = cmp.Or(ctx.Err(), errSlowCheck)
			}
		})
	}
	checking.Wait()
	return sessions
}
