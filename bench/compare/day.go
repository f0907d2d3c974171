package compare

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/kamaitachi/kamaitachi/bench"
)

// dayGroup selects daySuite in Options.Only.
const dayGroup = "day"

// The rates of writes of the example's trading day, per second.
const (
	slowWrites  = 1
	usualWrites = 10
	busyWrites  = 100
)

const (
	noWatchesLabel = "no watches"
	sinceLastWrite = "what was computed since the last write"
	previousPages  = "the previous pages"
)

// usualPages are the open pages of 300 customers.
var usualPages = pageCounts{screeners: 100, movers: 50, watchlists: 150}

// daySuite is what `make bench-day` runs: a trading day of examples/screener. The order matters.
// day-screener compares the results of the builds before their data differs, and day-memory
// precedes the loads that only this build gets.
var daySuite = []*benchmark{
	dayScenario("day-ranking", "scenario 3", ours{shape: rankings}),
	dayScenario("day-ranking-http", "scenario 3 as JSON, 50 connections", ours{shape: httpRankings, scheme: "http"}),
	dayScenario("day-period-http", "scenario 1 as JSON, 50 connections",
		ours{shape: shape{scenario: bench.PeriodOfSome, conns: httpRankings.conns, pipeline: 1}, scheme: "http"}),
	{
		name: "day-screener", what: "the example's screener, with one to three of nine filters",
		cached: "ours: columns; peer: the newest values of the formulas",
		sides:  []side{sideFunc{subject, openDayScreener}, dayLibrary{polarsDatabase}, dayLibrary{servedPolars}, dayLibrary{numpyDatabase}},
		ratios: []ratio{againstPolars, {key: "served", of: serverCPU, peers: []string{servedPolars.name}}, againstNumPy},
		builds: cpuInSlices,
	},
	{
		name: "day-cursor", what: "the first page of that screener with a cursor",
		cached: "columns",
		sides:  []side{sideFunc{subject, openDayCursors}},
		builds: cpuInSlices,
	},
	mixBenchmark("day-mix-quiet", 0, inSlices(ratio{of: serverCPU})),
	mixBenchmark("day-mix", usualWrites, noWorse(serverCPU)),
	mixBenchmark("day-mix-busy", busyWrites, ratio{of: serverCPU}),
	{
		name: "day-live", what: "300 live pages at 10 writes a second, per event",
		cached: previousPages,
		sides:  []side{liveLoad{name: subject, pages: usualPages, writes: usualWrites, perEvent: true}},
		// A build must not make an event cheaper by sending fewer of them.
		ratios: []ratio{{key: "events", of: throughput, peers: []string{subject + otherSuffix}, floor: noWorse(throughput).floor}},
		builds: noWorse(serverCPU),
	},
	{
		name: "day-live-busy", what: "300 live pages at 100 writes a second, per page and second",
		cached: previousPages,
		sides:  []side{liveLoad{name: subject, pages: usualPages, writes: busyWrites}},
		builds: noWorse(serverCPU),
	},
	{
		name: "day-memory", what: "the node's RSS after the trading day", rounds: DefaultLargeRounds,
		cached: "what the day has left",
		sides:  []side{sideFunc{subject, openDayMemory}},
		builds: noWorse(size),
	},
	{
		name: "day-screeners", what: "300 live screeners at 10 writes a second, per page and second", alone: true,
		cached: previousPages,
		sides:  []side{liveScreeners(subject, usualWrites), liveScreeners(slowWritesLabel, slowWrites), liveScreeners(busyWritesLabel, busyWrites)},
		ratios: []ratio{
			{key: "slow", of: serverCPU, peers: []string{slowWritesLabel}},
			{key: "busy", of: serverCPU, peers: []string{busyWritesLabel}},
		},
	},
	{
		name: "day-latency", what: "the mix at 200 requests a second, beside 3,000 live screeners and 10 writes a second", alone: true,
		cached: sinceLastWrite,
		sides:  []side{pacedMix{subject, pageCounts{screeners: 3_000}}, pacedMix{name: noWatchesLabel}},
		ratios: []ratio{{key: "p99", of: p99, peers: []string{noWatchesLabel}, aim: 1.5}},
	},
	{
		name: "day-period", what: "a chart of 250 closes from `period`",
		cached: nothingCached,
		sides:  []side{sideFunc{subject, openDayCharts}},
		builds: cpuInSlices,
	},
	proxiedRequest{(*lab).publicDayNode, periodRoute, closesChart}.benchmark("day-gateway", "a chart of 250 closes", 1.2, 0.8),
}

const (
	slowWritesLabel = "1 write a second"
	busyWritesLabel = "100 writes a second"
)

// dayScenario compares a scenario of the standard suite with baseRelease.
func dayScenario(name, what string, load ours) *benchmark {
	load.processes = floorProcesses
	cached := nothingCached
	if load.scenario == bench.RankingOfMany {
		cached = "sort order"
	}
	return &benchmark{name: name, what: what, cached: cached, parts: loadParts, sides: []side{load}, builds: cpuInSlices}
}

func mixBenchmark(name string, writes int, builds ratio) *benchmark {
	return &benchmark{
		name: name, what: fmt.Sprintf("the example's mix of requests at %d writes a second", writes),
		cached: sinceLastWrite,
		sides:  []side{busyMix{writes}},
		builds: builds,
	}
}

// liveScreeners are few enough that a node of two cores need not slow them down.
func liveScreeners(label string, writes int) side {
	return liveLoad{name: label, pages: pageCounts{screeners: 300}, writes: writes}
}

func closesChart(a *appMarket, rnd *rand.Rand) string { return a.chart(rnd, "close") }

func openDayCharts(ctx context.Context, t *trial) (meter, error) {
	n, err := t.publicDayNode(ctx)
	if err != nil {
		return nil, err
	}
	rows, err := n.web.rows(ctx, periodRoute, closesChart(n.data, seededRand(1)))
	if err != nil {
		return nil, err
	}
	if err := t.agree(0, rows); err != nil {
		return nil, err
	}
	return t.webMeter(ctx, n.web, periodRoute, func(rnd *rand.Rand) string { return closesChart(n.data, rnd) }, n.PID())
}
