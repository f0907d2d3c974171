package rank

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// scatteredKey returns a subject key whose order is not that of the numbers.
func scatteredKey(number uint32) string { return fmt.Sprintf("%08x", number*2654435761) }

// drawValues draws a column with few or many values that are missing, extreme or nearly equal.
func drawValues(t *rapid.T, subjects int) Values {
	odd := []uint64{NoReport, protocol.MissingBits, 0, 1 << 63, 1, 1<<63 | 1}
	for _, v := range []float64{math.MaxFloat64, math.Inf(1), 1, 1 + 1e-12} {
		odd = append(odd, math.Float64bits(v), math.Float64bits(-v))
	}
	odd = odd[:rapid.IntRange(1, len(odd)).Draw(t, "kinds")]
	rnd, share := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)), rapid.SampledFrom([]int{1, 3, 10, 100}).Draw(t, "share")
	v := make(Values, subjects)
	for i := range v {
		if v[i] = math.Float64bits(rnd.NormFloat64() * 1e6); rnd.IntN(share) == 0 {
			v[i] = odd[rnd.IntN(len(odd))]
		}
	}
	return v
}

// sortedByValue is the model of ByValue: the subjects of a list that have a report, each once, in
// their order.
func sortedByValue(numbers []uint32, v Values, d Direction) []uint32 {
	all := slices.DeleteFunc(slices.Clone(numbers), func(n uint32) bool { return v[n] == NoReport })
	slices.SortFunc(all, func(a, b uint32) int {
		x, y := d.OfValue(math.Float64frombits(v[a])), d.OfValue(math.Float64frombits(v[b]))
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(scatteredKey(a), scatteredKey(b)))
	})
	return slices.Compact(all)
}

func TestValuesOrderAListAsSortingDoes(t *testing.T) {
	s, lists, answered := new(Sorter), 0, 0
	rapid.Check(t, func(t *rapid.T) {
		v := drawValues(t, rapid.IntRange(1, 2*MaxList).Draw(t, "subjects"))
		rnd := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "lists"), 0))
		for range 50 {
			var numbers []uint32
			for _, n := range rnd.Perm(len(v))[:rnd.IntN(1+min(len(v), MaxList>>rnd.IntN(5)))] {
				numbers = append(numbers, uint32(n))
			}
			if len(numbers) > 0 && rnd.IntN(4) == 0 { // one is listed twice
				numbers[rnd.IntN(len(numbers))] = numbers[0]
			}
			d, p := DirectionOf(protocol.Order(rnd.IntN(2))), Page{rnd.IntN(len(numbers) + 2), rnd.IntN(len(numbers) + 2)}
			page, n, ok := s.ByValue(nil, numbers, v, d, p, scatteredKey)
			if lists++; !ok {
				continue
			}
			answered++
			want, end := sortedByValue(numbers, v, d), p.Offset+p.Limit
			if !slices.Equal(page, Cut(p, want)) || len(page) > 0 && n > end != (len(want) > end) {
				t.Fatalf("page %+v of %v is %v of %d, want %v of %d", p, numbers, page, n, Cut(p, want), len(want))
			}
		}
	})
	if answered < lists/2 {
		t.Errorf("%d of %d lists are answered: this says little", answered, lists)
	}
}

func TestByValueRejectsAListThatItCannotRank(t *testing.T) {
	v := Values{math.Float64bits(1), protocol.MissingBits}
	for name, numbers := range map[string][]uint32{
		"a subject without an entry":         {0, 2},
		"a repeated subject":                 {0, 1, 0},
		"a repeated subject without a value": {0, 1, 1},
		"too many subjects":                  make([]uint32, MaxList+1),
	} {
		if _, _, ok := new(Sorter).ByValue(nil, numbers, v, Ascending, Page{Limit: 3}, scatteredKey); ok {
			t.Errorf("a list with %s is ranked", name)
		}
	}
}
