package replication

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
)

// A feed with quotes follows two tables at one position. The table of its quotes is checked and
// published like that of its bars, and fails with it.

// reviewInterval limits how long a quote waits after its subject has got a zone.
const reviewInterval = time.Second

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

// copyStage applies the quotes of a snapshot, after its bars.
func (s *session) copyStage(ctx context.Context, m *mappedTable, state *snapshot) error {
	if m.stage == nil {
		return nil
	}
	rows, err := m.stage.quotes.ReadAll(ctx, state.name)
	if err == nil {
		err = s.stream.checkUnchanged(ctx, m)
	}
	if err == nil {
		err = s.Feed.AwaitLeaders(ctx, pipeline.DigestByReading)
	}
	if err != nil {
		return err
	}
	return m.stage.book.Complete(ctx, rows)
}

// recallQuotes reads the quotes for a feed that has continued without a copy. The stream does not
// repeat them, and they count again when a bar is deleted or a zone changes.
func (s *session) recallQuotes(ctx context.Context, f *feedStream) error {
	state, err := exportSnapshot(ctx, s.Feed.Database)
	if err != nil {
		return err
	}
	end, err := state.end(ctx)
	if err != nil {
		state.close()
		return err
	}
	rows, err := f.stage.quotes.ReadAll(ctx, state.name)
	state.close()
	if err == nil {
		err = s.stream.await(ctx, end)
	}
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
