package quotebook

import (
	"context"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
)

// A replicated feed polls its quotes while the stream cannot deliver them in time. Both then write
// to one book, in any order, and the later state of each row wins.

// Commit identifies a transaction of a stream. The zero value stands for a poll.
type Commit struct {
	XID uint32
	LSN uint64
}

// Snapshot reports whether a poll has seen a transaction.
type Snapshot func(Commit) bool

// order is what a ledger knows about the ages of its rows.
type order struct {
	polled   Snapshot          // It belongs to the last poll, and is nil before the first.
	streamed map[string]Commit // It has the last change of each ID that the stream has applied.
}

// isOvertaken reports whether a poll has already applied a change, or a later one.
func (o *order) isOvertaken(c Commit) bool { return c != Commit{} && o.polled != nil && o.polled(c) }

// Overtake applies all rows of a poll beside the stream, except those of which the stream has
// applied a later change. From then on, the changes that the poll has seen take no quote back.
func (b *Book) Overtake(ctx context.Context, rows Rows, has Snapshot) error {
	return b.review(ctx, func(l *quoteLedger) []pipeline.Change {
		l.order.polled = has
		return l.differences(rows, func(id string) bool {
			last, isStreamed := l.order.streamed[id]
			return !isStreamed || has(last)
		})
	})
}

// applyOvertaken applies a row that a later row has replaced. It still counts for an earlier day,
// whose last quote no poll may have seen.
func (q *quoteLedger) applyOvertaken(out []pipeline.Change, id string, row quotes.Row) []pipeline.Change {
	if !row.Precedes(q.rows[id]) {
		return out
	}
	q.waiting[id] = q.waiting[id].With(row)
	return q.applyRow(out, id, false)
}
