package compare

import "github.com/kamaitachi/kamaitachi/bench"

var manyRankings = shape{scenario: bench.RankingOfMany, conns: 150, pipeline: 1}

// P3: many connections with one request each, which depends on the network stack.
var p3 = []*contest{
	{
		id: "P3", what: "scenario 3, native, no request ever repeated, 150 connections x 1", more: 3,
		sides: []side{ours{shape: manyRankings}, echo{manyRankings}, redisGet{manyRankings}},
		lines: []line{
			{of: serverCPU, a: "kamaitachi", b: "redis-get", must: 1.25, aim: 1.1, atMost: true},
			{of: throughput, a: "kamaitachi", b: "redis-get", aim: 1.1},
			{of: throughput, a: "kamaitachi", b: "echo"},
			{of: p99, a: "kamaitachi", b: "echo", must: 1.25, atMost: true},
		},
	},
	{
		id: "P3", what: "the same", pinned: true,
		sides: []side{ours{shape: manyRankings}, echo{manyRankings}, redisGet{manyRankings}},
		lines: []line{
			{of: throughput, a: "kamaitachi", b: "redis-get"},
			{of: serverCPU, a: "kamaitachi", b: "redis-get", atMost: true},
			{of: clientBusy, a: "kamaitachi", atMost: true, unit: "%"},
			{of: clientBusy, a: "redis-get", atMost: true, unit: "%"},
		},
	},
}

// P3t: latency at a load that both sides can carry.
var p3t = []*contest{
	halfLoaded("8 connections, 16 requests at a time", rankings, false),
	halfLoaded("8 connections, 16 requests at a time", rankings, true),
	halfLoaded("150 connections, 1 request at a time", manyRankings, false),
	halfLoaded("150 connections, 1 request at a time", manyRankings, true),
}

func halfLoaded(what string, s shape, pinned bool) *contest {
	return &contest{
		id: "P3t", what: "scenario 3, native, no request ever repeated, open loop at half of what the slower side can answer, " + what,
		more: 6, pinned: pinned,
		sides: []side{openLoop{ours{shape: s}}, openLoop{redisGet{s}}},
		lines: []line{
			{of: p99, a: "kamaitachi", b: "redis-get", must: 2, aim: 1.1, atMost: true},
			{of: p999, a: "kamaitachi", b: "redis-get", must: 2, aim: 1.1, atMost: true},
		},
	}
}
