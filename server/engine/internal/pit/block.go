package pit

import (
	"math/bits"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file reads indicators for a block of subjects, one column at a time. A value comes from one
// of three sources, of which the first is the cheapest:
//
//   - Table.Shown, whose chunks hold each subject's current report. A query without limits reads
//     the stored table in this way.
//   - The time index (indexed.go), which finds the current reports of a whole chunk at a past date.
//   - A search in the subject's series.
//
// Reports (reports.go) records the source of each row. A value that must be adjusted for splits, or
// derived from several reports, usually needs the subject's series as well.

// Block reads the current reports of up to expr.BlockSize subjects, one subject in each row. It has
// all methods of expr.Source except Groups.
//
// A block searches for the reports of its members once, and uses the result for all columns. After
// the first read, the caller may therefore remove members, but must not add any.
type Block struct {
	// Chunk is the number of the chunk whose subjects are the rows, or -1 if List names the
	// subjects.
	Chunk int
	// List holds the subject number of each row if Chunk is -1.
	List []uint32
	// Len is the number of rows, whether they are members or not.
	Len int
	// Members is the set of rows to read. A read may leave any value in the other rows.
	Members expr.Bits
	// Sparse is set by the caller if there are too few members for the time index to pay off. Begin
	// clears it.
	Sparse bool

	reader *Reader
	// reports[:used] holds the reports at each place that was read since Begin. The remaining
	// elements are kept for reuse.
	reports []*Reports
	used    int
	// subjects presents the rows as steps, because a walk always begins at steps. It is nil until
	// the first walk.
	subjects *steps
	// near is the position that the last search found. It is the hint for the next subject's
	// search.
	near int
}

// noChunk is the value of Block.Chunk if Block.List names the subjects.
const noChunk = -1

// Begin makes b a block of a chunk, or of a list of subjects if chunk is -1. The caller sets
// Members.
func (b *Block) Begin(r *Reader, chunk int, list []uint32) {
	b.reader = r
	b.used = 0
	b.Sparse = false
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
	for _, reports := range b.reports {
		reports.reset()
	}
}

// Number returns the number of the subject in row i.
func (b *Block) Number(i int) uint32 {
	if b.Chunk >= 0 {
		return uint32(b.Chunk<<model.ChunkBits | i)
	}
	return b.List[i]
}

// Keep removes the members that are not in the given set.
func (b *Block) Keep(only *expr.Bits) {
	for i := range b.Members {
		b.Members[i] &= only[i]
	}
}

// AppendNumbers appends the subject numbers of the given rows of the block.
func (b *Block) AppendNumbers(dst []uint32, rows expr.Bits) []uint32 {
	if b.Chunk >= 0 {
		return AppendRows(dst, b.Chunk, rows)
	}
	for word, remaining := range rows {
		// Each iteration takes the lowest remaining bit, and clears that bit.
		for ; remaining != 0; remaining &= remaining - 1 {
			dst = append(dst, b.Number(word*64+bits.TrailingZeros64(remaining)))
		}
	}
	return dst
}

// AppendRows appends the subject numbers of the given rows of a chunk.
func AppendRows(dst []uint32, chunk int, rows expr.Bits) []uint32 {
	for word, remaining := range rows {
		n := bits.OnesCount64(remaining)
		first := uint32(chunk<<model.ChunkBits | word*64)
		dst = slices.Grow(dst, n)[:len(dst)+n]
		added := dst[len(dst)-n:]
		for i := range added {
			// Take the lowest remaining bit, and then clear it.
			added[i] = first + uint32(bits.TrailingZeros64(remaining))
			remaining &= remaining - 1
		}
	}
	return dst
}

// KeepReported removes the members that have no current report in a table.
func (b *Block) KeepReported(slot int) {
	current := b.Current(slot)
	if current.shown == nil {
		for word := range b.Members {
			b.Members[word] &= current.indexed[word] | current.searched[word]
		}
		return
	}
	b.Members = b.shownMembers(slot)
}

// shownMembers returns the members that have a report in Table.Shown, which must not be nil.
func (b *Block) shownMembers(slot int) (rows expr.Bits) {
	shown := b.reader.Table(slot).Shown
	if b.Chunk >= 0 {
		if c := shown.Chunk(b.Chunk); c != nil {
			rows = b.Members.And(*c.Reported())
		}
		return rows
	}
	for i := range b.Members.Rows {
		if c, row := shown.ChunkOf(b.List[i]); c != nil && c.Reported().Has(row) {
			rows.Set(i)
		}
	}
	return rows
}

// ReportedSince returns the members whose current report in a table is not dated before a day. The
// table must have no shortcut in Shown.
func (b *Block) ReportedSince(slot int, day int64) expr.Bits {
	current := b.Current(slot)
	first := day * protocol.SecondsPerDay
	var since expr.Bits
	if current.section.Valid() {
		since = current.indexed.And(current.section.Since(day))
	}
	for i := range current.searched.Rows {
		if current.found[i].Date >= first {
			since.Set(i)
		}
	}
	return b.Members.And(since)
}

// Numbers fills dst with the values of an indicator at a place, adjusted for splits. It does not
// read formulas.
func (b *Block) Numbers(at expr.Place, column int, dst []float64) []float64 {
	reports := b.reportsAt(at)
	adjustment, adjusted := b.reader.SplitsOf(at.Table, column)
	currentAsFiled := at.Flow == expr.AsFiled && at.Earlier == 0
	switch {
	case adjusted && currentAsFiled && reports.shown == nil && reports.table.Rules().Daily:
		b.readAdjustedDaily(reports, &adjustment, column, dst)
	case adjusted || at.Flow != expr.AsFiled:
		b.computeColumn(reports, column, at.Flow, dst)
	case reports.shown == nil:
		b.readStored(reports, column, dst)
	default:
		// The chunks of reports.shown hold the values as they are needed.
		for i := range b.Len {
			dst[i] = protocol.Missing
			if c, row := reports.shown.ChunkOf(b.Number(i)); c != nil {
				dst[i] = c.Value(row, column)
			}
		}
	}
	// A read from another table, or with a maximum age, must check each member's report.
	if at.Other {
		b.DropAbsent(at, dst)
	}
	return dst
}

// computeColumn fills dst with values that must be adjusted for splits or derived from several
// reports. It opens the series of each member.
func (b *Block) computeColumn(reports *Reports, column int, flow expr.Reading, dst []float64) {
	AllMissing(dst)
	for i := range dst {
		if !b.Members.Has(i) || !reports.has(b, i) {
			continue
		}
		cursor := reports.table.open(b.Number(i))
		if !cursor.Exists() {
			continue
		}
		position := reports.position(i)
		if reports.shown != nil {
			// The chunks of reports.shown do not record positions.
			position = b.searchSeries(cursor, reports, nil, i)
		}
		if position >= 0 {
			dst[i] = b.reader.valueAt(reports.table, cursor, b.Number(i), position, column, flow)
		}
		cursor.Release()
	}
}

// readStored fills dst with the stored values of a column. It requires that reports.shown is nil.
func (b *Block) readStored(reports *Reports, column int, dst []float64) {
	readFromIndex := reports.section.Valid() && reports.section.Column(column, b.Members, dst)
	if !readFromIndex && reports.section.Valid() && reports.table.Rules().Daily {
		// Daily series are compressed, so a search in one batch is faster than single reads.
		reports.dropFound()
		b.searchMembers(reports)
	}
	if !readFromIndex {
		// The index may know the positions of the reports although it lacks this column.
		b.readEach(reports, reports.indexed.And(b.Members), column, AllMissing(dst))
	}
	b.readSearched(reports, column, dst)
}

// readSearched writes to dst the stored values of the rows whose reports were found by a search.
func (b *Block) readSearched(reports *Reports, column int, dst []float64) {
	if reports.searched != (expr.Bits{}) {
		reports.batch.Column(dst, column)
		b.readEach(reports, reports.unbatched, column, dst)
	}
}

// readEach writes to dst the stored values of the given rows. It opens the series of each row,
// which loads the series if it was evicted.
func (b *Block) readEach(reports *Reports, rows expr.Bits, column int, dst []float64) {
	for i := range rows.Rows {
		if cursor := reports.table.open(b.Number(i)); cursor.Exists() {
			dst[i] = cursor.Value(reports.position(i), column)
			cursor.Release()
		}
	}
}

// DropAbsent makes a member's value in dst missing if the member has no report at the place, or if
// its report is older than the place allows.
func (b *Block) DropAbsent(at expr.Place, dst []float64) {
	reports := b.reportsAt(at)
	firstDay, limited := b.reader.FirstDayAt(&at)
	for i := range dst {
		if isMissing := dst[i] != dst[i]; isMissing || !b.Members.Has(i) {
			continue
		}
		r, ok := reports.Report(b, i)
		if ok && limited {
			ok = DayOf(r.Date) >= firstDay || at.Age.Limited && !b.reader.IsOverdue(at.Age, b.Number(i))
		}
		if !ok {
			dst[i] = protocol.Missing
		}
	}
}

// AdjustedCurrent fills dst with a column of the current reports, adjusted for splits. The result
// is that of Numbers, but AdjustedCurrent opens fewer series if table.Shown has the reports.
func (b *Block) AdjustedCurrent(table *Table, column int, dst []float64) []float64 {
	if table.Shown == nil {
		return b.Numbers(expr.Place{Table: table.Slot}, column, dst)
	}
	adjustment, _ := b.reader.SplitsOf(table.Slot, column)
	ratios := b.reader.Root.Table(adjustment.Slot)
	AllMissing(dst)
	for i := range b.Members.Rows {
		n := b.Number(i)
		c, row := table.Shown.ChunkOf(n)
		if c == nil || c.Date(row) == series.NoDate {
			continue
		}
		dst[i] = c.Value(row, column)
		filed := b.reader.splits.filedAt(&adjustment, n, c.Summary(row).Newest)
		ratioSummary := ratios.Summary(n)
		// No split applies if the subject's ratios end by the time of the filing. A subject without
		// ratios on this shard may still have ratios that were borrowed from another shard.
		splitMayFollow := ratioSummary.Reports == 0 || ratioSummary.Newest.Date > filed
		if splitMayFollow || b.reader.Shares().Given {
			dst[i] = b.reader.splits.adjust(&adjustment, n, filed, dst[i])
		}
	}
	return dst
}

// Walk implements expr.Walker. For the first batch, it presents each subject as a step without a
// table, so that a walk from subjects works like a walk from steps. Each subject forms a group of
// its own (see stepRun.group), and the number of that group is the subject's row.
func (b *Block) Walk(w *expr.Walk, first int, wanted []bool) (expr.Steps, int) {
	if b.subjects == nil {
		b.subjects = &steps{ofBlock: true}
	}
	if first == 0 {
		subjects := b.subjects
		subjects.reset(b.reader, nil)
		// All rows have this one view, which adds no limit to those of the query.
		subjects.views = append(subjects.views, stepView{
			to:     series.Latest,
			known:  series.Latest,
			fixed:  true,
			moment: moment{to: series.Latest, known: series.Latest, day: b.reader.Day()},
		})
		// The rows between two that need a window form a single run without reports.
		next := 0
		skipTo := func(row int) {
			if row > next {
				subjects.runs = append(subjects.runs, stepRun{group: int32(next), position: noReport, length: int32(row - next)})
			}
		}
		for i := range b.Members.Rows {
			if wanted == nil || wanted[i] {
				skipTo(i)
				subjects.runs = append(subjects.runs, stepRun{subject: b.Number(i), group: int32(i), length: 1})
				next = i + 1
			}
		}
		skipTo(b.Len)
		subjects.rows = b.Len
		// If the current reports must be searched for, the walks of the block share one search.
		if w.Kind != expr.OtherSubject && b.reader.Table(w.Table).Shown == nil {
			subjects.current = b.reportsAt(expr.Place{Table: w.Table})
			b.prefetchWalk(subjects.current, w, wanted)
		}
	}
	return b.subjects.Walk(w, first, wanted)
}

// AllMissing sets every value of dst to protocol.Missing, and returns dst.
func AllMissing(dst []float64) []float64 {
	for i := range dst {
		dst[i] = protocol.Missing
	}
	return dst
}
