package series

import (
	"math"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Series is the immutable history of one subject in one table. Read it through a Cursor. A series
// without blocks is called flat. The struct fills one cache line.
type Series struct {
	shape *Shape // the columns that have, or had, a value
	// words holds the head: the newest reports, newest first. Each has its date, declare date and
	// meta, followed by the bits of its values, so that reading a report touches one place in
	// memory.
	words    []uint64
	sealed   *directory // the older reports; nil if the head has all
	count    int32      // reports, including those in blocks
	stride   int16      // words per report
	borrowed bool       // the memory belongs to a Reader; only for flat series
	stamp    protocol.Stamp
}

// headWords is the number of words before the values of a report.
const headWords = protocol.HeadWords

// overheadBytes is the size of a series without its words and blocks.
const overheadBytes = int(unsafe.Sizeof(Series{}))

// newSeries returns an empty flat series with room for the given number of reports. The capacity
// includes the allocator's rounding, so that Bytes counts it.
func newSeries(shape *Shape, reports int, stamp protocol.Stamp) *Series {
	s := &Series{stamp: stamp}
	s.reset(shape)
	s.words = slices.Grow(s.words, reports*int(s.stride))
	return s
}

// reset empties a flat series that is under construction, and keeps its memory.
func (s *Series) reset(shape *Shape) {
	s.shape, s.stride, s.words, s.count = shape, int16(headWords+shape.Width()), s.words[:0], 0
}

// attach adds older reports to a flat series that is under construction.
func (s *Series) attach(d *directory) *Series {
	s.sealed = d
	s.count += d.count
	return s
}

// headLen returns the number of reports in the head.
func (s *Series) headLen() int {
	if s.sealed == nil {
		return int(s.count)
	}
	return int(s.count - s.sealed.count)
}

// head returns the head as a flat series that shares its memory.
func (s *Series) head() Series {
	return Series{shape: s.shape, words: s.words, count: int32(s.headLen()), stride: s.stride, stamp: s.stamp}
}

// Bytes returns the heap size of the series; 0 for nil.
func (s *Series) Bytes() int {
	if s == nil {
		return 0
	}
	n := overheadBytes + cap(s.words)*8
	if s.sealed != nil {
		n += s.sealed.ownBytes() + s.sealed.dataBytes
	}
	return n
}

// BlockBytes returns the part of Bytes that evicting all blocks would free; 0 for nil.
func (s *Series) BlockBytes() int {
	if s == nil || s.sealed == nil {
		return 0
	}
	return s.sealed.dataBytes
}

// BytesBeyond returns the part of Bytes that s does not share with an earlier version, which may be
// nil.
func (s *Series) BytesBeyond(old *Series) int {
	if s == nil || s.sealed == nil || old == nil || old.sealed == nil {
		return s.Bytes()
	}
	n := overheadBytes + cap(s.words)*8
	if s.sealed == old.sealed {
		return n
	}
	for i := range s.sealed.blocks {
		if b := &s.sealed.blocks[i]; b.id > old.sealed.lastID {
			n += cap(b.data)
		}
	}
	return n + s.sealed.ownBytes()
}

// EachAdded calls fn for the reports that an earlier version, which may be nil, may lack: those of
// the head and of new blocks. The order is newest first. An evicted block is never new. Only the
// two dates of each report are valid.
func (c Cursor) EachAdded(old *Series, fn func(Report)) {
	s, head := c.s, c.s.headLen()
	for i := range head {
		fn(s.report(i))
	}
	var seen uint64
	if old != nil && old.sealed != nil {
		seen = old.sealed.lastID
	}
	if s.sealed == nil || s.sealed.lastID <= seen {
		return
	}
	var dates, declared [maxBlockRows]uint64
	for k := range s.sealed.blocks {
		if b := &s.sealed.blocks[k]; b.id > seen && b.data != nil {
			from := head + int(b.start)
			c.gather(dates[:], 1, dateField, from, from+int(b.count))
			c.gather(declared[:], 1, declareField, from, from+int(b.count))
			for i := range b.count {
				fn(Report{Date: int64(dates[i]), Declare: int64(declared[i])})
			}
		}
	}
}

// Depth returns the number of blocks up to the oldest one that is on the heap; 0 for nil.
func (s *Series) Depth() int {
	if s == nil || s.sealed == nil {
		return 0
	}
	return int(s.sealed.depth)
}

// Summary is the part of a series that stays in memory when it is evicted. It has no pointers.
type Summary struct {
	Newest  Report
	Version uint64 // index of the log entry that changed it last, or the applied index at loading
	History uint64 // the same, not counting ticks (model/ticks.go)
	Reports uint32
	Values  uint32 // that are not missing
}

// HeadDateUpTo returns the newest date in the head that is at most to. It is Earliest if there is
// none, and for nil.
func (s *Series) HeadDateUpTo(to int64) int64 {
	if s != nil {
		if i := s.search(to, s.headLen()); i < s.headLen() {
			return s.date(i)
		}
	}
	return Earliest
}

// HasColumn reports whether a column has, or had, a value.
func (s *Series) HasColumn(column int) bool { return s.shape.Index(column) >= 0 }

// Summary returns the summary of the series at a version; zero for nil. It reads only the head.
func (s *Series) Summary(version uint64) Summary {
	if s == nil {
		return Summary{}
	}
	values := s.present(0, s.headLen())
	if s.sealed != nil {
		values += int(s.sealed.values)
	}
	return Summary{Newest: s.report(0), Version: version, History: version, Reports: uint32(s.count), Values: uint32(values)}
}

// SharesHistory reports whether s differs from old only in values of the newest report, and in none
// of the fixed columns. Either may be nil. Blocks count as equal only if both share them.
func (s *Series) SharesHistory(old *Series, fixed []int) bool {
	if s == nil || old == nil || s.count != old.count || s.shape != old.shape || s.sealed != old.sealed || s.report(0) != old.report(0) {
		return false
	}
	for _, column := range fixed {
		if i := s.shape.Index(column); i >= 0 && s.row(0)[i] != old.row(0)[i] {
			return false
		}
	}
	return textOf(s.words[s.stride:]) == textOf(old.words[s.stride:])
}

// textOf returns the memory of words as a string, which is compared with vector instructions.
func textOf(words []uint64) string {
	return unsafe.String((*byte)(unsafe.Pointer(unsafe.SliceData(words))), 8*len(words))
}

// The methods below take positions in the head.

func (s *Series) date(i int) int64 { return int64(s.words[i*int(s.stride)]) }

func (s *Series) report(i int) Report {
	words := (*[headWords]uint64)(s.words[i*int(s.stride):])
	return Report{int64(words[0]), int64(words[1]), words[2]}
}

// row returns the bits of the values of report i, in the order of the shape.
func (s *Series) row(i int) []uint64 { return s.words[i*int(s.stride)+headWords : (i+1)*int(s.stride)] }

// present counts the values of the reports [from, end) that are not missing.
func (s *Series) present(from, end int) (n int) {
	for i := from; i < end; i++ {
		for _, bits := range s.row(i) {
			if bits != protocol.MissingBits {
				n++
			}
		}
	}
	return n
}

// clone returns a flat series with a copy of the reports [from, end).
func (s *Series) clone(from, end int) *Series {
	out := newSeries(s.shape, end-from, s.stamp)
	out.appendRange(s, from, end)
	return out
}

// appendRange appends the reports [from, end) of another series, in the columns that s has.
func (s *Series) appendRange(of *Series, from, end int) {
	if s.shape == of.shape {
		s.words = append(s.words, of.words[from*int(of.stride):end*int(of.stride)]...)
		s.count += int32(end - from)
		return
	}
	for i := from; i < end; i++ {
		s.appendHead(of.report(i))
		row := of.row(i)
		for _, column := range s.shape.columns {
			bits := uint64(protocol.MissingBits)
			if index := of.shape.Index(int(column)); index >= 0 {
				bits = row[index]
			}
			s.words = append(s.words, bits)
		}
	}
}

func (s *Series) appendHead(r Report) {
	s.words = append(s.words, uint64(r.Date), uint64(r.Declare), r.meta)
	s.count++
}

// appendReport appends a report. values are in table order; trailing ones may be omitted.
func (s *Series) appendReport(r Report, values []float64) {
	s.appendHead(r)
	for _, column := range s.shape.columns {
		v := protocol.Missing
		if int(column) < len(values) {
			v = values[column]
		}
		s.words = append(s.words, math.Float64bits(v))
	}
}
