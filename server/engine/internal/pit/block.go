package pit

import (
	"math/bits"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Block reads the current reports of up to expr.BlockSize subjects. It has the methods of
// expr.Source except Groups. It searches for the reports once for all columns, so members may only
// be removed after the first read.
type Block struct {
	Chunk   int      // whose subjects are the rows; -1 = those of List
	List    []uint32 // subject numbers
	Len     int
	Members expr.Bits // the rows that are read; other rows may have any value
	// Sparse says that the members are too few to pay for the time index. Begin clears it.
	Sparse bool

	reader   *Reader
	reports  []*Reports // the first used of them belong to these subjects
	used     int
	subjects *steps // the rows from which walks begin; nil until the first walk
	near     int    // where the last report lay in its series
}

// Begin makes b a block of a chunk, or of a list of subjects if chunk is -1. The caller sets
// Members.
func (b *Block) Begin(r *Reader, chunk int, list []uint32) {
	b.reader, b.used, b.Sparse = r, 0, false
	b.Chunk, b.List, b.Len = chunk, list, len(list)
	if chunk >= 0 {
		b.Len = model.ChunkRows
	}
}

// End releases the data of the query.
func (b *Block) End() {
	b.List, b.used = nil, 0
	if b.subjects != nil {
		b.subjects.end()
	}
	for _, p := range b.reports {
		p.reset()
	}
}

// Number returns the number of a subject.
func (b *Block) Number(i int) uint32 {
	if b.Chunk >= 0 {
		return uint32(b.Chunk<<model.ChunkBits | i)
	}
	return b.List[i]
}

// Keep takes all others out of the members.
func (b *Block) Keep(only *expr.Bits) {
	for i := range b.Members {
		b.Members[i] &= only[i]
	}
}

// AppendNumbers appends the numbers of some subjects of the block.
func (b *Block) AppendNumbers(dst []uint32, some expr.Bits) []uint32 {
	if b.Chunk >= 0 {
		return AppendRows(dst, b.Chunk, some)
	}
	for word, left := range some {
		for ; left != 0; left &= left - 1 {
			dst = append(dst, b.Number(word*64+bits.TrailingZeros64(left)))
		}
	}
	return dst
}

// AppendRows appends the numbers of some subjects of a chunk.
func AppendRows(dst []uint32, chunk int, rows expr.Bits) []uint32 {
	for word, left := range rows {
		n, first := bits.OnesCount64(left), uint32(chunk<<model.ChunkBits|word*64)
		dst = slices.Grow(dst, n)[:len(dst)+n]
		added := dst[len(dst)-n:]
		for i := range added {
			added[i] = first + uint32(bits.TrailingZeros64(left))
			left &= left - 1
		}
	}
	return dst
}

// KeepReported removes the members that have no current report in the table of a slot.
func (b *Block) KeepReported(slot int) {
	current := b.Current(slot)
	if current.shown == nil {
		for word := range b.Members {
			b.Members[word] &= current.indexed[word] | current.searched[word]
		}
		return
	}
	for i := range b.Len {
		if b.Members.Has(i) && !current.has(b, i) {
			b.Members[i/64] &^= 1 << (i % 64)
		}
	}
}

// Numbers fills dst with an indicator at a place, adjusted for splits. It does not read formulas.
func (b *Block) Numbers(at expr.Place, column int, dst []float64) []float64 {
	p := b.place(at)
	switch from, adjusted := b.reader.SplitsOf(at.Table, column); {
	case adjusted && at.Flow == expr.AsFiled && at.Earlier == 0 && p.shown == nil && p.table.Rules().Daily:
		b.adjustedDaily(p, &from, column, dst)
	case adjusted || at.Flow != expr.AsFiled:
		b.compute(p, column, at.Flow, dst)
	case p.shown == nil:
		b.stored(p, column, dst)
	default:
		for i := range b.Len {
			dst[i] = protocol.Missing
			if c, row := p.shown.ChunkOf(b.Number(i)); c != nil {
				dst[i] = c.Value(row, column)
			}
		}
	}
	if at.Other {
		b.DropAbsent(at, dst)
	}
	return dst
}

// compute fills dst with a column whose values are not the stored ones.
func (b *Block) compute(p *Reports, column int, flow expr.Reading, dst []float64) {
	AllMissing(dst)
	for i := range dst {
		if !b.Members.Has(i) || !p.has(b, i) {
			continue
		}
		of := p.table.open(b.Number(i))
		if !of.Exists() {
			continue
		}
		row := p.position(i)
		if p.shown != nil {
			row = b.lookIn(of, p, nil, i)
		}
		if row >= 0 {
			dst[i] = b.reader.valueAt(p.table, of, b.Number(i), row, column, flow)
		}
		of.Release()
	}
}

// stored fills dst with a stored column of reports that are not shown.
func (b *Block) stored(p *Reports, column int, dst []float64) {
	if !p.section.Valid() || !p.section.Column(column, dst) {
		b.readEach(p, p.indexed.And(b.Members), column, AllMissing(dst))
	}
	b.readSearched(p, column, dst)
}

// readSearched stores the values of the reports that were found in their series.
func (b *Block) readSearched(p *Reports, column int, dst []float64) {
	if p.searched != (expr.Bits{}) {
		p.batch.Column(dst, column)
		b.readEach(p, p.unbatched, column, dst)
	}
}

// readEach stores the values of some rows. It opens the series of each row, which may load it.
func (b *Block) readEach(p *Reports, rows expr.Bits, column int, dst []float64) {
	for i := range rows.Rows {
		if of := p.table.open(b.Number(i)); of.Exists() {
			dst[i] = of.Value(p.position(i), column)
			of.Release()
		}
	}
}

// DropAbsent makes the values of another table missing where a subject has no report there, or one
// that is too old.
func (b *Block) DropAbsent(at expr.Place, dst []float64) {
	p := b.place(at)
	for i := range dst {
		if dst[i] != dst[i] || !b.Members.Has(i) {
			continue
		}
		r, ok := p.Report(b, i)
		if ok && at.Within.N > 0 {
			ok = DayOf(r.Date) >= at.Within.Start(b.reader.Day)
		}
		if !ok {
			dst[i] = protocol.Missing
		}
	}
}

// AdjustedCurrent computes an adjusted column of the current reports. If chunks have those, it
// opens a series only for a subject that has a later report in the table of the ratios.
func (b *Block) AdjustedCurrent(d *Table, column int, dst []float64) []float64 {
	if d.Shown == nil {
		return b.Numbers(expr.Place{Table: d.Slot}, column, dst)
	}
	from, _ := b.reader.SplitsOf(d.Slot, column)
	ratios := b.reader.Root.Table(from.Slot)
	for i := range AllMissing(dst) {
		if !b.Members.Has(i) {
			continue
		}
		n := b.Number(i)
		c, row := d.Shown.ChunkOf(n)
		if c == nil || c.Date(row) == series.NoDate {
			continue
		}
		dst[i] = c.Value(row, column)
		filed := b.reader.splits.filed(&from, n, c.Summary(row).Newest)
		if last := ratios.Summary(n); last.Reports == 0 || last.Newest.Date > filed || b.reader.Shares.Given {
			dst[i] = b.reader.splits.adjusted(&from, n, filed, dst[i])
		}
	}
	return dst
}

// Walk implements expr.Walker.
func (b *Block) Walk(w *expr.Walk, first int, wanted []bool) (expr.Steps, int) {
	if b.subjects == nil {
		b.subjects = new(steps)
	}
	if rows := b.subjects; first == 0 {
		rows.reset(b.reader, nil)
		rows.views = append(rows.views, stepView{to: series.Latest, known: series.Latest, fixed: true,
			moment: moment{to: series.Latest, known: series.Latest, day: b.reader.Day}})
		for i := range b.Len {
			r := stepRun{subject: b.Number(i), group: int32(i), length: 1}
			if !b.Members.Has(i) {
				r.position = noReport
			}
			rows.runs = append(rows.runs, r)
		}
		rows.rows = b.Len
		if w.Kind != expr.OtherSubject && b.reader.Table(w.Table).Shown == nil {
			rows.current = b.place(expr.Place{Table: w.Table})
		}
	}
	return b.subjects.Walk(w, first, wanted)
}

// AllMissing makes all values missing.
func AllMissing(dst []float64) []float64 {
	for i := range dst {
		dst[i] = protocol.Missing
	}
	return dst
}
