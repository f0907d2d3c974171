package expr

import (
	"math"
	"math/rand/v2"
	"testing"
)

// vectorValues returns prices, of which one in two lists has an unusual one.
func vectorValues(rnd *rand.Rand, n int) []float64 {
	x := make([]float64, n)
	for i := range x {
		x[i] = 50 + 100*rnd.Float64()
	}
	if odd := []float64{missing, 0, -70, 1e-30, 1e30, math.MaxFloat64}; rnd.IntN(2) == 0 {
		x[rnd.IntN(n)] = odd[rnd.IntN(len(odd))]
	}
	return x
}

func sameResult(a, b float64) bool {
	return math.Float64bits(a) == math.Float64bits(b) || math.IsNaN(a) && math.IsNaN(b)
}

func TestVectorArithmeticHasTheBitsOfTheScalarOne(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		n, k := 1+rnd.IntN(20), rnd.IntN(3)
		a, b, dst := vectorValues(rnd, n), vectorValues(rnd, n), make([]float64, n)
		in := [...]instruction{{code: codeAdd}, {code: codeSubtract}, {code: codeMultiply}}[k]
		in.args = []int32{0, 1}
		(&frame{numbers: [][]float64{a, b}}).arithmetic(&in, dst)
		for i, got := range dst {
			if want := finite([...]float64{a[i] + b[i], a[i] - b[i], float64(a[i] * b[i])}[k]); !sameResult(got, want) {
				t.Fatalf("operation %d of %v and %v is %v, want %v", k, a[i], b[i], got, want)
			}
		}
	}
}

func TestVectorWindowsHaveTheBitsOfSingleOnes(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	var r reducerState
	for range 500 {
		length, w := int32(longWindow+rnd.IntN(40)), windowOf("stdev", 2, 0)
		x, dst := vectorValues(rnd, int(length)*(lanes+1)), make([]float64, lanes+1)
		var windows []Window
		for row := range int32(len(dst)) {
			windows = append(windows, Window{Row: row, From: row * length, To: (row + 1) * length})
		}
		r.reduce(w, x, nil, windows, dst)
		for _, one := range windows {
			if want := r.direct(w, x, x, one); !sameResult(dst[one.Row], want) {
				t.Fatalf("the deviation of %v is %v, want %v", x[one.From:one.To], dst[one.Row], want)
			}
		}
		var want exactSum
		for _, v := range x {
			if !math.IsNaN(v) {
				want.add(v)
			}
		}
		if got := r.sum(x); got.n != want.n || !sameResult(got.mean(), want.mean()) {
			t.Fatalf("the mean of %v is %v, want %v", x, got.mean(), want.mean())
		}
	}
}
