package pipeline

import (
	"context"
	"errors"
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
// recent rows of each polled leader. If these have changed, it requests a poll and waits for it.

// LeaderPatience is the longest time for which a leader delays a write.
const LeaderPatience = 10 * time.Second

// The recent rows of a leader are those from recentDays before today, for a year.
const recentDays = 7

// Polls lets other feeds request the polls of a feed, and see them end. It is safe for concurrent
// use.
type Polls struct {
	requests chan struct{}
	last     atomic.Pointer[completedPoll]
}

type completedPoll struct {
	began      time.Time
	dateColumn string // It is "" unless SQL can compare the dates.
}

// Requested receives when another feed waits for a poll.
func (p *Polls) Requested() <-chan struct{} { return p.requests }

// Complete notes that the cluster has all rows that the source had at a time.
func (p *Polls) Complete(began time.Time, plan *Plan) {
	p.last.Store(&completedPoll{began, plan.typedDateColumn()})
}

func (p *Polls) beganSince(since time.Time) bool {
	last := p.last.Load()
	return last != nil && !last.began.Before(since)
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

// leader is what a feed knows of a polled feed that it comes after.
type leader struct {
	feed *Feed

	mutex   sync.Mutex
	digest  string    // The leader has polled since its recent rows had this digest.
	changes int64     // The leader had written this many changes after that poll.
	overdue time.Time // The leader has missed a poll that was requested at this time.
}

// linkLeaders finds the polled feeds that each feed comes after.
func linkLeaders(feeds []*Feed) {
	for _, f := range feeds {
		f.leaders = nil
		for _, other := range feeds {
			if other.Poll > 0 && slices.Contains(f.After, other.Name) {
				f.leaders = append(f.leaders, &leader{feed: other})
			}
		}
	}
}

// HasPolledLeaders reports whether AwaitLeaders may have to wait.
func (f *Feed) HasPolledLeaders() bool { return len(f.leaders) > 0 }

// AwaitLeaders returns once the cluster has the recent rows that the feed's polled leaders have at
// the source now. It does not wait for a leader that fails or is overdue, since queries report such
// a feed as delayed. The caller must not be within Keys.Use.
func (f *Feed) AwaitLeaders(ctx context.Context, digest RowDigester) error {
	for _, l := range f.leaders {
		limited, cancel := context.WithTimeout(ctx, LeaderPatience)
		late := l.await(limited, digest)
		cancel()
		if err := ctx.Err(); err != nil {
			return err
		}
		if late {
			f.Log.Warn("not waiting for a feed until its next poll has ended", "after", l.feed.Name, "waited", LeaderPatience)
		}
	}
	return nil
}

// await reports whether the context has ended before a poll that was necessary.
func (l *leader) await(ctx context.Context, digestOf RowDigester) (late bool) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	polls, status := &l.feed.Polls, &l.feed.Record.Status
	if status.Failing() || !l.overdue.IsZero() && !polls.beganSince(l.overdue) {
		return false
	}
	digest := l.recentDigest(ctx, digestOf)
	if digest != "" && digest == l.digest && l.written() == l.changes {
		return false
	}
	l.digest = ""
	requested := time.Now()
	select {
	case polls.requests <- struct{}{}:
	default:
	}
	for !polls.beganSince(requested) {
		if status.Failing() {
			return false
		}
		if pause.For(ctx, 2*time.Millisecond) != nil {
			l.overdue = requested
			return true
		}
	}
	l.digest, l.changes = digest, l.written()
	return false
}

// recentDigest returns the digest of the leader's recent rows, or "" if a poll is needed. That poll
// also reports the error of a query that fails.
func (l *leader) recentDigest(ctx context.Context, digestOf RowDigester) string {
	last := l.feed.Polls.last.Load()
	if last == nil {
		return ""
	}
	from := protocol.DayStart(time.Now().Unix()) - recentDays*protocol.SecondsPerDay
	digest, err := digestOf(ctx, l.feed, source.Filter{DateColumn: last.dateColumn, From: from, To: from + 366*protocol.SecondsPerDay})
	if err != nil {
		return ""
	}
	return digest
}

func (l *leader) written() int64 {
	puts, removals := l.feed.Record.Status.ReportChanges()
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
