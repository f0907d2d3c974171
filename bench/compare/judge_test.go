package compare

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// told is a side whose throughput in each round is given. It uses one core fully.
type told struct {
	name   string
	qps    []float64
	failed int
	faults int // the first rounds have a fault
	absent error
}

func (t told) label() string { return t.name }

func (t told) open(context.Context, *trial) (meter, error) {
	round := 0
	return func(context.Context) (*sample, error) {
		o := &bench.Outcome{Requests: int(t.qps[round]) + t.failed, Failed: t.failed, Elapsed: time.Second, ServerCPU: time.Second,
			Latency: bench.NewLatency()}
		s := &sample{Outcome: o}
		if round++; round <= t.faults {
			s.fault = "too slow"
		}
		return s, nil
	}, t.absent
}

func steady(name string, qps float64) told { return told{name: name, qps: []float64{qps, qps, qps}} }

func measured(t *testing.T, b *benchmark) (*ContestResult, error) {
	t.Helper()
	o := Options{}.withDefaults()
	return (&lab{o: &o}).measure(t.Context(), b, 3, o.Time)
}

// judged runs three rounds of the first side against all others.
func judged(t *testing.T, r ratio, sides ...side) []*LineResult {
	t.Helper()
	for _, s := range sides[1:] {
		r.peers = append(r.peers, s.label())
	}
	r.key = "k"
	result, err := measured(t, &benchmark{name: "b", sides: sides, ratios: []ratio{r}})
	if err != nil {
		t.Fatal(err)
	}
	return result.Lines
}

func TestVerdictFollowsTheMedianWithATolerance(t *testing.T) {
	a := told{name: "a", qps: []float64{100, 900, 300}}
	b := told{name: "b", qps: []float64{100, 300, 150}} // throughput 1, 3, 2; CPU 1, 1/3, 1/2
	for _, test := range []struct {
		ratio ratio
		want  Verdict
		why   string
	}{
		{ratio{of: throughput, floor: 2, aim: 2.5}, Met, ""},
		{ratio{of: throughput, floor: 1, aim: 2}, Reached, ""},
		{ratio{of: throughput, floor: 2.2}, Met, "misses the floor by 9.1 %, within the tolerance of 10 %"},
		{ratio{of: throughput, floor: 2.25}, Failed, "misses the floor by 11.1 %"},
		{ratio{of: throughput, aim: 30}, Shown, ""},
		{ratio{of: serverCPU, floor: 0.6, aim: 0.4}, Met, ""},
		{ratio{of: serverCPU, floor: 0.46}, Met, "misses the floor by 8.7 %, within the tolerance of 10 %"},
		{ratio{of: serverCPU, floor: 0.45}, Failed, "misses the floor by 11.1 %"},
		{ratio{of: serverCPU, inverse: true, floor: 1.5, aim: 1.9}, Reached, ""},
		{ratio{of: serverCPU, inverse: true, floor: 4}, Failed, "misses the floor by 50.0 %"},
		{ratio{of: size, floor: 1}, NotMeasured, "size is not available on this system"},
	} {
		got := judged(t, test.ratio, a, b)[0]
		if got.Verdict != test.want || got.Why != test.why {
			t.Errorf("%s with floor %v: got %q, %q; want %q, %q", got.What, got.Must, got.Verdict, got.Why, test.want, test.why)
		}
		r := &Report{Contests: []*ContestResult{{Lines: []*LineResult{got}}}}
		if errors.Is(r.Err(), ErrMust) != (test.want == Failed) {
			t.Errorf("the verdict %q gives the error %v", got.Verdict, r.Err())
		}
	}
	got, want := judged(t, ratio{of: throughput}, a, b)[0].Figure, bench.Spread{Median: 2, Low: 1.5, High: 2.5, Min: 1, Max: 3, Rounds: 3}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestBestInstalledPeerCounts(t *testing.T) {
	missing := told{name: "Missing", absent: absent("not installed")}
	for _, r := range []ratio{{of: throughput}, {of: serverCPU}, {of: serverCPU, inverse: true}} {
		lines := judged(t, r, steady("a", 100), missing, steady("slow", 10), steady("fast", 50), steady("medium", 20))
		if best := lines[0]; best.ID != "b/k" || best.Peer != "fast" {
			t.Errorf("%s: %s counts in %s", best.What, best.Peer, best.ID)
		}
		if l := lines[1]; len(lines) != 5 || l.ID != "b/k/missing" || l.Verdict != NotMeasured || l.Why != "not installed" {
			t.Errorf("%d results; the missing peer is %+v", len(lines), l)
		}
	}
}

func TestInvalidMeasurementsFail(t *testing.T) {
	failing, faulty, hiccup := steady("b", 100), steady("b", 100), steady("b", 100)
	failing.failed, faulty.faults, hiccup.faults = 1, 2, 1
	for why, peer := range map[string]told{"b: 3 of 303 requests failed": failing, "b: in 2 of 3 rounds: too slow": faulty, "": hiccup} {
		if got := judged(t, ratio{of: throughput}, steady("a", 1), peer, steady("c", 500))[0]; (got.Verdict == Failed) != (why != "") || got.Why != why {
			t.Errorf("got %q because %q, want the reason %q", got.Verdict, got.Why, why)
		}
	}
	if _, err := measured(t, &benchmark{sides: []side{steady("a", 1), told{name: "b", absent: errMismatch}}}); !errors.Is(err, errMismatch) {
		t.Errorf("a peer with other results: %v", err)
	}
}

func TestRoundsAreSplitAndAlternate(t *testing.T) {
	var log []string
	logged := func(name string) side {
		return sideFunc{name, func(_ context.Context, t *trial) (meter, error) {
			log = append(log, t.o.Time.String())
			return func(context.Context) (*sample, error) {
				log = append(log, name)
				return &sample{Outcome: &bench.Outcome{Requests: len(log), Elapsed: time.Second, Latency: bench.NewLatency()}}, nil
			}, nil
		}}
	}
	r, err := measured(t, &benchmark{parts: 2, sides: []side{logged("a"), logged("b")}})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := strings.Join(log, " "), "500ms 500ms a b b a a b b a a b b a"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, want := r.Sides[0].Rounds["qps"], []float64{3, 6, 7, 10, 11, 14}; !slices.Equal(got, want) {
		t.Errorf("the raw rounds are %v, want %v", got, want)
	}
}

func TestEqualRowsComparesOrderAndValues(t *testing.T) {
	want := []string{"a", "1e+09", "b", ""}
	if err := equalRows([]string{"a", "1000000000.0", "b", ""}, want); err != nil {
		t.Error(err)
	}
	for _, got := range [][]string{{"b", "", "a", "1e+09"}, {"a", "1000001000", "b", ""}, {"a", "1e+09", "b", "0"}, {"a", "NaN", "b", ""}, want[:2]} {
		if err := equalRows(got, want); !errors.Is(err, errMismatch) {
			t.Errorf("%q: %v", got, err)
		}
	}
	if err := equalRows(nil, nil); err == nil {
		t.Error("two empty results passed as a check")
	}
}
