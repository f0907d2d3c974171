// Package replication follows tables of PostgreSQL by logical replication. It checks the server and
// the tables, keeps a publication and a slot, copies a snapshot, and applies the stream of changes.
package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/follow"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Method replicates the feeds that share a slot.
type Method struct {
	feeds []*pipeline.Feed
	lead  *pipeline.Feed // the first feed, which has the options that all share
	log   *slog.Logger

	givenSlot string   // by the user; the feeds' Slot is the slot in use
	tableOIDs sync.Map // by feed, at its last inspection
	evictedAt int      // Group.Standbys when a predecessor was last disconnected
}

// New returns the method for some feeds, each after the feed that it references.
func New(feeds []*pipeline.Feed, log *slog.Logger) *Method {
	return &Method{feeds: feeds, lead: feeds[0], log: log, givenSlot: feeds[0].Slot}
}

// replicator is a session of the feeds that follow the log of one PostgreSQL database.
type replicator struct {
	*Method
	group   follow.Group   // nil in a dry run
	mapped  []*mappedTable // that have passed the first inspection
	control *control
	conn    *pgconn.PgConn // for replication
	server  *server
	stored  *record.Stored // of the lead, before its claim
	system  pglogrepl.IdentifySystemResult

	slot            string      // also the name of the publication
	publication     publication // when the stream starts
	ownsPublication bool        // its name is derived, or a feed of this cluster has used it
	holdsSlot       bool        // this session has created or used the slot
}

// connect connects to the source and checks its settings. The caller calls close.
func (r *replicator) connect(ctx context.Context) error {
	o := &r.lead.Options
	stored, err := r.lead.Record.Load(ctx)
	if err != nil {
		return r.lead.Named(err)
	}
	if r.control, err = connectControl(ctx, o.Database); err != nil {
		return err
	}
	if r.server, err = r.control.readServer(ctx); err != nil {
		return err
	} else if err := r.server.check(); err != nil {
		return err
	}
	r.slot = cmp.Or(r.givenSlot, slotName(r.lead.Policy.SlotOwner, r.server.database, stored.Cluster))
	for _, f := range r.feeds {
		f.Slot = r.slot
	}
	r.ownsPublication = r.givenSlot == "" || stored.HasUsedSlot(&o.Definition)
	r.stored = stored
	r.publication, err = r.control.readPublication(ctx, r.slot)
	return err
}

// inspect checks that the source can be replicated, and returns the result for each table.
func (r *replicator) inspect(ctx context.Context) ([]*pipeline.Session, error) {
	if err := r.connect(ctx); err != nil {
		return nil, err
	}
	r.mapped = make([]*mappedTable, len(r.feeds))
	all := follow.CheckAll(ctx, r.feeds, func(limited context.Context, i int) (_ *pipeline.Plan, err error) {
		if r.mapped[i], err = r.inspectTable(ctx, limited, r.feeds[i]); err != nil {
			return nil, err
		}
		return r.mapped[i].plan, nil
	})
	r.mapped = slices.DeleteFunc(r.mapped, func(m *mappedTable) bool { return m == nil })
	if all[0].Err != nil && !r.lead.Policy.FailsAlone {
		return nil, all[0].Err
	}
	return all, r.connectReplication(ctx)
}

func (r *replicator) connectReplication(ctx context.Context) (err error) {
	o := &r.lead.Options
	if r.conn, err = o.Database.Connect(ctx, true); hasState(err, insufficientPrivilege) {
		return fmt.Errorf("%w; grant it with ALTER ROLE ... REPLICATION, or %s", err, usePolling)
	} else if err != nil {
		return fmt.Errorf("%s: connect for replication: %w", o.Database, err)
	}
	if _, err := pglogrepl.IdentifySystem(ctx, r.conn); err != nil {
		return fmt.Errorf("%s: replication needs a direct connection, without a pooler: %w", o.Database, err)
	}
	if err := r.conn.Exec(ctx, sqldb.SessionSettings()).Close(); err != nil {
		return err
	}
	return r.checkSlot(ctx, r.stored)
}

func (r *replicator) close() {
	if r.conn != nil {
		closeConn(r.conn)
	}
	if r.control != nil {
		r.control.close()
	}
}

