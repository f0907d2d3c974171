package follow

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/pipeline"
)

// Member is a feed during one call of Follow.
type Member struct {
	Feed    *pipeline.Feed
	Plan    *pipeline.Plan    // of the first check; nil = that has failed
	Session *pipeline.Session // nil = the feed is not claimed
	Err     error             // why the feed cannot start with the others
}

// MaxReaders limits the feeds of a group that are checked at once, and the replicated feeds that
// are copied at once. Each needs connections to the source.
const MaxReaders = 4

// checkTimeout is how long the check of one feed may delay the start of the others.
const checkTimeout = 10 * time.Second

var errSlowCheck = errors.New("the source has not described the rows in time; their table may be locked")

// CheckAll checks each feed, concurrently. check gets the index of the feed.
func CheckAll(ctx context.Context, feeds []*pipeline.Feed, check func(context.Context, int) (*pipeline.Plan, error)) []*Member {
	members, turns := make([]*Member, len(feeds)), make(chan struct{}, MaxReaders)
	var checking sync.WaitGroup
	for i, f := range feeds {
		m := &Member{Feed: f}
		members[i] = m
		turns <- struct{}{}
		checking.Go(func() {
			defer func() { <-turns }()
			limited, cancel := context.WithTimeout(ctx, checkTimeout)
			defer cancel()
			if len(feeds) == 1 {
				limited = ctx
			}
			m.Plan, m.Err = check(limited, i)
			if m.Err != nil && limited.Err() != nil && !fault.IsShared(m.Err) {
				m.Err = cmp.Or(ctx.Err(), errSlowCheck)
			}
		})
	}
	checking.Wait()
	return members
}
