package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// dailyPrices starts a node with three days of prices in the table px.
func dailyPrices(t *testing.T) node {
	t.Helper()
	const prices = `subject,report_date,close,volume
A,2024-01-02,200,7
A,2024-01-03,210,7
A,2024-01-04,217,7
B,2024-01-02,180,9
B,2024-01-03,185,9
B,2024-01-04,188.5,9
`
	n := start(t)
	run(t, prices, "import", "-create", "-table", "px", "-cadence", "day", "-addr", n.native, "-")
	return n
}

// setClose replaces the last price of the subject A of dailyPrices.
func (n node) setClose(t *testing.T, price int) {
	t.Helper()
	run(t, fmt.Sprintf("subject,report_date,close,volume\nA,2024-01-04,%d,7\n", price), "import", "-table", "px", "-addr", n.native, "-")
}

const (
	// trendOfA is the values of the sparkline of the subject A.
	trendOfA = `document.querySelector('tr:has([data-star="A"]) svg.line')?.dataset.values ?? ""`
	// chipBars is the heights of the bars in a filter's chip.
	chipBars = `[...document.querySelectorAll(".chip .bars rect")].map(bar => bar.getAttribute("height")).join()`
	// afterRefreshDelay is longer than the time from a change to the first refresh.
	afterRefreshDelay = 3 * time.Second
)

// observeRefreshes records the times of the requests for sparklines, counts the requests for
// histograms, and notes whether a sparkline or a histogram ever vanishes.
const observeRefreshes = `{
	window.observed = {lines: [], histograms: 0, flickered: false}
	const ask = window.fetch
	window.fetch = (url, how) => {
		if (url.endsWith("/recent")) observed.lines.push(performance.now())
		if (String(how?.body).includes("count(binned)")) observed.histograms++
		return ask(url, how)
	}
	const drawn = () => document.querySelectorAll("svg.line, .chip .bars").length
	const before = drawn()
	new MutationObserver(() => { observed.flickered ||= drawn() < before }).observe(document.body, {childList: true, subtree: true})
}`

const refreshCounts = "`${observed.lines.length} lines, ${observed.histograms} histograms`"

// openTrends opens a live screen of dailyPrices, and observes it once it is drawn.
func (n node) openTrends(t *testing.T) *page {
	t.Helper()
	p := browse(t, n.http, screener("table=px&columns=close&sort=close desc&where=close > 1&live=yes"))
	p.do(chromedp.WaitVisible("[data-live=live]"), chromedp.WaitVisible(".chip .bars"))
	p.has(trendOfA, "200,210,217")
	p.do(evaluate(observeRefreshes))
	return p
}

func TestTrendsAndHistogramsFollowWritesAtABoundedRate(t *testing.T) {
	t.Parallel()
	n := dailyPrices(t)
	p := n.openTrends(t)
	bars := value[string](p, chipBars)
	p.do(chromedp.Sleep(afterRefreshDelay))
	p.has(refreshCounts, "0 lines, 0 histograms")

	n.setClose(t, 52)
	p.has(trendOfA, "200,210,52")
	p.until(fmt.Sprintf("%s !== %q", chipBars, bars))

	for price := 53; price <= 60; price++ {
		n.setClose(t, price)
	}
	p.has(trendOfA, "200,210,60")
	p.until("observed.histograms >= observed.lines.length")
	// A request follows its refresh after a short timer, which a busy machine may delay.
	times := value[[]float64](p, "observed.lines")
	for i := 1; i < len(times); i++ {
		if gap := times[i] - times[i-1]; gap < 12_000 {
			t.Errorf("the sparklines were reloaded after only %.0f ms", gap)
		}
	}
	p.has(refreshCounts, fmt.Sprintf("%d lines, %[1]d histograms", len(times)))
	p.has("String(observed.flickered)", "false")
}

func TestTrendsRestWhileLiveIsOff(t *testing.T) {
	t.Parallel()
	n := dailyPrices(t)
	p := n.openTrends(t)
	bars := value[string](p, chipBars)
	p.do(chromedp.Click("[role=switch]"), chromedp.WaitVisible("[data-live=off]"))
	p.do(chromedp.Sleep(time.Second)) // Switching off reads the screen and its sparklines once.
	counts := value[string](p, refreshCounts)
	n.setClose(t, 52)
	p.do(chromedp.Sleep(afterRefreshDelay))
	p.has(refreshCounts, counts)

	p.do(chromedp.Click("[role=switch]"))
	p.has(trendOfA, "200,210,52")
	p.until(fmt.Sprintf("%s !== %q", chipBars, bars))
}

func TestChartsOfOtherPagesFollowWrites(t *testing.T) {
	t.Parallel()
	t.Run("a subject", func(t *testing.T) {
		n := dailyPrices(t)
		p := browse(t, n.http, "#/subject?key=A")
		p.do(chromedp.WaitVisible("[data-live=live]"))
		p.says("[data-chart=close] .legend b", "217")
		n.setClose(t, 52)
		p.says("[data-chart=close] .legend b", "52")
		p.has(all(".statement [data-field=close] td", "title"), "52|210|200")
	})
	t.Run("a watchlist", func(t *testing.T) {
		n := dailyPrices(t)
		p := browse(t, n.http, "#/subject?key=A")
		p.press(".subject .star")
		p.visit("#/watchlists")
		p.has(trendOfA, "200,210,217")
		n.setClose(t, 52)
		p.has(trendOfA, "200,210,52")
	})
	t.Run("a query that is run again", func(t *testing.T) {
		n := dailyPrices(t)
		p := browse(t, n.http, link("kind=screen&table=px&columns=close&sort=close desc"))
		p.has(trendOfA, "200,210,217")
		n.setClose(t, 52)
		p.click("Run")
		p.has(trendOfA, "200,210,52")
	})
}

func TestTrendNamesItsMeasure(t *testing.T) {
	t.Parallel()
	p := browse(t, dailyPrices(t).http, screener("table=px&columns=close, volume&sort=close desc"))
	title := all(".rows th:nth-child(4)", "title")
	p.has(title, "Trend\nclose, in the last 12 reports")
	p.press("th[data-column=volume] button")
	p.has(title, "Trend\nvolume, in the last 12 reports")
}
