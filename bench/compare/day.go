package compare

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/kamaitachi/kamaitachi/bench"
)

// These groups of Options.Only select daySuite, and dayFloors with datesLibrary.
const (
	dayGroup       = "day"
	dayFloorsGroup = "day-floors"
)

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

// These are the targets of the trading day against baseRelease.
var (
	pageCPU      = cpuAtMost(0.55, 0.33)
	unchangedCPU = cpuAtMost(1.1, 1)
	sameBytes    = alsoAgainst("bytes", ratio{of: replySize, floor: 1.1, aim: 1})
)

var (
	screenerLoad  = dayLoad{next: (*appMarket).screener}
	watchlistLoad = dayLoad{next: (*appMarket).personalList}
	mixLoad       = dayLoad{next: (*appMarket).mixedRequest}
)

// dayFloors are the benchmarks of the trading day that have targets of their own.
var dayFloors = []*benchmark{
	dayScenario("day-ranking", "scenario 3", ours{shape: rankings}, rankingCPU),
	dayScenario("day-ranking-http", "scenario 3 as JSON, 50 connections", ours{shape: httpRankings, scheme: "http"}, rankingCPU),
	{
		name: "day-screener", what: "the example's screener, with one to three of nine filters", parts: 10,
		cached: "ours: columns; peer: the newest values of the formulas",
		sides:  []side{screenerLoad, dayLibrary{polarsDatabase}, dayLibrary{servedPolars}, dayLibrary{numpyDatabase}, dayLibrary{servedNumPy}},
		ratios: []ratio{
			againstPolars,
			{key: "served", of: serverCPU, peers: []string{servedPolars.name}},
			againstNumPy,
			{key: "served-numpy", of: serverCPU, peers: []string{servedNumPy.name}, floor: 0.5, aim: 0.33, strict: true},
			sameBytes,
		},
		builds: pageCPU,
	},
	screenerLoad.ticking().benchmark("day-screener-ticking", "the screener, with a write for 200 requests", pageCPU),
	dayLoad{next: screenerLoad.next, notices: true}.benchmark("day-notices", "the screener, on data that causes notices", pageCPU),
	watchlistLoad.benchmark("day-watchlist", "the example's watchlist of 30 stocks", pageCPU),
	watchlistLoad.ticking().benchmark("day-watchlist-ticking", "the watchlist, with a write for 200 requests", pageCPU),
	dayLoad{next: (*appMarket).historyChart}.benchmark("day-chart", "the example's chart of 500 adjusted closes", cpuAtMost(0.65, 0.4)),
	dayLoad{next: (*appMarket).movers}.benchmark("day-movers", "the example's gainers and losers", unchangedCPU),
	dayLoad{next: (*appMarket).unfilteredScreener}.benchmark("day-repeated", "the same screener again", unchangedCPU),
	mixLoad.benchmark("day-mix-quiet", "the example's mix of requests, without writes", pageCPU),
	mixLoad.ticking().benchmark("day-mix", "the mix, with a write for 200 requests", pageCPU),
	dayLoad{next: mixLoad.next, quotes: quotesPerWrite, requests: 24}.
		benchmark("day-mix-busy", "the mix, with a write for 24 requests", cpuAtMost(0.65, 0.33)),
	dayLoad{next: mixLoad.next, quotes: quotesPerWrite, gateway: true}.
		benchmark("day-mix-gateway", "the load of day-mix through a gateway, with the node's CPU", cpuAtMost(0.7, 0.33)),
	dayLoad{next: (*appMarket).screenerByPE, quotes: quotesPerWrite, requests: 1}.
		benchmark("day-first-100", "the first screener after 100 quotes", cpuAtMost(0.9, 0.4)),
	dayLoad{next: (*appMarket).screenerByPE, quotes: allStocks, requests: 1}.
		benchmark("day-first-5000", "the first screener after a quote of each stock", cpuAtMost(0.55, 0.2)),
	dayLoad{next: quoteWrites(quotesPerWrite), writer: true, requests: 10}.benchmark("day-write-100", "a write of 100 quotes", unchangedCPU),
	dayLoad{next: quoteWrites(allStocks), writer: true, requests: 1}.benchmark("day-write-5000", "a write with a quote of each stock", unchangedCPU),
	{
		name: "day-live", what: "300 live pages at 10 writes a second, per event", rounds: DefaultLargeRounds,
		cached: previousPages,
		sides:  []side{sideFunc{subject, openLiveEvents}},
		// A build must not make an event cheaper by sending fewer of them.
		ratios: []ratio{alsoAgainst("events", noWorse(throughput))},
		builds: cpuAtMost(0.9, 0.5),
	},
	{
		name: "day-memory", what: "the node's RSS after the trading day", rounds: DefaultLargeRounds,
		cached: "what the day has left",
		sides:  []side{sideFunc{subject, openDayMemory}},
		builds: ratio{of: size, floor: 1.1, aim: 1, strict: true},
	},
}

// daySuite is what `make bench-day` runs: a trading day of examples/screener. The order matters,
// since day-memory must precede the loads that only this build gets.
var daySuite = slices.Concat(dayFloors, []*benchmark{
	dayScenario("day-period-http", "scenario 1 as JSON, 50 connections",
		ours{shape: shape{scenario: bench.PeriodOfSome, conns: httpRankings.conns, pipeline: 1}, scheme: "http"}, cpuInSlices),
	{
		name: "day-cursor", what: "the first page of the screener with a cursor",
		cached: "columns",
		sides:  []side{sideFunc{subject, openDayCursors}},
		builds: cpuInSlices,
	},
	{
		name: "day-live-busy", what: "300 live pages at 100 writes a second, per page and second",
		cached: previousPages,
		sides:  []side{liveLoad{name: subject, pages: usualPages, writes: busyWrites}},
		builds: noWorse(serverCPU),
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
})

const (
	slowWritesLabel = "1 write a second"
	busyWritesLabel = "100 writes a second"
)

// dayScenario compares a scenario of the standard suite with baseRelease.
func dayScenario(name, what string, load ours, builds ratio) *benchmark {
	load.processes = floorProcesses
	cached := nothingCached
	if load.scenario == bench.RankingOfMany {
		cached = "sort order"
	}
	return &benchmark{name: name, what: what, cached: cached, parts: loadParts, sides: []side{load}, builds: builds}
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
