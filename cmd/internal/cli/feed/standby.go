package feed

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A feeder of a configuration file never displaces a live one. The heartbeats in a feed's record
// are its owner's lease, and the cursor decides between two standbys that claim it at once.

// heldByOther reports whether a feeder must leave the stored feed to another one.
func (s *storedFeed) heldByOther(f *Feeder) bool {
	return f.o.configured() && s.cursor.Owner != f.owner && !s.cursor.inherited(s.cluster) && isLive(&s.Feed, s.now)
}

// isLive reports whether a feeder works on a feed.
func isLive(f *protocol.Feed, now int64) bool {
	var c cursor
	return json.Unmarshal([]byte(f.Cursor), &c) == nil && !c.Released && !feedstate.Overdue(f, now)
}

// awaitTurn reads the records of the feeds until no other feeder holds one.
func (g *Group) awaitTurn(ctx context.Context) error {
	for at, waits := 0, false; at < len(g.feeders); {
		f := g.feeders[at]
		stored, err := f.load(ctx)
		if err != nil {
			return err
		}
		if at++; !stored.heldByOther(f) {
			continue
		}
		if !waits {
			g.log.Info("standing by: another feeder is running")
			g.stepDown()
		}
		at, waits, g.stoodBy = 0, true, true
		if err := pause.For(ctx, min(f.o.Heartbeat, time.Second)); err != nil {
			return err
		}
	}
	return nil
}

// evictPredecessor ends the replication of the feeder whose feeds a standby has claimed. If that
// feeder hangs or its host is gone, the source would keep the slot busy until wal_sender_timeout.
func (r *replicator) evictPredecessor(ctx context.Context) {
	if !r.stoodBy || !r.ownsPublication {
		return
	}
	_, err := r.control.query(ctx, "SELECT pg_terminate_backend(pid) FROM pg_replication_slots JOIN pg_stat_activity ON pid = active_pid "+
		"WHERE slot_name = $1 AND usename = session_user", r.slot)
	if r.stoodBy = err != nil; err != nil {
		r.log.Warn("cannot disconnect the previous feeder; the slot may stay busy until wal_sender_timeout", "error", err)
	}
}

// stepDown forgets what the feeders knew as owners.
func (g *Group) stepDown() {
	for _, f := range g.feeders {
		f.session, f.bad = 0, badRows{}
		f.status.behindSince.Store(nil)
		f.status.resume()
	}
}

// release lets a standby take over at once.
func (g *Group) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, f := range g.feeders {
		if !f.o.configured() || f.session == 0 {
			continue
		}
		err := f.update(ctx, func(stored *storedFeed) error { // a canceled write may still be applied
			if stored.cursor.Owner != f.owner {
				return nil
			}
			stored.cursor.Released = true
			return (&session{Feeder: f, table: stored.Table, expected: stored.Cursor}).move(ctx, &protocol.FeedWrite{}, stored.cursor)
		})
		if err != nil && !errors.Is(err, errFenced) {
			f.o.Log.Warn("a standby takes over only after three heartbeats", "error", err)
		}
	}
}
