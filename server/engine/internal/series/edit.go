package series

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Put is a report to insert, or to replace the one with the same ID.
type Put struct {
	Report
	Values []float64 // in table order; trailing ones may be omitted
}

// Edit describes a change to one series.
type Edit struct {
	Removals []int // positions in the old series, ascending
	Puts     []Put // applied after the removals; of several with one ID, the last wins
	Stamp    protocol.Stamp
}

// Editor derives new series from existing ones. Its results do not refer to a Reader's memory.
type Editor struct {
	Shapes *Shapes
	Types  []string // names of report types by number; they decide the order within a date
}

// Compare orders reports as a series does: by date, declare date and type name, all descending.
func (e Editor) Compare(a, b Report) int { return compare(a, b, e.Types) }

func compare(a, b Report, types []string) int {
	switch {
	case a.Date != b.Date:
		return cmp.Compare(b.Date, a.Date)
	case a.Declare != b.Declare:
		return cmp.Compare(b.Declare, a.Declare)
	case a.Type() == b.Type():
		return 0
	}
	return strings.Compare(types[b.Type()], types[a.Type()])
}

// Find returns the position of the report with an ID, or -1. It reads only reports of that date.
func (e Editor) Find(c Cursor, id ID) int {
	i := c.Search(id.Date)
	if i == c.Len() || c.Date(i) != id.Date {
		return -1
	}
	if c.Report(i).ID() == id {
		return i
	}
	first, end, wanted := i, c.Search(id.Date-1), id.Report()
	i += sort.Search(end-first, func(j int) bool { return e.Compare(c.Report(first+j), wanted) >= 0 })
	if i < end && c.Report(i).ID() == id {
		return i
	}
	return -1
}

// empty stands for the series of a cursor that has none.
var empty = newSeries(EmptyShape, 0, protocol.Stamp{})

// Apply returns the result of an edit, or nil if no report is left. base may have no series. Apply
// sorts edit.Puts in place, keeping the order of those with the same ID.
//
// It copies the head and encodes the blocks that change; the result shares the others with base.
// If one of them cannot be loaded, the reader of base has the error.
func (e Editor) Apply(base Cursor, edit Edit) *Series {
	base.s = cmp.Or(base.s, empty)
	if base.s.replacesNewest(&edit) {
		return base.s.withNewest(&edit.Puts[0], edit.Stamp)
	}
	size := base.Len() - len(edit.Removals) + len(edit.Puts)
	if size == 0 {
		return nil
	}
	sortPuts(edit.Puts, e.Types)
	shape, l := e.shapeWith(base.s.shape, edit.Puts), e.Shapes.layout()
	if base.Flat() && size <= int(l) {
		out := newSeries(shape, size, edit.Stamp)
		out.merge(base.s, 0, edit, e.Types)
		return out
	}
	b := newBuilder(l, shape, edit.Stamp)
	defer b.release()
	return b.edit(base, edit, e.Types)
}

// sortPuts sorts newest first. Files mostly have the oldest first, which needs only a reversal.
func sortPuts(puts []Put, types []string) {
	for i := 1; i < len(puts); i++ {
		if compare(puts[i].Report, puts[i-1].Report, types) >= 0 {
			slices.SortStableFunc(puts, func(a, b Put) int { return compare(a.Report, b.Report, types) })
			return
		}
	}
	slices.Reverse(puts)
}

// shapeWith returns base extended by the columns in which puts have values.
func (e Editor) shapeWith(base *Shape, puts []Put) *Shape {
	mask := append(make([]uint64, 0, 8), base.mask...) // a constant capacity stays on the stack
	for i := range puts {
		for need := maskWords(len(puts[i].Values)); len(mask) < need; {
			mask = append(mask, 0)
		}
		markPresent(mask, puts[i].Values)
	}
	return e.Shapes.of(mask, base)
}

// Merge returns a series with the reports of two that have no ID in common.
func (e Editor) Merge(first, second Cursor) *Series {
	a, b := first.flat(), second.flat()
	stamp := protocol.Stamp{Create: min(a.stamp.Create, b.stamp.Create), Update: max(a.stamp.Update, b.stamp.Update)}
	out := newSeries(e.Shapes.Union(a.shape, b.shape), int(a.count)+int(b.count), stamp)
	j := 0
	for i := range int(a.count) {
		start := j
		for j < int(b.count) && e.Compare(b.report(j), a.report(i)) < 0 {
			j++
		}
		out.appendRange(b, start, j)
		out.appendRange(a, i, i+1)
	}
	out.appendRange(b, j, int(b.count))
	return e.Shapes.layout().sealed(out)
}

// DropColumns returns a series without the values of some columns, which its shape has.
func (e Editor) DropColumns(c Cursor, columns ...int) *Series {
	mask := slices.Clone(c.s.shape.mask)
	for _, column := range columns {
		mask[column>>6] &^= 1 << (column & 63)
	}
	out := newSeries(e.Shapes.of(mask, EmptyShape), c.Len(), c.s.stamp)
	c.appendTo(out, 0, c.Len())
	for _, column := range columns {
		if index := out.shape.Index(column); index >= 0 { // beyond maxShapes, the new shape may still have it
			for i := range c.Len() {
				out.row(i)[index] = protocol.MissingBits
			}
		}
	}
	return e.Shapes.layout().sealed(out)
}
