package derived

import (
	"strconv"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// The garbage of a list that grows step by step starts collections, which hold up writes.
func TestCandidatesOfManySubjectsAreAllocatedAtOnce(t *testing.T) {
	value, edits := 1.0, make([]subjectEdit, 5000)
	for i := range edits {
		edits[i] = subjectEdit{key: strconv.Itoa(i), value: &value}
	}
	m, all := newMoments().change(edits)
	var items []rank.Item
	got := allocs.PerRun(1, func() {
		items = m.Table(0).AppendSortKeys(nil, all, 0, rank.Ascending)
	})
	if got > 2 || len(items) != len(all) { // slices.Grow allocates twice under the race detector
		t.Errorf("%d candidates of %d subjects take %v allocations", len(items), len(all), got)
	}
}
