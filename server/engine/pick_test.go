package engine

import (
	"strconv"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
)

// The garbage of a list that grows step by step starts collections, which hold up writes.
func TestCandidatesOfManySubjectsAreAllocatedAtOnce(t *testing.T) {
	value, edits := 1.0, make([]subjectEdit, 5000)
	for i := range edits {
		edits[i] = subjectEdit{key: strconv.Itoa(i), value: &value}
	}
	m, all := newMoments().change(edits)
	p, sc := plan{tableAt: m.seen()}, new(scratch)
	got := allocs.PerRun(1, func() {
		sc.items = nil
		p.pickNewest(all, sc)
	})
	if got > 2 || len(sc.items) != len(all) { // slices.Grow allocates twice under the race detector
		t.Errorf("%d candidates of %d subjects take %v allocations", len(sc.items), len(all), got)
	}
}
