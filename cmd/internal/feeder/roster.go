package feeder

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
)

// reloadTime is how long a table that was absent may lack its keys or most of its rows before the
// feed needs an operator.
const reloadTime = 10 * time.Minute

// roster judges the failures of the feeds of a process, and stops it once all need an operator.
type roster struct {
	feeds []*pipeline.Feed
	stop  func()

	mutex    sync.Mutex
	absentAt map[*pipeline.Feed]time.Time // when its table was last missing or replaced
	verdict  error                        // why the process has stopped
}

func (r *roster) noteAbsence(f *pipeline.Feed) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.absentAt == nil {
		r.absentAt = map[*pipeline.Feed]time.Time{}
	}
	r.absentAt[f] = time.Now()
}

// awaitsTable reports whether an error comes from a table that is being replaced. A table that the
// feed has never read is more likely misspelled.
func (r *roster) awaitsTable(f *pipeline.Feed, err error) bool {
	if sqldb.IsAbsent(err) && !f.IsNew() {
		r.noteAbsence(f)
		return true
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return (fault.IsOfTable(err) || errors.Is(err, importer.ErrMassRemoval)) && time.Since(r.absentAt[f]) < reloadTime
}

// report logs and stores the failure of a feed, and returns the longest wait before a retry.
func (r *roster) report(ctx context.Context, f *pipeline.Feed, err error) time.Duration {
	if !errors.Is(err, fault.ErrFenced) {
		f.Record.StoreFailure(ctx, err)
	}
	// The next step of a migration may repair a statement that has worked before.
	mayHeal := f.Policy.FailsAlone && !f.IsNew() && sqldb.IsRejection(err) && !fault.IsStop(err)
	switch {
	case r.awaitsTable(f, err):
		f.Health.Block(nil)
		f.Log.Warn("waiting for the source's table", "error", err)
		return max(f.Heartbeat, minBackoff)
	case fault.IsPermanent(err) && !mayHeal:
		r.block(f, err)
	default:
		f.Health.Block(nil)
		f.Log.Warn("the feed is interrupted", "error", err)
	}
	return maxBackoff
}

// result returns why the roster has stopped the process; nil if it has not.
func (r *roster) result() error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.verdict
}

// block notes that a feed needs an operator.
func (r *roster) block(f *pipeline.Feed, reason error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	f.Health.Block(reason)
	var reasons []error
	for _, other := range r.feeds {
		blocker := other.Health.Blocker()
		if blocker == nil {
			f.Log.Error("the feed needs an operator", "error", reason)
			return
		}
		reasons = append(reasons, other.Named(blocker))
	}
	r.verdict = errors.Join(reasons...)
	r.stop()
}
