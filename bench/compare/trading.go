package compare

import "time"

// tradingGroup selects tradingSuite in Options.Only.
const tradingGroup = "trading"

// Sizes of the trading day. Options.Scale reduces the numbers of lists.
const (
	someLists   = 1_000
	manyLists   = 20_000
	idleLists   = 800
	steadyLists = 50_000
	sharedConns = 50
)

const (
	quietLabel  = "no ticks"
	storedLabel = "stored columns, no ticks"
	sinceTick   = "what was computed since the tick"
	lastPages   = "the previous pages"
	readyEvents = "ours: the previous pages; peer: the message"
)

// Names of sample.figures, and their suffixes.
const (
	deliveredFigure = "events_per_list_and_tick" // 1 unless the server coalesces events
	bareFigure      = "bare_tick_ms"
	perCoreFigure   = "events_per_core_second"
	heapFigure      = "live_heap_bytes"
	rssFigure       = "rss_bytes"
	perWatch        = "_per_watch"
	seriesSuffix    = "_over_time"
)

var printedFigures = []string{deliveredFigure, bareFigure, perCoreFigure, heapFigure, rssFigure, heapFigure + perWatch, rssFigure + perWatch,
	writeFigure, replicaFigure, writeRateFigure, writesShareFigure, pagesShareFigure, pageEventsFigure, pagesPerCoreFigure, instructionsFigure}

var (
	otherLabels   = []string{subject + otherSuffix}
	noMoreCPU     = ratio{key: againstKey, of: serverCPU, peers: otherLabels, floor: noWorse(serverCPU).floor, aim: 1}
	publishLabels = []string{publish{store: redisStore}.label(), publish{store: valkeyStore}.label()}

	nativeWatches = watchLoad{lists: someLists, conns: sharedConns, stream: nativeStream}
	sseWatches    = watchLoad{lists: someLists, stream: v2Stream}
)

