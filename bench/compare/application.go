package compare

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// applicationGroup selects applicationSuite in Options.Only.
const applicationGroup = "application"

// Labels of the sides with which the application's requests are compared.
const (
	sameBytesLabel   = "a ranking of as many bytes"
	noQuotesLabel    = "no quotes"
	byPELabel        = "by P/E"
	smallMarketLabel = "5,000 stocks"
	writtenLabel     = "written as a screen"
	unadjustedLabel  = "unadjusted"
	nginxLabel       = "nginx"
)

// applicationSuite is what `make bench-application` runs: the requests of an application on the
// realistic market, over /api/v2 and with default settings.
var applicationSuite = []*benchmark{
	{
		name: "app-screener", what: "a saved screener with three optional filters, of which only max_pe is set",
		cached: "ours: columns; peer: the newest values of the formulas",
		sides:  append([]side{sideFunc{subject, savedScreener.open}}, savedScreener.libraries()...),
		ratios: []ratio{againstPolars, againstNumPy},
		builds: cpuInSlices,
	},
	{
		name: "app-sectors", what: "P/E and market value in dollars, in three sectors, with fresh",
		cached: "columns",
		sides:  []side{sideFunc{subject, sectorScreen.open}},
		builds: cpuInSlices,
	},
	{
		name: "app-watch", what: "the screener watched with each user's own max_pe, per user and tick",
		cached: "the pages from before the tick",
		sides:  []side{sideFunc{subject, openWatchedScreeners}},
		builds: noWorse(serverCPU),
	},
	{
		name: "app-repeated", what: "the same saved screen again, with the tokens of end users", alone: true,
		cached: "ours: the response; ranking: sort order",
		sides:  []side{sideFunc{subject, openRepeatedScreen}, sideFunc{sameBytesLabel, openRankingOfSameSize}},
		ratios: []ratio{{key: "ranking", of: serverCPU, peers: []string{sameBytesLabel}, floor: 1.5, aim: 0.8}},
	},
	{
		name: "app-chart", what: "a chart of 250 days of a rank by industry, after ten quotes", alone: true,
		cached: "the ranks from before the quotes",
		sides:  []side{rankCharts(subject, 10), rankCharts(noQuotesLabel, 0)},
		ratios: []ratio{{key: "quiet", of: serverCPU, peers: []string{noQuotesLabel}, floor: 3, aim: 1.2}},
	},
	afterTickBenchmark("rsi", "rsi", "RSI"),
	afterTickBenchmark("macd", "macd_signal", "MACD's signal"),
	afterTickBenchmark("volatility", "volatility", "volatility"),
	afterTickBenchmark("beta", "beta_1y", "beta"),
	{
		name: "app-past", what: "P/E and market value at a new past date each time",
		cached: "both: ttm per report; ours: time index; peer: prices by day, days of validity",
		sides:  append([]side{sideFunc{subject, pastValueScreen.open}}, pastValueScreen.libraries()...),
		ratios: []ratio{
			{key: "polars", of: serverCPU, peers: againstPolars.peers, floor: 1, aim: 0.5},
			{key: "numpy", of: serverCPU, peers: againstNumPy.peers},
		},
		builds: cpuInSlices,
	},
	{
		name: "app-variety", what: "new dates, with filters chosen among 28 indicators and 8 yoy",
		cached: "as much of the time index as fits",
		sides:  []side{sideFunc{subject, variedScreen.open}},
		builds: cpuInSlices,
	},
	{
		name: "app-scale", what: "new dates with yoy and ttm on 50,000 stocks, per 5,000 stocks", alone: true, rounds: DefaultLargeRounds,
		cached: "as much of the time index as fits",
		sides:  []side{growthScreen.onStatements(subject, 10), growthScreen.onStatements(smallMarketLabel, 1)},
		ratios: []ratio{{key: "small", of: serverCPU, peers: []string{smallMarketLabel}, floor: 1.5, aim: 1}},
	},
	proxiedRequest{(*lab).sharedApp, screenRoute, (*appMarket).watchlist}.benchmark("app-gateway-watchlist", "a saved watchlist of 30", 0, 1.2),
	proxiedRequest{(*lab).sharedApp, periodRoute, closesChart}.benchmark("app-gateway-chart", "a chart of 250 closes", 0, 1.2),
	{
		name: "app-filters", what: "5 filters and 8 columns of a saved screen that has 60", alone: true,
		cached: "columns",
		sides:  []side{sideFunc{subject, openFilteredScreen}, sideFunc{writtenLabel, writtenScreen.open}},
		ratios: []ratio{{key: "written", of: serverCPU, peers: []string{writtenLabel}, floor: 1.3, aim: 1}},
	},
	{
		name: "app-adjusted", what: "an adjusted chart of 250 stored bars, of a stock with a split", alone: true,
		cached: nothingCached,
		sides:  []side{splitCharts(subject, true), splitCharts(unadjustedLabel, false)},
		ratios: []ratio{{key: "unadjusted", of: serverCPU, peers: []string{unadjustedLabel}, floor: 1.5, aim: 1.1}},
	},
	{
		name: "app-import", what: "an import of a million daily bars, with the checks and compactions that follow it",
		rounds: 9, // the compactions of a round vary
		cached: nothingCached,
		sides:  []side{sideFunc{subject, openAppImport}},
		builds: noWorse(totalCPU),
	},
	{
		name: "app-calendars-tick", what: "a tick of all stocks, with a calendar for each of three exchanges",
		cached: nothingCached,
		sides:  []side{withCalendars(openStockTicks)},
		builds: cpuInSlices,
	},
	{
		name: "app-calendars-ranking", what: "scenario 3 over HTTP, with a calendar for each of three exchanges",
		cached: "sort order",
		sides:  []side{withCalendars(openListRankings)},
		builds: cpuInSlices,
	},
	{
		name: "app-memory", what: "a node's RSS after the loads of app-screener, app-sectors and app-watch", rounds: DefaultLargeRounds,
		cached: "what those loads left",
		sides:  []side{sideFunc{subject, openAppMemory}},
		builds: noWorse(size),
	},
}

