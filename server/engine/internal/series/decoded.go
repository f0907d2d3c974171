package series

import "slices"

// Decoded keeps ranges of columns that were decoded from blocks, so that the windows of a screen
// decode each value once. Series are immutable, so a range never becomes stale. The zero value is
// empty.
type Decoded struct {
	columns [decodedColumns]decodedColumn
	used    int
}

// The limits of a Decoded. Ranges beyond them are decoded each time.
const (
	decodedColumns  = 4
	decodedSubjects = 256 // per column; those of a chunk do not displace each other
	decodedLength   = 320 // of a range: more than a year of trading days
	decodedMargin   = 8   // room for newer positions than the first one that is read
	minDecoded      = 16  // a shorter read does not begin a range
)

type decodedColumn struct {
	slot, column int
	ranges       [decodedSubjects]decodedRange
	values       [][decodedLength]float64 // by range
}

// decodedRange says that the positions [from, end) of a series are decoded. Its first value is that
// of the position base.
type decodedRange struct {
	of              *Series
	base, from, end int32
}

// Reset forgets all ranges and keeps the memory.
func (d *Decoded) Reset() {
	for i := range d.used {
		clear(d.columns[i].ranges[:])
	}
	d.used = 0
}

// column returns the ranges of a column, or nil if there is no room for them.
func (d *Decoded) column(slot, column int) *decodedColumn {
	for i := range d.used {
		if c := &d.columns[i]; c.slot == slot && c.column == column {
			return c
		}
	}
	if d.used == len(d.columns) {
		return nil
	}
	c := &d.columns[d.used]
	c.slot, c.column = slot, column
	c.values = slices.Grow(c.values[:0], decodedSubjects)[:decodedSubjects]
	d.used++
	return c
}

// Has reports whether some of a column of a subject's series is decoded.
func (d *Decoded) Has(s *Series, slot int, subject uint32, column int) bool {
	for i := range d.used {
		if c := &d.columns[i]; c.slot == slot && c.column == column {
			return c.ranges[subject%decodedSubjects].of == s
		}
	}
	return false
}

// Range returns n values of a column of a subject's series in the table with a slot, or nil if it
// does not keep them. They are read-only, and valid until the next call.
func (d *Decoded) Range(of Cursor, slot int, subject uint32, column, from, n int) []float64 {
	var c *decodedColumn
	if !of.Flat() && (n >= minDecoded || d.Has(of.s, slot, subject, column)) {
		c = d.column(slot, column)
	}
	if c == nil || n > decodedLength-decodedMargin {
		return nil
	}
	r, values := &c.ranges[subject%decodedSubjects], &c.values[subject%decodedSubjects]
	first, end := int32(from), int32(from+n)
	if r.of != of.s || first > r.end || end < r.from || first < r.base || end > r.base+decodedLength {
		*r = decodedRange{of: of.s, base: first - decodedMargin, from: first, end: first}
	}
	if first < r.from {
		of.Column(values[first-r.base:r.from-r.base], column, from)
		r.from = first
	}
	if end > r.end {
		of.Column(values[r.end-r.base:end-r.base], column, int(r.end))
		r.end = end
	}
	if of.r.err != nil { // the values of a block that failed to load are meaningless
		r.of = nil
	}
	return values[first-r.base:][:n]
}

// Column is Cursor.Column through Range.
func (d *Decoded) Column(of Cursor, slot int, subject uint32, dst []float64, column, from int) {
	if copy(dst, d.Range(of, slot, subject, column, from, len(dst))) == 0 {
		of.Column(dst, column, from)
	}
}
