package replication

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/follow"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/replicalag"
)

// follow prepares the publication and the slot, and then streams until an error of all feeds.
func (r *replicator) follow(ctx context.Context, all []*pipeline.Session) (err error) {
	if len(r.feeds) > 1 { // a locked table must not block the connection that all feeds use
		r.control.settings = append(r.control.settings, "SELECT set_config('lock_timeout', '2s', true)")
	}
	if err := r.publish(ctx, "COMMIT"); err != nil {
		return err
	}
	r.removeOtherTables(ctx)
	r.group.Every(ctx, r.lead.Heartbeat, r.measureSlot)
	if r.system, err = pglogrepl.IdentifySystem(ctx, r.conn); err != nil {
		return err
	}
	slot, err := r.control.readSlot(ctx, r.slot)
	if err != nil {
		return err
	}
	r.noteSlotBytes(slot.bytes)
	s := &stream{replicator: r, tables: map[uint32]*tableLog{}, copies: make(chan struct{}, follow.MaxReaders)}
	s.queries = r.control
	searchLog := slices.ContainsFunc(all, slot.mayHaveTruncate) // before addSession clears positions
	for _, one := range all {
		if err := s.addSession(ctx, one, &slot); err != nil {
			return one.Feed.Named(err)
		}
	}
	switch {
	case !searchLog && !slices.ContainsFunc(s.sessions, (*session).continues):
		err = r.replaceSlot(ctx)
	case r.server.version >= failoverPostgres && !slot.failover:
		err = r.conn.Exec(ctx, `ALTER_REPLICATION_SLOT "`+r.slot+`" (FAILOVER)`).Close()
	}
	if err != nil {
		return err
	}
	return s.run(ctx)
}

// mayHaveTruncate reports whether the slot has the log since the position of a feed that a TRUNCATE
// must stop. Even if the feed needs a copy, the stream must read that log first.
func (s *slot) mayHaveTruncate(one *pipeline.Session) bool {
	position, err := pglogrepl.ParseLSN(one.Feed.Record.Known().Position)
	return one.Feed.Holds.OnTruncate() && err == nil && s.gap(position) == ""
}

// addSession decides whether a feed continues from its position. If not, the feed gives up that
// position before the slot moves on.
func (s *stream) addSession(ctx context.Context, one *pipeline.Session, slot *slot) error {
	st := &session{Session: one, stream: s, claimed: one.Claimed(), upstream: replicalag.New(one.Feed)}
	s.sessions = append(s.sessions, st)
	if oid, ok := s.tableOIDs.Load(one.Feed); ok {
		st.table = numberOf(oid.(string))
	}
	if one.Err == nil {
		st.first = s.mapped[slices.IndexFunc(s.mapped, func(other *mappedTable) bool { return other.feed == one.Feed })]
		st.first.session = one
		st.why = st.first.whyCopy(slot, s.system)
		if st.why != "" {
			if err := st.omitNewPartitions(ctx, slot); err != nil {
				return err
			}
		}
		if st.why != "" {
			if err := st.widenFirst(ctx, slot); err != nil {
				return err
			}
		}
		st.copying = st.why != ""
	}
	if st.continues() || !one.Claimed() {
		return nil
	}
	if one.Feed.Holds.OnTruncate() {
		one.Cursor.Trusted = false // the log may be lost, or may omit the table
	}
	return one.RequireCopy(ctx, nil)
}

// replaceSlot creates a slot that starts at the end of the log.
func (r *replicator) replaceSlot(ctx context.Context) error {
	if err := r.control.dropSlot(ctx, r.slot); err != nil {
		return err
	}
	options := pglogrepl.CreateReplicationSlotOptions{Mode: pglogrepl.LogicalReplication, SnapshotAction: "NOEXPORT_SNAPSHOT"}
	if r.server.version >= failoverPostgres {
		options.SnapshotAction = "(SNAPSHOT 'nothing', FAILOVER)"
	}
	waiting := time.AfterFunc(10*time.Second, func() { r.log.Info("the new slot waits for the source's open transactions to end") })
	defer waiting.Stop()
	if _, err := pglogrepl.CreateReplicationSlot(ctx, r.conn, `"`+r.slot+`"`, "pgoutput", options); err != nil {
		return fault.Retry(fmt.Errorf("create the replication slot: %w", err)) // another feeder may have been faster
	}
	r.holdsSlot = true
	return nil
}

// start starts the replication, and then the goroutine of each feed.
func (s *stream) start(ctx context.Context) error {
	err := pglogrepl.StartReplication(ctx, s.conn, `"`+s.slot+`"`, 0, pglogrepl.StartReplicationOptions{
		Mode: pglogrepl.LogicalReplication, PluginArgs: []string{"proto_version '1'", `publication_names '"` + s.slot + `"'`}})
	if err != nil {
		return fault.Retry(fmt.Errorf("start replication: %w", err)) // the next session checks the slot
	}
	// Only now can nobody else replace or advance the slot.
	slot, err := s.control.readSlot(ctx, s.slot)
	if err != nil {
		return err
	}
	s.began, s.received, s.heard = slot.confirmed, slot.confirmed, time.Now()
	for _, st := range s.sessions {
		if !st.continues() {
			continue
		}
		c := &st.Session.Cursor
		position, err := pglogrepl.ParseLSN(c.Position)
		if why := slot.gap(position); err != nil || why != "" {
			return cmp.Or(err, fmt.Errorf("%w: %s", fault.ErrRestart, why))
		}
		c.Timeline = cmp.Or(c.Timeline, s.system.Timeline)
		st.first.openStage()
		f := newFeedStream(st.first)
		f.stored, f.history = position, history{position: position, last: c.Last, awaited: c.Last.LSN >= slot.confirmed}
		st.attach(ctx, f)
	}
	s.holdsSlot = true
	s.announce()
	for _, st := range s.sessions {
		s.group.Keep(ctx, st.Session, st.attempt)
	}
	s.group.Go(func() error { return s.evidence.collect(ctx, s.control, s.slot, s.lead.Heartbeat) })
	return nil
}
