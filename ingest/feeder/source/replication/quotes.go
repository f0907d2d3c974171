package replication

import (
	"context"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// A feed with quotes follows two tables at one position. The table of its quotes is checked and
// published like that of its bars, and fails with it.

// reviewInterval limits how long a quote waits after its subject has got a zone.
const reviewInterval = time.Second

// copyPollPause is the pause before each poll of the quotes during a copy.
const copyPollPause = 500 * time.Millisecond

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
func (s *stageTable) connect(in *input, b *pipeline.Batch) {
	sink := s.quotes.Sink(b)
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
		return fault.OfTable(err)
	}
	return nil
}

// readQuotes reads all quotes in a new snapshot, which it returns closed. It waits until the stream
// has passed that snapshot, so the other feeds have stored its subjects and its splits.
func (s *session) readQuotes(ctx context.Context, q *stageTable) (quotebook.Rows, *snapshot, error) {
	state, err := exportSnapshot(ctx, s.Feed.Database)
	if err != nil {
		return nil, nil, err
	}
	var rows quotebook.Rows
	end, err := state.end(ctx)
	if err == nil {
		rows, err = q.quotes.ReadAll(ctx, state.name)
	}
	state.close()
	if err == nil {
		err = s.stream.await(ctx, end)
	}
	return rows, state, err
}

// pollQuotes applies the source's present quotes while a feed does not follow the stream, and
// returns their snapshot.
func (s *session) pollQuotes(ctx context.Context, m *mappedTable) (*snapshot, error) {
	rows, state, err := s.readQuotes(ctx, m.stage)
	if err == nil {
		err = s.stream.checkUnchanged(ctx, m)
	}
	if err == nil {
		err = s.Feed.AwaitLeaders(ctx, pipeline.DigestByReading)
	}
	if err == nil {
		_, err = m.stage.book.Replace(ctx, rows, true)
	}
	return state, err
}

// pollDuringCopy keeps the quotes current while the bars are copied again, which may take long. It
// polls them until the caller calls stop, which waits for the running poll.
func (s *session) pollDuringCopy(ctx context.Context, m *mappedTable) (stop func(), _ error) {
	if m.stage == nil {
		return func() {}, nil
	}
	if concurrent, err := m.stage.book.PrepareCopy(ctx); !concurrent {
		return func() {}, err
	}
	// Only the pauses are canceled. A canceled query would close the stream's control connection,
	// and a canceled write would leave the book unusable.
	pausing, cancel := context.WithCancel(ctx)
	var polling sync.WaitGroup
	polling.Go(func() {
		for warned := false; pause.For(pausing, copyPollPause) == nil; {
			// A lasting error also fails the poll that ends the copy.
			if _, err := s.pollQuotes(ctx, m); err != nil && ctx.Err() == nil && !warned {
				warned = true
				s.Feed.Log.Warn("a poll of the quotes has failed during the copy", "error", err)
			}
		}
	})
	return func() {
		cancel()
		polling.Wait()
	}, nil
}

// recallQuotes reads the quotes for a feed that has continued without a copy. The stream does not
// repeat them, and they count again when a bar is deleted or a zone changes.
func (s *session) recallQuotes(ctx context.Context, f *feedStream) error {
	rows, _, err := s.readQuotes(ctx, f.stage)
	if err != nil {
		return err
	}
	return s.whileFollowing(ctx, f, func() error { return f.stage.book.Complete(ctx, rows) })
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
