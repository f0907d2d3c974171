package compare

import "github.com/kamaitachi/kamaitachi/bench"

// Loads of scenario 3: any page of 20 of a new list of 50 subjects, sorted by their newest values.
var (
	rankings     = shape{scenario: bench.RankingOfMany}
	manyRankings = shape{scenario: bench.RankingOfMany, conns: 150, pipeline: 1}
	httpRankings = shape{scenario: bench.RankingOfMany, conns: 50, pipeline: 1}
)

// floorProcesses is ours.processes where readFloor applies.
const floorProcesses = 3

// rankingCPU is the ratio of scenario 3 to baseRelease.
var rankingCPU = cpuAtMost(1.03, 0.75)

var rankingBenchmarks = []*benchmark{
	{
		name: "ranking", what: "50 subjects (scenario 3)", builds: rankingCPU, parts: loadParts, quick: true,
		cached: ranksAndResponse,
		sides:  append(withGets(ours{shape: rankings, processes: floorProcesses}), echo{rankings}),
		ratios: []ratio{
			{key: "get", of: serverCPU, peers: getLabels, aim: 1},
			{key: "echo", of: serverCPU, peers: []string{echoLabel}},
		},
	},
	{
		name: "ranking-pinned", what: "one core each", parts: loadParts, pinned: true,
		cached: ranksAndResponse,
		sides:  withGets(ours{shape: rankings}),
		ratios: []ratio{{key: "get", of: throughput, peers: getLabels, aim: 1}},
	},
	{
		name: "ranking-connections", what: "150 connections, no pipelining", parts: loadParts,
		cached: ranksAndResponse,
		sides:  withGets(ours{shape: manyRankings}),
		ratios: []ratio{{key: "get", of: serverCPU, peers: getLabels, aim: 0.9}},
		builds: inSlices(ratio{of: serverCPU}),
	},
	{
		name: "ranking-computed", what: "the peer ranks too", parts: loadParts,
		cached: "ours: sort order; peer: newest values",
		sides:  []side{ours{shape: rankings}, script{redisStore, rankings}, script{valkeyStore, rankings}, procedure{rankings}},
		ratios: []ratio{{key: "best", of: serverCPU, peers: []string{"Redis Lua", "Valkey Lua", tarantoolLabel}, inverse: true, aim: 30}},
		builds: inSlices(ratio{of: serverCPU}),
	},
	{
		name: "ranking-latency", what: "at half load", parts: loadParts,
		cached: ranksAndResponse,
		sides:  []side{openLoop{ours{shape: rankings}}, openLoop{get{redisStore, rankings}}, openLoop{get{valkeyStore, rankings}}},
		ratios: []ratio{
			{key: "p99", of: p99, peers: getLabels, aim: 1},
			{key: "p999", of: p999, peers: getLabels, aim: 1},
		},
	},
	{
		name: "ranking-http", what: "scenario 3 as JSON, 50 connections", builds: rankingCPU, parts: loadParts, quick: true,
		cached: ranksAndResponse,
		sides:  []side{ours{shape: httpRankings, scheme: "http", processes: floorProcesses}, nullHTTP{httpRankings}},
		ratios: []ratio{{key: "constant", of: serverCPU, peers: []string{nullHTTPLabel}, aim: 1.1}},
	},
	{
		name: "ranking-wide", what: "a table of 200 indicators", builds: cpuInSlices, parts: loadParts,
		cached: ranksOnBoth,
		sides:  []side{ours{shape: rankings, wide: true}, ours{shape: rankings, name: "6 indicators"}},
		ratios: []ratio{{key: "narrow", of: serverCPU, peers: []string{"6 indicators"}}},
	},
	{
		name: "ranking-writes", what: "under 1,000 writes per second", parts: loadParts,
		cached: ranksOnBoth,
		sides:  []side{ours{shape: rankings, written: true, writing: true}, ours{shape: rankings, written: true, name: "no writes"}},
		ratios: []ratio{{key: "quiet", of: throughput, peers: []string{"no writes"}, aim: 0.95}},
	},
}
