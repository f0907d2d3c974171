package pipeline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A price must not reach the cluster before the split that explains it. So the feed of prices names
// the feeds of splits as its leaders. Between reading changes and writing them, it looks at the
// recent rows of each polled leader. If these have changed, it requests a poll and waits for it. A
// replicated leader is written first by the stream that both feeds follow. If a leader fails or
// falls behind, the feed of prices fails too, and starts again once the leader runs.

// LeaderPatience is how long a write waits for a leader before its feed fails.
const LeaderPatience = 10 * time.Second

// ErrLeader means that a feed must not write, because one of its leaders may lack changes.
var ErrLeader = errors.New("nothing is written before the changes of the feed")

// The recent rows of a leader are those from recentDays before today, for a year.
const recentDays = 7

// Polls lets other feeds request the polls of a feed, and see them end. It is safe for concurrent
// use.
type Polls struct {
	wake       chan struct{}
	dateColumn atomic.Pointer[string] // It is nil before the first poll, and "" unless SQL can compare the dates.

	mutex sync.Mutex
	open  []*pollRequest
}

// pollRequest is served by the first complete poll that begins after it, even if nobody waits for
// it any more. So a leader whose polls are always slow does not stop its followers for good.
type pollRequest struct {
	made    time.Time
	digest  string                // The leader's recent rows had this digest before the request.
	missed  atomic.Bool           // A follower has waited in vain.
	changes atomic.Pointer[int64] // The leader had written this many changes after the poll. It is nil until then.
}

// Requested receives when another feed waits for a poll.
func (p *Polls) Requested() <-chan struct{} { return p.wake }

// CompletePoll notes that the cluster has all rows that the source had at a time.
func (f *Feed) CompletePoll(began time.Time, plan *Plan) {
	p := &f.Polls
	p.dateColumn.Store(new(plan.typedDateColumn()))
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.open = slices.DeleteFunc(p.open, func(r *pollRequest) bool {
		if began.Before(r.made) {
			return false
		}
		r.changes.Store(new(f.writtenChanges()))
		return true
	})
}

func (p *Polls) request(digest string) *pollRequest {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	r := &pollRequest{made: time.Now(), digest: digest}
	p.open = append(p.open, r)
	select {
	case p.wake <- struct{}{}:
	default:
	}
	return r
}

func (p *Polls) isOverdue() bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return slices.ContainsFunc(p.open, func(r *pollRequest) bool { return r.missed.Load() })
}

// typedDateColumn returns the column of report dates if it has a date type, and otherwise "".
func (p *Plan) typedDateColumn() string {
	if at := p.DateField(); at >= 0 && (p.Fields[at].Kind == sqldb.Local || p.Fields[at].Kind == sqldb.Instant) {
		return p.Fields[at].Name
	}
	return ""
}

// RowDigester returns a text that changes with the rows of a feed's source that pass a filter.
type RowDigester func(context.Context, *Feed, source.Filter) (string, error)

// leader is what a feed knows of a feed that it comes after.
type leader struct {
	feed *Feed

	mutex    sync.Mutex
	requests [2]*pollRequest // These are the last two, because a copy and a stream compute different digests.
}

// linkLeaders finds the feeds that each feed comes after.
func linkLeaders(feeds []*Feed) {
	for _, f := range feeds {
		f.leaders = nil
		for _, other := range feeds {
			if f.ComesAfter(other) {
				f.leaders = append(f.leaders, &leader{feed: other})
			}
		}
	}
}

// ComesAfter reports whether another feed is a leader of this one.
func (f *Feed) ComesAfter(other *Feed) bool { return slices.Contains(f.After, other.Name) }

// HasPolledLeaders reports whether AwaitLeaders has to query the source.
func (f *Feed) HasPolledLeaders() bool {
	return slices.ContainsFunc(f.leaders, func(l *leader) bool { return l.feed.Poll > 0 })
}

// HasReplicatedLeaders reports whether a leader follows a stream.
func (f *Feed) HasReplicatedLeaders() bool {
	return slices.ContainsFunc(f.leaders, func(l *leader) bool { return l.feed.Poll == 0 })
}

// CheckLeaders returns an ErrLeader if a leader is known to fail or to be behind. It does not wait.
func (f *Feed) CheckLeaders() error {
	for _, l := range f.leaders {
		if err := l.check(); err != nil {
			return err
		}
		if l.isOffStream() {
			return l.errorOf("is being copied")
		}
	}
	return nil
}

