package replication

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// A feed with quotes follows two tables at one position. The table of its quotes is checked and
// published like that of its bars. The quotes are polled too while the feed is being copied, and
// while the stream is behind, as in a backfill.

// reviewInterval limits how long a quote waits after its subject has got a zone.
const reviewInterval = time.Second

// pollPause is the pause before each poll of the quotes.
const pollPause = 500 * time.Millisecond

// stageTable is the table of a feed's quotes.
type stageTable struct {
	*mappedTable
	quotes *quotebook.Plan
	book   *quotebook.Book // of the attempt that uses this inspection
}

// openStage starts an attempt with a new book, if the feed has quotes.
func (m *mappedTable) openStage() {
	if m.stage != nil {
		m.stage.book = quotebook.Open(m.session, m.stage.quotes)
	}
}

// connect sends the rows of the table's input to the batch of the bars.
func (s *stageTable) connect(in *input, f *feedStream) {
	sink := s.quotes.Sink(f.batch, &f.commit)
	in.rows, in.truncate = sink, sink.Truncate
}

// tables returns the table, and that of its quotes.
func (m *mappedTable) tables() []*mappedTable {
	if m.stage == nil {
		return []*mappedTable{m}
	}
	return []*mappedTable{m, m.stage.mappedTable}
}

// inspectStage checks that the quotes of a feed can be replicated, if it has any.
func (r *replicator) inspectStage(ctx, limited context.Context, m *mappedTable) (err error) {
	q := m.stage
	if q == nil {
		return nil
	}
	if q.catalog.table().oid == m.catalog.table().oid {
		return fault.Stopf("quotes = %s: expected another table than that of the bars", m.feed.Quotes.From)
	}
	if m.stage.quotes, err = quotebook.Inspect(limited, m.feed, m.plan); err != nil {
		return err
	}
	q.plan = m.stage.quotes.Source
	if !q.catalog.isUnique(q.plan, false) && q.catalog.check(nil) == nil {
		return fault.OfTable(fault.Stopf("%s must have one quote for each subject; run: CREATE UNIQUE INDEX ON %[1]s (%s); or %s",
			q.catalog.table().name, m.feed.Database.Quote(q.plan.Fields[0].Name), usePolling))
	}
	if err := r.checkTable(ctx, q.mappedTable); err != nil {
		return fault.OfTable(fault.OfQuotes(err))
	}
	return nil
}

// polledQuotes are all quotes in a snapshot.
type polledQuotes struct {
	rows  quotebook.Rows
	state *snapshot     // It is closed.
	end   pglogrepl.LSN // This position follows the commits of the snapshot.
}

// has is the quotebook.Snapshot of the quotes.
func (p *polledQuotes) has(c quotebook.Commit) bool {
	// IDs of transactions wrap around, though not within this many bytes of the log.
	const comparableBytes = 1 << 32
	end := uint64(p.end)
	return c.LSN < end && (end-c.LSN > comparableBytes || p.state.has(c.XID))
}

// readQuotes reads all quotes in a new snapshot.
func (s *session) readQuotes(ctx context.Context, q *stageTable) (p *polledQuotes, err error) {
	p = &polledQuotes{}
	if p.state, err = exportSnapshot(ctx, s.Feed.Database); err != nil {
		return nil, err
	}
	defer p.state.close()
	if p.end, err = p.state.end(ctx); err == nil {
		p.rows, err = q.quotes.ReadAll(ctx, p.state.name)
	}
	return p, err
}

// pollQuotes applies the source's present quotes beside the stream. Only its reads and waits end
// with reading, because a canceled write would leave the book unusable.
func (s *session) pollQuotes(ctx, reading context.Context, q *stageTable) error {
	s.polling.Lock()
	defer s.polling.Unlock()
	return q.book.Prove(ctx, reading, func() error {
		polled, err := s.readQuotes(reading, q)
		if err != nil {
			return err
		}
		// The stream should have stored the snapshot's subjects, and must have stored its splits.
		canSkip := func() bool { return reading.Err() != nil || !s.Feed.HasReplicatedLeaders() && s.stream.isBehind() }
		if err := s.stream.awaitUnless(ctx, polled.end, canSkip); err != nil {
			return err
		}
		if err := cmp.Or(reading.Err(), s.Feed.AwaitLeaders(reading, pipeline.DigestByReading)); err != nil {
			return err
		}
		return q.book.Overtake(ctx, polled.rows, polled.has)
	})
}

// pollBeside polls the quotes whenever that is needed, until the caller calls stop. The feed itself
// meets any lasting error, and reports it.
func (s *session) pollBeside(ctx context.Context, q *stageTable, needed func() bool) (stop func()) {
	reading, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for warned := false; pause.For(reading, pollPause) == nil; {
			if !needed() {
				continue
			}
			if err := s.pollQuotes(ctx, reading, q); err != nil && reading.Err() == nil && !warned {
				warned = true
				s.Feed.Log.Warn("a poll of the quotes has failed", "error", err)
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// pollDuringCopy is pollBeside for a copy, unless the feed has no quotes or the copy is its first.
func (s *session) pollDuringCopy(ctx context.Context, m *mappedTable) (stop func(), _ error) {
	if m.stage == nil {
		return func() {}, nil
	}
	if concurrent, err := m.stage.book.PrepareCopy(ctx); !concurrent {
		return func() {}, err
	}
	return s.pollBeside(ctx, m.stage, func() bool { return true }), nil
}

// recallQuotes reads the quotes for a feed that has continued without a copy. The stream does not
// repeat them, and they count again when a bar is deleted or a zone changes.
func (s *session) recallQuotes(ctx context.Context, f *feedStream) error {
	polled, err := s.readQuotes(ctx, f.stage)
	if err == nil {
		err = s.stream.await(ctx, polled.end)
	}
	if err != nil {
		return err
	}
	return s.whileFollowing(ctx, f, func() error { return f.stage.book.Complete(ctx, polled.rows) })
}

// tendStage reviews the quotes of a feed, until it has left the stream.
func (s *session) tendStage(ctx context.Context, f *feedStream, copied bool) error {
	if !copied {
		problem := s.recallQuotes(ctx, f)
		if err := s.whileFollowing(ctx, f, func() error { return problem }); err != nil {
			return err
		}
	}
	ticker := time.NewTicker(min(s.Feed.Heartbeat, reviewInterval))
	defer ticker.Stop()
	for {
		err := s.whileFollowing(ctx, f, func() error {
			if err := f.stage.book.Review(ctx); err != nil {
				return err
			}
			return f.stage.book.Report(ctx)
		})
		if err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-f.left:
			return nil
		case <-ticker.C:
		}
	}
}

// whileFollowing runs a function between two messages, unless the feed has left the stream.
func (s *session) whileFollowing(ctx context.Context, f *feedStream, do func() error) error {
	return s.stream.exclusively(func() error {
		if f.reason != nil {
			return nil
		}
		return s.stream.blame(ctx, f, s.Feed.Named(do()))
	})
}
