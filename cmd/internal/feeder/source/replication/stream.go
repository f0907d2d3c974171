package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/record"
)

// linger is how long a committed transaction waits for others to share its write.
const linger = 2 * time.Millisecond

// maxReportInterval keeps status updates well within the default of wal_sender_timeout.
const maxReportInterval = 15 * time.Second

// stream applies the messages of pgoutput.
type stream struct {
	*replicator
	followers []*follower
	byTable   map[uint32][]*follower // partitions have none: they send their rows as the table's
	audit     *audit                 // nil = none is running
	evidence  evidence

	current  record.Commit // zero = no transaction is open
	xid      uint32        // of current
	received pglogrepl.LSN // up to which every transaction is committed in a follower, or stored
	written  atomic.Uint64 // received at the last flush
	flushAt  time.Time     // when committed changes are due; zero = there are none
	reportAt time.Time     // when the source is due a status update
	heard    time.Time     // when the source last sent something
}

// add makes a member follow the stream, which starts at the slot's position.
func (s *stream) add(m *member, slot *slot, timeline int32) error {
	c := &m.session.Cursor
	position, err := pglogrepl.ParseLSN(c.Position)
	if why := slot.gap(position); err != nil || why != "" {
		return cmp.Or(err, fmt.Errorf("%w: %s", fault.ErrRestart, why))
	}
	c.Timeline = cmp.Or(c.Timeline, timeline)
	f := &follower{batch: m.session.NewBatch(m.plan), member: m, unique: m.catalog.isUnique(m.plan, true), last: c.Last, stored: position,
		history: history{position: position, last: c.Last, awaited: c.Last.LSN >= slot.confirmed}}
	for i, r := range m.catalog.relations {
		oid, err := strconv.ParseUint(r.oid, 10, 32)
		if err != nil {
			return err
		}
		readers := s.byTable[uint32(oid)]
		if i == 0 {
			readers = append(readers, f)
		}
		s.byTable[uint32(oid)] = readers
	}
	s.followers = append(s.followers, f)
	f.feed.Record.Status.Resume()
	return nil
}

// stream follows the slot until an error.
func (r *replicator) stream(ctx context.Context, timeline int32) error {
	err := pglogrepl.StartReplication(ctx, r.conn, `"`+r.slot+`"`, 0, pglogrepl.StartReplicationOptions{
		Mode: pglogrepl.LogicalReplication, PluginArgs: []string{"proto_version '1'", `publication_names '"` + r.slot + `"'`}})
	if err != nil {
		return fault.Retry(fmt.Errorf("start replication: %w", err)) // the next session checks the slot
	}
	// Only now can nobody else replace or advance the slot.
	slot, err := r.control.readSlot(ctx, r.slot)
	if err != nil {
		return err
	}
	s := &stream{replicator: r, byTable: map[uint32][]*follower{}, received: slot.confirmed, heard: time.Now()}
	for _, m := range r.members {
		if err := s.add(m, &slot, timeline); err != nil {
			return err
		}
	}
	for _, f := range s.followers {
		if len(f.catalog.unloggedPartitions()) > 0 {
			r.supervisor.Go(func() error { return f.countUnlogged(ctx) })
		}
	}
	r.supervisor.Go(func() error { return s.evidence.collect(ctx, r.control, r.slot, r.lead.Heartbeat) })
	r.holdsSlot = true
	r.log.Info("streaming", "position", s.received)
	defer context.AfterFunc(ctx, func() { _ = r.conn.Conn().SetReadDeadline(time.Now()) })()
	for err == nil {
		err = s.step(ctx)
	}
	return err
}

