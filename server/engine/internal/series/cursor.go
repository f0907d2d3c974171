package series

import (
	"math"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Cursor reads one series on behalf of a Reader. It is a small comparable value, valid until it is
// released or the reader is reset. The zero value has no series, and supports only Exists, Release
// and Detach.
//
// Any method that reads a report may load an evicted block. None returns an error: a failure is
// recorded in Reader.Err, and the results are then meaningless.
type Cursor struct {
	s *Series
	r *Reader
}

// Exists reports whether the cursor has a series.
func (c Cursor) Exists() bool { return c.s != nil }

// Len returns the number of reports.
func (c Cursor) Len() int { return int(c.s.count) }

// Stamp returns when the series was created and last updated.
func (c Cursor) Stamp() protocol.Stamp { return c.s.stamp }

// Shape returns the columns that can have a value.
func (c Cursor) Shape() *Shape { return c.s.shape }

// Flat reports whether the series has no blocks, so that reading it decodes and loads nothing.
func (c Cursor) Flat() bool { return c.s.sealed == nil }

// inHead reports whether position i is in the head.
func (c Cursor) inHead(i int) bool { return i*int(c.s.stride) < len(c.s.words) }

// Date returns the report date at position i.
func (c Cursor) Date(i int) int64 {
	if c.inHead(i) {
		return c.s.date(i)
	}
	return c.sealedDate(i)
}

// Oldest returns the report date at the last position. It touches no block.
func (c Cursor) Oldest() int64 {
	if d := c.s.sealed; d != nil {
		return d.oldest
	}
	return c.s.date(int(c.s.count) - 1)
}

// Report returns the metadata at position i.
func (c Cursor) Report(i int) Report {
	if c.inHead(i) {
		return c.s.report(i)
	}
	return c.sealedReport(i)
}

// Value returns one column at position i, or protocol.Missing.
func (c Cursor) Value(i, column int) float64 {
	s := c.s
	index := s.shape.Index(column)
	if index < 0 {
		return protocol.Missing
	}
	if at := i*int(s.stride) + headWords + index; at < len(s.words) {
		return math.Float64frombits(s.words[at])
	}
	return c.sealedValue(i, column)
}

// AppendValues appends the values at position i in table order, up to the shape's last column.
func (c Cursor) AppendValues(dst []float64, i int) []float64 {
	for column := range c.s.shape.indexes {
		dst = append(dst, c.Value(i, column))
	}
	return dst
}

// CopyBits copies the bits of the values at position i to dst, one for each column of shape.
func (c Cursor) CopyBits(dst []uint64, i int, shape *Shape) {
	if shape == c.s.shape && c.inHead(i) {
		copy(dst, c.s.row(i))
		return
	}
	for index, column := range shape.columns {
		dst[index] = math.Float64bits(c.Value(i, int(column)))
	}
}

// Column fills dst with one column of the positions [from, from+len(dst)). It decodes no other.
func (c Cursor) Column(dst []float64, column, from int) {
	c.gather(bitsOf(dst), 1, column, from, from+len(dst))
}

// Dates fills dst with the report dates of the positions [from, from+len(dst)).
func (c Cursor) Dates(dst []int64, from int) {
	c.gather(bitsOf(dst), 1, dateField, from, from+len(dst))
}

// Reports fills dst with the metadata of the positions [from, from+len(dst)).
func (c Cursor) Reports(dst []Report, from int) {
	words := unsafe.Slice((*uint64)(unsafe.Pointer(unsafe.SliceData(dst))), headWords*len(dst))
	gatherRows[int](c, words, nil, from, from+len(dst))
}

// Search returns the position of the newest report with date <= to, or Len if there is none.
func (c Cursor) Search(to int64) int {
	if c.s.sealed != nil {
		return c.sealedSearch(to, NoHint)
	}
	return c.s.search(to, int(c.s.count))
}

// search is Search among the first positions of the head.
//
// It branches on the data deliberately: a predicted branch starts the next load before the previous
// one has completed.
func (s *Series) search(to int64, end int) int {
	if end == 0 || s.date(0) <= to {
		return 0
	}
	first := 1
	for first < end {
		if half := int(uint(first+end) >> 1); s.date(half) > to {
			first = half + 1
		} else {
			end = half
		}
	}
	return first
}

// NoHint is the hint of a caller of SearchNear that has none.
const NoHint = -1

// maxSteps is how far SearchNear walks from its hint before it falls back to binary search.
const maxSteps = 4

// SearchNear is Search with a hint of the result. Subjects of one market mostly report on the same
// dates, so the result for the previous subject is a good hint, and following it touches only the
// cache line that the caller reads next.
func (c Cursor) SearchNear(to int64, hint int) int {
	if c.s.sealed != nil {
		return c.sealedSearch(to, hint)
	}
	if hint < 0 {
		return c.Search(to)
	}
	s := c.s
	at := min(hint, int(s.count))
	for range maxSteps {
		switch {
		case at < int(s.count) && s.date(at) > to:
			at++
		case at > 0 && s.date(at-1) <= to:
			at--
		default:
			return at
		}
	}
	return c.Search(to)
}

// Between returns the positions [first, end) of the reports with from <= date <= to.
func (c Cursor) Between(from, to int64) (first, end int32) {
	end = c.s.count
	if to != Latest {
		first = int32(c.Search(to))
	}
	if from != Earliest {
		end = int32(c.Search(from - 1))
	}
	return first, end
}

// Newest returns the position of the newest report with from <= date <= to that passes f, or -1.
func (c Cursor) Newest(f *Filter, from, to int64) int { return c.NewestFrom(c.Search(to), f, from) }

// NewestFrom is Newest for a caller that has already searched for the end of the range. Within one
// date, the first report that passes is the latest known declaration of its type.
func (c Cursor) NewestFrom(first int, f *Filter, from int64) int {
	for i := first; i < c.Len(); i = c.After(i, f) {
		r := c.Report(i)
		if r.Date < from {
			return -1
		}
		if f.Passes(r) {
			if f.Ranked {
				return c.preferred(i, f)
			}
			return i
		}
	}
	return -1
}

// Upcoming is Newest for the earliest date, from a time on, that has a report which passes f.
func (c Cursor) Upcoming(f *Filter, from int64) int {
	for end := c.Search(from - 1); end > 0; {
		date := c.Date(end - 1)
		// min guarantees progress even if the series has failed to load.
		end = min(c.Search(date), end-1)
		if position := c.NewestFrom(end, f, date); position >= 0 {
			return position
		}
	}
	return -1
}

// NextVisible returns the first position in [i, end) whose report passes f and is not superseded
// (docs/internals/spec/semantics.md, rule 4), or a position >= end if there is none.
func (c Cursor) NextVisible(i, end int, f *Filter) int {
	for ; i < end; i = c.After(i, f) {
		if r := c.Report(i); f.Passes(r) && !c.superseded(i, r, f) {
			break
		}
	}
	return i
}

// superseded reports whether a later declaration of the date and type of r, the report at position
// i, passes f, or with f.Ranked a report of a preferred type.
func (c Cursor) superseded(i int, r Report, f *Filter) bool {
	if f.Superseded {
		return false
	}
	if f.Ranked {
		return c.outranked(i, f)
	}
	for j := i - 1; j >= 0 && c.Date(j) == r.Date; j-- {
		if other := c.Report(j); other.Type() == r.Type() && f.Passes(other) {
			return true
		}
		if i-j == FewVersions && setOfType(r.Type()) != otherTypes {
			return c.searchVersions(i, f) != i
		}
	}
	return false
}

// nextRepeat returns the first position in [i, end) that has the date of the one before it, or a
// position >= end. i is at least 1.
func (c Cursor) nextRepeat(i, end int) int {
	s := c.s
	if s.sealed != nil && i < end {
		return c.sealedRepeat(i, end)
	}
	for i < end && s.date(i) != s.date(i-1) {
		i++
	}
	return i
}

// Preload reads one word of each cache line of the head, so that the cache misses overlap instead
// of delaying the following searches one by one. Store the result, or the compiler removes the
// reads.
func (c Cursor) Preload() (sum uint64) {
	words := c.s.words
	for i := 0; i < len(words); i += lineWords {
		sum += words[i]
	}
	return sum
}

// Prefetch prefetches the positions first to last of the series of each run, if they are in its
// head: short reports entirely, and the metadata of long ones.
func Prefetch(runs []Run, first, last int) {
	first = max(first, 0)
	for i := range runs {
		s := runs[i].Cursor.s
		stride, reports := int(s.stride), min(last+1, s.headLen())-first
		switch {
		case reports <= 0:
		case stride <= 2*lineWords:
			prefetch.Strided(&s.words[first*stride], lineWords, (reports-1)*stride/lineWords+2)
		default:
			prefetch.Strided(&s.words[first*stride], stride, reports)
		}
	}
}