func afterTickBenchmark(name, formula, title string) *benchmark {
	return &benchmark{
		name: "app-tick-" + name, what: "the first screen by " + title + " after a tick",
		cached: "what the screen before the tick left",
		sides:  []side{screensAfterTicks(subject, formula), screensAfterTicks(byPELabel, "pe")},
		ratios: []ratio{{key: "pe", of: serverCPU, peers: []string{byPELabel}, aim: 2}},
		builds: cpuInSlices,
	}
}

const (
	screenRoute = "/api/v2/screen"
	periodRoute = "/api/v2/period"
	rowsRoute   = "/api/v2/rows"
)

var (
	savedScreener = appScreen{
		columns: []string{"sector", "close", "move", "pe", "cap", "growth", "report_date"},
		fields: func(rnd *rand.Rand) string {
			return fmt.Sprintf(`"saved":"screener","params":{"max_pe":%v}`, maxPE(rnd))
		},
		call: func(rnd *rand.Rand, _ int64) string { return fmt.Sprintf(`@["screener",{"max_pe":%v}]`, maxPE(rnd)) },
	}
	sectorScreen = appScreen{columns: valueColumns, fields: func(rnd *rand.Rand) string {
		const more = ` and cap_usd > %s and tag("sector") in ("Technology", "Health care", "Financials")`
		return valueFields(rnd, fmt.Sprintf(more, upToTwice(rnd, 1e8))) + `,"fresh":"10d"`
	}}
	pastValueScreen = appScreen{
		columns: valueColumns, past: true, warmup: 60,
		fields: func(rnd *rand.Rand) string { return valueFields(rnd, "") },
		call: func(rnd *rand.Rand, day int64) string {
			return fmt.Sprintf(`@["value",{"pe":%s,"cap":%s,"day":%d}]`, upToTwice(rnd, 20), upToTwice(rnd, 1e8), day)
		},
	}
	variedScreen = appScreen{
		columns: statementColumns, past: true, warmup: 400,
		fields: func(rnd *rand.Rand) string {
			return statementFields(rnd, fmt.Sprintf("indicator_%03d > %s and indicator_%03d > %s and yoy(indicator_%03d) > %s",
				7+rnd.IntN(24), upToTwice(rnd, 1e6), 7+rnd.IntN(24), upToTwice(rnd, 1e6), 7+rnd.IntN(8), upToTwice(rnd, -0.1)))
		},
	}
	growthScreen = appScreen{columns: statementColumns, past: true, warmup: 40, fields: func(rnd *rand.Rand) string {
		return statementFields(rnd, fmt.Sprintf("yoy(revenue) > %s and ttm(profit) > %s", upToTwice(rnd, -0.1), upToTwice(rnd, 1e6)))
	}}

	valueColumns     = []string{"cap", "close", "pe"}
	statementColumns = []string{"roe", "revenue"}
)

func maxPE(rnd *rand.Rand) float64 { return 10 + 30*rnd.Float64() }

// upToTwice returns a random constant between n and twice n.
func upToTwice(rnd *rand.Rand, n float64) string { return fmt.Sprintf("%.6f", n*(1+rnd.Float64())) }

// priceFields returns the fields of a screen of prices, sorted by its first column.
func priceFields(where string, columns ...string) string {
	return fmt.Sprintf(`"table":"px","where":%q,"columns":%s,"sort":[{"of":%q}]`, where, jsonList(columns), columns[0])
}

func valueFields(rnd *rand.Rand, more string) string {
	return priceFields(fmt.Sprintf("pe > 0 and pe < %s and cap > %s%s", upToTwice(rnd, 20), upToTwice(rnd, 1e8), more), valueColumns...)
}

func statementFields(rnd *rand.Rand, more string) string {
	return fmt.Sprintf(`"table":"finance","where":"ttm(revenue) > %s and assets < %s and equity > %s and %s",`+
		`"columns":[{"as":"roe","of":"ttm(profit) / equity"},"revenue"],"sort":[{"of":"roe"}]`,
		upToTwice(rnd, 1e7), upToTwice(rnd, 1e11), upToTwice(rnd, 1e7), more)
}

func (a *appMarket) watchlist(rnd *rand.Rand) string {
	return `{"saved":"watchlist","limit":30,"universe":{"subjects":` + jsonList(a.someKeys(rnd, 30)) + "}}"
}

func (a *appMarket) chart(rnd *rand.Rand, id string) string {
	return a.chartOf(rnd, a.someKeys(rnd, 1)[0], fmt.Sprintf(`"ids":[%q]`, id))
}

// chartOf returns a request for the second half of a stock's days. It ends at a random time in the
// future, so that no response comes from the reply cache.
func (a *appMarket) chartOf(rnd *rand.Rand, key, fields string) string {
	return fmt.Sprintf(`{"table":"px",%s,"subjects":[%q],"from":%d,"to":%d}`, fields, key, a.Days[appDays/2], a.LastDay()+1e8+rnd.Int64N(1e8))
}

// jsonList returns texts that need no escapes as JSON.
func jsonList(texts []string) string { return `["` + strings.Join(texts, `","`) + `"]` }
