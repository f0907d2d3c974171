package model

import (
	"math"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// DateColumn stands for the report date where a column is expected.
const DateColumn = -1

// AppendSortKeys appends an item for each subject that has a report, keyed by a latest value.
func (t *Table) AppendSortKeys(items []rank.Item, numbers []uint32, column int, direction rank.Direction) []rank.Item {
	items = slices.Grow(items, len(numbers))
	shape, place := series.EmptyShape, -1 // of the chunk before, which nearly always has the same
	for i, n := range numbers {
		c, row := t.ChunkOf(n)
		if c == nil {
			continue
		}
		if c.shape != shape {
			shape, place = c.shape, c.shape.Index(column)
		}
		words := c.row(row)
		date := int64(words[0])
		if date == series.NoDate {
			continue
		}
		key := uint64(rank.Last)
		if column == DateColumn {
			key = direction.OfInt(date)
		} else if place >= 0 {
			key = direction.OfValue(math.Float64frombits(words[1+place]))
		}
		items = append(items, rank.Item{Key: key, Number: n, Place: uint32(i)})
	}
	return items
}

// touch reads the first word of each subject's row, and decides nothing: so little work lies
// between two rows that the processor fetches the memory of some thirty at once instead of ten. A
// single ranking of 50 took 6.0 us without it and 5.0 with it (BenchmarkSingleRankings/5000,
// medians of 7), and those of a batch as long as before.
func (t *Table) touch(list []uint32) {
	chunks := t.chunks
	for _, number := range list {
		if i := int(number >> ChunkBits); i < len(chunks) && chunks[i] != nil {
			c := chunks[i]
			atomic.LoadUint64(&c.row(int(number & ChunkMask))[0]) // the compiler would drop a plain load
		}
	}
}

// PutList puts each subject of the list that has a report into the sorter, and returns how many
// these are.
func (t *Table) PutList(sorter *rank.Sorter, numbers []uint32, column int, direction rank.Direction) int {
	t.touch(numbers)
	shape, place := series.EmptyShape, -1 // of the chunk before, which nearly always has the same
	n := 0
	for _, number := range numbers {
		c, row := t.ChunkOf(number)
		if c == nil {
			continue
		}
		if c.shape != shape {
			shape, place = c.shape, c.shape.Index(column)
		}
		words := c.row(row)
		if int64(words[0]) == series.NoDate {
			continue
		}
		key := uint64(rank.Last)
		if column == DateColumn {
			key = direction.OfInt(int64(words[0]))
		} else if place >= 0 {
			key = direction.OfBits(words[1+place])
		}
		sorter.Put(n, number, key)
		n++
	}
	return n
}

// LatestRow is the newest report of a subject; without words there is none.
type LatestRow struct {
	words []uint64
	shape *series.Shape
}

func (t *Table) Latest(number uint32) LatestRow {
	c, row := t.ChunkOf(number)
	if c == nil || c.Date(row) == series.NoDate {
		return LatestRow{}
	}
	return LatestRow{c.row(row), c.shape}
}

// Bits returns the bits of the value of a column. There must be a report.
func (l LatestRow) Bits(column int) uint64 {
	if place := l.shape.Index(column); place >= 0 {
		return l.words[1+place]
	}
	return protocol.MissingBits
}

// Key returns the sort key of a column, ascending, unless there is no report.
func (l LatestRow) Key(column int) (key uint64, ok bool) {
	switch {
	case l.words == nil:
		return 0, false
	case column == DateColumn:
		return rank.Ascending.OfInt(int64(l.words[0])), true
	}
	return rank.Ascending.OfBits(l.Bits(column)), true
}

// RowBatch is how many rows fillValues fills in together: a processor has about as many cache
// misses in flight.
const RowBatch = 32

// Rows finds the rows of the first subjects, as many as have the same columns, and returns how
// many these are.
func (t *Table) Rows(numbers []uint32, rows *[RowBatch]*uint64) (s *series.Shape, n int) {
	for _, number := range numbers[:min(len(numbers), RowBatch)] {
		c := t.chunks[number>>ChunkBits]
		if c.shape != s {
			if n > 0 {
				break
			}
			s = c.shape
		}
		rows[n%RowBatch] = c.first(number)
		n++
	}
	return s, n
}

// Exists reports whether the subject has a report.
func (l LatestRow) Exists() bool { return l.words != nil }

// Fits reports whether shape has all columns of the row.
func (l LatestRow) Fits(shape *series.Shape) bool { return shape.Covers(l.shape) }

// Prefetch prefetches the whole row, if it exists.
func (l LatestRow) Prefetch() {
	if l.words != nil {
		prefetch.Strided(&l.words[0], LineWords, l.shape.RowStride()/LineWords)
	}
}
