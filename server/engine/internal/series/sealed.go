package series

import (
	"math"
	"slices"
	"sort"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// view is the block that a reader used last. Reads mostly stay within one block, and so find it
// without a search and load it once.
type view struct {
	of *directory
	*block
	loaded []byte // the data of an evicted block; nil until it is needed
	last   int    // the index of the report that was decoded last, which a search often asks for again
	report Report
}

func (v *view) show(d *directory, b *block) { v.of, v.block, v.loaded, v.last = d, b, nil, 0 }

// locate makes the block with position i, which is beyond the head, the reader's view. It returns
// the index of the report within the block.
func (c Cursor) locate(i int) (*view, int) {
	v, d := &c.r.view, c.s.sealed
	i -= int(c.s.count - d.count)
	if v.of != d || uint(i-int(v.start)) >= uint(v.count) {
		v.show(d, &d.blocks[d.indexAt(i)])
	}
	return v, i - int(v.start)
}

// open selects column k of the viewed block; a negative k has only missing values. If the block
// cannot be loaded, its reports appear to have no values and its oldest date, so that they remain
// sorted and the caller's loops end.
func (r *Reader) open(p *packed, k int) {
	if k < 0 {
		p.constant(protocol.MissingBits)
		return
	}
	v := &r.view
	data := v.data
	if data == nil {
		if v.loaded == nil {
			v.loaded = r.loadBlock(v.of.home, v.block)
		}
		data = v.loaded
	}
	switch {
	case data != nil:
		p.open(data, k)
	case k < headWords:
		p.constant([headWords]uint64{uint64(v.oldest), uint64(v.first.Declare), v.first.meta}[k])
	default:
		p.constant(protocol.MissingBits)
	}
}

// word returns column k of report at of the viewed block.
func (r *Reader) word(k, at int) uint64 {
	var p packed
	r.open(&p, k)
	return p.word(at)
}

// A field is a word of a report: a column of the table, or one of these.
const (
	dateField    = math.MinInt + dateColumn
	declareField = math.MinInt + declareColumn
	metaField    = math.MinInt + metaColumn
)

// offset returns the index of a field among the words of a report, or -1.
func (s *Shape) offset(field int) int {
	if field <= metaField {
		return field - dateField
	}
	if index := s.Index(field); index >= 0 {
		return headWords + index
	}
	return -1
}

func (c Cursor) sealedDate(i int) int64 {
	if r := c.unpackedReport(i); r != nil {
		return r.Date
	}
	switch v, at := c.locate(i); at {
	case 0:
		return v.first.Date
	case int(v.count) - 1:
		return v.oldest
	default:
		if c.frequent() {
			return c.unpackReports(i).Date
		}
		return int64(c.r.word(dateColumn, at))
	}
}

func (c Cursor) sealedReport(i int) Report {
	if r := c.unpackedReport(i); r != nil {
		return *r
	}
	v, at := c.locate(i)
	if at == 0 {
		return v.first
	}
	if c.frequent() {
		return c.unpackReports(i)
	}
	if v.last != at {
		v.last, v.report = at, Report{int64(c.r.word(dateColumn, at)), int64(c.r.word(declareColumn, at)), c.r.word(metaColumn, at)}
	}
	return v.report
}

func (c Cursor) sealedValue(i, column int) float64 {
	v, at := c.locate(i)
	index := v.shape.Index(column)
	if index < 0 {
		return protocol.Missing
	}
	return math.Float64frombits(c.r.word(headWords+index, at))
}

// searchBlocks returns the index of the first block with a date <= to. It tries near and the next.
func (d *directory) searchBlocks(to int64, near int) int {
	for k := near; k < min(near+2, len(d.blocks)); k++ {
		if b := &d.blocks[k]; b.oldest <= to && to < b.first.Date {
			return k
		}
	}
	if last := len(d.blocks) - 1; near == last && d.blocks[last].oldest > to { // a recent listing
		return len(d.blocks)
	}
	return sort.Search(len(d.blocks), func(k int) bool { return d.blocks[k].oldest <= to })
}

// sealedSearch is SearchNear for a series with blocks. It loads at most one.
func (c Cursor) sealedSearch(to int64, hint int) int {
	s, d := c.s, c.s.sealed
	head := s.headLen()
	if hint < head && s.date(head-1) <= to {
		return s.search(to, head)
	}
	k := d.searchBlocks(to, s.nearBlock(hint))
	if k == len(d.blocks) {
		return int(s.count)
	}
	b := &d.blocks[k]
	start := head + int(b.start)
	if b.first.Date <= to {
		if k == 0 && s.date(head-1) <= to {
			return s.search(to, head)
		}
		return start
	}
	if c.unpackedReport(start) != nil {
		return start + searchReports(c.r.unpacked.reports.all[start:][:b.count], to)
	}
	if v := &c.r.view; v.of != d || v.block != b {
		v.show(d, b)
	}
	var dates packed
	c.r.open(&dates, dateColumn)
	at, _ := dates.searchDates(int(b.count), to, hint-start)
	return start + at
}

// gather stores one field of the positions [from, end) in dst[0], dst[stride] and so on.
func (c Cursor) gather(dst []uint64, stride, field, from, end int) {
	s, to := c.s, 0
	offset := s.shape.offset(field)
	for stop := min(end, s.headLen()); from < stop; from, to = from+1, to+stride {
		dst[to] = protocol.MissingBits
		if offset >= 0 {
			dst[to] = s.words[from*int(s.stride)+offset]
		}
	}
	for from < end {
		v, at := c.locate(from)
		n := min(end-from, int(v.count)-at)
		var p packed
		c.r.open(&p, v.shape.offset(field))
		p.decode(dst[to:], stride, at, n)
		from, to = from+n, to+n*stride
	}
}

// pieceEnd returns where the head or block with position from ends, at most at end. Code that
// gathers several fields goes piece by piece, so that it is done with a block before the next.
func (c Cursor) pieceEnd(from, end int) int {
	if head := c.s.headLen(); from < head {
		return min(end, head)
	}
	v, at := c.locate(from)
	return min(end, from+int(v.count)-at)
}

// gatherRows stores the positions [from, end) in dst as rows of metadata and the given columns.
func gatherRows[T int | int32](c Cursor, dst []uint64, columns []T, from, end int) {
	stride := headWords + len(columns)
	for from < end {
		stop := c.pieceEnd(from, end)
		c.gather(dst[dateColumn:], stride, dateField, from, stop)
		c.gather(dst[declareColumn:], stride, declareField, from, stop)
		c.gather(dst[metaColumn:], stride, metaField, from, stop)
		for k, column := range columns {
			c.gather(dst[headWords+k:], stride, int(column), from, stop)
		}
		dst, from = dst[(stop-from)*stride:], stop
	}
}

// appendTo appends the positions [from, end) to a flat series, in the columns that it has.
func (c Cursor) appendTo(out *Series, from, end int) {
	if stop := min(end, c.s.headLen()); from < stop {
		out.appendRange(c.s, from, stop)
		from = stop
	}
	at, size := len(out.words), (end-from)*int(out.stride)
	out.words = slices.Grow(out.words, size)[:at+size]
	out.count += int32(end - from)
	gatherRows(c, out.words[at:], out.shape.columns, from, end)
}

// flat returns all reports as a flat series.
func (c Cursor) flat() *Series {
	if c.s.sealed == nil {
		return c.s
	}
	out := newSeries(c.s.shape, c.Len(), c.s.stamp)
	c.appendTo(out, 0, c.Len())
	return out
}

// sealedRepeat is nextRepeat for a series with blocks.
func (c Cursor) sealedRepeat(i, end int) int {
	var buffer [32]int64
	for previous := c.Date(i - 1); i < end; {
		dates := buffer[:min(end-i, len(buffer))]
		c.Dates(dates, i)
		for _, date := range dates {
			if date == previous {
				return i
			}
			previous, i = date, i+1
		}
	}
	return end
}
