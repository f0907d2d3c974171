package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// A feed follows new columns from its position on, while a query looks for their values. If that
// finds none, the table lacks no value of an earlier change, and the stream has all later changes.
// Otherwise the feed is copied. Until then the cursor keeps its earlier setup, so that a restart
// repeats the query.

var (
	errFilled = fmt.Errorf("%w: a new column has values", fault.ErrRestart)
	// errWidened is the reason of a feedStream whose successor has the new columns.
	errWidened = errors.New("the feed follows new columns")
)

// addition is the new columns of a table.
type addition struct {
	*pipeline.Addition
	// defined is a position from which on the log has the columns as the feed has inspected them.
	// Earlier rows may lack them. Earlier values need a copy: the log does not show whether their
	// column was then rewritten, or dropped and added again.
	defined pglogrepl.LSN
	proved  bool // the cursor has the columns; the stream's mutex guards it
}

// has reports whether a field is new. a may be nil.
func (a *addition) has(field int) bool { return a != nil && slices.Contains(a.Fields, field) }

// isOpen reports whether new columns await their proof. a may be nil.
func (a *addition) isOpen() bool { return a != nil && !a.proved }

// before returns the table as the feed has read it without some new columns.
func (m *mappedTable) before(a *pipeline.Addition) *mappedTable {
	old := *m
	old.plan = a.Before
	return &old
}

// widen gives an inspected table its new columns, and creates their indicators.
func (s *stream) widen(ctx context.Context, m *mappedTable, a *pipeline.Addition) error {
	end, err := s.control.logEnd(ctx)
	if err != nil {
		return fault.Shared(err)
	}
	plan, err := m.session.Widen(ctx, m.plan)
	if err == nil {
		m.plan, m.added = plan, &addition{Addition: a, defined: pglogrepl.LSN(end)}
	}
	return err
}

// widenFirst lets a feed start from its position if its cursor lacks only new columns.
func (s *session) widenFirst(ctx context.Context, slot *slot) error {
	m := s.first
	var err error
	a := s.FindAddition(m.plan)
	if a != nil && m.before(a).whyCopy(slot, s.stream.system) == "" {
		if err = s.stream.widen(ctx, m, a); err == nil {
			s.why = ""
		}
	}
	if err != nil && isOfFeed(err) { // the copy reports it, for this feed alone
		return nil
	}
	return err
}

// storedSystem returns the source's identity as the setup in the feed's cursor has it.
func (s *session) storedSystem() pglogrepl.IdentifySystemResult {
	system := s.stream.system
	system.Timeline = cmp.Or(s.Feed.Record.Known().Timeline, system.Timeline)
	return system
}

// followAddition replaces a feedStream by one for a new inspection, if that differs only by new
// columns. It returns errWidened then, and errAltered if the feed needs a copy. It waits for the
// end of a transaction that is changing the feed's tables.
func (s *session) followAddition(ctx context.Context, old *feedStream, now *mappedTable) error {
	now.session = s.Session
	for {
		var result error
		stopped := s.stream.exclusively(func() error {
			if old.changed && old.reason == nil {
				return nil
			}
			err := s.stream.flush(ctx, false)
			if result = errAltered; err == nil && old.reason == nil {
				result = s.replace(ctx, old, now)
			}
			return err
		})
		if stopped != nil {
			return stopped
		} else if result != nil {
			return result
		}
		if err := pause.For(ctx, time.Millisecond); err != nil {
			return err
		}
	}
}

// replace is followAddition for a feed that has written all its changes.
func (s *session) replace(ctx context.Context, old *feedStream, now *mappedTable) error {
	a := s.FindAddition(now.plan)
	if a == nil || s.Staleness(a.Before, now.before(a).setup(s.storedSystem())) != "" {
		return errAltered
	}
	if err := s.checkStorage(old, now); err != nil {
		return err
	}
	if err := s.stream.widen(ctx, now, a); err != nil {
		return err
	}
	now.openStage()
	f := newFeedStream(now)
	f.stored, f.history, f.xid = old.stored, old.history, old.xid
	for i, in := range f.inputs {
		in.relation = old.inputs[i].relation
	}
	f.batch.SetTime(s.stream.seconds)
	s.stream.detach(old, errWidened)
	s.attach(ctx, f)
	return errWidened
}

// proveAddition completes the cursor if the new columns of a feed have no values, and otherwise
// makes the feed leave the stream for a copy. xid is the last transaction that the feed has applied
// without them.
func (s *session) proveAddition(ctx context.Context, f *feedStream, xid uint32) error {
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-f.left:
			cancel()
		case <-asking.Done():
		}
	}()
	end, problem := s.checkEmpty(asking, f, xid)
	switch {
	case problem == nil:
		problem = s.stream.await(ctx, end)
	case !isOfFeed(problem) && asking.Err() == nil: // a failing query must not interrupt the other feeds
		s.Feed.Log.Warn("cannot look for values in the new columns, so the table will be copied", "error", problem)
		problem = errAltered
	}
	if ctx.Err() != nil {
		return nil
	}
	return s.whileFollowing(ctx, f, func() error {
		if problem != nil {
			return problem
		}
		f.added.proved = true
		return s.Adopt(ctx, f.plan, f.added.Addition, f.setup(s.storedSystem()))
	})
}

// checkEmpty asks the source for values in the new columns. If it has none, the result is a
// position after all changes from before the columns were inspected.
func (s *session) checkEmpty(ctx context.Context, f *feedStream, xid uint32) (end pglogrepl.LSN, _ error) {
	select {
	case s.stream.copies <- struct{}{}:
		defer func() { <-s.stream.copies }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	state, err := exportSnapshot(ctx, s.Feed.Database)
	if err != nil {
		return 0, err
	}
	if end, err = state.end(ctx); err == nil {
		_, err = state.query(ctx, "COMMIT")
	}
	if err == nil { // canceling a query would close the stream's control connection
		err = state.awaitVisible(ctx, xid)
	}
	state.close()
	if err != nil {
		return 0, err
	}
	filled, err := s.Feed.HasValues(ctx, f.added.Addition)
	if filled {
		return 0, errFilled
	}
	return end, err
}

// checkAdded checks the new columns of a row that a transaction has written.
func (i *input) checkAdded(commit pglogrepl.LSN, row *pglogrepl.TupleData) error {
	for _, field := range i.added.Fields {
		at := i.fields[field]
		switch early := commit < i.added.defined; {
		case at < 0 && !early: // the publication omits the column
			return errLayout
		case at < 0 || row.Columns[at].DataType == pglogrepl.TupleDataTypeNull:
		case early:
			return errFilled
		case !i.added.proved: // the table no longer fits the earlier setup
			i.session.Cursor.Setup = ""
		}
	}
	return nil
}
