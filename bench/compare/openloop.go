package compare

import (
	"cmp"
	"context"
	"math"

	"github.com/kamaitachi/kamaitachi/bench"
)

// openLoop measures a side at half of what the slowest side of the benchmark can answer in a closed
// loop. Latency counts from when a request was to be sent.
type openLoop struct{ side }

// surrounder is a side that does more during a round than run its load.
type surrounder interface{ surround(*trial, meter) meter }

func (o openLoop) open(ctx context.Context, t *trial) (meter, error) {
	if _, err := o.side.open(ctx, t); err != nil {
		return nil, err
	}
	load := t.opened
	load.Memory = new(bench.Memory)
	closed := load
	closed.Requests = max(minRequests(&load), load.Requests/peakParts)
	t.half.peaks = append(t.half.peaks, running(closed))
	load.Burst = cmp.Or(load.Pipeline, bench.DefaultPipeline)
	return func(ctx context.Context) (_ *sample, err error) {
		if load.Rate, err = t.half.next(ctx); err != nil {
			return nil, err
		}
		load.Requests = min(maxRequests, int(load.Rate*t.o.Time.Seconds()))
		if s, ok := o.side.(surrounder); ok {
			return s.surround(t, running(load))(ctx)
		}
		return running(load)(ctx)
	}, nil
}

// peakParts: the closed loop that measures a peak has 1/peakParts of the requests of a round.
const peakParts = 3

// halfLoad gives the open loops of a benchmark their rate, which it measures before each round. The
// speed of a shared machine changes within seconds, so a rate that is measured once does not stay
// at half of the peak.
type halfLoad struct {
	peaks []meter // a closed loop for each side
	rate  float64 // of this round, in requests a second
	left  int     // sides that have not had their turn in this round
}

// next returns the rate for the side whose turn it is. All sides of a round get the same.
func (h *halfLoad) next(ctx context.Context) (float64, error) {
	if h.left == 0 {
		slowest := math.Inf(1)
		for _, peak := range h.peaks {
			s, err := peak(ctx)
			if err != nil {
				return 0, err
			}
			slowest = min(slowest, s.QPS())
		}
		h.rate, h.left = slowest/2, len(h.peaks)
	}
	h.left--
	return h.rate, nil
}
