package compare

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

func TestTradingGroupLeavesOutTheLongRun(t *testing.T) {
	run, err := (&Options{Only: []string{"trading"}}).selected(standardSuite, largeSuite)
	if err != nil || len(run) != len(tradingSuite) || slices.Contains(run, steadyBenchmark) {
		t.Errorf("got %v, %v", names(run), err)
	}
}

func TestNoiseOfTicksCannotImproveARound(t *testing.T) {
	for bare, want := range map[time.Duration]time.Duration{4: 6, 10: 10, 12: 10} {
		s := &sample{Outcome: &bench.Outcome{ServerCPU: 10}}
		if s.subtract(bare); s.ServerCPU != want || (s.fault != "") != (bare >= 10) {
			t.Errorf("10 less %d is %d with the fault %q", bare, s.ServerCPU, s.fault)
		}
	}
}

func TestSteadyFailsOnlyIfMemoryKeepsGrowing(t *testing.T) {
	for growing, want := range map[int]Verdict{steadyReadings / 4: Met, steadyReadings: Failed} {
		all := &sample{Outcome: &bench.Outcome{Latency: bench.NewLatency()}}
		for i := range steadyReadings {
			all.note(heapFigure+seriesSuffix, float64(100+2*min(i, growing)))
			all.note(rssFigure+seriesSuffix, float64(100+5*min(i, growing)))
		}
		r := steadyBenchmark.result([]*entrant{{side: steadyBenchmark.sides[0], samples: []*sample{all}},
			{side: steadyBenchmark.sides[1], samples: []*sample{splitQuarters(all)}}})
		for _, l := range r.Lines {
			if l.Verdict != want {
				t.Errorf("growth during %d readings: %s is %s, want %s", growing, l.ID, l.Verdict, want)
			}
		}
	}
}

func TestSSEEventsAreCountedAndApplied(t *testing.T) {
	const events = `event: page
data: {"watch":"1","applied_index":7,"data":[{"subject":{"subject":"a"},"data":{"x":2}},{"subject":{"subject":"b"},"data":{"x":1}}]}

event: change
id: 8
data: {"watch":"1","applied_index":8,"changes":[{"from":1,"to":0,"values":[3]}]}

`
	c, some := &crowd{}, []follower{{}, {watchlist: watchlist{columns: []string{"x"}}, decoded: true}}
	stream := "event: heartbeat\ndata: {}\n\n" + events + "event: error\ndata: {}\n\n"
	if err := c.readSSE(io.NopCloser(strings.NewReader(stream)), some); !errors.Is(err, errEvent) {
		t.Errorf("the event error gives %v", err)
	}
	if c.events.Load() != 2 || c.bytes.Load() != int64(len(events)) || some[0].index.Load() != 0 || some[1].index.Load() != 8 {
		t.Errorf("%d events of %d bytes, up to index %d", c.events.Load(), c.bytes.Load(), some[1].index.Load())
	}
	if got := *some[1].seen.Load(); !slices.Equal(got, []string{"b", "3", "a", "2"}) {
		t.Errorf("the page is %v", got)
	}
}
