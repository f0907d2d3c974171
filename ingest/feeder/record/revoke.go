package record

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Other feeds of the process call these methods while the feed's own session may be running. The
// methods therefore leave Known and the claim as they are.

// Peek reads the feed's record. State is zero unless a feeder has written it.
func (r *Record) Peek(ctx context.Context) (*Stored, error) {
	s, err := r.read(ctx)
	if err == nil && json.Unmarshal([]byte(s.Cursor), &s.State) != nil {
		s.State = Cursor{}
	}
	return s, err
}

// Feeds returns the records of all feeds, and sees all earlier writes.
func (r *Record) Feeds(ctx context.Context) ([]protocol.Feed, error) {
	var list protocol.FeedList
	err := r.o.Retry(ctx, func() error { return r.o.Client.Feeds(ctx, &list, client.Linearizable()) })
	return list.Feeds, err
}

// Displace takes the feed from any other feeder, and reserves it for three heartbeats.
func (r *Record) Displace(ctx context.Context) error {
	return r.revoke(ctx, func(s *Stored) (bool, error) { return r.otherMayWrite(s), nil })
}

// RevokeExpired fences a feeder whose lease has expired, and leaves the feed free. It returns
// ErrTakenOver if the lease is valid.
func (r *Record) RevokeExpired(ctx context.Context) error {
	return r.revoke(ctx, func(s *Stored) (bool, error) {
		if !r.otherMayWrite(s) {
			return false, nil
		}
		if r.HeldByOther(s) {
			return false, fault.ErrTakenOver
		}
		s.State.Released = true
		s.Failing, s.LastError = true, "the feeder has missed its heartbeats, and no other feeder has taken over yet"
		return true, nil
	})
}

func (r *Record) otherMayWrite(s *Stored) bool {
	return s.State.Owner != "" && s.State.Owner != r.owner && !s.State.Released
}

// noteOutcome remembers the cursor of a failed write that the cluster may still apply.
func (w *Writer) noteOutcome(err error) {
	if err == nil || fault.IsPermanent(err) {
		return
	}
	if !errors.Is(err, protocol.ErrCursorMismatch) && !errors.Is(err, protocol.ErrNotFound) && !errors.Is(err, protocol.ErrUnknownIndicator) {
		w.record.abandoned.Store(new(w.expected))
	}
}

// RevokeAbandoned makes sure that no canceled or timed-out write is applied from now on.
func (r *Record) RevokeAbandoned(ctx context.Context) error {
	cursor := r.abandoned.Load()
	if cursor == nil {
		return nil
	}
	err := r.revoke(ctx, func(s *Stored) (bool, error) { return s.Cursor == *cursor, nil })
	if err == nil {
		r.abandoned.CompareAndSwap(cursor, nil)
	}
	return err
}

// revoke replaces the cursor if that is needed, so that all writes that expect it fail. The feed
// keeps its lag and its error.
func (r *Record) revoke(ctx context.Context, isNeeded func(*Stored) (bool, error)) error {
	for {
		s, err := r.Peek(ctx)
		if err != nil {
			return err
		}
		if needed, err := isNeeded(s); !needed {
			return err
		}
		s.State.Owner = r.owner
		s.State.Session++
		status := protocol.FeedStatus{LagMillis: s.lag().Milliseconds(), SlotBytes: s.SlotBytes, Interval: s.Interval}
		if s.Failing {
			status.Error = s.LastError
		}
		err = r.writer(s.Table, s.Cursor).submit(ctx, &protocol.FeedWrite{Status: status}, s.State.String())
		if !errors.Is(err, protocol.ErrCursorMismatch) {
			return err
		}
	}
}
