package series

import (
	"iter"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// replacesNewest reports whether all that an edit does is replace the newest report, with values
// that the shape has columns for. The layout of the series then stays as it is.
func (s *Series) replacesNewest(edit *Edit) bool {
	if s.count == 0 || len(edit.Puts) != 1 || len(edit.Removals) > 0 || edit.Puts[0].ID() != s.report(0).ID() {
		return false
	}
	for column, v := range edit.Puts[0].Values {
		if v == v && s.shape.Index(column) < 0 {
			return false
		}
	}
	return true
}

// withNewest returns the result of an edit for which replacesNewest holds.
func (s *Series) withNewest(put *Put, stamp protocol.Stamp) *Series {
	words := slices.Clone(s.words)
	out := &Series{shape: s.shape, words: words[:0], sealed: s.sealed, stride: s.stride, stamp: stamp}
	out.appendReport(put.Report, put.Values)
	out.words, out.count = words, s.count
	return out
}

// NewestValues returns the number of values of the newest report that are not missing.
func (s *Series) NewestValues() int { return s.present(0, 1) }

// ChangedColumns iterates over the columns in which the newest reports of two series differ. The
// series must share their history (SharesHistory).
func (s *Series) ChangedColumns(old *Series) iter.Seq[int] {
	return func(yield func(int) bool) {
		before, after := old.row(0), s.row(0)
		for i, column := range s.shape.Columns() {
			if before[i] != after[i] && !yield(int(column)) {
				return
			}
		}
	}
}

// maxPrefetchedLines bounds the cache lines that PrefetchHeads requests of one head. The processor
// detects a longer sequential read by itself.
const maxPrefetchedLines = 16

// PrefetchHeads prefetches what an edit reads of each series, so that their cache misses overlap.
func PrefetchHeads(list []*Series) {
	prefetch.Each(list)
	for _, s := range list {
		prefetch.Strided(&s.words[0], lineWords, min(len(s.words)/lineWords+1, maxPrefetchedLines))
		if s.sealed != nil {
			prefetch.Each([]*directory{s.sealed})
		}
	}
}