// Check implements follow.Method.
func (m *Method) Check(ctx context.Context) error {
	for _, f := range m.feeds {
		if _, err := f.Record.Load(ctx); err != nil {
			return err
		}
	}
	r := &replicator{Method: m}
	defer r.close()
	all, err := r.inspect(ctx)
	if err != nil {
		return err
	}
	for _, s := range all {
		if s.Err == nil {
			s.Err = s.Feed.Record.CheckClaim(ctx, s.Plan.Destination())
		}
		if s.Err != nil {
			return s.Feed.Named(s.Err)
		}
	}
	if r.canExtend() {
		return r.tryAdding(ctx)
	}
	return r.publish(ctx, "ROLLBACK")
}

// Follow implements follow.Method.
func (m *Method) Follow(ctx context.Context, group follow.Group) (err error) {
	r := &replicator{Method: m, group: group}
	defer r.close()
	all, err := r.inspect(ctx)
	if err != nil {
		return err
	}
	if !m.lead.Record.Claimed() {
		if err := r.warnOfOtherSlots(ctx); err != nil {
			return err
		}
	}
	if err := group.Join(ctx, all); err != nil {
		return err
	}
	r.evictPredecessor(ctx)
	err = group.Supervise(ctx, func(ctx context.Context) error { return r.follow(ctx, all) })
	closeConn(r.conn)
	needed := slices.ContainsFunc(r.feeds, needsSlot)
	if r.holdsSlot && !needed && !errors.Is(err, protocol.ErrCursorMismatch) && !errors.Is(err, fault.ErrFenced) {
		r.dropUselessSlot(context.WithoutCancel(ctx))
	}
	return err
}

// warnOfOtherSlots logs the idle slots that other clusters have for a feed of this name. One of
// them may belong to the cluster that this one has replaced, and then nothing else would drop it.
func (r *replicator) warnOfOtherSlots(ctx context.Context) error {
	rows, err := r.control.query(ctx, "SELECT slot_name FROM pg_replication_slots WHERE NOT active AND starts_with(slot_name::text, $1) "+
		"AND slot_name <> $2", slotPrefix(r.lead.Policy.SlotOwner, r.server.database), r.slot)
	for _, row := range rows {
		r.log.Warn("an idle slot retains the source's log", "reason", record.ForeignSlot(row[0]))
	}
	return err
}

func needsSlot(f *pipeline.Feed) bool { return f.Record.Known().Position != "" }

// dropUselessSlot frees the source's log when the next session has to copy anyway.
func (r *replicator) dropUselessSlot(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*releaseWait)
	defer cancel()
	c, err := connectControl(ctx, r.lead.Database)
	if err == nil {
		defer c.close()
		err = c.dropSlot(ctx, r.slot)
	}
	if err != nil {
		r.log.Warn("the replication slot stays until the next start or feed drop", "slot", r.slot, "error", err)
		return
	}
	r.noteSlotBytes(0)
}

func (r *replicator) noteSlotBytes(n int64) {
	for _, f := range r.feeds {
		f.Record.Status.SetSlotBytes(n)
	}
}

func (r *replicator) measureSlot(ctx context.Context) error {
	slot, err := r.control.readSlot(ctx, r.slot)
	if err == nil {
		r.noteSlotBytes(slot.bytes)
	}
	return err
}

// evictPredecessor ends the replication of the feeder whose feeds a standby has claimed. If that
// feeder hangs or its host is gone, the source would keep the slot busy until wal_sender_timeout.
func (r *replicator) evictPredecessor(ctx context.Context) {
	if r.group.Standbys() == r.evictedAt || !r.ownsPublication {
		return
	}
	_, err := r.control.query(ctx, "SELECT pg_terminate_backend(pid) FROM pg_replication_slots JOIN pg_stat_activity ON pid = active_pid "+
		"WHERE slot_name = $1 AND usename = session_user", r.slot)
	if err != nil {
		r.log.Warn("cannot disconnect the previous feeder; the slot may stay busy until wal_sender_timeout", "error", err)
		return
	}
	r.evictedAt = r.group.Standbys()
}
