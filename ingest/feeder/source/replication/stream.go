package replication

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// linger is how long a committed transaction waits for others to share its write.
const linger = 2 * time.Millisecond

// maxReportInterval keeps status updates well within the default of wal_sender_timeout.
const maxReportInterval = 15 * time.Second

// stream reads the slot for all feeds of a session.
type stream struct {
	*replicator
	sessions []*session
	copies   chan struct{} // has an element for each running copy

	// mutex guards the rest. The stream holds it, except while it waits for a message.
	mutex sync.Mutex
	applier
	err      error  // that has ended the stream
	audit    *audit // nil = none is running
	evidence evidence
	tables   map[uint32]*tableLog // by OID
	begin    []byte               // the first message of the open transaction
	began    pglogrepl.LSN
	reportAt time.Time // when the source is due a status update
	heard    time.Time // when the source last sent something
}

// tableLog is what a feed that joins the stream must know about its earlier messages.
type tableLog struct {
	layout *pglogrepl.RelationMessage
	last   record.Commit // see history
}

func (s *stream) logOf(table uint32) *tableLog {
	if s.tables[table] == nil {
		s.tables[table] = &tableLog{last: record.Commit{LSN: s.began - 1}}
	}
	return s.tables[table]
}

// run follows the slot until an error.
func (s *stream) run(ctx context.Context) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.err = s.start(ctx)
	defer context.AfterFunc(ctx, func() { _ = s.conn.Conn().SetReadDeadline(time.Now()) })()
	for s.err == nil {
		s.err = s.step(ctx)
	}
	return s.err
}

// exclusively runs a function between two messages. Its error ends the stream.
func (s *stream) exclusively(do func() error) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.err == nil {
		s.err = do()
	}
	return fault.Shared(s.err)
}

// await waits until the attached feeds have stored all transactions before a position.
func (s *stream) await(ctx context.Context, position pglogrepl.LSN) error {
	return s.awaitUnless(ctx, position, func() bool { return false })
}

// awaitUnless is await, but also ends without an error once a condition holds.
func (s *stream) awaitUnless(ctx context.Context, position pglogrepl.LSN, givesUp func() bool) error {
	for !givesUp() {
		reached := false
		err := s.exclusively(func() error {
			reached = s.received >= position
			if !reached {
				return nil
			}
			return s.flush(ctx, false)
		})
		if reached || err != nil {
			return err
		}
		if err := pause.For(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// announce logs that no feed is being copied any more.
func (s *stream) announce() {
	if len(s.attached) > 0 && !slices.ContainsFunc(s.sessions, func(st *session) bool { return st.copying }) {
		s.log.Info("streaming", "position", s.received, "feeds", len(s.attached))
	}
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
	buffered := s.conn.Frontend().ReadBufferLen()
	s.mutex.Unlock()
	message, err := s.conn.ReceiveMessage(context.Background()) // the deadline bounds it
	s.mutex.Lock()
	switch {
	case s.err != nil:
		return s.err
	case err == nil:
	case !pgconn.Timeout(err) && !errors.Is(err, os.ErrDeadlineExceeded):
		return fault.Retry(fmt.Errorf("replication: %w", err))
	case s.conn.Frontend().ReadBufferLen() != buffered:
		// Part of a large message has arrived: the connection is alive, but nothing is applied.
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

// report flushes, and acknowledges the position that all attached feeds have stored.
func (s *stream) report(ctx context.Context, all, periodic bool) error {
	if err := s.flush(ctx, all); err != nil {
		return err
	}
	if periodic {
		if err := s.tendAudit(ctx); err != nil {
			return err
		}
		s.reportAt = time.Now().Add(min(s.lead.Heartbeat, maxReportInterval))
	}
	return s.acknowledge(ctx, periodic)
}

// acknowledge sends the position that all feeds have stored. A reply tells how far the source
// has read its log.
func (s *stream) acknowledge(ctx context.Context, reply bool) error {
	stored := s.received
	for _, f := range s.attached {
		stored = min(stored, f.stored)
	}
	for _, st := range s.sessions {
		stored = st.limit(stored)
	}
	return pglogrepl.SendStandbyStatusUpdate(ctx, s.conn, pglogrepl.StandbyStatusUpdate{WALWritePosition: stored, ReplyRequested: reply})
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
		s.note(message, log.WALData)
		return s.handle(ctx, message)
	}
	return nil
}

// note keeps what the feeds that do not follow the stream need of a message.
func (s *stream) note(message pglogrepl.Message, data []byte) {
	var tables []uint32
	switch m := message.(type) {
	case *pglogrepl.BeginMessage:
		s.begin, s.evidence.commit = append(s.begin[:0], data...), m.CommitTime
	case *pglogrepl.RelationMessage:
		s.logOf(m.RelationID).layout = m
		tables = []uint32{m.RelationID, s.described}
	case *pglogrepl.InsertMessage:
		tables = []uint32{m.RelationID}
	case *pglogrepl.UpdateMessage:
		tables = []uint32{m.RelationID}
	case *pglogrepl.DeleteMessage:
		tables = []uint32{m.RelationID}
	case *pglogrepl.TruncateMessage:
		tables = m.RelationIDs
	}
	for _, table := range tables {
		s.logOf(table).last = s.current
	}
	for _, st := range s.sessions {
		if st.joined == nil || st.joined.reason != nil {
			st.collect(message, data, tables)
		}
	}
}
