package polling

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// wakeRest is the least time between a poll and a poll that unknown IDs trigger.
const wakeRest = time.Second

// awaitPoll waits until the next poll is due or wanted. A wanted poll waits at least for rest, so
// that a series of unknown IDs cannot keep the source busy.
func awaitPoll(ctx context.Context, due, rest time.Duration, wanted <-chan struct{}) error {
	rest = min(due, max(rest, wakeRest))
	if err := pause.For(ctx, rest); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
	case <-time.After(due - rest):
	case <-wanted:
	}
	select {
	case <-wanted: // the poll also serves these IDs
	default:
	}
	return ctx.Err()
}
