// Package replicalag measures how far the source of a feed is behind its own primary, if it is a
// read replica or a logical subscriber.
package replicalag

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

// A feed of a replica proves only that the table equals the replica. The age of the replica's last
// transaction is no measure of its lag, since the primary may be idle. So the lag is the time for
// which the replica has been seen to lack a position of the log, or the time since its last contact
// with a primary that it has lost. A replica that cannot be measured is always late.

const (
	maxAwaited = 1024
	// unknownPosition stands for the primary's log while the replica does not receive it.
	unknownPosition = math.MaxUint64
	// lateHeartbeats is the lag, in heartbeats, just before which a feed is not lagging yet.
	lateHeartbeats = 3
	// lateLag is added to those heartbeats for a lag that every node counts as lagging.
	lateLag = 10 * time.Second
	// recheckInterval is the time between two looks at a replicated source that is no subscriber.
	recheckInterval = time.Minute
	// recheckTimeout limits such a look, which delays the checks of the table's columns.
	recheckTimeout = 10 * time.Second
)

// awaited is a position that a replica has not applied, although it existed at some time.
type awaited struct {
	position uint64
	since    time.Time
}

// Meter measures the lag of a feed's source. It is not safe for concurrent use.
type Meter struct {
	feed    *pipeline.Feed
	last    *source.Replica // nil = the source is no replica
	readAt  time.Time       // The last reading ended at this time.
	lag     time.Duration   // at that reading
	awaited []awaited       // oldest first
	counted time.Duration   // the largest lag since the start of the last poll

	observes bool // It is a result of NewObserver.

	contacts contacts
	lost     *contact  // at the last reading; nil = no link was lost
	stopped  bool      // the replica did not follow its primary at that reading
	since    time.Time // from when it was late at that reading

	unproven      string    // why the replica cannot be measured; "" = it can, or it is trusted
	unprovenSince time.Time // from when it counts as late for that reason
}

// New returns the meter of a feed. It sends no query.
func New(f *pipeline.Feed) *Meter { return &Meter{feed: f} }

// NewObserver returns a second meter for a feed, whose Measure leaves the feed's lag as it is.
func NewObserver(f *pipeline.Feed) *Meter { return &Meter{feed: f, observes: true} }

// Lag returns the lag at the last reading.
func (m *Meter) Lag() time.Duration { return m.lag }

// IsReplica reports whether the source was a replica or a subscriber at the last reading.
func (m *Meter) IsReplica() bool { return m.last != nil }

// Check warns if the feed's table would be delayed because its source cannot be measured.
func Check(ctx context.Context, f *pipeline.Feed) error {
	state, err := read(ctx, f)
	if reason := whyUnproven(f, state); reason != "" {
		f.Warn.Once(reason)
	}
	return err
}

// read returns the state of the source, as far as it concerns the rows of a feed.
func read(ctx context.Context, f *pipeline.Feed) (*source.Replica, error) {
	relations := []source.Relation{f.Relation()}
	if f.Quotes.From != "" {
		relations = append(relations, source.Relation{Table: f.Quotes.From, Query: f.Quotes.Query})
	}
	state, err := f.Origin.Replica(ctx, relations...)
	if err != nil {
		return nil, fmt.Errorf("read the lag of the source: %w", err)
	}
	return state, nil
}

// whyUnproven says why no reading of a source can prove that it is current, and names the remedies.
// It returns "" if a reading can, or if the user needs no proof.
func whyUnproven(f *pipeline.Feed, state *source.Replica) string {
	if state == nil || state.Unseen == "" || f.TrustReplica {
		return ""
	}
	trust := "-trust-replica"
	if f.Source != "" {
		trust = f.Policy.Option("trust-replica", "true")
	}
	reason := state.Unseen + ", so the table is delayed; accept that risk with " + trust
	switch {
	case state.Remedy != "" && state.Grant != "":
		reason += ", or " + state.Remedy + "; to see at least when it stops, on the primary, run: " + state.Grant
	case state.Remedy != "":
		reason += ", or " + state.Remedy
	case state.Grant != "":
		reason += ", or on the primary, run: " + state.Grant
	}
	return reason
}

// Measure takes a reading, at most twice per heartbeat. It never lowers the feed's lag.
func (m *Meter) Measure(ctx context.Context) error {
	if time.Since(m.readAt) < m.feed.Heartbeat/2 {
		return nil
	}
	began := time.Now()
	state, err := read(ctx, m.feed)
	if err != nil {
		return err
	}
	m.setLag(state, began, m.note(state, began))
	m.last, m.readAt = state, time.Now()
	return nil
}

// setLag stores the lag of a reading that began at some time. It raises that lag if the state of
// the source cannot prove it.
func (m *Meter) setLag(state *source.Replica, began time.Time, lag time.Duration) {
	if m.unproven = whyUnproven(m.feed, state); m.unproven == "" {
		m.unprovenSince = time.Time{}
	} else {
		if m.unprovenSince.IsZero() {
			m.unprovenSince = began.Add(-max(m.feed.Record.Status.Lag(), lateHeartbeats*m.feed.Heartbeat+lateLag))
		}
		lag = max(lag, time.Since(m.unprovenSince))
	}
	m.lag, m.since = lag.Truncate(time.Second), time.Now().Add(-lag)
	if m.keepsFallingBehind() && !m.observes { // The poll that follows must not pass for current.
		m.noteStop()
	}
}

