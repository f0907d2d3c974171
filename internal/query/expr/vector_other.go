//go:build !amd64

package expr

// Other processors leave all values to the portable loops.

func arithmeticVectors(*instruction, []float64, []float64, []float64) int { return 0 }

func splitVectors([]float64, uint64, float64, *splitSums) int { return 0 }

func squareVectors(_ *[lanes][]float64, _, _ *[lanes]float64) int { return 0 }

func totalVectors(_, _ []float64, _ int, _ []laneTotals) int { return 0 }

func placeVectors([]float64, *placing) int { return 0 }

func maxCounted() int32 { return shortWindow }
