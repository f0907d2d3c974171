package record

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// SetFailure gives the following writes an error, until Resume.
func (s *Status) SetFailure(err error) { s.failure.Store(new(protocol.FeedText(err.Error()))) }

// Failing reports whether the feeder's writes have an error.
func (s *Status) Failing() bool { return s.failure.Load() != nil }

// Table returns the table of the claim; "" = the feed has only attributes.
func (w *Writer) Table() string { return w.table }

// Renew stores the cursor with a new session, so that the cluster rejects the delayed writes of an
// attempt that has failed.
func (w *Writer) Renew(ctx context.Context) error {
	next := w.Cursor
	next.Session++
	w.explained = "" // the failure has replaced the explanation
	return w.move(ctx, &protocol.FeedWrite{}, next)
}

// DropPlaceholder deletes a record that has no copy and names another table. A feed that fails
// before it has seen its columns has such a record, only to show the error.
func (r *Record) DropPlaceholder(ctx context.Context, table string) error {
	return r.update(ctx, func(s *Stored) error {
		if s.Name == "" || s.State.Compared != 0 || s.Table == table || s.Slot() != r.o.Definition.Slot || r.HeldByOther(s) {
			return nil
		}
		r.session = 0
		return r.writer(s.Table, s.Cursor).submit(ctx, &protocol.FeedWrite{Drop: true}, "")
	})
}

// ErrNotHeld means that Resume has nothing to do.
var ErrNotHeld = errors.New("the feed does not wait for feed resume; kamaitachi feed status shows its state")

// Resume removes the hold of a feed, and leaves it to its owner. With removeMost, its next copy may
// remove more than half of the table.
func Resume(ctx context.Context, c *client.Client, f *protocol.Feed, removeMost bool) error {
	var next Cursor
	if json.Unmarshal([]byte(f.Cursor), &next) != nil || next.Hold == "" && !next.HidesMost {
		return ErrNotHeld
	}
	if next.Hold == "" && !removeMost {
		return errors.New("the feed would hide more than half of its subjects; -yes allows that")
	}
	next.Hold, next.HeldWith, next.Approved = "", "", removeMost
	status := protocol.FeedStatus{Error: "resumed, and waiting for its feeder", LagMillis: f.LagMillis, SlotBytes: f.SlotBytes, Interval: f.Interval}
	_, err := c.Feed(ctx, &protocol.FeedWrite{Name: f.Name, Expected: f.Cursor, Cursor: next.String(), Put: protocol.Put{Table: f.Table}, Status: status})
	return err
}