// Recheck is Measure for a replicated feed, whose stream must continue if a reading fails. A known
// subscriber is then late from its last reading. A source without any reading may be a subscriber
// that has stopped, so it is late until a reading succeeds.
func (m *Meter) Recheck(ctx context.Context) {
	if m.last == nil && time.Since(m.readAt) < recheckInterval {
		return
	}
	limited, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	if err := m.Measure(limited); err != nil && ctx.Err() == nil {
		m.feed.Log.Warn("cannot tell yet whether the source is a subscriber that has stopped", "error", err)
		m.stopped = m.last != nil
		if m.readAt.IsZero() {
			unread := &source.Replica{Unknown: true, Unseen: "the feed cannot tell yet whether the source is a subscriber that has stopped"}
			m.setLag(unread, time.Now(), 0)
		}
	}
}

// keepsFallingBehind reports whether the lag grows until the next reading.
func (m *Meter) keepsFallingBehind() bool { return m.stopped || m.unproven != "" }

// note adds a reading that began at some time, and returns the lag.
func (m *Meter) note(state *source.Replica, began time.Time) time.Duration {
	if state == nil {
		m.awaited, m.contacts, m.lost, m.stopped = nil, contacts{}, nil, false
		return 0
	}
	inherited := m.feed.Record.Status.Lag()
	m.lost = m.contacts.note(state.Links, began, m.feed.Record.Known().Outage, inherited)
	m.stopped = state.Stopped || m.lost != nil
	next := awaited{state.Known, time.Now()}
	if m.stopped {
		next.position = unknownPosition
	}
	switch {
	case m.readAt.IsZero(): // a new session must not lower the lag
		next.since = next.since.Add(-max(state.Age, inherited))
	case m.stopped && m.last != nil: // it may have stopped right after the last reading
		next.since = m.since
	}
	if m.lost != nil && m.lost.earliest.Before(next.since) {
		next.since = m.lost.earliest
	}
	n := len(m.awaited)
	switch {
	case n > 0 && m.awaited[n-1].position == unknownPosition:
		m.awaited[n-1].position = next.position
	case n == 0 || n < maxAwaited && next.position > m.awaited[n-1].position:
		m.awaited = append(m.awaited, next)
	}
	m.awaited = slices.DeleteFunc(m.awaited, func(a awaited) bool { return a.position <= state.Applied })
	if len(m.awaited) == 0 {
		return state.Lag
	}
	if m.stopped && next.since.Before(m.awaited[0].since) {
		m.awaited[0].since = next.since
	}
	lag := time.Since(m.awaited[0].since)
	if state.Age > 0 {
		lag = min(lag, state.Age)
	}
	return max(lag, state.Lag)
}

// Count makes a lag part of the feed's lag, and explains it if it is great.
func (m *Meter) Count(ctx context.Context, s *pipeline.Session, lag time.Duration) error {
	m.counted = lag
	m.feed.Record.Status.SetSourceLag(lag)
	m.noteStop()
	var reason string
	switch {
	case lag <= lateHeartbeats*m.feed.Heartbeat:
	case m.unproven != "":
		reason = m.unproven
	case m.stopped:
		reason = "the source is a replica that does not follow its primary; start its replication, or feed from the primary"
	default:
		reason = "the source is a replica that is behind its primary; check its replication, or feed from the primary"
	}
	next, isNews := s.Cursor, reason != s.SourceDelay
	if reason == "" || m.lost == nil {
		next.Outage = record.Outage{}
	} else if next.Outage.Since == 0 {
		next.Outage = m.lost.outage()
	}
	s.SourceDelay = reason
	switch {
	case isNews && reason == "":
		m.feed.Log.Info("the source has caught up with its primary")
	case isNews:
		m.feed.Log.Warn(reason, "lag", lag)
	}
	if next.Outage == s.Cursor.Outage && (!isNews || reason == "") {
		return nil
	}
	return s.Advance(ctx, &protocol.FeedWrite{}, next)
}

// noteStop lets the feed's lag grow between two readings while the replica is stopped.
func (m *Meter) noteStop() {
	if m.keepsFallingBehind() {
		m.feed.Record.Status.SetSourceStop(new(m.since.Add(-time.Second))) // nodes round a lag down to seconds
	} else {
		m.feed.Record.Status.SetSourceStop(nil)
	}
}

// Watch follows a replica between two polls. Only a poll lowers the feed's lag, so it reports
// whether the replica has recovered from a delay that readers may see.
func (m *Meter) Watch(ctx context.Context, s *pipeline.Session) (recovered bool, err error) {
	if m.last == nil && m.counted == 0 {
		return false, nil
	}
	if err := m.Measure(ctx); err != nil {
		return false, err
	}
	if m.lag > m.counted {
		return false, m.Count(ctx, s, m.lag)
	}
	m.noteStop()
	return s.SourceDelay != "" && m.lag <= m.feed.Heartbeat, nil
}
