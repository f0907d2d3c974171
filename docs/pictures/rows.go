package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench/compare"
)

// rows are benchmarks of one table that reach Kamaitachi in the same way.
type rows struct{ protocol, names string }

// The page's legend explains these.
const (
	pipelined  = "native, pipelined"
	sharedSDK  = "native, shared connections"
	native     = "native, no pipelining"
	plainHTTP  = "HTTP, no pipelining"
	nativePush = "native, push"
	httpPush   = "HTTP, push"
	batches    = "native, batches"
	noRequests = "none"
)

// pageTables are the rows of resultsPage, by the marker of their table. The other benchmarks only
// guard against regressions.
var pageTables = map[string][]rows{
	"scenarios": {
		{pipelined, "period recent ranking as-of ranking-computed ranking-pinned ranking-latency"},
		{native, "ranking-connections"},
		{plainHTTP, "period-http recent-http ranking-http as-of-http"},
	},
	"day": {
		{plainHTTP, "day-screener day-mix-quiet day-mix day-mix-busy day-latency day-period day-gateway"},
		{httpPush, "day-live day-live-busy"},
		{noRequests, "day-memory"},
	},
	"application": {
		{plainHTTP, "app-screener app-sectors app-filters app-repeated app-past app-adjusted app-chart"},
		{plainHTTP, "app-tick-rsi app-tick-macd app-tick-volatility app-tick-beta"},
		{httpPush, "app-watch"},
	},
	"screens": {{sharedSDK, "screen-newest screen-periods screen-groups screen-past"}},
	"past": {
		{sharedSDK, "screen-past-new screen-past-periods screen-past-daily"},
		{native, "screen-past-first windows-past"},
		{sharedSDK, "windows-newest"},
	},
	"gateways": {{pipelined, "gateway-native"}, {plainHTTP, "gateway-http app-gateway-watchlist app-gateway-chart"}},
	"trading": {
		{native, "trading-tick"}, {pipelined, "trading-ranking"}, {httpPush, "trading-sse"},
		{nativePush, "trading-native trading-gateway trading-publish"},
	},
	"research": {{plainHTTP, "research-panel research-ranks research-join research-backtest"}},
	"writes":   {{sharedSDK, "writes"}, {noRequests, "import-offline"}, {batches, "import-cluster feed-copy feed-delay"}},
	"large":    {{noRequests, "history-size disk-size start"}, {native, "screen-beyond-memory"}},
	"shards":   {{batches, "split-history"}, {sharedSDK, "split-window split-screen split-screen-universe"}},
}

// isPublished reports whether resultsPage has a row for a benchmark.
func isPublished(b *compare.ContestResult) bool {
	for _, table := range pageTables {
		for _, some := range table {
			if slices.Contains(strings.Fields(some.names), b.ID) {
				return true
			}
		}
	}
	return false
}

// checkPeersAreShown keeps a loss from leaving the page.
func checkPeersAreShown(run *compare.Report) error {
	for _, b := range run.Contests {
		for _, l := range b.Lines {
			if isPeer(run, l) && !isPublished(b) {
				return fmt.Errorf("%s is measured against %s, so pageTables must list it", b.ID, l.Peer)
			}
		}
	}
	return nil
}
