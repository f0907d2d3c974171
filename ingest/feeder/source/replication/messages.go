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
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
)

// applier applies the messages of pgoutput, from the stream or from a backlog. A feed that
// fails leaves, and the others continue.
type applier struct {
	queries  *control
	attached []*feedStream // replaced, never changed, so a loop may meet one that has left

	current   record.Commit // zero = no transaction is open
	xid       uint32        // of current
	seconds   int64         // the time of current
	described uint32        // the relation whose layout the last message had; 0 = none
	received  pglogrepl.LSN // up to which every transaction is committed in a feed, or stored
	flushAt   time.Time     // when committed changes are due; zero = there are none
}

// handle applies a message.
func (a *applier) handle(ctx context.Context, message pglogrepl.Message) error {
	parent := a.described
	if message.Type() != pglogrepl.MessageTypeType { // types precede the layout that uses them
		a.described = 0
	}
	switch m := message.(type) {
	case *pglogrepl.BeginMessage:
		a.current, a.xid = record.Commit{LSN: m.FinalLSN, Time: m.CommitTime.UnixMicro()}, m.Xid
		a.seconds = m.CommitTime.Unix()
		for _, f := range a.attached {
			f.batch.SetTime(a.seconds)
		}
	case *pglogrepl.CommitMessage:
		return a.handleCommit(ctx, m.TransactionEndLSN)
	case *pglogrepl.RelationMessage:
		a.described = m.RelationID
		return a.handleRelation(ctx, m, parent)
	case *pglogrepl.InsertMessage:
		return a.handleRow(ctx, m.RelationID, nil, m.Tuple)
	case *pglogrepl.UpdateMessage:
		return a.handleRow(ctx, m.RelationID, cmp.Or(m.OldTuple, m.NewTuple), m.NewTuple) // without the old one, the identity is unchanged
	case *pglogrepl.DeleteMessage:
		return a.handleRow(ctx, m.RelationID, m.OldTuple, nil)
	case *pglogrepl.TruncateMessage:
		return a.handleTruncate(ctx, m.RelationIDs)
	}
	return nil
}

// change applies a change of a table to its attached feeds that lack the open transaction.
func (a *applier) change(ctx context.Context, table uint32, apply func(*feedStream) error) error {
	for _, f := range a.attached {
		if in := f.inputOf(table); in == nil || f.reason != nil || in.copied != nil && in.copied.has(a.xid) {
			continue
		}
		f.xid, f.commit = a.xid, quotebook.Commit{XID: a.xid, LSN: uint64(a.current.LSN)}
		isNew, err := f.history.admit(a.current)
		if isNew {
			err = apply(f)
		}
		if err := a.blame(ctx, f, err); err != nil {
			return err
		}
	}
	return nil
}

// handleCommit ends a transaction. A write has one table, so to keep the order of commits,
// transactions share a write only if all change the same table alone. And they share it only if
// they fit, so that a transaction is divided only if it exceeds a write by itself.
func (a *applier) handleCommit(ctx context.Context, end pglogrepl.LSN) error {
	attached := a.attached
	changes, tables, full := make([][]pipeline.Change, len(attached)), 0, false
	for i, f := range attached {
		if changes[i] = f.batch.Take(); len(changes[i])+len(f.committed) > 0 {
			tables, full = tables+1, full || !f.batch.Fits(f.bytes+pipeline.SizeOf(changes[i]))
		}
	}
	if tables > 1 || full {
		if err := a.flush(ctx, false); err != nil {
			return err
		}
	}
	for i, f := range attached {
		if f.changed {
			f.committed, f.bytes, f.last, f.changed = append(f.committed, changes[i]...), f.bytes+pipeline.SizeOf(changes[i]), a.current, false
		}
	}
	if a.current = (record.Commit{}); a.flushAt.IsZero() {
		a.flushAt = time.Now().Add(a.lingerTime())
	}
	return a.reach(ctx, end)
}

// handleRelation notes the layout of the tuples that follow. The layout of a partition directly
// follows that of its table, which is then parent.
func (a *applier) handleRelation(ctx context.Context, m *pglogrepl.RelationMessage, parent uint32) error {
	for _, f := range a.attached {
		if in := f.inputOf(m.RelationID); in != nil {
			in.relation, in.fields = m, nil
		}
	}
	return a.change(ctx, parent, func(f *feedStream) error {
		if cat := f.inputOf(parent).catalog; cat.table().kind == partitionedTable && !cat.has(m.RelationID) {
			return fmt.Errorf("%w: the log has changes of a partition that is new or gone", fault.ErrRestart)
		}
		return nil
	})
}

