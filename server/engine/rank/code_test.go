package rank

import (
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestCodesAreSortedAlikeInAnyInstructions(t *testing.T) {
	fast, portable := new(Sorter), new(Sorter)
	rapid.Check(t, func(t *rapid.T) {
		v := drawValues(t, rapid.IntRange(1, 2*MaxList).Draw(t, "subjects"))
		d := rapid.SampledFrom([]Direction{Ascending, Descending}).Draw(t, "direction")
		numbers := make([]uint32, min(len(v), MaxList))
		for i := range numbers {
			numbers[i] = uint32(len(v) - 1 - i)
		}
		if rapid.Bool().Draw(t, "one has no entry") {
			numbers[rapid.IntRange(0, len(numbers)-1).Draw(t, "its place")] = rapid.SampledFrom([]uint32{uint32(len(v)), 1 << 31, math.MaxUint32}).Draw(t, "its number")
		}
		for n := range len(numbers) + 1 {
			ties, ok := fast.sortCodes(numbers[:n], v, d)
			wantTies, wantOK := portable.sortCodesPortable(numbers[:n], v, d)
			if ties != wantTies || ok != wantOK {
				t.Fatalf("of %d subjects ties is %t and ok is %t, want %t and %t", n, ties, ok, wantTies, wantOK)
			}
			if got, want := fast.codes[:n], portable.codes[:n]; ok && !slices.Equal(got, want) {
				t.Fatalf("codes are %x, want %x", got, want)
			}
		}
	})
}

func TestACodeIsNeverBelowThatOfAValueBeforeIt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := rapid.SampledFrom([]Direction{Ascending, Descending}).Draw(t, "direction")
		a, b := rapid.Float64().Draw(t, "a"), rapid.Float64().Draw(t, "b")
		if d.OfValue(a) > d.OfValue(b) {
			a, b = b, a
		}
		x, y := codeOf(math.Float64bits(a), d, 0), codeOf(math.Float64bits(b), d, 0)
		if x > y || y|placeMask >= missingCode {
			t.Fatalf("the codes of %g and %g are %x and %x", a, b, x, y)
		}
	})
}

func TestATieIsFoundAtAnyPlaceOfAListOfAnyLength(t *testing.T) {
	s, v, numbers := new(Sorter), make(Values, MaxList), make([]uint32, MaxList)
	for i := range v {
		v[i] = math.Float64bits(float64(i))
	}
	for n := 1; n <= MaxList; n++ {
		for twice := range n { // 0 = none
			for i := range n {
				numbers[i] = uint32(i)
			}
			numbers[twice] = numbers[max(twice-1, 0)]
			if ties, _ := s.sortCodes(numbers[:n], v, Ascending); ties != (twice > 0) {
				t.Fatalf("of %d subjects, with a tie at place %d, ties is %t", n, twice, ties)
			}
		}
	}
}

func TestANaNThatIsNeverStoredKeepsItsPlace(t *testing.T) {
	s, v := new(Sorter), Values{0x7ff000ff << 32, 0xfff8 << 48, math.MaxUint64}
	for number, bits := range v {
		s.sortCodes([]uint32{uint32(number)}, v, Ascending)
		if got, want := s.codes[0], codeOf(bits, Ascending, 0); got != want || got.place() != 0 {
			t.Errorf("the code of %x is %x, want %x at place 0", bits, got, want)
		}
	}
}

func TestCodesTellValuesApartByOnePartIn65536(t *testing.T) {
	const apart = 1 + 1.0/(1<<16)
	for _, v := range []float64{3.6e-15, 0.01, 1, 8, 1e12, 1.1e24} {
		for _, v := range []float64{v, -v} {
			if codeOf(math.Float64bits(v), Ascending, 0).ties(codeOf(math.Float64bits(v*apart), Ascending, 1)) {
				t.Errorf("%g ties with %g", v, v*apart)
			}
		}
	}
}
