//go:build !amd64

package expr

// Processors other than amd64 always use the portable kernels of compare.go.

func atMostBatches(x, y []float64, xStep, yStep, batches int, dst *Bits) {
	atMostPortable(x, y, xStep, yStep, batches, dst)
}

func lessBatches(x, y []float64, xStep, yStep, batches int, dst *Bits) {
	lessPortable(x, y, xStep, yStep, batches, dst)
}

func divideBatches(dst, a, b []float64, batches int) { dividePortable(dst, a, b, batches) }
