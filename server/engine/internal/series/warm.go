package series

import (
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
)

// A read of an old report follows a chain of pointers, each to memory that is not in the
// processor's cache. The functions here prefetch one link for many series before the next link, so
// that the misses overlap. They load no evicted block.

// prefetchBytes prefetches the cache lines of data[from:end].
func prefetchBytes(data []byte, from, end int) {
	if end = min(end, len(data)); from < end {
		const lineBytes = 8 * lineWords
		from &^= 7
		first := unsafe.Pointer(&data[from])
		prefetch.Strided((*uint64)(first), lineWords, (int(uintptr(first)%lineBytes)+end-from+lineBytes-1)/lineBytes)
	}
}

// nearBlock returns the index of the first block that can have a position of a series with blocks.
func (s *Series) nearBlock(position int) int {
	return min(max(position-s.headLen(), 0)/maxBlockRows, len(s.sealed.blocks)-1)
}

// PrefetchReports prefetches the metadata of all reports in the head of s, which may be nil.
func (s *Series) PrefetchReports() { s.PrefetchValues(declareField) }

// PrefetchValues prefetches a column of all reports in the head of s, which may be nil.
func (s *Series) PrefetchValues(column int) {
	if s == nil {
		return
	}
	if offset := s.shape.offset(column); offset >= 0 {
		prefetch.Strided(&s.words[offset], int(s.stride), s.headLen())
	}
}

// Extent is the positions [From, End) of a series.
type Extent struct {
	Series    *Series
	From, End int32
}

// blocks returns the blocks that have positions of the extent.
func (e Extent) blocks() []block {
	s := e.Series
	head := s.headLen()
	if s.sealed == nil || int(e.End) <= head {
		return nil
	}
	d := s.sealed
	return d.blocks[d.indexAt(max(int(e.From)-head, 0)) : d.indexAt(int(e.End)-1-head)+1]
}

// PrefetchDates prefetches the report dates of some extents, whose series have not been read yet.
// There must be 1 to BatchSize extents. It cuts off those that reach beyond their series.
func PrefetchDates(extents []Extent) {
	var list [BatchSize]*Series
	for i := range extents {
		list[i] = extents[i].Series
	}
	prefetchDirectories(&Search{Series: list[:len(extents)], Near: int(extents[0].From)})
	for i := range extents {
		e := &extents[i]
		e.End = min(e.End, e.Series.count)
	}
	PrefetchColumn(extents, dateField)
}

// PrefetchColumn prefetches the encoded values of a column in some extents.
func PrefetchColumn(extents []Extent, column int) {
	for _, codes := range [...]bool{false, true} {
		for _, e := range extents {
			blocks := e.blocks()
			for i := range blocks {
				b := &blocks[i]
				switch k := b.shape.offset(column); {
				case k < 0 || b.data == nil:
				case codes:
					var p packed
					p.open(b.data, k)
					start := e.Series.headLen() + int(b.start)
					from, end := max(int(e.From)-start, 0), min(int(e.End)-start, int(b.count))
					prefetchBytes(b.data, int(p.offset)+from*int(p.width)/8, int(p.offset)+end*int(p.width)/8+blockPadding)
				default:
					prefetchBytes(b.data, k*columnHeader, (k+1)*columnHeader)
				}
			}
		}
	}
}
