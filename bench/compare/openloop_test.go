package compare

import (
	"slices"
	"testing"
)

func TestEachRoundRunsAtHalfOfItsOwnSlowestPeak(t *testing.T) {
	var h halfLoad
	for _, qps := range [][]float64{{100, 600, 80}, {200, 400, 90}} {
		peak, err := told{qps: qps}.open(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		h.peaks = append(h.peaks, peak)
	}
	want := []float64{50, 50, 200, 200, 40, 40}
	var rates []float64
	for range want {
		rate, err := h.next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		rates = append(rates, rate)
	}
	if !slices.Equal(rates, want) {
		t.Errorf("two sides have the rates %v in three rounds, want %v", rates, want)
	}
}
