package expr

// This file has the kernels that compare and divide numbers. Each kernel handles its rows in
// batches of 16 values, with vector instructions where the processor has them (compare_amd64.go),
// and then handles the remaining rows one by one. A missing value is NaN, for which every
// comparison is false, so a row with a missing operand never gets a bit.

// batchSize is the number of values that are compared or divided in one iteration.
const batchSize = 16

// A kernel advances through each operand by a given distance after every batch. With the distance
// repeatBatch, it reads the same batch every time, and so compares many values with a single
// number.
const repeatBatch = 0

// atLeast computes the condition a >= b. The condition is unknown in a row where either value is
// missing. The parameter needs says whether to find the true rows, the false rows or both. dst must
// be zero on entry.
func atLeast(a, b []float64, dst *Truth, needs truthNeed) {
	if needs&needTrue != 0 {
		atMost(b, a, &dst.True)
	}
	if needs&needFalse != 0 {
		less(a, b, &dst.False)
	}
}

// atMost sets the bits of the rows in which x <= y.
func atMost(x, y []float64, dst *Bits) {
	batches := len(x) / batchSize
	atMostBatches(x, y[:len(x)], batchSize, batchSize, batches, dst)
	for i := batches * batchSize; i < len(x); i++ {
		dst[i/64] |= bit(x[i] <= y[i]) << (i % 64)
	}
}

// less sets the bits of the rows in which x < y.
func less(x, y []float64, dst *Bits) {
	batches := len(x) / batchSize
	lessBatches(x, y[:len(x)], batchSize, batchSize, batches, dst)
	for i := batches * batchSize; i < len(x); i++ {
		dst[i/64] |= bit(x[i] < y[i]) << (i % 64)
	}
}

// AtLeast returns the rows of a block whose values are greater than or equal to bound.
func AtLeast(values []float64, bound float64) (set Bits) {
	repeated := batchOf(bound)
	batches := len(values) / batchSize
	atMostBatches(repeated[:], values, repeatBatch, batchSize, batches, &set)
	for i := batches * batchSize; i < len(values); i++ {
		set[i/64] |= bit(bound <= values[i]) << (i % 64)
	}
	return set
}

// AtMost returns the rows of a block whose values are less than or equal to bound.
func AtMost(values []float64, bound float64) (set Bits) {
	repeated := batchOf(bound)
	batches := len(values) / batchSize
	atMostBatches(values, repeated[:], batchSize, repeatBatch, batches, &set)
	for i := batches * batchSize; i < len(values); i++ {
		set[i/64] |= bit(values[i] <= bound) << (i % 64)
	}
	return set
}

// Present returns the rows of a block whose values are not missing.
func Present(values []float64) (set Bits) {
	// x <= x is false only for NaN.
	atMost(values, values, &set)
	return set
}

// batchOf returns a batch that is filled with one number.
func batchOf(number float64) (repeated [batchSize]float64) {
	for i := range repeated {
		repeated[i] = number
	}
	return repeated
}

// divide stores a[i] / b[i] in dst[i]. A quotient that is not finite becomes missing.
func divide(dst, a, b []float64) {
	batches := len(dst) / batchSize
	divideBatches(dst, a[:len(dst)], b[:len(dst)], batches)
	for i := batches * batchSize; i < len(dst); i++ {
		dst[i] = finite(a[i] / b[i])
	}
}

// The following functions are the portable versions of the kernels in compare_amd64.s. They run on
// processors without AVX2, and tests use them as the reference. xStep and yStep are the distances
// between consecutive batches. Each is batchSize or repeatBatch. The comparisons are unrolled, and
// four batches fill one word of dst.

func atMostPortable(x, y []float64, xStep, yStep, batches int, dst *Bits) {
	for k := range batches {
		a, b := x[k*xStep:][:batchSize:batchSize], y[k*yStep:][:batchSize:batchSize]
		set := bit(a[0] <= b[0]) | bit(a[1] <= b[1])<<1 | bit(a[2] <= b[2])<<2 | bit(a[3] <= b[3])<<3 |
			bit(a[4] <= b[4])<<4 | bit(a[5] <= b[5])<<5 | bit(a[6] <= b[6])<<6 | bit(a[7] <= b[7])<<7 |
			bit(a[8] <= b[8])<<8 | bit(a[9] <= b[9])<<9 | bit(a[10] <= b[10])<<10 | bit(a[11] <= b[11])<<11 |
			bit(a[12] <= b[12])<<12 | bit(a[13] <= b[13])<<13 | bit(a[14] <= b[14])<<14 | bit(a[15] <= b[15])<<15
		dst[k/4] |= set << (k % 4 * batchSize)
	}
}

func lessPortable(x, y []float64, xStep, yStep, batches int, dst *Bits) {
	for k := range batches {
		a, b := x[k*xStep:][:batchSize:batchSize], y[k*yStep:][:batchSize:batchSize]
		set := bit(a[0] < b[0]) | bit(a[1] < b[1])<<1 | bit(a[2] < b[2])<<2 | bit(a[3] < b[3])<<3 |
			bit(a[4] < b[4])<<4 | bit(a[5] < b[5])<<5 | bit(a[6] < b[6])<<6 | bit(a[7] < b[7])<<7 |
			bit(a[8] < b[8])<<8 | bit(a[9] < b[9])<<9 | bit(a[10] < b[10])<<10 | bit(a[11] < b[11])<<11 |
			bit(a[12] < b[12])<<12 | bit(a[13] < b[13])<<13 | bit(a[14] < b[14])<<14 | bit(a[15] < b[15])<<15
		dst[k/4] |= set << (k % 4 * batchSize)
	}
}

func dividePortable(dst, a, b []float64, batches int) {
	for i := range dst[:batches*batchSize] {
		dst[i] = finite(a[i] / b[i])
	}
}
