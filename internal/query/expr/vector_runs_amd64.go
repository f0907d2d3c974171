package expr

import "golang.org/x/sys/cpu"

// This file declares the assembly functions in vector_runs_amd64.s. slide_runs_amd64.go calls them
// to compute a run of windows. Here a run is not an evaluation of a program, but a sequence of
// windows of equal length that begin at consecutive steps, such as [0, 3), [1, 4), [2, 5). A lane
// is one of the four positions in a vector. The functions do not check bounds, and each needs
// enough values for at least one whole vector.

// hasRunVectors is true if the processor supports the functions in this file.
var hasRunVectors = cpu.X86.HasAVX2 && cpu.X86.HasFMA

// exponentsOf returns the range of the exponents of x. A missing value has an exponent above
// maxExponent.
//
//go:noescape
func exponentsOf(x []float64) (e exponents)

// prefixSums splits each value of x as exponents.splitter describes. It stores the prefix sums of
// the upper parts in high, and those of the lower parts in low. The length of x must be a multiple
// of lanes.
//
//go:noescape
func prefixSums(high, low, x []float64, splitter float64)

// windowSums stores the sum of each window, as the difference between the prefix sums at its two
// ends. Each window has the given length.
//
//go:noescape
func windowSums(dst, high, low []float64, length int)

// windowMeans is like windowSums, but divides each sum by n, as quotient does.
//
//go:noescape
func windowMeans(dst, high, low []float64, length int, n float64)

// pairMaxima stores the larger of x[i] and x[i+apart] in dst[i]. dst must not overlap x.
//
//go:noescape
func pairMaxima(dst, x []float64, apart int)

// pairMinima is like pairMaxima, but stores the smaller value.
//
//go:noescape
func pairMinima(dst, x []float64, apart int)

// replaceInLanes does the work of replaceSorted in each lane. The last element of sorted is an
// infinite sentinel, which stays in place.
//
//go:noescape
func replaceInLanes(sorted [][lanes]float64, leaving, entering *[lanes]float64)

// shortTotals computes the totals of each short window of a run, as reducerState.moments does.
//
//go:noescape
func shortTotals(t *runTotals, x, y []float64, length int)

// finishDeviations computes stdev or stdevp from the totals, as totalsResult does. n is the length
// of a window, and divisor is n times the denominator of the variance. It stores NaN where an
// accuracy check fails.
//
//go:noescape
func finishDeviations(dst []float64, t *runTotals, n, divisor float64, limits *accuracyLimits)

// finishCovariances is like finishDeviations, but computes cov.
//
//go:noescape
func finishCovariances(dst []float64, t *runTotals, n, divisor float64, limits *accuracyLimits)

// finishCorrelations is like finishDeviations, but computes corr. It also stores NaN for a result
// that is close to 1 or -1 without being perfect, that is, whose square exceeds the parameter most.
// See doubtfulSquare.
//
//go:noescape
func finishCorrelations(dst []float64, t *runTotals, n, most float64, limits *accuracyLimits)
