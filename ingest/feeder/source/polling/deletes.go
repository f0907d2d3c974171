package polling

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A deleted row leaves no watermark. So the cursor has the number of rows that the source must have
// at least: those of the last comparison or count, plus the reports that polls have added since. If
// a count finds fewer rows, the poll compares all rows.

// countPatience is how long a poll waits for its count. A slower count serves a later poll.
const countPatience = time.Second

// deletes counts the rows of the source beside the polls.
type deletes struct {
	counting sync.WaitGroup
	result   chan rowCount // It is nil unless a count is running.
	expected int64         // It is Cursor.Rows from the start of that count.
	due      time.Time     // The next count starts no earlier.
}

// count starts a count if one is due. It returns the result of a count that has ended, or 0, and
// whether that count proves a delete.
func (d *deletes) count(ctx context.Context, s *pipeline.Session) (rows int64, deleted bool, _ error) {
	if d.result == nil && !time.Now().Before(d.due) {
		d.start(ctx, s)
	}
	select {
	case count := <-d.result:
		d.result = nil
		d.rest(count.took)
		if count.err != nil {
			return 0, false, fmt.Errorf("count the rows of the source: %w", count.err)
		}
		return count.rows, count.rows < d.expected, nil
	default:
		return 0, false, nil
	}
}

// start starts a count unless its share of the source's time is spent, and briefly waits for it.
func (d *deletes) start(ctx context.Context, s *pipeline.Session) {
	f := s.Feed
	account := f.Budget.Account(f.Name + ",rows") // No feed's name has a comma.
	if account.Wait() > 0 {
		return
	}
	result, ended := make(chan rowCount, 1), make(chan struct{})
	d.result, d.expected = result, s.Cursor.Rows
	d.counting.Go(func() {
		defer close(ended)
		began := time.Now()
		rows, err := f.Origin.CountFilled(sqldb.WithMeter(ctx, account.Charge), f.Relation(), source.Filled{})
		result <- rowCount{rows, time.Since(began), err}
	})
	select {
	case <-ended:
	case <-time.After(min(countPatience, f.Poll/2)):
	}
}

// rest delays the next count after some work, so that a large table, or a source that deletes rows
// all the time, is not kept busy.
func (d *deletes) rest(work time.Duration) { d.due = time.Now().Add(restPerBusy * work) }

// storeRows stores a new value of Cursor.Rows.
func storeRows(ctx context.Context, s *pipeline.Session, rows int64) error {
	next := s.Cursor
	if next.Rows == rows {
		return nil
	}
	next.Rows = rows
	return s.Advance(ctx, &protocol.FeedWrite{}, next)
}
