package pit

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file sorts the windows of one subject before their steps are found, so that windows which
// can share steps are adjacent. Each window is represented by its start, which is its step 0.
//
// Take a walk in steps of a year through quarterly reports. The windows that start at 2024 Q1 and
// at 2023 Q1 both visit only first quarters, so they overlap. The window that starts at 2023 Q4 has
// no report in common with them. The first quarters are one lane, and the fourth quarters are
// another. A cell is a place in a lane, here a year. The sort puts the starts of each lane
// together, newest first.

// windowStart describes a window whose steps are yet to be found.
type windowStart struct {
	// row is the index of the row of walker.outer that needs the window. position locates step 0 in
	// the subject's series. view is an index into walker.out.views, and applies to all steps of the
	// window.
	row, position, view int32
	// count is the number of steps that the window needs, and report is the report of step 0.
	count  int32
	report series.Report
	// months is the number of months that the flows of step 0 cover, such as 3 for a quarter. It is
	// 0 if the expression does not compare the spans of flows.
	months uint8
	lane   laneKey
	// cell is the place of step 0 in its lane. Step k is in cell+k, so cells increase toward the
	// past.
	cell int64
}

// laneKey identifies a lane among the lanes of one view. Only rows with equal keys can share steps.
type laneKey struct {
	// sequence is the report type, or joinedTypes.
	sequence int64
	// variant separates starts that would reach different steps, or different values, although
	// their sequence and phase are equal. What it holds depends on the kind of walk:
	//
	//   - By months in a daily table: the day of the month. A month before 15 May is 15 April,
	//     which no window from 16 May visits.
	//   - By fiscal periods: the month in which the fiscal year ends, and windowStart.months.
	//   - From report to report: windowStart.months.
	//   - By calendar days: always 0.
	variant int64
	// phase tells apart the lanes that interleave. A walk that goes back 7 days at a time has 7
	// phases, one for each weekday. In general, the phase is the number of step 0's day, month or
	// report, modulo the length of a step in that unit.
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
