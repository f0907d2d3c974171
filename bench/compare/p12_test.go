package compare

import (
	"context"
	"errors"
	"testing"
)

func TestARoundWithoutAPauseGivesNoFigureOfPauses(t *testing.T) {
	for _, pausesIn := range []int{1, 4, mostUnpaused + 1} {
		rounds := 0
		load := func(context.Context) (*sample, error) { rounds++; return &sample{}, nil }
		read := func(context.Context) (pauses, error) {
			return pauses{{0.001, 7}, {0.005, float64(7 + rounds/pausesIn)}}, nil
		}
		_, paused, err := untilPaused(t.Context(), load, read)
		if pausesIn > mostUnpaused {
			if !errors.Is(err, errAbsent) {
				t.Errorf("without a pause: %v, want that nothing is measured", err)
			}
		} else if p99 := paused.quantile(0.99); err != nil || rounds != pausesIn || p99 != 0.005 {
			t.Errorf("a pause of 5 ms in round %d: p99 is %v s after %d rounds: %v", pausesIn, p99, rounds, err)
		}
	}
}
