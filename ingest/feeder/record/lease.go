package record

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A feeder of a configuration file never displaces a live one. The heartbeats in a feed's record
// are its owner's lease, and the cursor decides between two standbys that claim it at once.

// HeldByOther reports whether this feeder must leave the stored feed to another feeder.
func (r *Record) HeldByOther(s *Stored) bool {
	return r.Policy.Leases && s.State.Owner != r.owner && !s.State.Inherited(s.Cluster) && IsLive(&s.Feed, s.Now)
}

// IsLive reports whether a feeder works on a feed.
func IsLive(f *protocol.Feed, now int64) bool {
	var c Cursor
	return json.Unmarshal([]byte(f.Cursor), &c) == nil && !c.Released && !feedstate.Overdue(f, now)
}

// Claim takes over the feed. A feeder claims only after it has checked its source, so that a
// misconfigured feeder does not displace a working one.
func (r *Record) Claim(ctx context.Context, table string) (w *Writer, err error) {
	d := r.o.Definition
	err = r.update(ctx, func(stored *Stored) error { // the previous feeder may still be writing
		if r.HeldByOther(stored) {
			return fault.ErrTakenOver
		}
		if err := stored.admits(table, d.Slot); err != nil {
			return err
		}
		if old := stored.Slot(); old != "" && old != d.Slot {
			r.o.Log.Warn("the feed comes from a backup, and leaves its slot behind", "reason", ForeignSlot(old))
		}
		r.inheritLag(stored)
		w = r.writer(table, stored.Cursor)
		next := stored.State
		next.Owner, next.Cluster, next.Released = r.owner, stored.Cluster, false
		next.Session = max(next.Session, r.session) + 1
		if next.HidingWaits {
			next.Position, next.Setup, next.HidingWaits = "", "", false
			next.Skipped--
		}
		next.QuoteTime, next.QuoteHours = r.QuoteTime, r.QuoteHours
		next.Archive = r.Archive
		err := w.move(ctx, &protocol.FeedWrite{Source: d.String()}, next)
		if err == nil {
			r.session = next.Session
		}
		return err
	})
	return w, err
}

// inheritLag continues the lag that another feeder has stored. A new feeder is no proof that the
// table is current.
func (r *Record) inheritLag(s *Stored) {
	if s.Name == "" || r.Claimed() && s.State.Owner == r.owner {
		return
	}
	r.Status.SetBehind(new(time.Now().Add(-s.lag())))
}

// lag returns the stored lag plus its age.
func (s *Stored) lag() time.Duration {
	return time.Duration(max(0, s.Now-s.Heartbeat))*time.Second + time.Duration(s.LagMillis)*time.Millisecond
}

// Session returns the number of this feeder's last claim; 0 = none.
func (r *Record) Session() int64 { return r.session }

// Claimed reports whether this feeder has claimed the feed since it started or stepped down.
func (r *Record) Claimed() bool { return r.session > 0 }

// CheckClaim returns why Claim would fail.
func (r *Record) CheckClaim(ctx context.Context, table string) error {
	stored, err := r.Load(ctx)
	if err != nil {
		return err
	}
	if err := stored.admits(table, r.o.Definition.Slot); err != nil {
		return err
	}
	// No feed has this cursor, so the cluster rejects the write after it has checked the user.
	err = r.writer(table, r.owner).submit(ctx, &protocol.FeedWrite{}, r.owner)
	if errors.Is(err, protocol.ErrCursorMismatch) {
		return nil
	}
	return err
}

// StepDown forgets the claim, after another feeder has taken over.
func (r *Record) StepDown() {
	r.session = 0
	r.Status.SetBehind(nil)
	r.Status.SetSourceLag(0)
	r.Status.SetSourceStop(nil)
	r.Status.Resume()
}

// Release lets a standby take over at once.
func (r *Record) Release(ctx context.Context) {
	if !r.Policy.Leases || !r.Claimed() {
		return
	}
	err := r.update(ctx, func(stored *Stored) error { // a canceled write may still be applied
		if stored.State.Owner != r.owner {
			return nil
		}
		stored.State.Released = true
		return r.writer(stored.Table, stored.Cursor).move(ctx, &protocol.FeedWrite{}, stored.State)
	})
	if err != nil && !errors.Is(err, fault.ErrFenced) {
		r.o.Log.Warn("a standby takes over only after three heartbeats", "error", err)
	}
}

// StoreFailure stores an error in the feed's status, if the feed exists and the cluster answers.
func (r *Record) StoreFailure(ctx context.Context, failure error) {
	r.Status.fail(failure)
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	err := r.update(ctx, func(stored *Stored) error {
		// The write is also a heartbeat, for which a standby would wait.
		if stored.Name == "" || r.Policy.Leases && stored.State.Owner != r.owner && !stored.State.Released {
			return nil
		}
		r.inheritLag(stored)
		w := &protocol.FeedWrite{Status: r.report()}
		if r.session == 0 {
			w.Status.SlotBytes = stored.SlotBytes // this feeder has not measured it
		}
		return r.writer(stored.Table, stored.Cursor).submit(ctx, w, stored.Cursor)
	})
	if err != nil {
		r.o.Log.Warn("the error is not stored in the feed's status", "error", err)
	}
}
