//go:build !amd64

package expr

// Processors other than amd64 have no vector code. These stubs process no values, and leave all
// work to the portable loops of their callers. vector_amd64.go and slide_runs_amd64.go document the
// functions.

func arithmeticVectors(*instruction, []float64, []float64, []float64) int { return 0 }

func splitVectors([]float64, uint64, float64, *splitSums) int { return 0 }

func squareVectors(_ *[lanes][]float64, _, _ *[lanes]float64) int { return 0 }

func (*reducerState) reduceRuns(_ *window, _, _ []float64, windows []Window, _ []float64) []Window {
	return windows
}

func (*reducerState) shortRunMoments(_ *window, _, _ []float64, _ Window, _ []float64) bool {
	return false
}

func placeVectors([]float64, *placing) int { return 0 }

func maxCountingWindow() int32 { return shortWindow }