func (a *applier) handleTruncate(ctx context.Context, tables []uint32) error {
	for _, table := range tables {
		err := a.change(ctx, table, func(f *feedStream) error {
			if in := f.inputOf(table); in.truncate != nil {
				f.changed = true
				in.truncate()
				return nil
			}
			f.last = a.current // a replay of this transaction must not stop the feed again
			return f.feed.Holds.Truncated(f.catalog.table().name)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *applier) handleRow(ctx context.Context, table uint32, before, after *pglogrepl.TupleData) error {
	return a.change(ctx, table, func(f *feedStream) error {
		f.changed = true
		err := f.inputOf(table).apply(ctx, a.queries, f.xid, a.current.LSN, before, after)
		switch {
		case errors.Is(err, errInvisible): // the standby that it waits for may be this stream
			f.feed.Log.Warn("the table will be copied", "reason", err)
			f.session.Cursor.Trusted = true // the transaction may change every key
			return fmt.Errorf("%w: %w", fault.ErrRestart, err)
		case err != nil:
			return err
		}
		return a.bound(ctx, f)
	})
}

// bound limits the memory of the open transaction. A part of it can be written only if no later
// row can undo a removal, which takes unique keys.
func (a *applier) bound(ctx context.Context, f *feedStream) error {
	switch {
	case f.batch.Overflows():
		f.session.Cursor.Trusted = true // the transaction may be a DELETE
		return fmt.Errorf("%w: a transaction is too large for a table without a unique, NOT NULL identity", fault.ErrRestart)
	case !f.batch.HasPart() || !f.isUnique():
		return nil
	}
	if err := a.flush(ctx, false); err != nil || f.reason != nil {
		return fault.Shared(err)
	}
	f.last = a.current
	return a.store(ctx, f, f.batch.Take(), f.session.Cursor.Position)
}

// recheckWithin limits how long the stream waits for the rows that share a day with deleted rows.
const recheckWithin = 15 * time.Second

// errRecheck means that only a copy can tell what deleted rows have left of their days.
var errRecheck = fmt.Errorf("%w: rows were deleted", fault.ErrRestart)

// store writes changes of a feed, up to its last transaction.
func (a *applier) store(ctx context.Context, f *feedStream, changes []pipeline.Change, position string) error {
	if err := f.batch.FindDuplicates(ctx, changes); err != nil {
		return err
	}
	if pipeline.NeedsRecheck(changes) {
		err := a.queries.awaitVisible(ctx, f.xid)
		if err != nil && !errors.Is(err, errInvisible) {
			return err
		}
		if err == nil {
			limited, cancel := context.WithTimeout(ctx, recheckWithin)
			changes, err = f.batch.Recheck(limited, changes)
			cancel()
		}
		if err != nil {
			f.session.Cursor.Trusted = true // the source has deleted what the copy removes
			return cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", errRecheck, err))
		}
	}
	if len(changes) > 0 {
		if err := a.awaitLeaders(ctx, f); err != nil {
			return err
		}
	}
	return f.batch.Store(ctx, changes, position, f.last)
}

// flush writes the committed changes. With all, it also stores positions that only other tables'
// changes have moved, so that the slot releases that log.
func (a *applier) flush(ctx context.Context, all bool) error {
	for _, f := range a.attached {
		if a.received <= f.stored || !all && len(f.committed) == 0 && f.last == f.session.Cursor.Last {
			continue
		}
		position := a.received.String()
		if f.catchesUp {
			position = ""
		}
		err := a.store(ctx, f, f.committed, position)
		if err != nil && isOfFeed(err) && (f.feed.Policy.FailsAlone || errors.Is(err, errRecheck)) {
			err = a.remove(ctx, f, err)
		}
		if err != nil {
			return err
		}
		f.committed, f.bytes, f.stored = nil, 0, a.received
	}
	a.flushAt = time.Time{}
	return nil
}

// reach notes that the source has sent everything before a position.
func (a *applier) reach(ctx context.Context, position pglogrepl.LSN) error {
	for _, f := range a.attached {
		if rewound := f.history.reach(position); rewound != nil {
			if err := a.remove(ctx, f, rewound); err != nil {
				return err
			}
		}
	}
	a.received = max(a.received, position)
	return nil
}

// blame abandons a feed after an error of its own, and returns any other error.
func (a *applier) blame(ctx context.Context, f *feedStream, err error) error {
	if err == nil || !isOfFeed(err) {
		return err
	}
	return a.abandon(ctx, f, err)
}

// abandon writes the complete transactions, and removes a feed.
func (a *applier) abandon(ctx context.Context, f *feedStream, reason error) error {
	if fault.IsShared(reason) {
		return reason
	}
	if err := a.flush(ctx, false); err != nil || f.reason != nil {
		return err
	}
	return a.remove(ctx, f, reason)
}

// remove stores that a feed needs a copy. Only then may the slot pass its position.
func (a *applier) remove(ctx context.Context, f *feedStream, reason error) error {
	f.session.Cursor.Last = f.last
	if err := f.session.Suspend(ctx, reason); !errors.Is(err, reason) {
		return f.feed.Named(err)
	}
	if !f.feed.Policy.FailsAlone && !errors.Is(reason, errInvisible) { // its process has nothing else to do
		return reason
	}
	a.detach(f, reason)
	return nil
}

// detach makes a feed leave the stream, and keeps its cursor.
func (a *applier) detach(f *feedStream, reason error) {
	a.attached = slices.DeleteFunc(slices.Clone(a.attached), func(other *feedStream) bool { return other == f })
	f.reason = reason
	f.feed.Health.SetStreaming(false)
	close(f.left)
}
