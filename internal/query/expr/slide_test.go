package expr

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// hardSeries returns series on which sliding with subtraction fails.
func hardSeries(rnd *rand.Rand) map[string][]float64 {
	all := map[string][]float64{}
	kinds := map[string]func(i int) float64{
		"prices":       func(int) float64 { return 100 + rnd.NormFloat64() },
		"returns":      func(int) float64 { return rnd.NormFloat64() / 100 },
		"high level":   func(int) float64 { return 1e12 + rnd.Float64() },
		"weights":      func(int) float64 { return []float64{0, 1, missing, rnd.Float64()}[min(rnd.IntN(20), 3)] },
		"sizes":        func(int) float64 { return math.Ldexp(float64(1-2*rnd.IntN(2))*(1+rnd.Float64()), 33*rnd.IntN(2)) },
		"ties":         func(int) float64 { return float64(1 + rnd.IntN(3)) },
		"outliers":     func(i int) float64 { return []float64{1 + rnd.Float64(), 1e40}[bit(i%97 == 30)] },
		"overflow":     func(i int) float64 { return []float64{1 + rnd.Float64(), 1e308}[bit(i%97/2 == 30)] },
		"constant":     func(i int) float64 { return []float64{0.1, 1e6 * rnd.Float64()}[i/60%2] },
		"gaps":         func(int) float64 { return []float64{1 + rnd.Float64(), missing}[bit(rnd.IntN(4) == 0)] },
		"long gaps":    func(i int) float64 { return []float64{1 + rnd.Float64(), missing}[i/50%2] },
		"cancellation": func(i int) float64 { return []float64{1e40, 1e20, 1, -1e40, -1e20}[i%5] },
	}
	for _, name := range slices.Sorted(maps.Keys(kinds)) { // so that the seed determines the data
		for i := range 300 {
			all[name] = append(all[name], kinds[name](i))
		}
	}
	return all
}

// chainOf returns windows over so many steps. Each begins next() steps after the previous one.
func chainOf(steps, length int32, next func() int32) (windows []Window) {
	for from := int32(0); from < steps; from += next() {
		windows = append(windows, Window{Row: int32(len(windows)), From: from, To: min(from+length, steps)})
	}
	return windows
}

func TestSlidingMatchesRecomputation(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	series := hardSeries(rnd)
	uneven := func() int32 { return []int32{0, 2, 1}[min(rnd.IntN(12), 2)] }
	short, long := chainOf(300, 7, uneven), chainOf(300, 40, uneven)
	for fn := range functions {
		if windowOf(fn, 0, 0) == nil {
			continue
		}
		for name, x := range series {
			for i, y := range [][]float64{series["gaps"], series["constant"], series["outliers"], series["weights"]} {
				param := []float64{0.2, 0, 0.2, 1}[i]
				checkSliding(t, name, windowOf(fn, 1+2*i, param), x, y, short)
				checkSliding(t, name, windowOf(fn, []int{20, 1}[i/3], param), x, y, long)
			}
			if fn == "pct" || fn == "midpct" {
				checkSliding(t, name, windowOf(fn, 20, 0), slices.Repeat(x, 2), nil, chainOf(600, maxCountingWindow()+1, uneven))
			}
		}
	}
}

func TestSlidingMatchesRecomputationWhenSumsOverflow(t *testing.T) {
	huge := slices.Concat(slices.Repeat([]float64{1}, 5), slices.Repeat([]float64{1e308}, 55))
	small := slices.Concat(slices.Repeat([]float64{missing}, 5), slices.Repeat([]float64{1.25, 1.5, 1, 2, 3}, 11))
	for fn := range functions {
		w := windowOf(fn, 1, 0.2)
		if w == nil {
			continue
		}
		for _, length := range []int32{7, 40} {
			chain := chainOf(60, length, func() int32 { return 1 })
			t.Run(fmt.Sprint(fn, "/", length), func(t *testing.T) {
				checkSliding(t, "huge values", w, huge, small, chain)
				if w.function.reducer == byMoments {
					checkSliding(t, "small values with huge ones", w, small, huge, chain)
				}
			})
		}
	}
}

// checkSliding compares a chain with each window alone, and moments also with their exact sums.
func checkSliding(t *testing.T, series string, w *window, x, y []float64, chain []Window) {
	t.Helper()
	var r reducerState
	slid, alone, by := slices.Repeat([]float64{missing}, len(chain)), []float64{0}, w.function.reducer
	r.reduce(w, x, y, chain, slid)
	for i, one := range chain {
		check := func(want, tolerance float64) {
			if got := slid[i]; (got != got) != (want != want) || math.Abs(got-want) > tolerance*math.Abs(want) {
				t.Fatalf("function %s of %s, steps %d to %d: %v, recomputed %v", w.function.Name, series, one.From, one.To, got, want)
			}
		}
		r.reduce(w, x, y, []Window{{From: one.From, To: one.To}}, alone)
		moments := by == byMoments || by == byLine
		check(alone[0], 1e-9*float64(bit(!isShort(chain) && (by.rounds || moments))))
		if w.isDeviation() {
			check(r.exactDeviation(w, x[one.From:one.To]), 1e-9)
		} else if moments {
			check(r.exactMoments(w, x[one.From:one.To], y[one.From:one.To]), 1e-9)
		}
	}
}

