package expr

import (
	"math"
	"math/rand/v2"
	"testing"
)

// oddNumbers are those at which comparisons and quotients may go wrong.
var oddNumbers = []float64{0, math.Copysign(0, -1), 1, -1, math.MaxFloat64, -math.MaxFloat64, math.SmallestNonzeroFloat64, missing, math.Float64frombits(1<<63 | 0x7ff8<<48)}

// columnOf returns a column in which many values are odd, and many equal to those of others.
func columnOf(rnd *rand.Rand, n int) []float64 {
	c := make([]float64, n)
	for i := range c {
		if c[i] = float64(rnd.IntN(5)); rnd.IntN(3) == 0 {
			c[i] = oddNumbers[rnd.IntN(len(oddNumbers))]
		}
	}
	return c
}

func TestColumnsAreComparedValueByValue(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for n := range BlockSize + 1 {
		x, y := columnOf(rnd, n), columnOf(rnd, n+rnd.IntN(3))
		number := oddNumbers[n%len(oddNumbers)]
		var want, got struct{ less, atMost, atLeast, most, present Bits }
		for i := range x {
			for _, one := range []struct {
				set *Bits
				yes bool
			}{{&want.less, x[i] < y[i]}, {&want.atMost, x[i] <= y[i]}, {&want.atLeast, x[i] >= number}, {&want.most, x[i] <= number}, {&want.present, x[i] == x[i]}} {
				if one.yes {
					one.set.Set(i)
				}
			}
		}
		less(x, y, &got.less)
		atMost(x, y, &got.atMost)
		got.atLeast, got.most, got.present = AtLeast(x, number), AtMost(x, number), Present(x)
		if got != want {
			t.Fatalf("%d values: %v, want %v", n, got, want)
		}
		got.less, got.atMost = Bits{}, Bits{}
		whole := n / batchSize
		lessPortable(x, y, batchSize, batchSize, whole, &got.less)
		atMostPortable(x, y, batchSize, batchSize, whole, &got.atMost)
		keepFirst(&want.less, whole*batchSize)
		keepFirst(&want.atMost, whole*batchSize)
		if got != want {
			t.Fatalf("%d values, portable: %v, want %v", n, got, want)
		}
	}
}

func keepFirst(b *Bits, n int) {
	for i, first := range FirstBits(n) {
		b[i] &= first
	}
}

func TestColumnsAreDividedValueByValue(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	for n := range BlockSize + 1 {
		a, b := columnOf(rnd, n), columnOf(rnd, n)
		got, portable := make([]float64, n+1), make([]float64, n)
		got[n] = 7
		divide(got[:n], a, b)
		dividePortable(portable, a, b, n/batchSize)
		for i := range a {
			want := finite(a[i] / b[i])
			same := func(x float64) bool { return math.Float64bits(x) == math.Float64bits(want) || x != x && want != want }
			if !same(got[i]) || i < n/batchSize*batchSize && !same(portable[i]) {
				t.Fatalf("%v / %v is %v, portable %v, want %v", a[i], b[i], got[i], portable[i], want)
			}
		}
		if got[n] != 7 {
			t.Fatalf("%d quotients overwrite what follows them", n)
		}
	}
}

// BenchmarkCompare compares and divides the values of a block.
func BenchmarkCompare(b *testing.B) {
	rnd := rand.New(rand.NewPCG(5, 6))
	x, y, dst := make([]float64, BlockSize), make([]float64, BlockSize), make([]float64, BlockSize)
	for i := range x {
		x[i], y[i] = rnd.Float64(), rnd.Float64()
	}
	var set Bits
	for _, c := range []struct {
		name string
		do   func()
	}{
		{"less", func() { less(x, y, &set) }},
		{"less, portable", func() { lessPortable(x, y, batchSize, batchSize, BlockSize/batchSize, &set) }},
		{"divide", func() { divide(dst, x, y) }},
		{"divide, portable", func() { dividePortable(dst, x, y, BlockSize/batchSize) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				c.do()
			}
		})
	}
}
