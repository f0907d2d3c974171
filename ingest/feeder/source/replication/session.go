package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/replicalag"
)

// session is that of a replicated feed. The feed follows the stream, or is being copied while a
// backlog collects its changes, or has failed and ignores them. While it follows, the Session may
// be used only under the stream's mutex; otherwise the session belongs to the feed's goroutine.
type session struct {
	*pipeline.Session
	stream *stream
	first  *mappedTable // for the first attempt; nil = an attempt inspects the table
	why    string       // the reason for the next copy
	// upstream measures a source that is itself a logical subscriber.
	upstream *replicalag.Meter
	polling  sync.Mutex // It keeps the polls of the quotes in the order of their snapshots.

	// The stream's mutex guards the rest.
	table     uint32   // its OID; 0 = unknown
	copied    []uint32 // the OIDs of all tables of the last copy
	claimed   bool
	copying   bool
	joined    *feedStream // the last one
	backlog   *backlog
	begun     bool          // a backlog has the start of the open transaction
	truncated record.Commit // the TRUNCATE that must stop the feed, which was not following
	pinned    pglogrepl.LSN // a position before that
}

const missedChanges = "the feed has failed, and has missed changes"

// continues reports whether the feed starts from its stored position.
func (s *session) continues() bool { return s.first != nil && s.why == "" }

// attempt copies the table if necessary, and follows the stream until an error.
func (s *session) attempt(ctx context.Context) error {
	m, continues := s.first, s.continues()
	s.first = nil
	s.upstream.Recheck(ctx)
	if !continues {
		err := s.copy(ctx, m)
		s.stream.mutex.Lock()
		s.backlog.close()
		s.backlog = nil
		if s.copying && !errors.Is(err, fault.ErrRestart) && ctx.Err() == nil {
			s.copying = false
			s.stream.announce()
		}
		s.stream.mutex.Unlock()
		if err != nil {
			return err
		}
	}
	s.Feed.Health.SetBusy(false)
	err := s.tend(ctx, s.joined, !continues)
	for errors.Is(err, errWidened) {
		err = s.tend(ctx, s.joined, false)
	}
	s.why = missedChanges
	if errors.Is(err, fault.ErrRestart) {
		s.why = strings.TrimPrefix(err.Error(), fault.ErrRestart.Error()+": ")
	}
	return err
}

// tend does the work beside the stream, until a feed has left it. copied says that the feed has
// joined after a copy.
func (s *session) tend(ctx context.Context, f *feedStream, copied bool) error {
	if f.stage != nil {
		s.stream.group.Go(func() error { return s.tendStage(ctx, f, copied) })
		stop := s.pollBeside(ctx, f.stage, s.stream.isBehind)
		defer stop()
	}
	return s.watch(ctx, f)
}

// attach makes a feed that has everything up to the stream's position follow it.
func (s *session) attach(ctx context.Context, f *feedStream) {
	s.joined = f
	// Subjects are written before the rows that refer to them, and leaders before their followers.
	attached := append(slices.Clone(s.stream.attached), f)
	slices.SortFunc(attached, func(a, b *feedStream) int {
		return cmp.Or(min(len(a.feed.After), 1)-min(len(b.feed.After), 1), slices.Index(s.stream.feeds, a.feed)-slices.Index(s.stream.feeds, b.feed))
	})
	s.stream.attached = attached
	s.Feed.Record.Status.Resume()
	s.Feed.Health.SetStreaming(true)
	if xid := f.xid; f.added != nil {
		s.stream.group.Go(func() error { return s.proveAddition(ctx, f, xid) })
	}
}

// watch checks the definition of a feed's table, until the feed has left the stream.
func (s *session) watch(ctx context.Context, f *feedStream) error {
	ticker := time.NewTicker(s.Feed.Heartbeat)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-f.left:
			if errors.Is(f.reason, errInvisible) { // a new session could lose the acknowledgement
				return cmp.Or(s.stream.control.awaitVisible(ctx, f.xid), f.reason)
			}
			return f.reason
		case <-f.altered:
		case <-ticker.C:
		}
		s.upstream.Recheck(ctx)
		var now *mappedTable
		problem := s.stream.checkUnchanged(ctx, f.mappedTable)
		if errors.Is(problem, errAltered) {
			problem = s.adoptPartitions(ctx, f)
		}
		if problem != nil && !s.Feed.Policy.FailsAlone { // a new session continues from the slot
			return problem
		}
		if errors.Is(problem, errAltered) {
			now, problem = s.inspectAltered(ctx)
		}
		if now != nil && len(now.plan.Mapped) > len(f.plan.Mapped) {
			if now, problem = nil, s.followAddition(ctx, f, now); errors.Is(problem, errWidened) {
				return problem
			}
		}
		err := s.stream.exclusively(func() error {
			if f.reason != nil {
				return nil
			}
			if now != nil {
				problem = s.adopt(f, now)
			}
			if problem != nil {
				return s.stream.abandon(ctx, f, problem)
			}
			if err := s.upstream.Count(ctx, s.Session, s.upstream.Lag()); err != nil {
				return s.stream.blame(ctx, f, err)
			}
			return s.stream.blame(ctx, f, s.Session.Review(ctx))
		})
		if err != nil {
			return err
		}
	}
}