// AwaitLeaders returns once the cluster has the recent rows that the feed's polled leaders have at
// the source now, and its replicated leaders follow their stream. It returns an ErrLeader if a
// leader fails, or takes longer than LeaderPatience. The caller must not be within Keys.Use.
func (f *Feed) AwaitLeaders(ctx context.Context, digest RowDigester) error {
	for _, l := range f.leaders {
		if err := l.await(ctx, digest); err != nil {
			return err
		}
	}
	return nil
}

// AwaitReplicatedLeaders is what AwaitLeaders lacks for rows that were read beside the stream. It
// returns once the feed's replicated leaders have all changes up to a time.
func (f *Feed) AwaitReplicatedLeaders(ctx context.Context, asOf time.Time) error {
	for _, l := range f.leaders {
		for l.feed.Poll == 0 && !l.feed.Record.Status.IsConfirmed(asOf) {
			if time.Since(asOf) > LeaderPatience {
				return l.errorOf("is behind")
			}
			if err := pause.For(ctx, 10*time.Millisecond); err != nil {
				return err
			}
		}
	}
	return nil
}

// errorOf omits the leader's own error, which may quote rows that the follower's readers must not
// see.
func (l *leader) errorOf(state string) error {
	return fmt.Errorf("%w %s, which %s; this feed continues by itself once that feed runs", ErrLeader, l.feed.Name, state)
}

// check returns why it is useless to wait for the leader.
func (l *leader) check() error {
	switch {
	case l.feed.Record.Status.Failing():
		return l.errorOf("is failing")
	case l.feed.Polls.isOverdue():
		return l.errorOf("has not completed a poll within " + LeaderPatience.String())
	}
	return nil
}

func (l *leader) isOffStream() bool { return l.feed.Poll == 0 && !l.feed.Health.isStreaming.Load() }

func (l *leader) await(ctx context.Context, digestOf RowDigester) error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if err := l.check(); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, LeaderPatience)
	defer cancel()
	var request *pollRequest
	if l.feed.Poll > 0 {
		request = l.requestPoll(l.recentDigest(limited, digestOf))
	}
	for l.isOffStream() || request != nil && request.changes.Load() == nil {
		late := pause.For(limited, 2*time.Millisecond) != nil
		if err := ctx.Err(); err != nil {
			return err
		}
		if late && request != nil {
			request.missed.Store(true)
		}
		if err := l.check(); err != nil {
			return err
		}
		if late && l.isOffStream() {
			return l.errorOf("is being copied")
		}
	}
	return nil
}

// requestPoll returns nil if the cluster is known to have the recent rows that have a digest.
func (l *leader) requestPoll(digest string) *pollRequest {
	for _, r := range l.requests {
		if r == nil || digest == "" || r.digest != digest {
			continue
		}
		if changes := r.changes.Load(); changes != nil && *changes == l.feed.writtenChanges() {
			return nil
		}
	}
	l.requests = [2]*pollRequest{l.feed.Polls.request(digest), l.requests[0]}
	return l.requests[0]
}

// recentDigest returns the digest of the leader's recent rows, or "" if a poll is needed. That poll
// also reports the error of a query that fails.
func (l *leader) recentDigest(ctx context.Context, digestOf RowDigester) string {
	column := l.feed.Polls.dateColumn.Load()
	if column == nil {
		return ""
	}
	from := protocol.DayStart(time.Now().Unix()) - recentDays*protocol.SecondsPerDay
	digest, err := digestOf(ctx, l.feed, source.Filter{DateColumn: *column, From: from, To: from + 366*protocol.SecondsPerDay})
	if err != nil {
		return ""
	}
	return digest
}

func (f *Feed) writtenChanges() int64 {
	puts, removals := f.Record.Status.ReportChanges()
	return puts + removals
}

// DigestByReading is a RowDigester for any source.
func DigestByReading(ctx context.Context, f *Feed, filter source.Filter) (string, error) {
	rows, err := f.startQuery(ctx, source.Query{Filter: &filter})
	if err != nil {
		return "", err
	}
	var row dataset.Row
	var sum uint64
	for err = rows.NextRow(&row); err == nil; err = rows.NextRow(&row) {
		sum += f.Hash.Row(&row)
	}
	if err == io.EOF {
		err = nil
	}
	return strconv.FormatUint(sum, 10), errors.Join(err, rows.Close())
}
