package screen

import (
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// Progress records how much of a request with several responses the client has received. If the
// request has to restart, it continues from there.
type Progress struct {
	// Done counts the completed dates, or the completed rows of a join.
	Done int
	// Rows counts the delivered rows of a panel's next date.
	Rows int

	// notices holds the notices of the completed dates. It is nil until the panel has begun.
	notices *notices.Panel
}

// A batch is sent when it has about batchBytes, or after batchAge, so that a panel with few matches
// still shows progress.
const (
	batchBytes = 2 << 20
	batchAge   = time.Second
)

// batchWriter collects the rows of a panel into batches, and calls each to send a batch.
type batchWriter struct {
	batch     *protocol.PanelBatch
	each      func() error
	delivered Progress
	// skip counts the rows of the first date that an earlier attempt has delivered.
	skip int
	// silent is set on all shards but the coordinator. They send no batches.
	silent bool

	root *model.Root
	// indexes maps a subject's ordinal to its index in batch.Keys plus 1. Zero means that the batch
	// lacks the key.
	indexes []uint32
	// unknown does the same for the keys of a join that name no subject.
	unknown map[string]uint32
	// bytes estimates the size of the current batch, and begun is when the batch was started.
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

// makeRoom sends the batch if it is full or old enough, unless it is the last batch. reached is the
// client's progress once it has received the batch.
func (b *batchWriter) makeRoom(reached Progress) error {
	due := b.bytes >= batchBytes || len(b.batch.Times) == protocol.MaxBatchRows || time.Since(b.begun) >= batchAge
	if !due || reached.Done == b.batch.Total {
		return nil
	}
	b.delivered.Done = reached.Done
	b.delivered.Rows = reached.Rows
	return b.flush(true)
}

// flush sends the batch. If more batches follow, it then empties the batch.
func (b *batchWriter) flush(more bool) error {
	if b.silent {
		return nil
	}
	batch := b.batch
	batch.More, batch.Done = more, batch.Total
	if more {
		batch.Done = b.delivered.Done
	}
	if err := b.each(); err != nil || !more {
		return err
	}
	batch.Keys, batch.Notices = batch.Keys[:0], nil
	b.clearRows()
	clear(b.indexes)
	clear(b.unknown)
	b.bytes = 0
	b.begun = time.Now()
	return nil
}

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
	rowBytes := valueBytes * (2 + len(frame))
	rows = rows[:min(len(rows), (batchBytes-b.bytes)/rowBytes+1, protocol.MaxBatchRows-len(b.batch.Times))]
	if slices.ContainsFunc(frame, func(c protocol.ScreenValues) bool { return c.Numbers == nil }) {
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
				b.bytes = b.bytes + len(from.Texts[m.row()])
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
			// Responses use only one bit pattern for NaN.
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

// addUnknown adds the key and the time of one row whose key names no subject.
func (b *batchWriter) addUnknown(key string, at int64) {
	if b.unknown[key] == 0 {
		putInMap(&b.unknown, key, b.addKey(key))
	}
	b.batch.Subjects = append(b.batch.Subjects, b.unknown[key]-1)
	b.batch.Times = append(b.batch.Times, at)
}

// addKey adds a key to the batch, and returns its index plus 1.
func (b *batchWriter) addKey(key string) uint32 {
	b.batch.Keys = append(b.batch.Keys, key)
	b.bytes = b.bytes + len(key)
	return uint32(len(b.batch.Keys))
}
