package feeder

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

// reloadTime is how long a table that was absent may lack its keys or most of its rows before the
// feed needs an operator.
const reloadTime = 10 * time.Minute

// awaitsTable reports whether an error comes from a table that is being replaced. A table that the
// feed has never read is more likely misspelled.
func awaitsTable(f *pipeline.Feed, err error) bool {
	if sqldb.IsAbsent(err) && !f.IsNew() {
		f.Health.NoteAbsence()
		return true
	}
	return (fault.IsOfTable(err) || errors.Is(err, importer.ErrMassRemoval)) && f.Health.WasAbsent(reloadTime)
}

// reportFeed logs and stores the failure of a feed, and returns the longest wait before a retry.
func (g *group) reportFeed(ctx context.Context, f *pipeline.Feed, err error) time.Duration {
	if !errors.Is(err, fault.ErrFenced) {
		f.Record.StoreFailure(ctx, err)
	}
	// The next step of a migration may repair a statement that has worked before.
	mayHeal := f.Policy.FailsAlone && !f.IsNew() && sqldb.IsRejection(err) && !fault.IsStop(err)
	switch {
	case awaitsTable(f, err):
		f.Health.Block(nil)
		f.Log.Warn("waiting for the source's table", "error", err)
		return max(f.Heartbeat, minBackoff)
	case fault.SparesQuotes(err) && quotebook.CanStandIn(f): // The process must stay for the quotes.
		f.Health.Block(nil)
		f.Log.Error("the bars need an operator, and the quotes continue", "error", err)
	case fault.IsPermanent(err) && !mayHeal && !fault.AwaitsNodes(err):
		g.block(f, err)
	default:
		f.Health.Block(nil)
		f.Log.Warn("the feed is interrupted", "error", err)
	}
	return maxBackoff
}

// stopWhenAllBlocked returns group.block for the feeds of a process. Once all of them need an
// operator, it passes their reasons to stop, which is never called concurrently.
func stopWhenAllBlocked(feeds []*pipeline.Feed, stop func(error)) func(*pipeline.Feed, error) {
	var mutex sync.Mutex
	return func(f *pipeline.Feed, reason error) {
		mutex.Lock()
		defer mutex.Unlock()
		f.Health.Block(reason)
		var reasons []error
		for _, other := range feeds {
			blocker := other.Health.Blocker()
			if blocker == nil {
				f.Log.Error("the feed needs an operator", "error", reason)
				return
			}
			reasons = append(reasons, other.Named(blocker))
		}
		stop(errors.Join(reasons...))
	}
}
