package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/record"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// handle applies a message of pgoutput.
func (s *stream) handle(ctx context.Context, message pglogrepl.Message) error {
	switch m := message.(type) {
	case *pglogrepl.BeginMessage:
		s.current, s.xid = record.Commit{LSN: m.FinalLSN, Time: m.CommitTime.UnixMicro()}, m.Xid
		for _, f := range s.followers {
			f.batch.SetDay(protocol.DayStart(m.CommitTime.Unix()))
		}
		s.evidence.commit = m.CommitTime
	case *pglogrepl.CommitMessage:
		return s.handleCommit(ctx, m.TransactionEndLSN)
	case *pglogrepl.RelationMessage:
		return s.handleRelation(ctx, m)
	case *pglogrepl.InsertMessage:
		return s.handleRow(ctx, m.RelationID, nil, m.Tuple)
	case *pglogrepl.UpdateMessage:
		return s.handleRow(ctx, m.RelationID, cmp.Or(m.OldTuple, m.NewTuple), m.NewTuple) // without the old one, the identity is unchanged
	case *pglogrepl.DeleteMessage:
		return s.handleRow(ctx, m.RelationID, m.OldTuple, nil)
	case *pglogrepl.TruncateMessage:
		var truncated []*follower
		for _, id := range m.RelationIDs {
			truncated = append(truncated, s.byTable[id]...)
		}
		if len(truncated) > 0 {
			f := truncated[max(0, slices.IndexFunc(truncated, func(f *follower) bool { return !f.feed.CopyOnTruncate }))]
			return s.abandon(ctx, f, f.truncated(f.catalog.table().name))
		}
	}
	return nil
}

// handleCommit ends a transaction. A write has one table, so to keep the order of commits,
// transactions share a write only if all change the same table alone. And they share it only if
// they fit, so that a transaction is divided only if it exceeds a write by itself.
func (s *stream) handleCommit(ctx context.Context, end pglogrepl.LSN) error {
	changes, tables, full := make([][]pipeline.Change, len(s.followers)), 0, false
	for i, f := range s.followers {
		if changes[i] = f.batch.Take(); len(changes[i])+len(f.committed) > 0 {
			tables, full = tables+1, full || !f.batch.Fits(f.bytes+pipeline.SizeOf(changes[i]))
		}
	}
	if tables > 1 || full {
		if err := s.flush(ctx, false); err != nil {
			return err
		}
	}
	for i, f := range s.followers {
		if f.changed {
			f.committed, f.bytes, f.last, f.changed = append(f.committed, changes[i]...), f.bytes+pipeline.SizeOf(changes[i]), s.current, false
		}
	}
	if s.current = (record.Commit{}); s.flushAt.IsZero() {
		s.flushAt = time.Now().Add(linger)
	}
	return s.reach(ctx, end)
}

var errOtherTable = fmt.Errorf("%w: the log has changes of another table, or of a partition that is gone", fault.ErrRestart)

// handleRelation notes the layout of the tuples that follow. It is sent after every ALTER TABLE.
func (s *stream) handleRelation(ctx context.Context, m *pglogrepl.RelationMessage) error {
	followers, known := s.byTable[m.RelationID]
	if !known {
		return s.abandon(ctx, s.followers[0], errOtherTable)
	}
	for _, f := range followers {
		if err := s.watch(ctx, f.member); err != nil {
			return err
		}
		if !f.setLayout(m) {
			return s.abandon(ctx, f, fmt.Errorf("%w: the log has changes that lack a mapped column or the replica identity", fault.ErrRestart))
		}
	}
	return nil
}

func (s *stream) handleRow(ctx context.Context, relation uint32, before, after *pglogrepl.TupleData) error {
	followers := s.byTable[relation]
	if len(followers) == 0 || followers[0].fields == nil {
		return s.abandon(ctx, s.followers[0], errOtherTable)
	}
	for _, f := range followers {
		isNew, err := f.history.admit(s.current)
		if f.xid = s.xid; isNew {
			err = f.apply(ctx, s.control, before, after)
		}
		if errors.Is(err, errInvisible) {
			return s.skipInvisible(ctx, f)
		}
		if fault.IsStop(err) || errors.Is(err, errRewound) {
			return s.abandon(ctx, f, err)
		} else if err != nil {
			return err
		}
		if err := s.bound(ctx, f); err != nil {
			return err
		}
	}
	return nil
}

// bound limits the memory of the open transaction. A part of it can be written only if no later
// row can undo a removal, which takes unique keys.
func (s *stream) bound(ctx context.Context, f *follower) error {
	switch {
	case f.batch.Overflows():
		f.session.Cursor.Trusted = true // the transaction may be a DELETE
		return s.abandon(ctx, f, fmt.Errorf("%w: a transaction is too large for a table without a unique, NOT NULL identity", fault.ErrRestart))
	case !f.batch.HasPart() || !f.unique:
		return nil
	}
	if err := s.flush(ctx, false); err != nil {
		return err
	}
	f.last = s.current
	return f.batch.Store(ctx, f.batch.Take(), f.session.Cursor.Position, f.last)
}
