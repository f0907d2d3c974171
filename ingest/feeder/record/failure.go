package record

import (
	"context"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// failure is the error that interrupts a feed.
type failure struct {
	text         string
	sparesQuotes bool
}

// SetFailure gives the following writes an error, until Resume.
func (s *Status) SetFailure(err error) {
	s.failure.Store(&failure{protocol.FeedText(err.Error()), fault.SparesQuotes(err)})
}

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
