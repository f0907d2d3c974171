package model

import (
	"math"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Chunk holds 256 subjects of one table: the newest report of each, and its series or a summary of
// it.
//
// The newest reports lie row by row, date and values together, so that ranking a list of subjects
// and filling in what it answers touch a cache line or two for each of them. By column they would
// touch one for each value.
type Chunk struct {
	rows   []uint64      // of each subject: report date (series.NoDate where there is none), and the bits of the values
	pieces *pieces       // has the rows instead, where they are long
	shape  *series.Shape // the columns that are there
	*records
	views   *atomic.Value
	changed uint64 // index of the log entry that changed a series last: a cache line in all
}

// bytes returns the memory that a chunk takes.
func (c *Chunk) bytes() int { return chunkBytes(c.shape) }

// chunkBytes returns the memory that a chunk of a shape takes.
func chunkBytes(shape *series.Shape) int {
	n := int(unsafe.Sizeof(Chunk{})+recordsBytes) + ChunkRows*shape.RowStride()*8
	if shape.RowStride() > maxWhole {
		n += int(unsafe.Sizeof(pieces{}))
	}
	return n
}

func newChunk() *Chunk {
	c := &Chunk{shape: series.EmptyShape, records: newRecords(), views: new(atomic.Value)}
	c.makeRows()
	for row := range ChunkRows {
		c.setDate(row, series.NoDate)
	}
	return c
}

// clone returns a copy that may be changed.
func (c *Chunk) clone() *Chunk {
	n := *c
	n.records, n.views = c.records.clone(), new(atomic.Value)
	n.touched, n.touchedAfter = expr.Bits{}, c.changed
	if c.pieces == nil {
		n.rows = slices.Clone(c.rows)
	} else {
		n.pieces = &pieces{rows: c.pieces.rows, stride: c.pieces.stride}
	}
	return &n
}

// Value returns a column of a row's newest report.
func (c *Chunk) Value(row, column int) float64 {
	place := c.shape.Index(column)
	if place < 0 {
		return protocol.Missing
	}
	return math.Float64frombits(c.row(row)[1+place])
}

// LineWords is how many words a cache line has.
const LineWords = 8

// reshape makes room for more columns.
func (c *Chunk) reshape(to *series.Shape) {
	before := *c
	c.shape = to
	c.makeRows()
	for row := range ChunkRows {
		words := c.row(row)
		words[0] = uint64(before.Date(row))
		for place, column := range to.Columns() {
			words[1+place] = math.Float64bits(before.Value(row, int(column)))
		}
	}
}

// set makes s the series of a row (zero = none) from a log entry on, and its first report the
// newest.
func (c *Chunk) set(row int, s series.Cursor, version uint64, all *series.Shapes) {
	c.series[row], c.changed = s.Detach(), version
	c.touched.Set(row)
	c.sums.set(row, c.series[row].Summary(version))
	if !s.Exists() {
		c.setDate(row, series.NoDate)
		return // the values are never read
	}
	c.show(row, s, 0, all)
}

// show puts report i of a series into a row.
func (c *Chunk) show(row int, s series.Cursor, i int, all *series.Shapes) {
	if !c.shape.Covers(s.Shape()) {
		c.reshape(all.Union(c.shape, s.Shape()))
	}
	c.setDate(row, s.Date(i))
	s.CopyBits(c.ownRow(row)[1:], i, c.shape)
}

// Summary returns the summary of a row's series; zero if it has none.
func (c *Chunk) Summary(row int) series.Summary { return *c.sums.of(row) }

// Resident returns a row's series if it is on the heap.
func (c *Chunk) Resident(row int) *series.Series { return c.series[row] }

// Cache returns a slot for data that is computed from the chunk. A modified copy starts empty.
func (c *Chunk) Cache() *atomic.Value { return c.views }

// DateCache is like Cache, for data that is computed from the dates of the rows alone. A modified
// copy keeps that data unless one of its dates differs.
func (c *Chunk) DateCache() *atomic.Value { return c.dateCache }

// Reported returns the rows that have a report. The caller must not change them.
func (c *Chunk) Reported() *expr.Bits { return &c.reported }

// Wide reports whether the rows are split into pieces.
func (c *Chunk) Wide() bool { return c.pieces != nil }
