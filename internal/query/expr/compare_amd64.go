package expr

import "golang.org/x/sys/cpu"

// Comparisons dominate the cost of a simple screen. Compiled Go compares one value at a time,
// whereas AVX2 compares or divides four values at a time. See BenchmarkCompare.

// atMostBatches sets the bits of the rows in which x <= y. It compares the given number of batches,
// each of batchSize rows. xStep and yStep say how far each operand advances after a batch:
// batchSize for a column of values, or repeatBatch (0) for a single number that fills one batch.
// dst must be zero on entry.
func atMostBatches(x, y []float64, xStep, yStep, batches int, dst *Bits) {
	if cpu.X86.HasAVX2 {
		atMostAVX2(x, y, xStep, yStep, batches, dst)
	} else {
		atMostPortable(x, y, xStep, yStep, batches, dst)
	}
}

// lessBatches is like atMostBatches, but tests x < y.
func lessBatches(x, y []float64, xStep, yStep, batches int, dst *Bits) {
	if cpu.X86.HasAVX2 {
		lessAVX2(x, y, xStep, yStep, batches, dst)
	} else {
		lessPortable(x, y, xStep, yStep, batches, dst)
	}
}

// divideBatches stores a[i] / b[i] in dst[i]. A quotient that is not finite becomes missing.
func divideBatches(dst, a, b []float64, batches int) {
	if cpu.X86.HasAVX2 {
		divideAVX2(dst, a, b, batches)
	} else {
		dividePortable(dst, a, b, batches)
	}
}

//go:noescape
func atMostAVX2(x, y []float64, xStep, yStep, batches int, dst *Bits)

//go:noescape
func lessAVX2(x, y []float64, xStep, yStep, batches int, dst *Bits)

//go:noescape
func divideAVX2(dst, a, b []float64, batches int)
