package main

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// feedsInEachState answers the page's request for feeds, because a real feed needs a database
// server. Each feed last reported at 16:03:52 local time, and had an error before that.
const feedsInEachState = `{
	const at = seconds => new Date(2024, 0, 2, 16, 3, seconds) / 1000
	const data = ["ok", "degraded", "failing", "lagging", "silent"].map(state => ({
		name: state, table: "px", source: "postgres://db/app", state, lag_ms: 0, slot_bytes: 4096,
		heartbeat: at(52), last_success: at(52), last_error: "refused", last_error_at: at(50),
	}))
	const ask = window.fetch
	window.fetch = (url, how) => url.endsWith("/feeds") ? Promise.resolve(Response.json({data})) : ask(url, how)
}`

func TestOldReportsOfAFeederAreNotShownAsCurrent(t *testing.T) {
	t.Parallel()
	p := browse(t, start(t).http, "")
	p.do(chromedp.WaitVisible(".welcome"), evaluate(feedsInEachState))
	p.visit("#/data")
	const (
		asOf     = " as of 2024-01-02 16:03:52"
		oldError = " Last reported error, at 2024-01-02 16:03:50: refused"
	)
	column := func(label string) string { return all(`.feeds td[data-label="`+label+`"]`, "textContent") }
	p.has(column("Lag"), "0 ms|0 ms|0 ms"+asOf+"|0 ms"+asOf+"|unknown")
	p.has(column("Retained log"), "4 KiB|4 KiB|4 KiB"+asOf+"|4 KiB"+asOf+"|4 KiB"+asOf)
	p.has(column("State"), "running|degraded refused|failing refused|lagging"+oldError+"|silent"+oldError)
	p.has(all(".feeds tr:has(.bad) td:first-child", "textContent"), "degraded|failing")
	p.accessible("feeds in each state")
	p.choose("", "zh")
	p.has(all(".feeds .state", "textContent"), "运行中|降级|出错|滞后|无心跳")
}
