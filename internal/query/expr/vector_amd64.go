package expr

import "golang.org/x/sys/cpu"

// Each function whose name ends in Vectors runs the first part of a loop with AVX2, and returns the
// number of values that it has processed. The caller's scalar loop processes the remaining values.
// Both loops give the same bits.

// arithmeticVectors is the vector loop of frame.arithmetic, for addition, subtraction and
// multiplication.
func arithmeticVectors(in *instruction, dst, a, b []float64) int {
	n := len(dst) &^ 3 // Round down to whole vectors of 4 values.
	switch {
	case !cpu.X86.HasAVX2 || n == 0:
		return 0
	case in.code == codeAdd:
		addAVX2(&dst[0], &a[0], &b[0], n)
	case in.code == codeSubtract:
		subtractAVX2(&dst[0], &a[0], &b[0], n)
	case in.code == codeMultiply:
		multiplyAVX2(&dst[0], &a[0], &b[0], n)
	default:
		return 0
	}
	return n
}

// splitVectors is the vector loop of narrowSum. It splits each value into an upper and a lower
// part, by adding and subtracting the much larger number splitter, and stores the sums of both
// parts in dst. least holds the bits of the smallest value that narrowSum accepts.
func splitVectors(x []float64, least uint64, splitter float64, dst *splitSums) int {
	n := len(x) &^ 7 // The loop takes 8 values at a time.
	if !cpu.X86.HasAVX2 || n == 0 {
		return 0
	}
	splitAVX2(&x[0], n, least, splitter, dst)
	return n
}

// squareVectors is the vector loop of reducerState.deviations. x holds one window for each lane,
// and all windows must have the same length. For each window, it sums the distances of the values
// from the first value in total, and the squares of these distances in squares.
func squareVectors(x *[lanes][]float64, total, squares *[lanes]float64) int {
	n := len(x[0]) &^ 1 // The loop takes 2 values of each window at a time.
	if !cpu.X86.HasAVX2 || n == 0 {
		return 0
	}
	squaresAVX2(x, n, total, squares)
	return n
}

// placeVectors is the vector loop of window.percentile, which computes pct and midpct. It counts in
// dst the values that are not missing, that are smaller than x[0], and that are equal to x[0].
func placeVectors(x []float64, dst *placing) int {
	n := len(x) &^ 3 // Round down to whole vectors of 4 values.
	if !cpu.X86.HasAVX2 || n == 0 {
		return 0
	}
	placeAVX2(&x[0], n, dst)
	return n
}

// maxCountingWindow returns the length of the longest window for which pct and midpct compare the
// current value with every value of the window. For longer windows, keeping the values sorted is
// faster. See slidePlace.
func maxCountingWindow() int32 {
	if cpu.X86.HasAVX2 {
		return 32 * shortWindow
	}
	return shortWindow
}

// The following functions are in vector_amd64.s. Each processes n values, where n is positive and
// rounded as its caller above rounds it.

//go:noescape
func placeAVX2(x *float64, n int, dst *placing)

//go:noescape
func addAVX2(dst, a, b *float64, n int)

//go:noescape
func subtractAVX2(dst, a, b *float64, n int)

//go:noescape
func multiplyAVX2(dst, a, b *float64, n int)

//go:noescape
func splitAVX2(x *float64, n int, least uint64, splitter float64, dst *splitSums)

//go:noescape
func squaresAVX2(x *[lanes][]float64, n int, total, squares *[lanes]float64)
