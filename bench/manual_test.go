package bench

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
)

func TestManualRefusesScenariosThatTheReferenceDoesNotHave(t *testing.T) {
	for _, scenario := range []string{"0", "5", "-1", "7"} {
		err := Manual(context.Background(), "benchmark_scenarios", true, []string{"-scenario", scenario}, io.Discard, io.Discard)
		if err == nil || !strings.Contains(err.Error(), "-scenario "+scenario+": want 1 to 4") {
			t.Errorf("-scenario %s: %v", scenario, err)
		}
	}
}

func TestManualRefusesNoRequestsAndNoConnections(t *testing.T) {
	for _, flag := range []string{"-requests", "-concurrent"} {
		for _, value := range []string{"0", "-1"} {
			err := Manual(context.Background(), "benchmark", false, []string{flag, value}, io.Discard, io.Discard)
			if err == nil || !strings.Contains(err.Error(), flag+" "+value) || !strings.Contains(err.Error(), "want at least 1 of each") {
				t.Errorf("%s %s: %v", flag, value, err)
			}
		}
	}
}

func TestManualAddresses(t *testing.T) {
	for _, c := range []struct {
		addr string
		want []string // nil = an error
	}{
		{"http://localhost:8081", []string{"http://localhost:8081"}},
		{"http://localhost:8081,", []string{"http://localhost:8081"}},
		{" http://localhost:8081 , http://localhost:8082,,", []string{"http://localhost:8081", "http://localhost:8082"}},
		{"kama://localhost:7080", []string{"kama://localhost:7080"}},
		{",", nil},
		{"ftp://localhost", nil},
	} {
		m := manualFlags{nodesAddr: c.addr}
		addresses, err := m.addresses()
		var got []string
		for _, a := range addresses {
			got = append(got, a.String())
		}
		if (err != nil) != (c.want == nil) || err == nil && !slices.Equal(got, c.want) {
			t.Errorf("-nodesAddr %q: %q, %v, want %q", c.addr, got, err, c.want)
		}
	}
}

func TestManualTargetFollowsTheConcurrencyOnlyWithoutAScenario(t *testing.T) {
	for _, c := range []struct {
		scenario    Scenario
		connections int
		want        float64
	}{
		{OneSubject, 1, 80}, {OneSubject, 10, 800}, {OneSubject, 49, 800}, {OneSubject, 50, 2_000}, {OneSubject, 150, 3_000},
		{OneSubject, 200, 2_800}, {OneSubject, 1_000, 2_800}, {PeriodOfSome, 150, 300}, {RankingOfMany, 10, 10_000},
	} {
		m := manualFlags{scenario: int(c.scenario), concurrent: c.connections}
		if got := m.target(); got != c.want {
			t.Errorf("scenario %s with %d connections: the target is %v, want %v", c.scenario, c.connections, got, c.want)
		}
	}
}

func TestConcurrencyIsThatOfTheRun(t *testing.T) {
	for want, load := range map[string]Load{
		"Connections: 8, pipeline depth: 16":                                  {},
		"Connections: 150, pipeline depth: 1":                                 {Conns: 150, Pipeline: 1},
		"Connections: 4, pipeline depth: as needed for 2 requests per second": {Conns: 150, Rate: 2},
	} {
		if got := load.concurrency(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
