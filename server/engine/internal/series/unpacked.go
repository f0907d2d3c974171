package series

import (
	"slices"
	"sort"
	"unsafe"
)

// Reading one word of a block costs as much as decoding a dozen in sequence. So once a query has
// made many single reads of one series, as a window with steps of months does, its reader decodes
// each block that it touches, and reads arrays until it turns to another series.

const unpackAfter = 12 // single reads

// unpacked is the decoded blocks of the series that a reader used last.
type unpacked struct {
	of      *directory
	length  int32
	reads   int
	reports byPosition
}

// byPosition has the reports at some positions of a series.
type byPosition struct {
	known []bool // empty = none
	all   []Report
}

func (b *byPosition) has(i int) bool { return i < len(b.known) && b.known[i] }

// claim returns the memory of the block with position i, and its first position.
func (b *byPosition) claim(c Cursor, i int) (dst []Report, from int) {
	if n := c.Len(); len(b.known) != n {
		b.known, b.all = slices.Grow(b.known[:0], n)[:n], slices.Grow(b.all[:0], n)[:n]
		clear(b.known)
	}
	v, at := c.locate(i)
	known := b.known[i-at:][:v.count]
	for k := range known {
		known[k] = true
	}
	return b.all[i-at:][:v.count], i - at
}

// frequent counts a single read, and reports whether the series has had many.
func (c Cursor) frequent() bool {
	u := &c.r.unpacked
	if !u.is(c) {
		u.of, u.length, u.reads, u.reports.known = c.s.sealed, c.s.count, 0, u.reports.known[:0]
	}
	u.reads++
	return u.reads > unpackAfter
}

// is compares the length too: versions of a series share their blocks, at different positions.
func (u *unpacked) is(c Cursor) bool { return u.of == c.s.sealed && u.length == c.s.count }

// unpackedReport returns the report at a position beyond the head, or nil if it is not decoded.
func (c Cursor) unpackedReport(i int) *Report {
	if u := &c.r.unpacked; u.is(c) && u.reports.has(i) {
		return &u.reports.all[i]
	}
	return nil
}

// unpackReports decodes the block with a position, and returns its report.
func (c Cursor) unpackReports(i int) Report {
	dst, from := c.r.unpacked.reports.claim(c, i)
	gatherRows[int](c, unsafe.Slice((*uint64)(unsafe.Pointer(&dst[0])), len(dst)*headWords), nil, from, from+len(dst))
	return dst[i-from]
}

// A Report is the first words of a row.
var _ = [1]int{}[unsafe.Sizeof(Report{})-8*headWords]

// searchReports returns the index of the first report with date <= to, which the last one has.
// Daily reports are evenly spaced, so it interpolates, and searches only if that misses by much.
func searchReports(reports []Report, to int64) int {
	last := len(reports) - 1
	at := int(float64(last) * float64(reports[0].Date-to) / float64(reports[0].Date-reports[last].Date+1))
	at = min(max(at, 0), last)
	for range 2 * maxSteps {
		switch {
		case at < last && reports[at].Date > to:
			at++
		case at > 0 && reports[at-1].Date <= to:
			at--
		default:
			return at
		}
	}
	return sort.Search(last, func(i int) bool { return reports[i].Date <= to })
}
