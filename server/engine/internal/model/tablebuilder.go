package model

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// TableBuilder makes the next version of a table, copying each chunk before its first change.
type TableBuilder struct {
	t      *Table
	own    map[int]bool // chunks that are copies
	shapes *series.Shapes
	ratios []int // the columns with split ratios
	// ownsLastDays is set once the table has its own copy of them.
	ownsLastDays bool
}

// NewTableBuilder starts from base.
func NewTableBuilder(base *Table, shapes *series.Shapes) *TableBuilder {
	t := *base
	t.chunks = slices.Clone(t.chunks)
	return &TableBuilder{t: &t, own: map[int]bool{}, shapes: shapes}
}

// Table returns the table under construction.
func (t *TableBuilder) Table() *Table { return t.t }

func (t *TableBuilder) row(number uint32) (*Chunk, int) {
	return t.t.writable(int(number>>ChunkBits), t.own), int(number & ChunkMask)
}

// Set replaces the series of a subject by that of a cursor, which may have none.
// origins is nil unless the series has inherited values. Both series have the same reports before
// the date since.
func (t *TableBuilder) Set(number uint32, s series.Cursor, origins Origins, version uint64, since int64) {
	c, row := t.row(number)
	t.t.count(c, row, -1)
	refiled := c.origins.set(row, origins) // equal values may then be adjusted for other splits
	if next := s.Detach(); !refiled && next.SharesHistory(c.series[row], t.ratios) {
		t.tick(c, row, next, version)
		c.show(row, s, 0, t.shapes)
	} else {
		before := c.Summary(row)
		t.t.set(c, number, s, version, t.shapes)
		t.moveLastDay(before, c.Summary(row))
		c.noteEdit(before, c.Summary(row), since, version)
	}
	t.t.count(c, row, 1)
}

// Replace exchanges a subject's series for one with the same reports, of which another part is on
// the heap; nil = none is. Its summary and latest values stay.
func (t *TableBuilder) Replace(number uint32, s *series.Series) {
	c, row := t.row(number)
	t.t.count(c, row, -1)
	c.series[row] = s
	t.t.count(c, row, 1)
}

// Project makes position i of a series the subject's only report, in a table without history. If i
// is negative the subject has none.
func (t *TableBuilder) Project(number uint32, s series.Cursor, i int) {
	c, row := t.row(number)
	before := c.bytes()
	if i < 0 {
		c.sums.set(row, series.Summary{})
		c.setDate(row, series.NoDate)
	} else {
		c.sums.set(row, series.Summary{Newest: s.Report(i), Reports: 1})
		c.show(row, s, i, t.shapes)
	}
	t.t.columns += c.bytes() - before
}

// SetValue sets a column of a row that Project has made.
func (t *TableBuilder) SetValue(number uint32, column int, value float64) {
	c, row := t.row(number)
	if c.shape.Index(column) < 0 {
		before := c.bytes()
		c.reshape(t.shapes.With(c.shape, column))
		t.t.columns += c.bytes() - before
	}
	c.ownRow(row)[1+c.shape.Index(column)] = math.Float64bits(value)
}

// Reserve sizes an empty table for a number of chunks.
func (t *TableBuilder) Reserve(chunks int) { t.t.chunks = make([]*Chunk, chunks) }

// writable returns a chunk that may be written to.
func (t *Table) writable(i int, own map[int]bool) *Chunk {
	for len(t.chunks) <= i {
		t.chunks = append(t.chunks, nil)
	}
	if !own[i] {
		own[i] = true
		if t.chunks[i] == nil {
			t.chunks[i] = newChunk()
		} else {
			t.columns -= t.chunks[i].bytes()
			t.chunks[i] = t.chunks[i].clone()
		}
		t.columns += t.chunks[i].bytes()
	}
	return t.chunks[i]
}

// count adds (sign 1) or takes away (-1) what the series of a row holds.
func (t *Table) count(c *Chunk, row, sign int) {
	sum := c.sums.of(row)
	if sum.Reports == 0 {
		return
	}
	t.series += sign
	t.reports += sign * int(sum.Reports)
	t.values += sign * int(sum.Values)
	t.history += sign * c.series[row].Bytes()
	t.blocks += sign * c.series[row].BlockBytes()
}
