package pit

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// windowStart is step 0 of a row, with the row's lane and slot. See walker for these terms.
type windowStart struct {
	row, position, view int32
	// count is the number of steps in the row's window.
	count  int32
	report series.Report
	// months becomes stepRun.months of the row's steps.
	months uint8
	lane   laneKey
	slot   int64
}

// laneKey identifies a lane among the lanes of one view. Only rows with equal keys can share steps.
type laneKey struct {
	// series is the report type, or -1 for all types in Rules.Series.
	series int64
	// variant is the day of the month in a walk by months through a daily table. Otherwise it
	// encodes the end of the fiscal year and the span of the flows, as far as the walk depends on
	// them.
	variant int64
	// phase is the offset of step 0 within the length of a step, in the walk's unit: reports, days
	// or months.
	phase int64
}

// compareStarts orders starts by view, lane, slot and position.
func compareStarts(a, b *windowStart) int {
	// A switch stops at the first difference, whereas cmp.Or would evaluate every comparison.
	switch {
	case a.view != b.view:
		return cmp.Compare(a.view, b.view)
	case a.lane.series != b.lane.series:
		return cmp.Compare(a.lane.series, b.lane.series)
	case a.lane.variant != b.lane.variant:
		return cmp.Compare(a.lane.variant, b.lane.variant)
	case a.lane.phase != b.lane.phase:
		return cmp.Compare(a.lane.phase, b.lane.phase)
	}
	return cmp.Or(cmp.Compare(a.slot, b.slot), cmp.Compare(a.position, b.position))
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
// of their slots, and their lanes differ only in the day of the month or in the phase. A stable
// counting sort by these two fields is then enough. The general sort runs only if the result is
// still out of order.
func (w *walker) sortStarts(starts []windowStart) {
	if inOrder(starts) {
		return
	}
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
