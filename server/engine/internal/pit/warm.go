package pit

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// decodedPool shares the large buffers of decoded ranges among sessions.
var decodedPool = sync.Pool{New: func() any { return new(series.Decoded) }}

// decodedRanges returns the ranges of columns that the query has decoded.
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
func (s *stepBlock) readColumn(p *Piece, of series.Cursor, column int, dst []float64) {
	if of.Flat() {
		of.Column(dst, column, int(p.position))
		return
	}
	s.reader.decodedRanges().Column(of, s.table.Slot, p.subject, dst, column, int(p.position))
}

// Stored implements expr.StoredSteps.
func (s *steps) Stored(at expr.Place, column int) bool {
	if len(s.windows) != len(s.runs) || s.folded > 0 || s.rows < minPrefetched*len(s.runs) || at != (expr.Place{Table: at.Table}) {
		return false
	}
	row := int32(0)
	for i, w := range s.windows {
		r := &s.runs[i]
		if row += r.length; r.position == noReport || w.From != row-r.length || w.To+w.More != row {
			return false
		}
	}
	if _, adjusted := s.reader.SplitsOf(s.table.Slot, column); adjusted {
		return false
	}
	s.prefetchColumn(column)
	return true
}

// Borrow implements expr.StoredSteps.
func (s *steps) Borrow(window, column int, spare []float64) (values []float64) {
	r := &s.runs[window]
	of := s.table.open(r.subject)
	if !of.Exists() {
		return AllMissing(spare[:r.length])
	}
	if !of.Flat() {
		values = s.reader.decodedRanges().Range(of, s.table.Slot, r.subject, column, int(r.position), int(r.length))
	}
	if values == nil {
		values = spare[:r.length]
		of.Column(values, column, int(r.position))
	}
	of.Release()
	return values
}

// minPrefetched is the length from which the values of a run are prefetched.
const minPrefetched = 16

// prefetchColumn prefetches a column for all long runs of the steps, unless the first of them is
// decoded already, as the others then are.
func (s *steps) prefetchColumn(column int) {
	var buffer [64]series.Extent
	extents := buffer[:0]
	for i := 0; i < len(s.runs) && len(extents) < len(buffer); i++ {
		r := &s.runs[i]
		if r.length < minPrefetched || r.position == noReport {
			continue
		}
		of, _ := s.table.Base.Resident(r.subject)
		if of == nil {
			continue
		}
		if len(extents) == 0 && s.reader.decodedRanges().Has(of, s.table.Slot, r.subject, column) {
			return
		}
		extents = append(extents, series.Extent{Series: of, From: r.position, End: r.position + r.length})
	}
	series.PrefetchColumn(extents, column)
}

// readScattered fills dst with a stored column if the block has many short pieces, as steps of
// months have. It decodes the range that spans those of each subject, instead of each by itself.
func (s *stepBlock) readScattered(column int, dst []float64) bool {
	const minPieces, maxSpread = 16, 32
	if len(s.pieces) < minPieces || s.pieces[0].subject != s.pieces[minPieces-1].subject {
		return false
	}
	AllMissing(dst)
	for rest := s.pieces; len(rest) > 0; {
		n, from, end := 0, rest[0].position, int32(0)
		for ; n < len(rest) && rest[n].subject == rest[0].subject; n++ {
			from, end = min(from, rest[n].position), max(end, rest[n].position+rest[n].length)
		}
		of, near := s.table.open(rest[0].subject), int(end-from) <= n*maxSpread
		if near = near && of.Exists(); near {
			s.spanned = buffers.Sized(s.spanned, int(end-from))
			of.Column(s.spanned, column, int(from))
		}
		for i := 0; i < n && of.Exists(); i++ {
			switch p := &rest[i]; {
			case !near:
				s.readColumn(p, of, column, dst[p.row:][:p.length])
			case p.length == 1:
				dst[p.row] = s.spanned[p.position-from]
			default:
				copy(dst[p.row:][:p.length], s.spanned[p.position-from:])
			}
		}
		of.Release()
		rest = rest[n:]
	}
	return true
}
