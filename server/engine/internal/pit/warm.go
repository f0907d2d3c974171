package pit

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file reads stored columns for steps. The older reports of a series are stored in compressed
// blocks, which are unrelated to the blocks of rows in this package. Decoding them is the main cost
// of a long window, so a query caches the ranges that it has decoded. It also prefetches the
// compressed data of several subjects into the processor's cache before it decodes them.
//
// A flat series (series.Cursor.Flat) has no compressed blocks, and is read directly.

// decodedPool shares the large buffers of decoded ranges among readers.
var decodedPool = sync.Pool{New: func() any { return new(series.Decoded) }}

// decodedRanges returns the query's cache of decoded ranges of columns.
func (r *Reader) decodedRanges() *series.Decoded {
	if r.decoded == nil {
		r.decoded = decodedPool.Get().(*series.Decoded)
	}
	return r.decoded
}

func (r *Reader) releaseDecoded() {
	if r.decoded != nil {
		r.decoded.Reset()
		decodedPool.Put(r.decoded)
		r.decoded = nil
	}
}

// readColumn fills dst with the stored values of a piece.
func (s *stepBlock) readColumn(p *Piece, cursor series.Cursor, column int, dst []float64) {
	if cursor.Flat() {
		cursor.Column(dst, column, int(p.position))
		return
	}
	s.reader.decodedRanges().Column(cursor, s.table.Slot, p.subject, dst, column, int(p.position))
}

// Stored implements expr.StoredSteps. It reports whether Borrow can return the windows of a column
// as they are stored, and if so, prefetches the column. Each window must cover exactly one run of
// reports, and the values must be used as they are stored. The runs must also be long enough on
// average for borrowing to pay off.
func (s *steps) Stored(at expr.Place, column int) bool {
	oneWindowPerRun := len(s.windows) == len(s.runs) && s.impliedWindows <= 0
	longRuns := s.rows >= minPrefetched*len(s.runs)
	plainRead := at == expr.Place{Table: at.Table}
	if !oneWindowPerRun || !longRuns || !plainRead {
		return false
	}
	row := int32(0)
	for i, w := range s.windows {
		r := &s.runs[i]
		first := row
		row += r.length
		if r.position == noReport || w.From != first || w.To+w.More != row {
			return false
		}
	}
	if _, adjusted := s.reader.SplitsOf(s.table.Slot, column); adjusted {
		return false
	}
	s.prefetchColumn(column)
	return true
}

// Borrow implements expr.StoredSteps. It returns the values from the cache of decoded ranges if it
// can, and otherwise copies them into spare.
func (s *steps) Borrow(window, column int, spare []float64) (values []float64) {
	r := &s.runs[window]
	cursor := s.table.open(r.subject)
	if !cursor.Exists() {
		return AllMissing(spare[:r.length])
	}
	if !cursor.Flat() {
		values = s.reader.decodedRanges().Range(cursor, s.table.Slot, r.subject, column, int(r.position), int(r.length))
	}
	if values == nil {
		values = spare[:r.length]
		cursor.Column(values, column, int(r.position))
	}
	cursor.Release()
	return values
}

// minPrefetched is the minimum length of a run whose values are prefetched.
const minPrefetched = 16

// prefetchColumn prefetches a column for up to 64 long runs of the steps. If the first long run is
// decoded already, it assumes that the other runs are too, and does nothing.
func (s *steps) prefetchColumn(column int) {
	var buffer [64]series.Extent
	extents := buffer[:0]
	for i := 0; i < len(s.runs) && len(extents) < len(buffer); i++ {
		r := &s.runs[i]
		if r.length < minPrefetched || r.position == noReport {
			continue
		}
		inMemory, _ := s.table.Base.Resident(r.subject)
		if inMemory == nil {
			continue
		}
		if len(extents) == 0 && s.reader.decodedRanges().Has(inMemory, s.table.Slot, r.subject, column) {
			return
		}
		extents = append(extents, series.Extent{Series: inMemory, From: r.position, End: r.position + r.length})
	}
	series.PrefetchColumn(extents, column)
}

// prefetchWalk prefetches the dates that a walk by the calendar searches in a daily table. Without
// the time index, the search for the current reports has brought them into the processor's cache.
func (b *Block) prefetchWalk(current *Reports, w *expr.Walk, wanted []bool) {
	const tradingDaysPerMonth = 21
	if w.Reports > 0 || wanted != nil || !current.table.Rules().Daily {
		return
	}
	reach := int32(min((w.Skip+w.Count)*(w.Months*tradingDaysPerMonth+w.Days), maxPrefetchedReach)) + 1
	var buffer [expr.BlockSize]series.Extent
	extents := buffer[:0]
	rows := b.Members.And(current.indexed)
	for i := range rows.Rows {
		if inMemory, _ := current.table.Base.Resident(b.Number(i)); inMemory != nil {
			position := int32(current.position(i))
			extents = append(extents, series.Extent{Series: inMemory, From: position, End: position + reach})
		}
	}
	if len(extents) > 0 {
		series.PrefetchDates(extents)
	}
}

// maxPrefetchedReach limits the reports of one subject whose dates prefetchWalk prefetches.
const maxPrefetchedReach = 384

// readScattered is the fast path for a block in which a subject has many short pieces, as in a walk
// by months through daily data. It fills dst with a stored column by decoding one range that spans
// all pieces of a subject, instead of decoding each piece separately. It returns false, and does
// nothing, if the block begins with too few pieces of one subject.
func (s *stepBlock) readScattered(column int, dst []float64) bool {
	// The spanning range is decoded only if it has at most maxSpread reports for each piece.
	// Otherwise most of the decoded values would be wasted.
	const minPieces, maxSpread = 16, 32
	if len(s.pieces) < minPieces || s.pieces[0].subject != s.pieces[minPieces-1].subject {
		return false
	}
	AllMissing(dst)
	for rest := s.pieces; len(rest) > 0; {
		// The first n pieces have the same subject, and lie within the positions [from, end).
		n, from, end := 0, rest[0].position, int32(0)
		for ; n < len(rest) && rest[n].subject == rest[0].subject; n++ {
			from, end = min(from, rest[n].position), max(end, rest[n].position+rest[n].length)
		}
		cursor := s.table.open(rest[0].subject)
		dense := int(end-from) <= n*maxSpread && cursor.Exists()
		if dense {
			s.spanned = buffers.Sized(s.spanned, int(end-from))
			cursor.Column(s.spanned, column, int(from))
		}
		for i := 0; i < n && cursor.Exists(); i++ {
			switch p := &rest[i]; {
			case !dense:
				s.readColumn(p, cursor, column, dst[p.row:][:p.length])
			case p.length == 1:
				dst[p.row] = s.spanned[p.position-from]
			default:
				copy(dst[p.row:][:p.length], s.spanned[p.position-from:])
			}
		}
		cursor.Release()
		rest = rest[n:]
	}
	return true
}
