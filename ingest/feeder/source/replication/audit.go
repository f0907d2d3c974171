package replication

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
)

// audit is a running comparison of a feed's table.
type audit struct {
	*pipeline.Audit
	target  *feedStream
	catalog *catalog // of the feed at the start
	cancel  context.CancelFunc
	done    atomic.Bool // then err is set
	err     error
}

// endQuery returns the end of the log, which includes asynchronous commits. No record ends within
// the header of a page, which has at most 40 bytes.
const endQuery = `
SELECT n - CASE WHEN n % page <= 40 THEN n % page ELSE 0 END
FROM (SELECT pg_current_wal_insert_lsn() - '0/0', current_setting('wal_block_size')::int) t(n, page)`

func (c *control) logEnd(ctx context.Context) (uint64, error) {
	rows, err := c.query(ctx, endQuery)
	if err != nil {
		return 0, err
	}
	return strconv.ParseUint(rows[0][0], 10, 64)
}

// catchUp waits until the stream has written all that the source has committed.
func (s *stream) catchUp(ctx context.Context) error {
	end, err := s.control.logEnd(ctx)
	if err != nil {
		return err
	}
	return s.await(ctx, pglogrepl.LSN(end))
}

// rewritten reports whether a partition may have been truncated.
func (f *feedStream) rewritten() bool { return f.session.Cursor.Storage != f.catalog.storage() }

func (f *feedStream) needsAudit() bool {
	interval := f.feed.Compare
	due := interval > 0 && time.Since(time.UnixMilli(f.session.Cursor.Compared)).Abs() >= interval
	return !f.added.isOpen() && (due || f.rewritten() || f.feed.MustFindBadRows()) && time.Since(f.failedAt) > time.Minute
}

// tendAudit acts on an audit that has ended, and starts the one that has been due longest.
func (s *stream) tendAudit(ctx context.Context) error {
	if a := s.audit; a != nil {
		if a.target.reason != nil {
			a.cancel()
		}
		if !a.done.Load() {
			return nil
		}
		s.audit = nil
		if err := s.conclude(ctx, a); err != nil {
			return err
		}
	}
	due := slices.DeleteFunc(slices.Clone(s.attached), func(f *feedStream) bool { return !f.needsAudit() })
	if len(due) == 0 {
		return nil
	}
	f := slices.MinFunc(due, func(a, b *feedStream) int { return cmp.Compare(a.session.Cursor.Compared, b.session.Cursor.Compared) })
	reading, cancel := context.WithCancel(ctx)
	a := &audit{target: f, catalog: f.catalog, cancel: cancel, Audit: f.batch.StartAudit(func() error { return s.catchUp(ctx) })}
	s.audit = a
	streamed := f.xid
	s.group.Go(func() error {
		defer cancel()
		if a.err = s.control.awaitVisible(ctx, streamed); a.err == nil {
			a.err = a.Run(reading)
		}
		a.done.Store(true)
		return nil // conclude handles the error
	})
	return nil
}

func (s *stream) conclude(ctx context.Context, a *audit) error {
	f := a.target
	faults, excused := a.Detach()
	if f.reason != nil || f.catalog != a.catalog {
		return nil
	}
	// A changed table explains differences. The feed's goroutine handles the change.
	if err := s.checkUnchanged(ctx, f.mappedTable); fault.IsShared(err) {
		return err
	} else if err != nil {
		return nil
	}
	switch {
	case f.rewritten() && faults > 0:
		return s.abandon(ctx, f, f.feed.Holds.Truncated("a partition of "+f.catalog.table().name))
	case f.rewritten() && (a.err != nil || excused > 0):
		return s.abandon(ctx, f, fmt.Errorf("%w: a partition was truncated or rewritten", fault.ErrRestart))
	case a.err != nil:
		f.feed.Log.Warn("the comparison has failed, and is repeated in a minute", "error", a.err)
		f.feed.Record.Status.CountFailure()
		f.failedAt = time.Now()
		return nil
	case faults > 0:
		f.feed.Log.Warn("the table differs from its source, and is being repaired", "differences", faults)
		f.session.Cursor.Repaired += faults
		return s.abandon(ctx, f, fmt.Errorf("%w: a comparison has found differences", fault.ErrRestart))
	}
	next := f.session.Cursor
	next.Storage = f.catalog.storage()
	return a.Accept(ctx, next)
}
