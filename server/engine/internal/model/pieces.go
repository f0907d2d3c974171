package model

import (
	"math"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

const (
	// maxWhole is the greatest number of words of a row for which a chunk has its rows in one
	// piece: 32 KB.
	maxWhole = 16
	// pieceRows is how many rows a piece has in a chunk of longer ones.
	pieceRows = 4
)

// pieces are the rows of a chunk with many columns. A write copies the piece that it changes, and
// shares the others with the chunk before. With all rows in one, a write to a table of 200
// indicators copied 426 KB, which also drove the rows that queries read out of the processor's
// cache: see BenchmarkApply.
type pieces struct {
	rows   [ChunkRows / pieceRows]*uint64 // the first word of each; as slices they took three times the cache
	stride int                            // words of a row, for which they were made
	own    uint64                         // bit set of those that no other chunk has: they may be changed
}

// makeRows makes the rows of a chunk for its shape.
func (c *Chunk) makeRows() {
	c.rows, c.pieces = nil, nil
	if c.shape.RowStride() <= maxWhole {
		c.rows = make([]uint64, ChunkRows*c.shape.RowStride())
		return
	}
	c.pieces = &pieces{stride: c.shape.RowStride(), own: 1<<(ChunkRows/pieceRows) - 1}
	for i := range c.pieces.rows {
		c.pieces.rows[i] = &make([]uint64, pieceRows*c.shape.RowStride())[0]
	}
}

// row returns the words of a row, and of some rows after it.
func (c *Chunk) row(row int) []uint64 {
	if c.pieces == nil {
		return c.rows[row*c.shape.RowStride():]
	}
	return c.piece(row / pieceRows)[row%pieceRows*c.shape.RowStride():]
}

// piece returns the words of a piece.
func (c *Chunk) piece(i int) []uint64 {
	return unsafe.Slice(c.pieces.rows[i], pieceRows*c.pieces.stride)
}

// first returns the first word of a row: &row(row)[0], without the checks of its length.
func (c *Chunk) first(row uint32) *uint64 {
	rows := unsafe.SliceData(c.rows)
	if row %= ChunkRows; c.pieces != nil {
		rows, row = c.pieces.rows[row/pieceRows], row%pieceRows
	}
	return (*uint64)(unsafe.Add(unsafe.Pointer(rows), 8*int(row)*c.shape.RowStride()))
}

// ownRow is row for one that is to be changed.
func (c *Chunk) ownRow(row int) []uint64 {
	if p, i := c.pieces, row/pieceRows; p != nil && p.own>>i&1 == 0 {
		p.rows[i] = &slices.Clone(c.piece(i))[0]
		p.own |= 1 << i
	}
	return c.row(row)
}

// Date returns the report date of a row's newest report, or series.NoDate.
func (c *Chunk) Date(row int) int64 { return int64(c.row(row)[0]) }

func (c *Chunk) setDate(row int, date int64) {
	if date != c.Date(row) {
		c.ownRow(row)[0] = uint64(date)
		if !c.ownsDateCache {
			c.dateCache, c.ownsDateCache = new(atomic.Value), true
		}
	}
	if date == series.NoDate {
		c.reported.Clear(row)
	} else {
		c.reported.Set(row)
	}
}

// CopyColumn copies the column at a place of the rows' values.
func (c *Chunk) CopyColumn(place int, dst []float64) {
	if c.pieces == nil {
		copyPlace(dst[:ChunkRows], c.rows[1+place:], c.shape.RowStride())
		return
	}
	for i := range c.pieces.rows {
		copyPlace(dst[i*pieceRows:][:pieceRows], c.piece(i)[1+place:], c.shape.RowStride())
	}
}

// copyPlace copies every word of words that is a multiple of stride behind the first.
func copyPlace(dst []float64, words []uint64, stride int) {
	at := 0
	for i := range dst {
		dst[i] = math.Float64frombits(words[at])
		at += stride
	}
}
