package compare

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// againstOther runs two rounds of a benchmark against another build of a release.
func againstOther(t *testing.T, b *benchmark, release string) *ContestResult {
	t.Helper()
	o := Options{Time: 10 * time.Millisecond}.withDefaults()
	l := &lab{o: &o, other: &lab{release: release}}
	r, err := l.measure(t.Context(), b.planned(l), 2, o.Time)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// costing returns a subject whose nth sample takes the CPU time that cost returns, in microseconds.
// Each sample of the other build takes 100.
func costing(cost func(n int) int) side {
	return sideFunc{subject, func(_ context.Context, t *trial) (meter, error) {
		taken := 0
		return func(context.Context) (*sample, error) {
			micros := 100
			if t.release == "" {
				micros = cost(taken)
			}
			taken++
			s := &sample{Outcome: &bench.Outcome{Requests: 1, ServerCPU: time.Duration(micros) * time.Microsecond, Latency: bench.NewLatency()}}
			s.note(instructionsFigure, float64(micros))
			return s, nil
		}, nil
	}}
}

func TestSlicesAreJudgedByTheirMedianWithoutATolerance(t *testing.T) {
	for usual, want := range map[int]Verdict{100: Reached, 104: Met, 106: Failed} {
		withOutliers := func(n int) int {
			if n%10 == 0 {
				return usual + 1_000
			}
			return usual
		}
		r := againstOther(t, &benchmark{name: "b", sides: []side{costing(withOutliers)}, builds: cpuInSlices}, baseRelease)
		median, total := r.Lines[0], r.Lines[1]
		if median.Verdict != want || median.Figure.Median != float64(usual)/100 || median.Figure.Rounds != 2*slicesPerRound {
			t.Errorf("at %d: the median is %+v, want the verdict %q", usual, median, want)
		}
		if total.ID != "b/against/total" || total.Verdict != Shown || math.Abs(total.Figure.Median-float64(usual+100)/100) > 1e-9 {
			t.Errorf("at %d: the total is %+v", usual, total)
		}
		for _, s := range r.Sides {
			if s.ServerCPU.Rounds != 2 || s.Requests != 2*slicesPerRound {
				t.Errorf("%s has %d requests in %d rounds", s.Label, s.Requests, s.ServerCPU.Rounds)
			}
		}
	}
}

func TestPeersKeepTheirRoundsBesideSlices(t *testing.T) {
	b := &benchmark{name: "b", sides: []side{costing(func(int) int { return 100 }), steady("peer", 5_000)}, builds: cpuInSlices,
		ratios: []ratio{{key: "peer", of: serverCPU, peers: []string{"peer"}}}}
	r := againstOther(t, b, baseRelease)
	if got := r.Lines[0].Figure; got.Rounds != 2 || got.Median != 0.5 {
		t.Errorf("the ratio to the peer is %+v", got)
	}
	if got := r.Sides[1].Requests; got != 2*slicesPerRound {
		t.Errorf("the other build was measured %d times, want only its slices", got)
	}
}

func TestBothBuildsGetTheSameNumbersOfRequestsAndWrites(t *testing.T) {
	var requests, writes [2]atomic.Int64
	opened := 0
	open := func(ctx context.Context, t *trial) (meter, error) {
		build := opened
		opened++
		counting := func(calls *atomic.Int64) caller {
			return func(context.Context) error {
				calls.Add(1)
				return nil
			}
		}
		m, err := t.callersMeter(ctx, 3, t.o.Time, nil, func() caller { return counting(&requests[build]) })
		return t.beforeEachRound(counting(&writes[build]), m), err
	}
	againstOther(t, &benchmark{name: "b", sides: []side{sideFunc{subject, open}}, builds: cpuInSlices}, baseRelease)
	if ours, other := requests[0].Load(), requests[1].Load(); ours != other || ours < 3*2*slicesPerRound {
		t.Errorf("the builds got %d and %d requests", ours, other)
	}
	if ours, other := writes[0].Load(), writes[1].Load(); ours != other || ours == 0 {
		t.Errorf("the builds got %d and %d writes", ours, other)
	}
}

func TestTheSizeOfASliceFollowsTheSpeedOfItsRequests(t *testing.T) {
	for perSecond, want := range map[int][]int{500_000: {5_000, 100}, 3_000: {200, 15}, 500: {50, 10}, 20: {8, 2}} {
		s := slicing{round: time.Second}
		s.calibrate(&bench.Outcome{Requests: perSecond, Elapsed: time.Second}, 8)
		if got := []int{s.requests, s.inRound}; !slices.Equal(got, want) {
			t.Errorf("at %d requests a second: got %v requests and slices in a round, want %v", perSecond, got, want)
		}
	}
}

func TestMoreInstructionsFailAgainstAnyBuild(t *testing.T) {
	for count, want := range map[int]Verdict{102: Met, 104: Failed} {
		b := counted("b", "", "", costing(func(int) int { return count }).open)
		if got := againstOther(t, b, "0.1.0").Lines[0]; got.Verdict != want {
			t.Errorf("%d instructions against 100: got %q, want %q", count, got.Verdict, want)
		}
	}
}

func TestBuildsMustGiveTheSameResponsesInAStep(t *testing.T) {
	s := slicing{responses: map[int][]string{}}
	step := func(number int, response string) error {
		return s.agree(number, []string{"{}", withoutIndex(response)})
	}
	if err := errors.Join(step(1, `{"applied_index":9,"x":1}`), step(2, `{"x":1}`), step(1, `{"applied_index":10,"x":1}`)); err != nil {
		t.Errorf("responses that differ only in their index: %v", err)
	}
	if err := step(2, `{"x":1.0}`); !errors.Is(err, errMismatch) {
		t.Errorf("different responses: got %v", err)
	}
}
