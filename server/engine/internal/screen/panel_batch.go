package screen

import (
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// A panel can be too large for one response, so it is sent as a sequence of batches. A batch stores
// its rows column by column. It lists each distinct subject key once, in Keys, and its rows refer
// to the keys by index.
//
// A panel that has to restart begins a new attempt, which continues after the rows that the client
// has already received.

// Progress records how much of a request with several responses the client has received. If the
// request has to restart, it continues from there.
type Progress struct {
	// Done counts the completed dates, or the completed rows of a join.
	Done int
	// Rows counts the delivered rows of the first date that is not complete.
	Rows int

	// notices holds the notices of the completed dates. It is nil until the panel has begun.
	notices *notices.Panel
}

// A batch is sent when it has about batchWriter.limit bytes, or after batchAge, so that a panel
// with few matches still shows progress.
const (
	minBatchBytes = 128 << 10
	maxBatchBytes = 2 << 20
	batchAge      = time.Second
	// batchCopies is how many times its size a batch takes while it is converted, encoded and sent.
	batchCopies = 8
)

// batchWriter collects the rows of a panel into batches, and sends them.
type batchWriter struct {
	batch *protocol.PanelBatch
	// each is the callback that sends the batch to the client. The writer reuses the batch once the
	// callback has returned.
	each func() error
	// delivered is the progress of the client as of the last batch that was sent.
	delivered Progress
	// skip counts the rows of the first date that an earlier attempt has delivered.
	skip int
	// silent is set on all shards but the coordinator. They send no batches.
	silent bool

	root *model.Root
	// indexes maps a subject's ordinal (see ordinalsOf) to 1 + the index of its key in batch.Keys.
	// Zero means that the batch lacks the key.
	indexes []uint32
	// unknown is like indexes, for the keys in a join that name no subject.
	unknown map[string]uint32
	// limit is the size in bytes at which a batch is full.
	limit int
	// bytes estimates the size of the current batch. The field begun is when the batch was started.
	bytes int
	begun time.Time
}

// begin starts the first batch, with the names and types of the given columns.
func (b *batchWriter) begin(rt *model.Root, columns []protocol.ScreenValues) {
	*b.batch = protocol.PanelBatch{Applied: rt.Applied(), Columns: make([]protocol.PanelValues, len(columns))}
	for i := range columns {
		b.batch.Columns[i] = protocol.PanelValues{Name: columns[i].Name, Type: columns[i].Type}
	}
	b.root = rt
	b.indexes = make([]uint32, len(rt.AllSubjects()))
	b.begun = time.Now()
}

// makeRoom sends the batch if it is full or old enough. progress is what the client will have once
// it has received the batch. The last batch is left for the caller to flush, because the notices of
// the panel must be added first.
func (b *batchWriter) makeRoom(progress Progress) error {
	full := b.bytes >= b.limit || len(b.batch.Times) == protocol.MaxBatchRows
	due := full || time.Since(b.begun) >= batchAge
	isLast := progress.Done == b.batch.Total
	if !due || isLast {
		return nil
	}
	b.delivered.Done = progress.Done
	b.delivered.Rows = progress.Rows
	return b.flush(true)
}

// flush sends the batch. more is true if further batches follow, and flush then empties the batch
// for reuse.
func (b *batchWriter) flush(more bool) error {
	if b.silent {
		return nil
	}
	batch := b.batch
	batch.More = more
	batch.Done = batch.Total
	if more {
		batch.Done = b.delivered.Done
	}
	if err := b.each(); err != nil || !more {
		return err
	}
	batch.Keys = batch.Keys[:0]
	batch.Notices = nil
	b.clearRows()
	clear(b.indexes)
	clear(b.unknown)
	b.bytes = 0
	b.begun = time.Now()
	return nil
}

// clearRows removes the rows of the batch, but keeps its subject keys.
func (b *batchWriter) clearRows() {
	batch := b.batch
	batch.Subjects = batch.Subjects[:0]
	batch.Times = batch.Times[:0]
	for i := range batch.Columns {
		c := &batch.Columns[i]
		c.Numbers = c.Numbers[:0]
		c.Texts = c.Texts[:0]
		c.Sets = c.Sets[:0]
	}
}

// addValues adds the values of as many leading rows as fit into the batch, and returns these rows.
// The caller must then add their subjects.
func (b *batchWriter) addValues(frame []protocol.ScreenValues, rows []matchEntry) []matchEntry {
	// The size of texts is known only after they are copied, so rows with texts are added a few at
	// a time.
	const maxTextRows = 64
	// A row has a subject, a time and one value for each column.
	rowBytes := valueBytes * (2 + len(frame))
	// The last row may exceed the limit, so that the batch becomes full and is sent.
	fitBySize := (b.limit-b.bytes)/rowBytes + 1
	fitByCount := protocol.MaxBatchRows - len(b.batch.Times)
	rows = rows[:min(len(rows), fitBySize, fitByCount)]
	holdsTexts := func(c protocol.ScreenValues) bool { return c.Numbers == nil }
	if slices.ContainsFunc(frame, holdsTexts) {
		rows = rows[:min(len(rows), maxTextRows)]
	}
	b.bytes += rowBytes * len(rows)
	b.appendValues(frame, rows)
	return rows
}

// appendValues adds the values of the given rows of a frame, regardless of the size of the batch.
func (b *batchWriter) appendValues(frame []protocol.ScreenValues, rows []matchEntry) {
	for k := range frame {
		from, to := &frame[k], &b.batch.Columns[k]
		switch from.Type {
		case protocol.ValueText:
			for _, m := range rows {
				to.Texts = append(to.Texts, from.Texts[m.row()])
				b.bytes += len(from.Texts[m.row()])
			}
		case protocol.ValueSet:
			for _, m := range rows {
				to.Sets = append(to.Sets, protocol.TextSet{Texts: slices.Clone(from.Sets[m.row()].Texts)})
				for _, text := range from.Sets[m.row()].Texts {
					b.bytes += valueBytes + len(text)
				}
			}
		default:
			to.Numbers = appendRows(to.Numbers, from.Numbers, rows)
		}
	}
}

// appendRows appends the numbers in the given rows of a frame's column.
func appendRows(dst, values []float64, rows []matchEntry) []float64 {
	first := len(dst)
	dst = slices.Grow(dst, len(rows))[:first+len(rows)]
	for i, m := range rows {
		v := values[m.row()]
		if v != v {
			// v is NaN, for which responses use only one bit pattern.
			v = protocol.Missing
		}
		dst[first+i] = v
	}
	return dst
}

// addSubjects adds the subject and the time of rows whose values have been added.
func (b *batchWriter) addSubjects(rows []matchEntry, at int64) {
	subjects := b.batch.Subjects
	times := b.batch.Times
	for _, m := range rows {
		index := &b.indexes[m.ordinal()]
		if *index == 0 {
			*index = b.addKey(b.root.Key(b.root.AllSubjects()[m.ordinal()]))
		}
		subjects = append(subjects, *index-1)
		times = append(times, at)
	}
	b.batch.Subjects = subjects
	b.batch.Times = times
}

// addUnknown is like addSubjects, for one row of a join whose key is that of no subject.
func (b *batchWriter) addUnknown(key string, at int64) {
	if b.unknown[key] == 0 {
		putInMap(&b.unknown, key, b.addKey(key))
	}
	b.batch.Subjects = append(b.batch.Subjects, b.unknown[key]-1)
	b.batch.Times = append(b.batch.Times, at)
}

// addKey adds a key to the batch, and returns 1 + its index, the form that batchWriter.indexes
// stores.
func (b *batchWriter) addKey(key string) uint32 {
	b.batch.Keys = append(b.batch.Keys, key)
	b.bytes += len(key)
	return uint32(len(b.batch.Keys))
}