// alteredPatience limits how long a feed counts as current after a change of its table's definition
// that may have changed the rows.
const alteredPatience = 10 * time.Second

// inspectAltered inspects the table of a feed. If that takes too long, as behind a lock, the
// change counts as needing a copy.
func (s *session) inspectAltered(ctx context.Context) (*mappedTable, error) {
	limited, cancel := context.WithTimeout(ctx, alteredPatience)
	defer cancel()
	m, err := s.stream.inspectTable(ctx, limited, s.Feed)
	if err != nil && limited.Err() != nil && !fault.IsShared(err) {
		return nil, cmp.Or(ctx.Err(), errAltered)
	}
	return m, err
}

// adopt continues with a new inspection, unless the change needs a copy.
func (s *session) adopt(f *feedStream, now *mappedTable) error {
	if system := s.stream.system; now.setup(system) != f.setup(system) || len(now.plan.Created()) > 0 {
		return errAltered
	}
	if err := s.checkStorage(f, now); err != nil {
		return err
	}
	for i, t := range now.tables() {
		in := f.inputs[i]
		in.catalog, in.fields = t.catalog, nil
	}
	return nil
}

// checkStorage returns why a new inspection needs a copy, whatever columns the feed uses.
func (s *session) checkStorage(f *feedStream, now *mappedTable) error {
	switch {
	case slices.ContainsFunc(now.tables(), s.stream.lacksGenerated):
		return errAltered
	case s.Feed.CopyOnTruncate && now.catalog.storage() != f.catalog.storage():
		return fmt.Errorf("%w: a partition was truncated or rewritten", fault.ErrRestart)
	}
	return nil
}

// collect handles a message of the stream while the feed does not follow it. tables are those that
// the message is about.
func (s *session) collect(message pglogrepl.Message, data []byte, tables []uint32) {
	if message.Type() == pglogrepl.MessageTypeCommit {
		if s.begun && s.backlog != nil {
			s.keep(data)
		}
		s.begun = false
	}
	own := slices.Contains(tables, s.table)
	if !own && !slices.ContainsFunc(tables, func(oid uint32) bool { return slices.Contains(s.copied, oid) }) {
		return
	}
	if own && message.Type() == pglogrepl.MessageTypeTruncate && s.mustStop() {
		s.truncated, s.pinned = s.stream.current, cmp.Or(s.pinned, s.stream.received)
	}
	if s.backlog == nil {
		return
	}
	if !s.begun {
		s.keep(s.stream.begin)
		s.begun = true
	}
	s.keep(data)
}

// keep adds a message to the backlog, and reports a failure at once. The copy still runs to its
// end, so that the next one has less to write.
func (s *session) keep(message []byte) {
	if err := s.backlog.add(message); err != nil {
		s.Feed.Log.Warn("the running copy cannot catch up", "error", err)
		s.Feed.Record.Status.SetFailure(err)
	}
}

// mustStop reports whether a TRUNCATE in the open transaction forbids the next copy.
func (s *session) mustStop() bool {
	c := s.Feed.Record.Known()
	return s.claimed && !s.Feed.CopyOnTruncate && c.Compared != 0 && c.Hold == "" && !c.Approved && s.stream.current.LSN > c.Last.LSN
}

// checkTruncated returns the stop of a TRUNCATE that collect has seen.
func (s *session) checkTruncated() error {
	s.stream.mutex.Lock()
	defer s.stream.mutex.Unlock()
	if s.truncated.LSN == 0 {
		return nil
	}
	s.Session.Cursor.Last = s.truncated
	return s.Feed.Holds.Truncated(s.Feed.From)
}

// limit returns how much of a position the source may be told. The slot keeps a TRUNCATE until the
// feed has stored its hold.
func (s *session) limit(position pglogrepl.LSN) pglogrepl.LSN {
	if s.pinned != 0 && s.Feed.Record.Known().Hold == "" {
		return min(position, s.pinned)
	}
	return position
}
