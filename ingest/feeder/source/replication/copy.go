package replication

import (
	"cmp"
	"context"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A table is copied while the stream goes on. A backlog collects its changes from before the
// snapshot on. After the copy, the feed applies the transactions that the snapshot lacks, and joins
// the stream. Only then does its cursor get a position, so a crash leads to another copy.

// shortBacklog is the size of a backlog for which the stream may wait, in bytes.
const shortBacklog = 256 << 10

// copy copies an inspected table, and attaches the feed. nil = it inspects the table first.
func (s *session) copy(ctx context.Context, m *mappedTable) (err error) {
	if err := s.checkTruncated(); err != nil {
		return err
	}
	if m == nil {
		if m, err = s.stream.inspectTable(ctx, ctx, s.Feed); err != nil {
			return err
		}
		if err := s.stream.group.Rejoin(ctx, s.Session, m.plan); err != nil {
			return err
		}
		m.session = s.Session
	}
	if err := s.Feed.Keys.Await(ctx); err != nil {
		return err
	}
	for _, t := range m.tables() {
		if err := s.stream.addTable(ctx, t); err != nil {
			return err
		}
	}
	m.openStage()
	s.why = cmp.Or(s.why, missedChanges)
	s.Feed.Log.Info("copying the source", "reason", s.why, "slot", s.stream.slot)
	if err := s.Session.BeginCopy(ctx, m.plan); err != nil {
		return err
	}
	layouts, err := s.openBacklog(m)
	if err != nil {
		return err
	}
	stop, err := s.pollDuringCopy(ctx, m)
	if err != nil {
		return err
	}
	defer stop()
	copied, err := s.copyTables(ctx, m)
	if err != nil {
		return err
	}
	if m.plan, err = s.Feed.Mapper.NewPlan(ctx, m.plan.Fields); err != nil { // with the indicators that the copy has created
		return err
	}
	f := newFeedStream(m)
	f.catchesUp = true
	for i, in := range f.inputs {
		in.relation = layouts[i]
	}
	f.inputs[0].copied = copied // The book knows which changes of the quotes it has.
	return s.catchUp(ctx, f)
}

// copyTables copies the tables of a feed whose backlog is open, and returns the bars' snapshot.
func (s *session) copyTables(ctx context.Context, m *mappedTable) (_ *snapshot, err error) {
	waiting := time.AfterFunc(10*time.Second, func() { s.Feed.Log.Info("the copy waits for the transactions that are changing its table") })
	for _, t := range m.tables() {
		if err == nil {
			err = s.stream.control.awaitWriters(ctx, t.catalog)
		}
	}
	waiting.Stop()
	var copied *snapshot
	if err == nil {
		copied, err = s.mirror(ctx, m)
	}
	if err != nil || m.stage == nil {
		return copied, err
	}
	if err := s.pollQuotes(ctx, ctx, m.stage); err != nil {
		return nil, err
	}
	return copied, s.stream.checkUnchanged(ctx, m) // A snapshot shows a rewritten table as empty.
}

// openBacklog starts to collect the changes of a feed, and returns the layout of the next rows of
// each of its tables.
func (s *session) openBacklog(m *mappedTable) (layouts []*pglogrepl.RelationMessage, err error) {
	b, err := newBacklog()
	if err != nil {
		return nil, err
	}
	s.stream.mutex.Lock()
	defer s.stream.mutex.Unlock()
	s.table, s.backlog = numberOf(m.catalog.table().oid), b
	s.claimed, s.copying, s.begun = true, true, false
	s.copied = nil
	for _, t := range m.tables() {
		oid := numberOf(t.catalog.table().oid)
		s.copied, layouts = append(s.copied, oid), append(layouts, s.stream.logOf(oid).layout)
	}
	return layouts, nil
}

// mirror makes the table equal to a new snapshot, and returns that, closed.
func (s *session) mirror(ctx context.Context, m *mappedTable) (*snapshot, error) {
	select {
	case s.stream.copies <- struct{}{}:
		defer func() { <-s.stream.copies }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	state, err := exportSnapshot(ctx, s.Feed.Database)
	if err != nil {
		return nil, err
	}
	defer state.close()
	end, err := state.end(ctx)
	if err != nil {
		return nil, err
	}
	// The stream must have shown the snapshot's new subjects, and any TRUNCATE.
	if err := s.stream.await(ctx, end); err != nil {
		return nil, err
	}
	if err := s.checkTruncated(); err != nil {
		return nil, err
	}
	err = s.Session.Copy(ctx, s.why, func() (*pipeline.Reader, error) { return s.read(ctx, m, state) }, func(c *record.Cursor) {
		c.Timeline, c.Storage = s.stream.system.Timeline, m.catalog.storage()
	})
	return state, err
}

// read reads a table, unless it was altered, truncated or rewritten before the query got its locks.
// The snapshot would then show it wrong or empty.
func (s *session) read(ctx context.Context, m *mappedTable, state *snapshot) (*pipeline.Reader, error) {
	rows, err := s.Feed.ReadAll(ctx, state.name)
	if err != nil {
		return nil, err
	}
	if err := s.stream.checkUnchanged(ctx, m); err != nil {
		rows.Close()
		return nil, err
	}
	return rows, nil
}

// catchUp applies one backlog after another, and attaches the feed after a short one.
func (s *session) catchUp(ctx context.Context, f *feedStream) error {
	private := &applier{queries: s.stream.control, attached: []*feedStream{f}}
	replay := func(b *backlog) error {
		err := b.each(func(m pglogrepl.Message) error {
			err := private.handle(ctx, m)
			return cmp.Or(err, f.reason)
		})
		if err == nil {
			err = private.flush(ctx, false)
		}
		return cmp.Or(err, f.reason)
	}
	for {
		var long *backlog
		var err error
		stopped := s.stream.exclusively(func() error {
			if len(s.Feed.After) > 0 { // The leaders must have stored the transactions of the backlog.
				if err := s.stream.flush(ctx, false); err != nil {
					return err
				}
			}
			if s.backlog.bytes > shortBacklog {
				long = s.backlog
				s.backlog, err = newBacklog()
			} else if err = replay(s.backlog); err == nil {
				err = s.join(ctx, f)
			}
			return nil
		})
		if long != nil && err == nil {
			err = replay(long)
		}
		long.close()
		if long == nil || err != nil {
			return cmp.Or(stopped, err)
		}
	}
}

// join stores the stream's position for a feed that has applied its backlog, and attaches it.
// A transaction may be open.
func (s *session) join(ctx context.Context, f *feedStream) error {
	next, position := s.Session.Cursor, s.stream.received
	next.Position, next.Setup, next.Last = position.String(), f.setup(s.stream.system), s.stream.logOf(s.table).last
	for _, in := range f.inputs {
		if last := s.stream.logOf(in.table).last; last.LSN > next.Last.LSN {
			next.Last = last
		}
	}
	if err := s.Session.Advance(ctx, &protocol.FeedWrite{}, next); err != nil {
		return err
	}
	for _, in := range f.inputs {
		in.copied = nil
	}
	f.catchesUp, f.stored, f.last, f.history = false, position, next.Last, history{position: position, last: next.Last}
	f.batch.SetTime(s.stream.seconds)
	s.attach(ctx, f)
	return nil
}
