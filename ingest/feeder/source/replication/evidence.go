package replication

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// A quiet stream proves nothing: its sender may hang, or wait for a standby and send keepalives. So
// the control connection reads how far the log is flushed. The feeds are current as of such a
// reading once the stream is applied up to its position.

const (
	readingsPerHeartbeat = 5
	proveInterval        = 250 * time.Millisecond // between comparisons of the stream with the readings
	proofAllowance       = time.Second            // for the stream to reach a reading without any lag
	maxReadings          = 1024                   // that wait for the stream
	hungAfter            = 10 * time.Second       // of requests that an idle sender leaves without a reply
)

// The wait events of a sender that has no work, in lower case.
const (
	waitsForLog    = "walsenderwaitforwal"
	waitsForSocket = "walsenderwritedata"
)

// reading is the state of the source's log at one moment.
type reading struct {
	at      time.Time // by the feeder's clock, before the query
	clock   time.Time // by the source's clock
	flushed pglogrepl.LSN
	pageEnd bool   // flushed is the end of a page, which may be within a record
	sender  string // its wait event; read only while the stream is behind
	settled bool   // the previous reading had the same position
}

// progress is how far a stream is applied. Its times are by the source's clock.
type progress struct {
	position  pglogrepl.LSN
	commit    time.Time // all earlier transactions are applied
	keepalive time.Time // of the last keepalive between transactions
}

// reachedBy reports whether the stream has every commit up to the reading.
//
// PostgreSQL flushes the full pages of an open transaction, so the position may stay within a
// record, which no stream can reach. The sender has then sent all complete records if it waits for
// more log, and they have arrived if a later keepalive has.
func (r *reading) reachedBy(p *progress) bool {
	return p.position >= r.flushed || r.pageEnd && r.settled && r.sender == waitsForLog && p.keepalive.After(r.clock)
}

// readings are those that the stream has not reached yet. It is safe for concurrent use.
type readings struct {
	mutex   sync.Mutex
	pending []reading // oldest first
	last    reading   // reached or not
	since   time.Time // The stream has reached the reading of this time, or that was the first.
}

func (r *readings) add(next reading) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.since.IsZero() {
		r.since = next.at
	}
	next.settled = next.flushed == r.last.flushed
	if n := len(r.pending); n == maxReadings || n > 0 && next.settled {
		r.pending = r.pending[:n-1]
	}
	r.pending = append(r.pending, next)
	r.last = next
}

// newest returns the last reading, and whether the stream has yet to reach it.
func (r *readings) newest() (_ reading, pending bool) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.last, len(r.pending) > 0
}

// reach removes the readings that the stream has reached. It returns a time as of which the stream
// is current; zero = none is known.
func (r *readings) reach(p *progress) time.Time {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for i, one := range slices.Backward(r.pending) {
		if one.reachedBy(p) {
			r.pending, r.since = slices.Delete(r.pending, 0, i+1), one.at
			return one.at
		}
	}
	if len(r.pending) == 0 || p.commit.IsZero() || p.commit.After(r.pending[0].clock) {
		return time.Time{}
	}
	// A backlog is older than all readings. Its age does not depend on the offset of the clocks.
	return r.pending[0].at.Add(p.commit.Sub(r.pending[0].clock))
}

const flushQuery = `
SELECT n, (extract(epoch FROM clock_timestamp()) * 1000000)::bigint, (n - '0/0') % current_setting('wal_block_size')::int = 0
FROM pg_current_wal_flush_lsn() n`

const senderQuery = `SELECT lower(wait_event) FROM pg_replication_slots JOIN pg_stat_activity ON pid = active_pid WHERE slot_name = $1`

// readLog takes a reading, without the state of the sender.
func (c *control) readLog(ctx context.Context) (reading, error) {
	began := time.Now()
	rows, err := c.query(ctx, flushQuery)
	if err != nil {
		return reading{}, fmt.Errorf("read the position of the source's log: %w", err)
	}
	flushed, badPosition := pglogrepl.ParseLSN(rows[0][0])
	micros, badClock := strconv.ParseInt(rows[0][1], 10, 64)
	return reading{at: began, clock: time.UnixMicro(micros), flushed: flushed, pageEnd: rows[0][2] == "t"}, errors.Join(badPosition, badClock)
}

// readSender returns the wait event of a slot's sender; "" if it works, or the user may not see it.
func (c *control) readSender(ctx context.Context, slot string) (string, error) {
	rows, err := c.query(ctx, senderQuery, slot)
	switch {
	case len(rows) > 0:
		return rows[0][0], nil
	case hasState(err, insufficientPrivilege):
		return "", nil
	}
	return "", err
}

// evidence is what a stream knows about being current. Only readings is shared with collect.
type evidence struct {
	readings readings
	progress
	due        time.Time // of the next comparison
	unanswered int       // requests for a keepalive since bytes last arrived
}

func readingInterval(heartbeat time.Duration) time.Duration {
	return max(heartbeat/readingsPerHeartbeat, 2*proveInterval)
}

// collect takes readings until an error.
func (e *evidence) collect(ctx context.Context, c *control, slot string, heartbeat time.Duration) error {
	for {
		next, err := c.readLog(ctx)
		if _, behind := e.readings.newest(); err == nil && (behind || next.pageEnd) {
			next.sender, err = c.readSender(ctx, slot)
		}
		if err != nil {
			return err
		}
		e.readings.add(next)
		if err := pause.For(ctx, readingInterval(heartbeat)); err != nil {
			return err
		}
	}
}

// needsKeepalive reports whether to ask the sender for its position. A sender that decodes a large
// transaction may be silent, but an idle sender replies at once unless it or its connection hangs.
func (e *evidence) needsKeepalive() (bool, error) {
	last, behind := e.readings.newest()
	if !behind {
		return false, nil
	}
	e.unanswered++
	idle := (last.sender == waitsForLog || last.sender == waitsForSocket) && time.Since(last.at) < hungAfter/2
	if idle && e.unanswered > int(hungAfter/proveInterval) {
		return false, fmt.Errorf("%w: its log has grown, but the replication connection has been silent for %s", fault.ErrUnreachable, hungAfter)
	}
	return true, nil
}

// isBehind reports whether the stream has a lag. It needs no lock, so it does not wait for a write.
func (s *stream) isBehind() bool {
	r := &s.evidence.readings
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return len(r.pending) > 0 && time.Since(r.since) > readingInterval(s.lead.Heartbeat)+proofAllowance
}

// prove tells the feeds as of when they are current.
func (s *stream) prove(ctx context.Context) error {
	if !s.flushAt.IsZero() {
		if err := s.report(ctx, false, false); err != nil {
			return err
		}
	}
	e := &s.evidence
	e.position = s.received
	if asOf := e.readings.reach(&e.progress); !asOf.IsZero() {
		for _, f := range s.attached {
			f.feed.Record.Status.Confirm(asOf, readingInterval(s.lead.Heartbeat)+proofAllowance)
			if err := f.session.ReportRecovery(ctx); err != nil {
				return err
			}
		}
	}
	e.due = time.Now().Add(proveInterval)
	if needed, err := e.needsKeepalive(); !needed {
		return err
	}
	return s.acknowledge(ctx, true)
}
