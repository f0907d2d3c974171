package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// libraryScreen has a formula of the library, a formula of another table, and an indicator without a title.
const libraryScreen = "table=px&columns=market_cap, filings.revenue_ttm, score&sort=market_cap desc"

// startWithLibrary starts a node with two companies and the library's formulas for them.
func startWithLibrary(t *testing.T) node {
	t.Helper()
	n := start(t)
	filings := "subject,report_date,declare_date,report_type,revenue,shares\n"
	for _, dates := range []string{"2023-03-31,2023-04-30", "2023-06-30,2023-07-31", "2023-09-30,2023-10-31", "2023-12-31,2024-02-15"} {
		filings += fmt.Sprintf("BIG,%s,quarter,6765000000,7691234567\nSMALL,%[1]s,quarter,1000000,2000000\n", dates)
	}
	const prices = "subject,report_date,close,score\nBIG,2024-01-02,100,1\nSMALL,2024-01-02,12,2\n"
	run(t, filings, "import", "-addr", n.native, "-create", "-table", "filings", "-")
	run(t, prices, "import", "-addr", n.native, "-create", "-table", "px", "-cadence", "day", "-")
	run(t, "", "catalog", "set", "-addr", n.native, "-table", "filings", "revenue=flow", "shares=stock")
	file := filepath.Join(t.TempDir(), "library.yaml")
	if err := os.WriteFile(file, []byte(run(t, "", "catalog", "library", "all", "-addr", n.native)), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, "", "catalog", "apply", "-addr", n.native, file)
	return n
}

func TestTheLibrarysFigures(t *testing.T) {
	t.Parallel()
	n := startWithLibrary(t)
	n.tab = browse(t, n.http, blank)
	t.Run("have titles, and their IDs in tooltips", n.testTitles)
	t.Run("have compact amounts, and exact tooltips and downloads", n.testAmounts)
	t.Run("have their notices on one line that opens", n.testNoticeLine)
}

func (n node) testTitles(t *testing.T) {
	for _, hash := range []string{screener(libraryScreen), link("kind=screen&" + libraryScreen)} {
		p := n.open(t, hash)
		p.says("th[data-column=market_cap]", "Market cap")
		p.has(all("th[data-column=market_cap]", "title"), "Market cap\nmarket_cap")
		p.says("th[data-column*=revenue_ttm] small", "trailing year")
		p.until(`document.querySelector("th[data-column*=revenue_ttm]").title.endsWith("filings.revenue_ttm")`)
		p.says("th[data-column=score]", "score")
		p.click("BIG")
		p.says(".why tbody td", "Market cap market_cap")
		p.choose("", "zh")
		p.says("th[data-column*=revenue_ttm]", "营业收入近一年")
		p.says(".why tbody td", "总市值 market_cap")
		p.resize(phoneWidth, phoneHeight)
		p.has(`String(document.querySelector(".why td.number").getBoundingClientRect().right < innerWidth)`, "true")
		p.until(`document.querySelector(".why canvas")?.offsetWidth > innerWidth / 2`)
	}
}

func (n node) testAmounts(t *testing.T) {
	const marketCaps = ".rows td.sorted"
	p := n.open(t, screener(libraryScreen))
	p.has(all(marketCaps, "textContent"), "769B|24M")
	p.has(all(marketCaps, "title"), "769123456700|24000000")
	p.has(all(marketCaps+" + td", "textContent"), "27.1B|4M")

	p.click("Export")
	p.do(evaluate(`HTMLAnchorElement.prototype.click = function () { window.savedAs = this.download }
		URL.createObjectURL = blob => { blob.text().then(text => { window.saved = text }); return "blob:" }; 0`))
	p.click("csv")
	p.until(`window.savedAs === "screen.csv" && window.saved?.includes(",769123456700,27060000000,")`)

	p.choose("", "zh")
	p.has(all(marketCaps, "textContent"), "7691亿|2400万")
	p.choose("", "en")
	p.visit("#/subject?key=BIG&table=px")
	p.says("[data-figure=market_cap]", "769B")
}

func (n node) testNoticeLine(t *testing.T) {
	const (
		withNotices = libraryScreen + "&at=2024-02-02&fresh=1d&subjects=BIG,nobody"
		visible     = `[...document.querySelectorAll(".notices li")].filter(li => li.checkVisibility()).map(li => li.dataset.notice).join()`
		oneLine     = `String(document.querySelector(".notice-line").offsetHeight < 30 && document.documentElement.scrollWidth <= innerWidth)`
	)
	for _, width := range []int64{1440, phoneWidth} {
		p := n.open(t, screener(withNotices))
		p.resize(width, phoneHeight)
		p.says(".notice-line summary", "2 notices: Old reports · A key without a subject")
		p.has(oneLine, "true")
		p.has(visible, "")
		p.do(chromedp.SendKeys(chromedp.CSS(".notice-line summary"), kb.Enter))
		p.has(visible, "stale,unknown_subjects")
		p.accessible("open notices")

		// The line stays open for the notices that a remedy leaves.
		p.click("Go to 2024-01-02")
		p.until(`document.querySelector("[data-notice=stale]") === null && document.querySelector("[data-notice=unknown_subjects]")?.checkVisibility() === true`)
	}
}
