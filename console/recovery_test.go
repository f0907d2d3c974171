package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestALiveScreenRecoversFromAnOutage(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	startAt := func(port string) (*process, node) {
		server := launch(t, "node", "-db", dir, "-set", "server.port="+port, "-set", "server.native_port=0", "-set", "log.level=error",
			"-set", "limits.watch_heartbeat=500ms")
		return server, server.ready()
	}
	server, n := startAt("0")
	port := n.http[strings.LastIndex(n.http, ":")+1:]
	run(t, "subject,report_date,close,volume\nA,2024-01-03,5,1\nA,2024-01-04,5,1\nB,2024-01-04,20,9\n",
		"import", "-create", "-table", "px", "-cadence", "day", "-addr", n.native, "-")
	p := browse(t, n.http, screener("table=px&columns=close, volume&sort=close desc&where=close > 10&live=yes"))
	p.do(chromedp.WaitVisible("[data-live=live]"))
	recovers := func(keys, trend string) {
		t.Helper()
		server, n = startAt(port)
		p.do(chromedp.WaitVisible("[data-live=live]"))
		p.has(all(".outdated, [role=alert]", "textContent"), "")
		p.has(shownKeys, keys)
		p.has(trendOfA, trend)
	}

	// The node stops before the page has counted again, and before it has the new row's trend.
	p.do(evaluate(`{
		const ask = window.fetch
		window.fetch = (url, how) => ask(url, how).catch(error => { window.failed ||= url.endsWith("/screen") && how.body.includes('"notices":true'); throw error })
	}`))
	n.setClose(t, 30)
	p.has(shownKeys, "A|B")
	server.cmd.Process.Kill()
	server.stop()
	p.until("window.failed")
	recovers("A|B", "5,30")

	server.stop()
	p.press("th[data-column=volume] button")
	p.do(chromedp.WaitVisible(".outdated"))
	recovers("B|A", "1,7")

	p.press(`[data-star="A"]`)
	p.press(`[data-star="B"]`)
	p.visit("#/watchlists")
	p.has(shownKeys, "A|B")
	server.stop()
	p.press("th[data-column=volume] button")
	p.do(chromedp.WaitVisible("[data-live=connecting]"))
	recovers("B|A", "1,7")
	p.leave("Failed to load resource")
}