func TestConstantWindowsAreExact(t *testing.T) {
	x := append([]float64{1e30, 7}, slices.Repeat([]float64{0.1}, 60)...)
	var windows []Window
	for from := range int32(30) {
		windows = append(windows, Window{Row: from, From: from, To: from + 30})
	}
	for fn, want := range map[string]float64{"mean": 0.1, "ema": 0.1, "wma": 0.1, "smooth": 0.1, "trend": 0.1, "stdevp": 0, "avedev": 0,
		"rsquare": missing, "stdev": 0, "cov": 0, "slope": 0, "drawdown": 0, "corr": missing, "beta": missing} {
		got := make([]float64, len(windows))
		new(reducerState).reduce(windowOf(fn, 30, 0.3), x, x, windows, got)
		for i, v := range got[2:] {
			if v != want && (v == v || want == want) {
				t.Errorf("function %s, window %d: %v, want %v", fn, i+2, v, want)
			}
		}
	}
}

func TestNarrowSumsAreExact(t *testing.T) {
	rnd, taken := rand.New(rand.NewPCG(5, 6)), 0
	for range 300 {
		x, spread := make([]float64, longWindow+rnd.IntN(1<<narrowBits)), 1+rnd.IntN(2*narrowBits+4)
		var narrow, exact exactSum
		for i := range x {
			x[i] = math.Ldexp(1+rnd.Float64(), min(i, 1)*(rnd.IntN(2)*spread-spread/2))
			exact.add(x[i])
		}
		if !narrowSum(&narrow, x) {
			continue
		}
		taken++
		total, rest := narrow.parts()
		if wantTotal, wantRest := exact.parts(); total != wantTotal || rest != wantRest || narrow.n != exact.n {
			t.Fatalf("%d values over %d binades: %v + %v, want %v + %v", len(x), spread, total, rest, wantTotal, wantRest)
		}
	}
	if taken < 100 || taken > 290 {
		t.Errorf("%d of 300 sums are narrow; the test should cover both cases", taken)
	}
}

func TestSelectNthEqualsSorting(t *testing.T) {
	for name, x := range hardSeries(rand.New(rand.NewPCG(3, 4))) {
		x = slices.DeleteFunc(x, math.IsNaN)
		for k, want := range slices.Sorted(slices.Values(x)) {
			if got := selectNth(slices.Clone(x), k); got != want {
				t.Fatalf("%s: value %d is %v, want %v", name, k, got, want)
			}
		}
	}
}

// BenchmarkSliding reports the time for one row of a block of consecutive windows.
func BenchmarkSliding(b *testing.B) {
	rnd := rand.New(rand.NewPCG(1, 2))
	x, y, dst := make([]float64, 1<<16), make([]float64, 1<<16), make([]float64, BlockSize)
	for i := range x {
		x[i], y[i] = 100+rnd.NormFloat64(), rnd.Float64()
	}
	for _, fn := range []string{"mean", "max", "stdev", "corr", "wma", "ema", "median", "pct"} {
		for _, length := range []int32{10, 250} {
			b.Run(fmt.Sprint(fn, "/", length), func(b *testing.B) {
				var r reducerState
				w, steps := windowOf(fn, int(length), 0.1), BlockSize+length
				chain := chainOf(steps, length, func() int32 { return 1 })[:BlockSize]
				for b.Loop() {
					from := rnd.IntN(len(x) - int(steps)) // so that branches are not learned
					r.reduce(w, x[from:][:steps], y[from:][:steps], chain, dst)
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*BlockSize), "ns/row")
			})
		}
	}
}

func TestRunsHaveTheBitsOfChains(t *testing.T) {
	rnd := rand.New(rand.NewPCG(7, 8))
	series := hardSeries(rnd)
	series["zeros"] = slices.Repeat([]float64{0, math.Copysign(0, -1), -1, 0, 5e-324}, 60)
	series["late start"] = append(slices.Clone(series["returns"][:297]), missing, missing, missing)
	var r reducerState
	for _, fn := range slices.Sorted(maps.Keys(functions)) {
		if windowOf(fn, 0, 0) == nil {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(series)) {
			for _, length := range []int32{1, 2, 3, 12, 13, 16, 20, 64, 65, 150} {
				rows := 1 + rnd.Int32N([]int32{8, 140, 140}[rnd.IntN(3)])
				run := []Window{{Row: 1, From: 301 - length - rows, To: 301 - rows, More: rows - 1}}
				w := windowOf(fn, []int{1, int(length), int(length)}[rnd.IntN(3)], 0.3)
				x, y := series[name], series[[]string{name, "prices", "constant", "late start"}[rnd.IntN(4)]]
				got, want := make([]float64, rows+2), make([]float64, rows+2)
				r.reduce(w, x, y, run, got)
				r.reduce(w, x, y, slices.Clone(r.onePerRow(run)), want)
				if !slices.EqualFunc(got, want, sameResult) {
					t.Fatalf("%s of %s, %d steps of which %d are needed:\n got %v\nwant %v", fn, name, length, w.minValues, got, want)
				}
			}
		}
	}
}

func TestTheSorterIsStable(t *testing.T) {
	var s Sorter
	for name, x := range hardSeries(rand.New(rand.NewPCG(3, 4))) {
		x = slices.DeleteFunc(slices.Concat(x, x, []float64{0, -1e300, math.Copysign(0, -1)}), math.IsNaN)
		for _, n := range []int{0, 1, maxInsertionSort, maxInsertionSort + 1, len(x) - 3, len(x)} {
			want := make([]uint32, n)
			for i := range want {
				want[i] = uint32(i)
			}
			slices.SortStableFunc(want, func(a, b uint32) int { return cmp.Compare(x[a], x[b]) })
			if got := s.AppendOrder(nil, x[:n]); !slices.Equal(got, want) {
				t.Fatalf("%d values of %s: got %v, want %v", n, name, got, want)
			}
		}
	}
}
