package expr

import "golang.org/x/sys/cpu"

// hasRunVectors says that the functions of this file may be called. They check no bounds, and each
// needs at least one whole vector.
var hasRunVectors = cpu.X86.HasAVX2 && cpu.X86.HasFMA

// exponentsOf returns the range of the values. A missing value has the top exponent.
//
//go:noescape
func exponentsOf(x []float64) (e exponents)

// prefixSums stores the running sums of the upper and the lower parts of x, which is whole vectors.
//
//go:noescape
func prefixSums(high, low, x []float64, splitter float64)

// windowSums stores the differences of running sums that are length steps apart.
//
//go:noescape
func windowSums(dst, high, low []float64, length int)

// windowMeans is windowSums followed by quotient.
//
//go:noescape
func windowMeans(dst, high, low []float64, length int, n float64)

// pairMaxima stores the larger of x[i] and x[i+apart]. dst must not overlap x.
//
//go:noescape
func pairMaxima(dst, x []float64, apart int)

// pairMinima is pairMaxima for the smaller value.
//
//go:noescape
func pairMinima(dst, x []float64, apart int)

// replaceInLanes is replaceSorted for each lane. The last element of sorted is infinite, and stays.
//
//go:noescape
func replaceInLanes(sorted [][lanes]float64, leaving, entering *[lanes]float64)

// shortTotals is the loop of moments, for each window of a run.
//
//go:noescape
func shortTotals(t *runTotals, x, y []float64, length int)

// finishDeviations is ofTotals for stdev and stdevp. It stores NaN where a check fails.
//
//go:noescape
func finishDeviations(dst []float64, t *runTotals, n, divisor float64, limits *accuracyLimits)

// finishCovariances is finishDeviations for cov.
//
//go:noescape
func finishCovariances(dst []float64, t *runTotals, n, divisor float64, limits *accuracyLimits)

// finishCorrelations is finishDeviations for corr. The square of a result must not exceed most,
// unless the correlation is perfect.
//
//go:noescape
func finishCorrelations(dst []float64, t *runTotals, n, most float64, limits *accuracyLimits)