// step does what is due, and then handles one message or waits until something is due.
func (s *stream) step(ctx context.Context) error {
	now := time.Now()
	if periodic := !now.Before(s.reportAt); periodic || !s.flushAt.IsZero() && !now.Before(s.flushAt) {
		if err := s.report(ctx, periodic, periodic); err != nil {
			return err
		}
	}
	if !now.Before(s.evidence.due) {
		if err := s.prove(ctx); err != nil {
			return err
		}
	}
	due := s.reportAt
	if s.evidence.due.Before(due) {
		due = s.evidence.due
	}
	if !s.flushAt.IsZero() {
		due = s.flushAt
	}
	if err := s.conn.Conn().SetReadDeadline(due); err != nil || ctx.Err() != nil {
		return errors.Join(err, ctx.Err())
	}
	message, err := s.conn.ReceiveMessage(context.Background()) // the deadline bounds it
	switch {
	case err == nil:
	case !pgconn.Timeout(err) && !errors.Is(err, os.ErrDeadlineExceeded):
		return fault.Retry(fmt.Errorf("replication: %w", err))
	case time.Since(s.heard) > controlTimeout+s.lead.Heartbeat:
		return fmt.Errorf("replication: the source has sent nothing for %s", time.Since(s.heard).Round(time.Second))
	default:
		return nil
	}
	s.heard, s.evidence.unanswered = now, 0
	switch m := message.(type) {
	case *pgproto3.CopyData:
		return s.handleData(ctx, m.Data)
	case *pgproto3.ErrorResponse:
		return fmt.Errorf("replication: %s (SQLSTATE %s)", m.Message, m.Code)
	case *pgproto3.CopyDone, *pgproto3.CommandComplete:
		return errors.New("replication: the source is shutting down")
	}
	return nil
}

// flush writes the committed changes. With all, it also stores positions that only other tables'
// changes have moved, so that the slot releases that log.
func (s *stream) flush(ctx context.Context, all bool) error {
	for _, f := range s.followers {
		if s.received > f.stored && (all || len(f.committed) > 0 || f.last != f.session.Cursor.Last) {
			if err := f.batch.Store(ctx, f.committed, s.received.String(), f.last); err != nil {
				return err
			}
			f.committed, f.bytes, f.stored = nil, 0, s.received
		}
	}
	s.flushAt = time.Time{}
	s.written.Store(uint64(s.received))
	return nil
}

// report flushes, and acknowledges the position that all feeds have stored.
func (s *stream) report(ctx context.Context, all, periodic bool) error {
	if err := s.flush(ctx, all); err != nil {
		return err
	}
	if periodic {
		for _, f := range s.followers {
			if err := f.reportUnlogged(ctx); err != nil {
				return err
			}
		}
		if err := s.tendAudit(ctx); err != nil {
			return err
		}
		s.reportAt = time.Now().Add(min(s.lead.Heartbeat, maxReportInterval))
	}
	return s.acknowledge(ctx, periodic)
}

// acknowledge sends the position that all feeds have stored. A reply tells how far the source has
// read its log.
func (s *stream) acknowledge(ctx context.Context, reply bool) error {
	stored := s.received
	for _, f := range s.followers {
		stored = min(stored, f.stored)
	}
	return pglogrepl.SendStandbyStatusUpdate(ctx, s.conn, pglogrepl.StandbyStatusUpdate{WALWritePosition: stored, ReplyRequested: reply})
}

// reach notes that the source has sent everything before a position.
func (s *stream) reach(ctx context.Context, position pglogrepl.LSN) error {
	for _, f := range s.followers {
		if err := f.history.reach(position); err != nil {
			return f.session.RequireCopy(ctx, err)
		}
	}
	s.received = max(s.received, position)
	return nil
}

// abandon writes the complete transactions, requires a new copy, and returns the reason.
func (s *stream) abandon(ctx context.Context, f *follower, reason error) error {
	if err := s.flush(ctx, false); err != nil {
		return err
	}
	return f.feed.Named(f.session.RequireCopy(ctx, reason))
}

func (s *stream) handleData(ctx context.Context, data []byte) error {
	switch {
	case len(data) == 0:
	case data[0] == pglogrepl.PrimaryKeepaliveMessageByteID:
		keepalive, err := pglogrepl.ParsePrimaryKeepaliveMessage(data[1:])
		if err != nil {
			return err
		}
		if s.current.LSN == 0 {
			s.evidence.keepalive = keepalive.ServerTime
			err = s.reach(ctx, keepalive.ServerWALEnd)
		}
		if err != nil || !keepalive.ReplyRequested {
			return err
		}
		return s.report(ctx, true, false)
	case data[0] == pglogrepl.XLogDataByteID:
		log, err := pglogrepl.ParseXLogData(data[1:])
		if err != nil {
			return err
		}
		message, err := pglogrepl.Parse(log.WALData)
		if err != nil {
			return fmt.Errorf("replication: %w", err)
		}
		return s.handle(ctx, message)
	}
	return nil
}
