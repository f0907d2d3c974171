package replication

import (
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
)

// feedStream is the part of a stream that one feed applies, from joining the stream to leaving it.
type feedStream struct {
	*mappedTable
	inputs  []*input // for each of its tables
	batch   *pipeline.Batch
	history history

	catchesUp bool // The feed applies a backlog, and so has no position.

	reason  error         // why it has left the stream
	left    chan struct{} // closed then
	altered chan struct{} // asks the feed's goroutine to inspect the table

	xid       uint32            // of the last transaction that changed the table
	commit    quotebook.Commit  // It identifies that transaction for the quotes.
	changed   bool              // by the open transaction
	committed []pipeline.Change // and not written yet
	bytes     int               // of those
	last      record.Commit     // the transaction of the newest one
	stored    pglogrepl.LSN     // the position of the cursor
	failedAt  time.Time         // of the last comparison that failed

	led           *snapshot // The feed's leaders have stored the transactions that it has. It may be nil.
	delaysCommits bool      // Commits may wait for this stream, which therefore must not wait for them.
}

func newFeedStream(m *mappedTable) *feedStream {
	f := &feedStream{mappedTable: m, batch: m.session.NewBatch(m.plan), last: m.session.Cursor.Last,
		left: make(chan struct{}), altered: make(chan struct{}, 1)}
	if m.added != nil { // the batch has noted its plan in the cursor
		m.session.Postpone(m.added.Addition)
	}
	for _, t := range m.tables() {
		in := &input{mappedTable: t, table: numberOf(t.catalog.table().oid), rows: f.batch, unique: t.catalog.isUnique(t.plan, true), altered: f.altered}
		if t != m {
			m.stage.connect(in, f)
		}
		f.inputs = append(f.inputs, in)
	}
	return f
}

// inputOf returns the input of a table; nil if the feed does not read it.
func (f *feedStream) inputOf(table uint32) *input {
	for _, in := range f.inputs {
		if in.table == table {
			return in
		}
	}
	return nil
}

// isUnique reports whether no two rows of a table ever share an identity.
func (f *feedStream) isUnique() bool {
	return !slices.ContainsFunc(f.inputs, func(in *input) bool { return !in.unique })
}
