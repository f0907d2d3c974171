package rank

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// Columns of any sizes are searched together, whatever the depths of their trees are.
func TestSearchFindsWhatABinarySearchFinds(t *testing.T) {
	rnd := rand.New(rand.NewPCG(5, 6))
	value := func(n int) uint32 { // there are equal ones, and both extremes
		return []uint32{rnd.Uint32(), uint32(rnd.IntN(n + 1)), 0, math.MaxUint32}[min(rnd.IntN(40)/13, 2)+rnd.IntN(2)]
	}
	var columns []Moved
	var sorted [][]uint32
	for _, n := range []int{0, 1, fanout - 1, fanout, fanout + 1, 255, 256, 257, 4_095, 4_096, 5_000, 70_000} {
		values := make([]uint32, n)
		for i := range values {
			values[i] = value(n)
		}
		slices.Sort(values)
		sorted = append(sorted, values)
		columns = append(columns, Moved{Ranks: &Ranks{ranked: uint32(n), values: newValueTree(slices.Clone(values))}})
	}
	for range 2_000 {
		for i := range columns {
			columns[i].Key = uint64(value(len(sorted[i]))) << 32
		}
		less := search(columns)
		for i, c := range columns {
			want, _ := slices.BinarySearch(sorted[i], uint32(c.Key>>32))
			if int(less[i]) != want || want < len(sorted[i]) && c.Ranks.values.at(less[i]) != sorted[i][want] {
				t.Fatalf("%d of %d values are less than %d, want %d", less[i], len(sorted[i]), c.Key>>32, want)
			}
		}
	}
}
