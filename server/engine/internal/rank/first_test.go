package rank

import (
	"cmp"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestFirstIsTheBeginningOfASortedList(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		items := rapid.SliceOfN(rapid.IntRange(0, 50), 0, 100).Draw(t, "items")
		n := rapid.IntRange(0, 120).Draw(t, "n")
		want := slices.Sorted(slices.Values(items))[:min(n, len(items))]
		got := First(slices.Clone(items), n, cmp.Compare[int])
		if !slices.Equal(got, want) {
			t.Fatalf("the first %d of %v are %v, want %v", n, items, got, want)
		}
	})
}

func TestKeepHasTheLeastKeysAndTheirGreatestOnTop(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SliceOfN(rapid.Uint64Range(0, 50), 1, 100).Draw(t, "keys")
		n := rapid.IntRange(1, 20).Draw(t, "n")
		var heap []uint64
		for _, key := range keys {
			heap = Keep(heap, n, key)
		}
		want := slices.Sorted(slices.Values(keys))[:min(n, len(keys))]
		if top := heap[0]; top != want[len(want)-1] || !slices.Equal(slices.Sorted(slices.Values(heap)), want) {
			t.Fatalf("the least %d of %v are %v with %d on top, want %v", n, keys, heap, top, want)
		}
	})
}
