package expr

import (
	"math"
	"math/big"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func sumOf(values ...float64) *exactSum {
	s := new(exactSum)
	for _, x := range values {
		s.add(x)
	}
	return s
}

func sameFloat(a, b float64) bool { return a == b || a != a && b != b }

func TestSumsOfHardCases(t *testing.T) {
	const tiny = math.SmallestNonzeroFloat64
	for _, test := range []struct {
		values []float64
		want   float64
	}{
		{[]float64{1e40, 1e20, 1, -1e40, -1e20}, 1},
		{[]float64{1e308, 1e308, -1e308}, 1e308},
		{[]float64{1e308, 1e308}, missing},
		{[]float64{1, math.Inf(1)}, missing},
		{[]float64{1e300, 1, tiny, -1e300, -1}, tiny},
		{[]float64{1, 0x1p-53}, 1},                 // a tie
		{[]float64{1, 0x1p-53, tiny}, 1 + 0x1p-52}, // just above it
		{[]float64{-1, -0x1p-53, tiny}, -1},
		{nil, missing},
	} {
		if got := sumOf(test.values...).total(); !sameFloat(got, test.want) {
			t.Errorf("the sum of %v is %v, want %v", test.values, got, test.want)
		}
	}
}

func TestSumsAreExactlyRoundedInAnyOrder(t *testing.T) {
	reused := new(exactSum)
	rapid.Check(t, func(t *rapid.T) {
		values := rapid.SliceOfN(rapid.OneOf(rapid.Float64(), rapid.Float64Range(-1e3, 1e3)), 1, 30).Draw(t, "values")
		for _, x := range values[:rapid.IntRange(0, len(values)).Draw(t, "cancelled")] {
			values = append(values, -x)
		}
		exact := new(big.Float).SetPrec(2_200)
		for _, x := range values {
			exact.Add(exact, big.NewFloat(x))
		}
		want, _ := exact.Float64()
		reused.reset()
		for _, x := range rapid.Permutation(values).Draw(t, "order") {
			reused.add(x)
		}
		s := sumOf(values...)
		if !sameFloat(s.total(), finite(want)) || !sameFloat(reused.total(), finite(want)) {
			t.Fatalf("sums %v and %v, want %v", s.total(), reused.total(), want)
		}
		if !sameFloat(s.mean(), reused.mean()) {
			t.Fatalf("the mean is %v in one order and %v in another", s.mean(), reused.mean())
		}
	})
}

func TestEqualValuesAreTheirOwnMean(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x, s := rapid.Float64Range(-1e300, 1e300).Draw(t, "x"), new(exactSum)
		for range rapid.IntRange(1, 200).Draw(t, "n") {
			s.add(x)
		}
		if s.mean() != x {
			t.Fatalf("the mean is %v", s.mean())
		}
	})
}

func TestMeanOfASumThatOverflows(t *testing.T) {
	const top, ulp = 0x1p1023, 0x1p971
	for _, c := range []struct {
		values []float64
		want   float64
	}{
		{[]float64{1e308, 1e308}, 1e308},
		{slices.Repeat([]float64{-math.MaxFloat64}, 7), -math.MaxFloat64},
		{[]float64{top, top, 1}, 2 * top / 3},
		{[]float64{math.MaxFloat64, ulp / 4, ulp / 4, 0}, top / 2}, // only the final rounding overflows
		{[]float64{top, top, ulp, 0}, top / 2},                     // a tie
		{[]float64{top, top, ulp, math.SmallestNonzeroFloat64}, (top + ulp) / 2},
		{[]float64{top, math.Inf(1)}, missing},
	} {
		if got := sumOf(c.values...).mean(); !sameResult(got, c.want) {
			t.Errorf("the mean of %v is %v, want %v", c.values, got, c.want)
		}
	}
}
