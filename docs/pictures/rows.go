package main

import (
	"fmt"
	"maps"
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

// pageTables are the rows of benchmarksPage, by the marker of their table. The other benchmarks
// only guard against regressions.
var pageTables = map[string][]rows{
	"scenarios": {
		{pipelined, "period recent ranking as-of ranking-computed ranking-pinned ranking-latency"},
		{native, "ranking-connections"},
		{plainHTTP, "period-http recent-http ranking-http as-of-http"},
	},
	"application": {
		{plainHTTP, "app-screener app-sectors app-filters app-repeated app-past app-adjusted app-chart"},
		{plainHTTP, "app-tick-rsi app-tick-macd app-tick-volatility app-tick-beta"},
		{httpPush, "app-watch"},
	},
	"screens": {{sharedSDK, "screen-newest screen-periods screen-groups screen-past windows-newest"}},
	"past": {
		{sharedSDK, "screen-past-new screen-past-periods screen-past-daily"},
		{native, "screen-past-first windows-past"},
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

// checkPeersAreShown keeps a loss from leaving the page.
func checkPeersAreShown(r *compare.Report) error {
	var shown []string
	for _, table := range append(slices.Collect(maps.Values(pageTables)), dayTable) {
		for _, some := range table {
			shown = append(shown, strings.Fields(some.names)...)
		}
	}
	for _, b := range r.Contests {
		for _, p := range r.Programs {
			isPeer := func(l *compare.LineResult) bool { return strings.HasPrefix(l.Peer, p.Name) }
			if slices.ContainsFunc(b.Lines, isPeer) && !slices.Contains(shown, b.ID) {
				return fmt.Errorf("%s is measured against %s, so pageTables must list it", b.ID, p.Name)
			}
		}
	}
	return nil
}
