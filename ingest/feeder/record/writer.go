package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Writer sends every write of a feeder: data, cursors, status, renames and changes of the catalog.
// All expect the stored cursor, so they fail once another feeder has claimed the feed.
// Only the goroutine of the session may use Cursor, Advance, RequireCopy and Explain.
type Writer struct {
	// Cursor is the stored cursor. A change to it is stored with the next cursor made from it.
	Cursor Cursor
	// Intercept, if it is set before the first write, sends each write and may add changes to it.
	Intercept func(req *protocol.FeedWrite, send func(*protocol.FeedWrite) error) error

	record    *Record
	table     string       // "" = the feed has only attributes
	mutex     sync.RWMutex // writes that keep the cursor share it
	expected  string
	lastWrite atomic.Pointer[time.Time] // the claim is the first
	lagging   atomic.Bool               // the last write reported a lag of a second or more
	vouched   atomic.Bool               // The last write has vouched for the quotes.
	explained string                    // why the status says that the feed is degraded
}

func (r *Record) writer(table, expected string) *Writer {
	return &Writer{record: r, table: table, expected: expected}
}

// write applies changes and keeps the cursor. It is safe for concurrent use.
func (w *Writer) write(ctx context.Context, req *protocol.FeedWrite) error {
	w.mutex.RLock()
	defer w.mutex.RUnlock()
	return w.send(ctx, req, w.expected)
}

// moveGrace is how long a change of the cursor outlasts its context. If it were abandoned, it might
// still be applied. The next write would then expect the wrong cursor, and restart all feeds of the
// session.
const moveGrace = 2 * time.Second

// move applies changes and replaces the cursor.
func (w *Writer) move(ctx context.Context, req *protocol.FeedWrite, next Cursor) error {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	sending, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(moveGrace, abandon) })
	defer stop()
	text := next.String()
	err := w.send(sending, req, text)
	if err == nil {
		w.Cursor, w.expected = next, text
		w.record.known.Store(&next)
	}
	return err
}

// Advance applies changes, replaces the cursor, and ends the state "failing".
func (w *Writer) Advance(ctx context.Context, req *protocol.FeedWrite, next Cursor) error {
	w.record.Status.Resume()
	err := w.move(ctx, req, next)
	if err == nil {
		w.record.Status.advances.Add(1)
	}
	return err
}

// RequireCopy stores that the table must be copied again, and returns the reason.
func (w *Writer) RequireCopy(ctx context.Context, reason error) error {
	next := w.Cursor
	next.Position, next.Setup = "", ""
	// A canceled write may be applied, and then a new session would copy instead of stopping.
	if err := w.move(ctx, &protocol.FeedWrite{}, next); err != nil && (ctx.Err() == nil || !fault.IsStop(reason)) {
		return err
	}
	return reason
}

func (w *Writer) send(ctx context.Context, req *protocol.FeedWrite, cursor string) error {
	if err := w.resolveTopics(ctx, req); err != nil {
		return err
	}
	status := w.record.report()
	vouches := feedstate.VouchesForQuotes(status.Error)
	if !vouches {
		status.Error = cmp.Or(req.Status.Error, status.Error)
	}
	req.Status = status
	err := w.record.o.Retry(ctx, func() error {
		if w.Intercept == nil {
			return w.submit(ctx, req, cursor)
		}
		return w.Intercept(req, func(req *protocol.FeedWrite) error { return w.submit(ctx, req, cursor) })
	})
	if len(req.Put.Reports)+len(req.Removals)+len(req.Subjects) > 0 {
		w.noteOutcome(err)
	}
	if err == nil {
		w.lastWrite.Store(new(time.Now()))
		w.lagging.Store(status.LagMillis >= time.Second.Milliseconds())
		w.vouched.Store(vouches)
		w.record.Status.count(req)
	}
	return err
}

// submit makes one attempt at a write that expects the writer's cursor.
func (w *Writer) submit(ctx context.Context, req *protocol.FeedWrite, cursor string) error {
	req.Name, req.Put.Table = w.record.o.Name, w.table
	req.Expected, req.Cursor = w.expected, cursor
	_, err := w.record.o.Client.Feed(ctx, req)
	return err
}

// Heartbeat stores the status, unless a write has done so within half of the interval.
func (w *Writer) Heartbeat(ctx context.Context) error {
	if time.Since(*w.lastWrite.Load()) < w.record.o.Heartbeat/2 {
		return nil
	}
	return w.write(ctx, &protocol.FeedWrite{})
}

// ReportRecovery stores the status if the stored lag has ended, so that readers need not wait for
// the next heartbeat.
func (w *Writer) ReportRecovery(ctx context.Context) error {
	if !w.lagging.Load() || w.record.Status.Lag() > 0 {
		return nil
	}
	return w.write(ctx, &protocol.FeedWrite{})
}

// fenced sends a request that expects the writer's cursor.
func (w *Writer) fenced(ctx context.Context, request func(protocol.Fence) error) error {
	w.mutex.RLock()
	defer w.mutex.RUnlock()
	fence := protocol.Fence{Feed: w.record.o.Name, Cursor: w.expected}
	err := w.record.o.Retry(ctx, func() error { return request(fence) })
	w.noteOutcome(err)
	return err
}

// Rename changes the key of a subject.
func (w *Writer) Rename(ctx context.Context, from, to string) error {
	err := w.fenced(ctx, func(fence protocol.Fence) error {
		_, err := w.record.o.Client.Rename(ctx, &protocol.Rename{From: from, To: to, Fence: fence})
		return err
	})
	if errors.Is(err, protocol.ErrBadRequest) && protocol.CheckName(to) == nil {
		err = fault.Retry(err) // the key has been taken meanwhile
	}
	if err != nil {
		return fmt.Errorf("rename the subject %s to %s: %w", from, to, err)
	}
	w.record.o.Log.Info("renamed a subject", "from", from, "to", to)
	return nil
}

// PutTables implements importer.Sink.
func (w *Writer) PutTables(ctx context.Context, req *protocol.PutTables) error {
	return w.fenced(ctx, func(fence protocol.Fence) error {
		own := *req
		own.Fence = fence
		_, err := w.record.o.Client.PutTables(ctx, &own)
		return err
	})
}

// PutSubjects implements importer.Sink.
func (w *Writer) PutSubjects(ctx context.Context, req *protocol.PutSubjects) error {
	return w.write(ctx, &protocol.FeedWrite{Subjects: req.Subjects})
}

// Put implements importer.Sink.
func (w *Writer) Put(ctx context.Context, req *protocol.Put) error {
	return w.write(ctx, &protocol.FeedWrite{Put: *req})
}

// Write is Put and Remove in one write.
func (w *Writer) Write(ctx context.Context, req *protocol.FeedWrite) error { return w.write(ctx, req) }

// Remove implements importer.MirrorSink.
func (w *Writer) Remove(ctx context.Context, _ string, removals []protocol.Removal) error {
	return w.write(ctx, &protocol.FeedWrite{Removals: removals})
}

// Explain is Advance, and also stores why the feed is degraded as its last error, unless the reason
// is "" or the session has stored it.
func (w *Writer) Explain(ctx context.Context, req *protocol.FeedWrite, next Cursor, reason string) error {
	w.record.Status.explanation.Store(&reason)
	if reason == "" || reason == w.explained {
		return w.Advance(ctx, req, next)
	}
	req.Status.Error = protocol.FeedText(feedstate.Explanation + reason)
	if err := w.Advance(ctx, req, next); err != nil {
		return err
	}
	w.explained = reason
	// Only a write without an error updates the time of the last success.
	return w.write(ctx, &protocol.FeedWrite{})
}
