package screen

import (
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// decodedPool shares the large buffers of decoded ranges among sessions.
var decodedPool = sync.Pool{New: func() any { return new(series.Decoded) }}

// decodedRanges returns the ranges of columns that the screen has decoded.
func (u *universe) decodedRanges() *series.Decoded {
	if u.decoded == nil {
		u.decoded = decodedPool.Get().(*series.Decoded)
	}
	return u.decoded
}

func (u *universe) releaseDecoded() {
	if u.decoded != nil {
		u.decoded.Reset()
		decodedPool.Put(u.decoded)
		u.decoded = nil
	}
}

// readColumn fills dst with the stored values of a piece.
func (s *stepBlock) readColumn(p *stepPiece, of series.Cursor, column int, dst []float64) {
	if of.Flat() {
		of.Column(dst, column, int(p.position))
		return
	}
	if len(dst) == 1 && len(s.runs) > 2*expr.BlockSize { // many steps of each subject, none adjacent
		dst[0] = of.ScatteredValue(int(p.position), column)
		return
	}
	s.universe.decodedRanges().Column(of, s.table.slot, p.subject, dst, column, int(p.position))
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
		of, _ := s.table.base.Resident(r.subject)
		if of == nil {
			continue
		}
		if len(extents) == 0 && s.universe.decodedRanges().Has(of, s.table.slot, r.subject, column) {
			return
		}
		extents = append(extents, series.Extent{Series: of, From: r.position, End: r.position + r.length})
	}
	series.PrefetchColumn(extents, column)
}

// prefetchSearch prefetches what the search for the members' latest reports in a table reads.
func (s *subjectBlock) prefetchSearch(d *datedTable, first int) {
	var buffer [expr.BlockSize]*series.Series
	all := buffer[:0]
	for i := first; i < s.len; i++ {
		if !s.members.Has(i) {
			continue
		}
		if of, _ := d.base.Resident(s.number(i)); of != nil {
			all = append(all, of)
		}
	}
	series.PrefetchSearch(all, d.To, s.near)
}
