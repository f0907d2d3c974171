package model

import (
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// records is what a chunk has of its subjects besides the newest values. It is an object of its
// own, so that the chunks of a large table lie close together: a page of a ranking reads as many of
// them as it has rows, and objects of the size of both begin at so few offsets of their memory
// pages that they compete for the same sets of the cache. That took a page of 500,000 from 2.45 to
// 2.25 us (BenchmarkTopic).
type records struct {
	series [ChunkRows]*series.Series // nil where the subject has no report, or its series is not on the heap
	sums   summaries

	history uint64     // see Chunk.HistoryVersion
	edits   tableEdits // see Chunk.EditVersion
	origins chunkOrigins
	// regular marks the subjects for which reportsRegularly holds.
	regular expr.Bits
	// weekly marks subjects whose newest reports are regular, and at most a week apart.
	weekly expr.Bits
	// reported marks the subjects that have a report.
	reported expr.Bits

	// Only the series in touched have changed after the log entry touchedAfter, which is the
	// version of the chunk that this chunk was copied from.
	touched      expr.Bits
	touchedAfter uint64

	// dateCache is the result of Chunk.DateCache. Copies share it until a date changes.
	dateCache     *atomic.Value
	ownsDateCache bool
}

// recordsBytes is the memory that records take.
const recordsBytes = unsafe.Sizeof(records{}) + ChunkRows*unsafe.Sizeof(series.Summary{})

// summaries has one for each row of a chunk: zero where the subject has no report. As with the
// pieces of rows, a write copies the piece that it changes: 768 bytes instead of 12 KB.
type summaries struct {
	pieces [ChunkRows / summaryRows]*[summaryRows]series.Summary
	own    uint16 // bit set of those that no other chunk has: they may be changed
}

// summaryRows is how many summaries a piece has.
const summaryRows = 16

// noSummaries is a piece without reports. Nobody owns it.
var noSummaries [summaryRows]series.Summary

func newRecords() *records {
	r := &records{dateCache: new(atomic.Value), ownsDateCache: true}
	for i := range r.sums.pieces {
		r.sums.pieces[i] = &noSummaries
	}
	return r
}

// clone returns a copy that may be changed; r must not be changed any more.
func (r *records) clone() *records {
	n := *r
	n.sums.own, n.origins.own, n.ownsDateCache = 0, false, false
	return &n
}

// of returns the summary of a row, which the caller must not change.
func (s *summaries) of(row int) *series.Summary {
	return &s.pieces[uint(row)/summaryRows][uint(row)%summaryRows]
}

func (s *summaries) set(row int, to series.Summary) {
	if i := row / summaryRows; s.own>>i&1 == 0 {
		piece := *s.pieces[i]
		s.pieces[i] = &piece
		s.own |= 1 << i
	}
	*s.of(row) = to
}
