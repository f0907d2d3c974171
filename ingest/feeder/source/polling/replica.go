package polling

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A poll of a read replica proves only that the table equals the replica. The age of the replica's
// last transaction is no measure of its lag, since the primary may be idle. So the lag is the time
// for which the replica has been seen to lack a position of the log, or the time since its last
// contact with a primary that it has lost.

const (
	maxAwaited = 1024
	// unknownPosition stands for the primary's log while the replica does not receive it.
	unknownPosition = math.MaxUint64
	// lateHeartbeats is the lag, in heartbeats, just before which a feed is not lagging yet.
	lateHeartbeats = 3
)

// awaited is a position that a replica has not applied, although it existed at some time.
type awaited struct {
	position uint64
	since    time.Time
}

// replicaLag measures the lag of a feed's source.
type replicaLag struct {
	feed    *pipeline.Feed
	last    *source.Replica // nil = the source is no replica
	readAt  time.Time       // of last
	lag     time.Duration   // at that reading
	awaited []awaited       // oldest first
	counted time.Duration   // the largest lag since the start of the last poll

	contacts contacts
	lost     *contact  // at the last reading; nil = no link was lost
	stopped  bool      // the replica did not follow its primary at that reading
	since    time.Time // from when it was late at that reading
}

// measure updates lag, at most about once per heartbeat.
func (r *replicaLag) measure(ctx context.Context) error {
	if time.Since(r.readAt) < r.feed.Heartbeat/2 {
		return nil
	}
	began := time.Now()
	state, err := r.feed.Origin.Replica(ctx)
	if err != nil {
		return fmt.Errorf("read the lag of the source: %w", err)
	}
	lag := r.note(state, began)
	r.lag, r.since = lag.Truncate(time.Second), time.Now().Add(-lag)
	r.last, r.readAt = state, time.Now()
	return nil
}

// warnOfPrivileges warns of what the user cannot see of a replica.
func warnOfPrivileges(f *pipeline.Feed, state *source.Replica) {
	switch {
	case state == nil || state.Warning == "":
	case state.Grant == "":
		f.Warn.Once(state.Warning)
	default:
		f.Warn.Once(state.Warning + "; on the primary, run: " + state.Grant)
	}
}

// note adds a reading that began at some time, and returns the lag.
func (r *replicaLag) note(state *source.Replica, began time.Time) time.Duration {
	if state == nil {
		r.awaited, r.contacts, r.lost, r.stopped = nil, contacts{}, nil, false
		return 0
	}
	warnOfPrivileges(r.feed, state)
	inherited := r.feed.Record.Status.Lag()
	r.lost = r.contacts.note(state.Links, began, r.feed.Record.Known().Outage, inherited)
	r.stopped = state.Stopped || r.lost != nil
	next := awaited{state.Known, time.Now()}
	if r.stopped {
		next.position = unknownPosition
	}
	switch {
	case r.readAt.IsZero(): // a new session must not lower the lag
		next.since = next.since.Add(-max(state.Age, inherited))
	case r.stopped && r.last != nil: // it may have stopped right after the last reading
		next.since = r.since
	}
	if r.lost != nil && r.lost.earliest.Before(next.since) {
		next.since = r.lost.earliest
	}
	n := len(r.awaited)
	switch {
	case n > 0 && r.awaited[n-1].position == unknownPosition:
		r.awaited[n-1].position = next.position
	case n == 0 || n < maxAwaited && next.position > r.awaited[n-1].position:
		r.awaited = append(r.awaited, next)
	}
	r.awaited = slices.DeleteFunc(r.awaited, func(a awaited) bool { return a.position <= state.Applied })
	if len(r.awaited) == 0 {
		return state.Lag
	}
	if r.stopped && next.since.Before(r.awaited[0].since) {
		r.awaited[0].since = next.since
	}
	lag := time.Since(r.awaited[0].since)
	if state.Age > 0 {
		lag = min(lag, state.Age)
	}
	return max(lag, state.Lag)
}

// count makes a lag part of the feed's lag, and explains it if it is great.
func (r *replicaLag) count(ctx context.Context, s *pipeline.Session, lag time.Duration) error {
	r.counted = lag
	r.feed.Record.Status.SetSourceLag(lag)
	r.noteStop()
	var reason string
	switch {
	case lag <= lateHeartbeats*r.feed.Heartbeat:
	case r.stopped:
		reason = "the source is a replica that does not follow its primary; start its replication, or feed from the primary"
	default:
		reason = "the source is a replica that is behind its primary; check its replication, or feed from the primary"
	}
	next, isNews := s.Cursor, reason != s.SourceDelay
	if reason == "" || r.lost == nil {
		next.Outage = record.Outage{}
	} else if next.Outage.Since == 0 {
		next.Outage = r.lost.outage()
	}
	s.SourceDelay = reason
	switch {
	case isNews && reason == "":
		r.feed.Log.Info("the source has caught up with its primary")
	case isNews:
		r.feed.Log.Warn(reason, "lag", lag)
	}
	if next.Outage == s.Cursor.Outage && (!isNews || reason == "") {
		return nil
	}
	return s.Advance(ctx, &protocol.FeedWrite{}, next)
}

// noteStop lets the feed's lag grow between two readings while the replica is stopped.
func (r *replicaLag) noteStop() {
	if r.stopped {
		r.feed.Record.Status.SetSourceStop(new(r.since.Add(-time.Second))) // nodes round a lag down to seconds
	} else {
		r.feed.Record.Status.SetSourceStop(nil)
	}
}

// watch follows a replica between two polls. Only a poll lowers the feed's lag, so it reports
// whether the replica has recovered from a delay that readers may see.
func (r *replicaLag) watch(ctx context.Context, s *pipeline.Session) (recovered bool, err error) {
	if r.last == nil && r.counted == 0 {
		return false, nil
	}
	if err := r.measure(ctx); err != nil {
		return false, err
	}
	if r.lag > r.counted {
		return false, r.count(ctx, s, r.lag)
	}
	r.noteStop()
	return s.SourceDelay != "" && r.lag <= r.feed.Heartbeat, nil
}
