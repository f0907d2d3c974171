package screen

import (
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// Progress is what the client of a request with several responses has received. A request that
// starts again continues from there.
type Progress struct {
	Done int // dates, or rows of a join
	Rows int // of the next date of a panel

	notices *notices.Panel // of those dates; nil = the panel has not begun
}

// A batch is sent when it has about batchBytes, or after batchAge, so that a panel with few matches
// still shows progress.
const (
	batchBytes = 2 << 20
	batchAge   = time.Second
)

// batchWriter collects the rows of a panel into batches.
type batchWriter struct {
	batch     *protocol.PanelBatch
	each      func() error
	delivered Progress
	skip      int  // rows of the first date that an earlier attempt has delivered
	silent    bool // this shard is not the coordinator

	root    *model.Root
	indexes []uint32          // by ordinal: the index in batch.Keys, plus 1
	unknown map[string]uint32 // the same, by a key that no subject has
	bytes   int
	begun   time.Time
}

func (b *batchWriter) begin(rt *model.Root, columns []protocol.ScreenValues) {
	*b.batch = protocol.PanelBatch{Applied: rt.Applied(), Columns: make([]protocol.PanelValues, len(columns))}
	for i := range columns {
		b.batch.Columns[i] = protocol.PanelValues{Name: columns[i].Name, Type: columns[i].Type}
	}
	b.root = rt
	b.indexes = make([]uint32, len(rt.AllSubjects()))
	b.begun = time.Now()
}

// makeRoom sends the batch if it is due. reached is what its rows complete.
func (b *batchWriter) makeRoom(reached Progress) error {
	due := b.bytes >= batchBytes || len(b.batch.Times) == protocol.MaxBatchRows || time.Since(b.begun) >= batchAge
	if !due || reached.Done == b.batch.Total {
		return nil
	}
	b.delivered.Done = reached.Done
	b.delivered.Rows = reached.Rows
	return b.flush(true)
}

func (b *batchWriter) flush(more bool) error {
	if b.silent {
		return nil
	}
	to := b.batch
	to.More, to.Done = more, to.Total
	if more {
		to.Done = b.delivered.Done
	}
	if err := b.each(); err != nil || !more {
		return err
	}
	to.Keys, to.Notices = to.Keys[:0], nil
	b.clearRows()
	clear(b.indexes)
	clear(b.unknown)
	b.bytes = 0
	b.begun = time.Now()
	return nil
}

func (b *batchWriter) clearRows() {
	to := b.batch
	to.Subjects = to.Subjects[:0]
	to.Times = to.Times[:0]
	for i := range to.Columns {
		c := &to.Columns[i]
		c.Numbers = c.Numbers[:0]
		c.Texts = c.Texts[:0]
		c.Sets = c.Sets[:0]
	}
}

// addValues adds the values of the first of some rows of a frame, and returns those rows. Their
// subjects must follow.
func (b *batchWriter) addValues(frame []protocol.ScreenValues, rows []matchEntry) []matchEntry {
	const maxTextRows = 64 // at a time, since their size is known only afterwards
	rowBytes := valueBytes * (2 + len(frame))
	rows = rows[:min(len(rows), (batchBytes-b.bytes)/rowBytes+1, protocol.MaxBatchRows-len(b.batch.Times))]
	if slices.ContainsFunc(frame, func(c protocol.ScreenValues) bool { return c.Numbers == nil }) {
		rows = rows[:min(len(rows), maxTextRows)]
	}
	b.bytes += rowBytes * len(rows)
	b.appendValues(frame, rows)
	return rows
}

// appendValues adds the values of rows of a frame, whatever their size.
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

func appendRows(dst, values []float64, rows []matchEntry) []float64 {
	first := len(dst)
	dst = slices.Grow(dst, len(rows))[:first+len(rows)]
	for i, m := range rows {
		v := values[m.row()]
		if v != v {
			v = protocol.Missing // and no other NaN
		}
		dst[first+i] = v
	}
	return dst
}

// addSubjects completes the next rows.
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

// addUnknown is addSubjects for a key that no subject has.
func (b *batchWriter) addUnknown(key string, at int64) {
	if b.unknown[key] == 0 {
		putInMap(&b.unknown, key, b.addKey(key))
	}
	b.batch.Subjects = append(b.batch.Subjects, b.unknown[key]-1)
	b.batch.Times = append(b.batch.Times, at)
}

// addKey returns the index of a new key, plus 1.
func (b *batchWriter) addKey(key string) uint32 {
	b.batch.Keys = append(b.batch.Keys, key)
	b.bytes = b.bytes + len(key)
	return uint32(len(b.batch.Keys))
}
