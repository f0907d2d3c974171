package timeindex

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// column is a stored column in the order of an index.
type column struct {
	version uint64    // of the order
	values  []float64 // by entry
	lacks   expr.Bits // the rows that had changed before the column was built
}

// Column fills dst with the stored values of the rows of Reported, and makes the others missing. It
// reports false if the cache cannot supply the column. Only the wanted rows need be right.
func (s *Section) Column(number int, wanted expr.Bits, dst []float64) bool {
	if s.month != nil {
		return s.monthColumn(number, wanted, dst)
	}
	set := s.reader.set(name{kind: columnKind, slot: s.slot, column: number}, true)
	c := load[column](set, s.chunk)
	if c == nil || c.version != s.order.version {
		c = s.transpose(set, number)
	}
	if c == nil || c.lacks.And(s.Reported) != (expr.Bits{}) {
		return false
	}
	out, values := (*[model.ChunkRows]float64)(dst), c.values
	for row, e := range &s.current {
		out[row] = values[e]
	}
	return true
}

// transpose builds and caches a column. It returns nil if it may not, or cannot. An older root does
// not build, because its column would lack rows that all later queries need.
func (s *Section) transpose(set *partSet, number int) *column {
	r, o := s.reader, s.order
	bytes := 8 * len(o.links)
	if s.behind || !r.mayBuild(set, s.chunk, bytes) {
		return nil
	}
	c := &column{version: o.version, values: make([]float64, len(o.links)), lacks: s.Changed}
	c.values[0] = protocol.Missing
	var values []float64
	r.eachSeries(s.slot, s.chunk, func(next *series.Series) { next.PrefetchValues(number) }, func(row int, of series.Cursor) {
		if s.Changed.Has(row) {
			return
		}
		values = buffers.Sized(values, of.Len())
		of.Column(values, number, 0)
		e := o.newest[row]
		for _, v := range values {
			c.values[e] = v
			e = o.links[e].previous
		}
	})
	if r.history.Err() != nil {
		return nil
	}
	r.cache.put(set, s.chunk, c, bytes)
	return c
}