// tradingSuite is what `make bench-trading` runs: personal lists on a market whose prices all
// change twice a second. Benchmarks that are alone name the other build among their sides.
var tradingSuite = []*benchmark{
	{
		name: "trading-tick", what: "one tick, per row", cached: nothingCached, alone: true,
		sides: []side{sideFunc{subject, openTicks}, otherBuild{sideFunc{subject, openTicks}}, storedTicks{redisStore}, storedTicks{valkeyStore}},
		ratios: []ratio{
			noMoreCPU,
			{key: "hset", of: serverCPU, peers: []string{storedTicks{redisStore}.label(), storedTicks{valkeyStore}.label()}, aim: 1},
		},
	},
	{
		name: "trading-ranking", what: "scenario 3 by formulas under ticks", cached: sinceTick,
		sides:  []side{liveRankings{}, liveRankings{quiet: true}},
		ratios: []ratio{{key: "quiet", of: throughput, peers: []string{quietLabel}, floor: 0.8, aim: 0.95}},
	},
	{
		name: "trading-latency", what: "the same at half load", cached: sinceTick,
		sides:  []side{openLoop{liveRankings{}}, openLoop{liveRankings{quiet: true}}},
		ratios: []ratio{{key: "quiet", of: p99, peers: []string{quietLabel}, aim: 1.5}},
		builds: noWorse(p99),
	},
	polledBenchmark("trading-http", "1,000 lists a tick, as rankings over HTTP", false, 1.6),
	polledBenchmark("trading-screens", "the same as screens", true, 2),
	{
		name: "trading-sse", what: "1,000 lists watched over SSE, a connection each, per event", cached: lastPages, alone: true,
		sides: []side{sseWatches, otherBuild{sseWatches},
			watchLoad{name: "50 streams", lists: someLists, conns: sharedConns, stream: v2Stream}},
		ratios: []ratio{
			noMoreCPU,
			{key: "shared", of: serverCPU, peers: []string{"50 streams"}},
		},
	},
	{
		name: "trading-tokens", what: "the lists of trading-sse with a token for each end user", cached: lastPages, alone: true,
		sides:  []side{tokenWatches(subject), tokenWatches(sharedTokenLabel)},
		ratios: []ratio{{key: "shared", of: serverCPU, peers: []string{sharedTokenLabel}, floor: 1.2, aim: 1}},
	},
	{
		name: "trading-native", what: "1,000 lists watched on 50 native connections, per event", cached: lastPages, alone: true,
		sides: []side{nativeWatches, otherBuild{nativeWatches},
			watchLoad{name: "as screens", lists: someLists, conns: sharedConns, stream: nativeStream, screens: true}},
		ratios: []ratio{
			noMoreCPU,
			{key: "screens", of: serverCPU, peers: []string{"as screens"}},
		},
	},
	{
		name: "trading-gateway", what: "the lists of trading-native through a gateway, its CPU per event", cached: readyEvents,
		sides:  []side{sideFunc{subject, nativeWatches.openGateway}, publish{redisStore, someLists}, publish{valkeyStore, someLists}},
		ratios: []ratio{{key: "publish", of: serverCPU, peers: publishLabels}},
	},
	{
		name: "trading-unrelated", what: "a write to another table, with 800 lists watched", cached: lastPages,
		sides: []side{sideFunc{subject, watchLoad{lists: idleLists, conns: sharedConns, stream: nativeStream}.openUnrelated},
			sideFunc{"no watches", watchLoad{}.openUnrelated}},
		ratios: []ratio{{key: "unwatched", of: serverCPU, peers: []string{"no watches"}, floor: 1.5, aim: 1}},
	},
	{
		name: "trading-publish", what: "20,000 lists watched on 50 native connections, per event", cached: readyEvents, alone: true,
		sides: []side{watchLoad{lists: manyLists, conns: sharedConns, stream: nativeStream},
			publish{redisStore, manyLists}, publish{valkeyStore, manyLists}},
		ratios: []ratio{{key: "publish", of: serverCPU, peers: publishLabels, floor: 3.3, aim: 2}},
	},
	{
		name: "trading-burst", what: "60 ticks without a pause and their compactions, per row", cached: nothingCached, alone: true,
		sides:  []side{sideFunc{subject, openBurst}, otherBuild{sideFunc{subject, openBurst}}},
		ratios: []ratio{{key: againstKey, of: serverCPU, peers: otherLabels}},
	},
	{ // last, because it adds rates and tags to the node
		name: "trading-converted", what: "the lists of trading-native with a converted close, per event", cached: lastPages, alone: true,
		sides:  []side{sideFunc{subject, nativeWatches.openConverted}, sideFunc{"no conversion", nativeWatches.open}},
		ratios: []ratio{{key: "unconverted", of: serverCPU, peers: []string{"no conversion"}, floor: 1.3, aim: 1.05}},
	},
}

// steadyBenchmark runs only if Options.Only names it.
var steadyBenchmark = &benchmark{
	name: "trading-steady", what: "50,000 lists watched on 50 native connections, last quarter of the run", cached: lastPages,
	alone: true, once: 10 * time.Minute,
	sides: []side{sideFunc{subject, watchLoad{lists: steadyLists, conns: sharedConns, stream: nativeStream}.openSteady},
		sideFunc{"second quarter", openEarlier}},
	ratios: []ratio{
		{key: "heap", of: liveHeap, peers: []string{"second quarter"}, floor: 1.05},
		{key: "rss", of: resident, peers: []string{"second quarter"}, floor: 1.15},
	},
}

func polledBenchmark(name, what string, screens bool, floor float64) *benchmark {
	return &benchmark{
		name: name, what: what, cached: sinceTick, alone: true,
		sides: []side{polled{screens: screens}, polled{stored: true}, otherBuild{polled{screens: screens}}},
		ratios: []ratio{
			{key: "stored", of: serverCPU, peers: []string{storedLabel}, floor: floor, aim: 1.1},
			{key: againstKey, of: serverCPU, peers: otherLabels},
		},
	}
}
