package pit

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file orders the outer rows of a walk, so that the rows which can share steps are adjacent.
// Such rows have the same view and the same lane. A lane is a list of steps, such as the first
// quarters of all years in a walk by years, and a cell is an index in a lane, such as the year.

// windowStart is step 0 of a row, with the row's lane and cell.
type windowStart struct {
	// row is the outer row, position is the position of its step 0, and view is the index of the
	// view of its steps.
	row, position, view int32
	// count is the number of steps in the row's window.
	count  int32
	report series.Report
	// months becomes stepRun.months of the row's steps.
	months uint8
	lane   laneKey
	cell   int64
}

// laneKey identifies a lane among the lanes of one view. Only rows with equal keys can share steps.
type laneKey struct {
	// sequence is the report type, or joinedTypes.
	sequence int64
	// variant is the day of the month in a walk by months through a daily table. Otherwise it
	// encodes the end of the fiscal year and the span of the flows, as far as the walk depends on
	// them.
	variant int64
	// phase is the offset of step 0 within the length of a step, in the walk's unit: reports, days
	// or months.
	phase int64
}

// joinedTypes is the value of laneKey.sequence for all report types in Rules.Series, which form one
// sequence.
const joinedTypes = -1

// compareStarts orders starts by view, lane, cell and position.
func compareStarts(a, b *windowStart) int {
	// A switch stops at the first difference, whereas cmp.Or would evaluate every comparison.
	switch {
	case a.view != b.view:
		return cmp.Compare(a.view, b.view)
	case a.lane.sequence != b.lane.sequence:
		return cmp.Compare(a.lane.sequence, b.lane.sequence)
	case a.lane.variant != b.lane.variant:
		return cmp.Compare(a.lane.variant, b.lane.variant)
	case a.lane.phase != b.lane.phase:
		return cmp.Compare(a.lane.phase, b.lane.phase)
	}
	return cmp.Or(cmp.Compare(a.cell, b.cell), cmp.Compare(a.position, b.position))
}

// inOrder reports whether the starts are sorted. Unlike slices.IsSortedFunc, it does not copy the
// elements.
func inOrder(starts []windowStart) bool {
	for i := 1; i < len(starts); i++ {
		if compareStarts(&starts[i-1], &starts[i]) > 0 {
			return false
		}
	}
	return true
}

// sortStarts sorts starts by compareStarts. The starts of a daily table mostly arrive in the order
// of their cells, and their lanes differ only in the day of the month or in the phase. A stable
// counting sort by these two fields is then enough. The general sort runs only if the result is
// still out of order.
func (w *walker) sortStarts(starts []windowStart) {
	if inOrder(starts) {
		return
	}
	// There is a bucket for each day of the month (1 to 31) and each phase within a year. Other
	// lanes may collide in a bucket, which the general sort then repairs.
	const buckets = 32 * YearMonths
	// After the two loops below, next[b] is the index at which the next start of bucket b belongs.
	var next [buckets + 1]int32
	bucket := func(s *windowStart) uint64 { return uint64(s.lane.variant*YearMonths+s.lane.phase) % buckets }
	w.unsorted = append(w.unsorted[:0], starts...)
	for i := range starts {
		next[bucket(&starts[i])+1]++
	}
	for i := range buckets {
		next[i+1] += next[i]
	}
	for i := range w.unsorted {
		at := &next[bucket(&w.unsorted[i])]
		starts[*at] = w.unsorted[i]
		*at++
	}
	if !inOrder(starts) {
		slices.SortFunc(starts, func(a, b windowStart) int { return compareStarts(&a, &b) })
	}
}
