package compare

import "github.com/kamaitachi/kamaitachi/bench"

// scenarioBenchmarks are the scenarios other than the ranking.
var scenarioBenchmarks = []*benchmark{
	scenarioBenchmark("period", "5 subjects, 2 years (scenario 1)", "nothing", bench.PeriodOfSome),
	scenarioBenchmark("recent", "reports of a subject (scenario 2)", "nothing", bench.RecentOfOne),
	scenarioBenchmark("as-of", "10 subjects at a date (scenario 4)", "as-of views", bench.SnapshotAtDate),
	httpScenarioBenchmark("period-http", "scenario 1", "nothing", bench.PeriodOfSome),
	httpScenarioBenchmark("recent-http", "scenario 2", "nothing", bench.RecentOfOne),
	httpScenarioBenchmark("as-of-http", "scenario 4", "as-of views", bench.SnapshotAtDate),
}

func scenarioBenchmark(name, what, cached string, s bench.Scenario) *benchmark {
	return &benchmark{
		name: name, what: what, builds: cpuInSlices, parts: loadParts, quick: true,
		cached: "ours: " + cached + "; peer: the response",
		sides:  withGets(ours{shape: shape{scenario: s}, processes: floorProcesses}),
		ratios: []ratio{{key: "get", of: serverCPU, peers: getLabels, aim: 1.3}},
	}
}

// httpScenarioBenchmark is ranking-http for another scenario.
func httpScenarioBenchmark(name, what, cached string, s bench.Scenario) *benchmark {
	load := httpRankings
	load.scenario = s
	return &benchmark{
		name: name, what: what + " as JSON, 50 connections", parts: loadParts, alone: true,
		cached: "ours: " + cached + "; peer: the response",
		sides:  []side{ours{shape: load, scheme: "http"}, nullHTTP{load}},
		ratios: []ratio{{key: "constant", of: serverCPU, peers: []string{nullHTTPLabel}}},
	}
}
