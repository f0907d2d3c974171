package main

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// TestScreener follows a new user from an empty node on. Its steps share one node and one tab.
func TestScreener(t *testing.T) {
	t.Parallel()
	n := start(t)
	p := browse(t, n.http, "")
	p.do(chromedp.WaitVisible(".welcome"))
	for _, step := range []struct {
		name string
		run  func(node, *page)
	}{
		{"an empty node loads the sample", node.testEmptyNode},
		{"displays numbers as the command line does", node.testNumbers},
		{"opens on comparable values", node.testOpening},
		{"builds a screen with chips", node.testChips},
		{"keeps the meaning of a typed condition", node.testTypedChips},
		{"sorts and picks columns", node.testSorting},
		{"opens and saves presets", node.testPresets},
		{"tells missing data from a false condition", node.testCounts},
		{"follows writes", node.testLive},
		{"finds a subject and shows its restatements", node.testSubjectPage},
		{"defines a formula", node.testCatalog},
		{"runs a back-test", node.testBacktest},
		{"lists feeds and undoes an import", node.testData},
		{"fits a phone", node.testScreenerOnPhone},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(n, p.lend(t)) }) {
			return // the next steps build on it
		}
	}
}

// screener returns the link of a screen.
func screener(hash string) string { return strings.Replace(link(hash), "explorer", "screener", 1) }

// all returns an expression that joins a property of the elements that a selector finds.
func all(selector, property string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].map(e => e.%s).join("|")`, selector, property)
}

// has waits until an expression has a value.
func (p *page) has(expression, want string) {
	p.t.Helper()
	if got := p.becomes(expression, want); got != want {
		p.t.Fatalf("%s is %q, want %q", expression, got, want)
	}
}

// showsScreen waits until the count and the first rows are those that the endpoint returns for
// some fields of a screen of us_listed.
func (n node) showsScreen(p *page, fields string) {
	p.t.Helper()
	var found struct {
		Total int
		Data  []entry
	}
	ask(p.t, n.http+"/api/v2/screen", `{"universe":{"topic":"us_listed"},"limit":5,`+fields+`}`, &found)
	want := []string{strconv.Itoa(found.Total)}
	for _, e := range found.Data {
		want = append(want, e.Subject.Subject)
	}
	if len(want) < 3 {
		p.t.Fatalf("%s finds %v", fields, want)
	}
	p.has(`[document.querySelector("[data-figure=total]")?.textContent.replaceAll(",", ""),
		...[...document.querySelectorAll(".rows .key")].slice(0, 5).map(e => e.textContent)].join()`, strings.Join(want, ","))
}

func (n node) testEmptyNode(p *page) {
	for _, hash := range []string{"#/explorer", screener("columns=assets"), "#/screener"} {
		p.fresh(hash)
		p.says(".welcome h1", "There is no data yet")
	}
	p.do(chromedp.WaitVisible(".welcome button.main"))
	p.says(".welcome .command pre", "kamaitachi import -create reports.csv")
	p.accessible("an empty node")
	p.click("Load the sample data")
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
}

func (n node) testOpening(p *page) {
	p.has(all(".rows th[data-column]", "dataset.column"), "revenue_ttm|earnings_ttm|net_margin|operating_margin|revenue_growth|return_on_equity|report_date")
	p.has(`[...document.querySelector("tr[data-row]").cells].map(td => td.textContent).slice(1, 7).join("|")`, "us:WMT|Wal-Mart Stores||481B|13.6B|2.8 %")
	p.says(".notices", "")
	p.do(chromedp.WaitVisible("input[name=at]"))
	p.accessible("the screener")
	p.choose("dark", "zh")
	p.says("td.sorted", "4813亿")
	p.accessible("the screener in the dark, in Chinese")
	p.choose("light", "en")
}

const byRevenue = `"sort":[{"of":"revenue_ttm"}]`

func (n node) testChips(p *page) {
	p.visit(screener("topic=us_listed&columns=revenue_ttm&sort=revenue_ttm desc"))
	p.click("Edit as text")
	add := func(search, typed string) {
		p.click("+ Add filter")
		p.write(".field-list input", search)
		p.until(`document.querySelectorAll(".options [data-field]").length === 1`)
		p.do(chromedp.Click(".options [data-field]"), chromedp.WaitVisible(".histogram"))
		p.write("[name=value0]", typed)
	}
	add("net margin", "10")
	var counted struct{ Total int }
	ask(p.t, n.http+"/api/v2/screen", `{"universe":{"topic":"us_listed"},"where":"net_margin is not missing"}`, &counted)
	p.has(`String([...document.querySelectorAll("[data-count]")].reduce((sum, e) => sum + +e.dataset.count, 0))`, strconv.Itoa(counted.Total))
	p.accessible("the editor of a filter")
	p.click("Apply")
	add("revenue_ttm", "lots")
	p.until(`document.querySelector(".comparison .main").disabled`)
	p.write("[name=value0]", "2.5B")
	p.click("Apply")
	p.has(all("[name=where]", "value"), "net_margin > 10% and revenue_ttm > 2.5e9")
	p.has(all(".chip b", "textContent"), "> 10 %|> 2.5B")
	n.showsScreen(p, `"where":"net_margin > 10% and revenue_ttm > 2.5e9",`+byRevenue)
	p.has(all(".rows th[data-column]", "dataset.column"), "revenue_ttm|net_margin|report_date")
	p.until(`document.querySelectorAll(".chip .bars").length === 2`)

	p.do(chromedp.Click(".chip button"), chromedp.WaitVisible(".histogram"), chromedp.Click(".histogram .columns > :nth-last-child(3)"))
	p.until(`+document.querySelector("[name=value0]").value > 10`)
	p.do(chromedp.KeyEvent(kb.Escape), chromedp.WaitNotPresent(".editor"), removeFirstChip())
	p.has(all("[name=where]", "value"), "revenue_ttm > 2.5e9")
	n.showsScreen(p, `"where":"revenue_ttm > 2.5e9",`+byRevenue)
}

func (n node) testTypedChips(p *page) {
	for _, c := range []struct{ where, chips, withoutFirst string }{
		{`assets between 1e9 and 2e9 && name contains "a and <b>"`, `assets between 1e9 and 2e9|name contains "a and <b>"`, `name contains "a and <b>"`},
		{"cash > 1 and assets > 1 or equity > 1", "cash > 1 and assets > 1 or equity > 1", ""},
		{"not cash > 1 and (assets > 1 or equity > 1) and if(cash > 1 and assets > 1, 1, 0) = 1",
			"not cash > 1|(assets > 1 or equity > 1)|if(cash > 1 and assets > 1, 1, 0) = 1", "(assets > 1 or equity > 1) and if(cash > 1 and assets > 1, 1, 0) = 1"},
	} {
		p.write("[name=where]", c.where)
		p.has(all(".chip", "dataset.chip"), c.chips)
		p.do(removeFirstChip())
		p.has(all("[name=where]", "value"), c.withoutFirst)
	}
	p.write("[name=where]", "cash > 1e10 or assets > 1e12")
	p.click("+ Add filter")
	p.write(".field-list input", "equity > 0")
	p.click("Use the expression equity > 0")
	p.has(all("[name=where]", "value"), "(cash > 1e10 or assets > 1e12) and equity > 0")
	p.write("[name=where]", "csh > 1")
	p.says("mark", "c")
	p.do(chromedp.WaitVisible(".outdated .rows"))
}

func (n node) testSorting(p *page) {
	p.visit(screener("topic=us_listed&columns=revenue_ttm, assets&sort=revenue_ttm desc"))
	for _, c := range []struct{ order, aria string }{{"desc", "descending"}, {"asc", "ascending"}} {
		p.do(chromedp.Click("th[data-column=assets] button"))
		n.showsScreen(p, fmt.Sprintf(`"sort":[{"of":"assets","order":%q}]`, c.order))
		p.has(all("th[aria-sort]", "ariaSort"), c.aria)
	}
	p.click("Columns")
	p.says(".options [data-field=cash] span", "Cash and equivalents")
	p.do(chromedp.Click(".options [data-field=cash] input"), chromedp.Click(".options [data-field=assets] input"))
	p.has(all(".rows th[data-column]", "dataset.column"), "revenue_ttm|cash|report_date")
	n.showsScreen(p, byRevenue)
	p.accessible("the column picker")
	p.do(chromedp.KeyEvent(kb.Escape), chromedp.Reload())
	p.has(all(".rows th[data-column]", "dataset.column"), "revenue_ttm|cash|report_date")

	p.visit(screener("topic=us_listed&columns=operating_revenue&sort=operating_revenue desc"))
	p.click("Use twelve months of Operating revenue")
	n.showsScreen(p, byRevenue)
}

func (n node) testPresets(p *page) {
	p.click("Fast growth")
	p.has(all(".chip.where b", "textContent"), "> 20 %|> 1B|> 0")
	var saved struct{ Total int }
	ask(p.t, n.http+"/api/v2/screen", `{"saved":"fast_growth"}`, &saved)
	p.says("[data-figure=total]", strconv.Itoa(saved.Total))
	p.click("Saved screens")
	p.write("[name=screen]", "mine")
	p.click("Save")
	p.do(chromedp.WaitVisible("[data-preset=mine]"))
	var mine struct{ Total int }
	if ask(p.t, n.http+"/api/v2/screen", `{"saved":"mine"}`, &mine); mine.Total != saved.Total || mine.Total == 0 {
		p.t.Errorf("the saved screen has %d matches, want %d", mine.Total, saved.Total)
	}
}

// testLive makes a subject enter, move, change and leave.
func (n node) testLive(p *page) {
	p.visit(screener("topic=us_listed&columns=assets&sort=assets desc&where=assets > 5e11&at=2016-06-30"))
	p.do(chromedp.Click("[role=switch]"), chromedp.WaitVisible("[data-live=live]"))
	write := func(assets string) {
		run(p.t, "subject,report_date,report_type,assets\nus:IBM,2017-06-30,quarter,"+assets+"\n", "import", "-addr", n.native, "-")
	}
	for _, assets := range []string{"9e12", "2.2e12", "1"} {
		write(assets)
		n.showsScreen(p, `"where":"assets > 5e11","sort":[{"of":"assets"}]`)
		p.has(all("tr.updated .key", "textContent"), map[bool]string{true: "us:IBM"}[assets != "1"])
	}
	p.do(chromedp.Focus("input[name=at]"), chromedp.KeyEvent(kb.ArrowLeft), chromedp.WaitVisible("[data-live=off]"))
}

// alwaysTraded returns a subject of the table px that has a price on each of its days.
func (n node) alwaysTraded(t *testing.T, days int) string {
	t.Helper()
	var found struct{ Data []entry }
	if ask(t, n.http+"/api/v2/screen", fmt.Sprintf(`{"table":"px","where":"mean(close, %dd) > 0"}`, days), &found); len(found.Data) == 0 {
		t.Fatal("every subject lacks a price")
	}
	return found.Data[0].Subject.Subject
}

func (n node) testBacktest(p *page) {
	p.click("Screener")
	p.click("Backtest")
	p.do(chromedp.WaitVisible("[data-figure=no-prices]"))
	run(p.t, run(p.t, "", "generate", "-daily", "-subjects", "40", "-days", "200"), "import", "-addr", n.native, "-create", "-table", "px", "-cadence", "day", "-")
	p.visit(screener("table=px&columns=momentum = close / ago(close, 1m) - 1&sort=momentum desc"))
	p.click("Backtest")
	p.do(chromedp.WaitVisible(".performance .canvas"))
	p.until(`document.querySelector("[data-figure=unbought]") === null`) // The first month has no sort key, and is not tested.
	p.write("[name=hold]", "5")
	p.write("[name=weight]", "close")
	benchmark := n.alwaysTraded(p.t, 200)
	p.write("[name=benchmark]", benchmark)
	p.do(chromedp.SetValue("[name=delay]", "0"))
	p.click("Compute")
	p.do(chromedp.WaitVisible("[data-figure=benchmark]"))
	var want struct {
		Summary []map[string]any
		Data    []struct{ Equity json.Number }
	}
	dates := value[string](p, `document.querySelector("[name=start]").value + ".." + document.querySelector("[name=end]").value`)
	ask(p.t, n.http+"/api/v2/backtest", fmt.Sprintf(`{"table":"px","sort":[{"of":"close / ago(close, 1m) - 1"}],"limit":5,"at":%q,"known_at":"at",
		"price":"px.adj_close","cost":0.001,"delay":0,"weight":"close","benchmark":%q}`, dates, benchmark), &want)
	if len(want.Data) < 6 {
		p.t.Fatalf("%s has %d periods", dates, len(want.Data))
	}
	percent := func(v any) string { return fmt.Sprintf("%.1f %%", 100*v.(float64)) }
	var quantiles []string
	for _, s := range want.Summary[2:] {
		quantiles = append(quantiles, percent(s["annualized_return"]))
	}
	for _, name := range strings.Fields(`total_return annualized_return volatility turnover rank_ic max_daily_drawdown sharpe sortino
		excess_return beta information_ratio top_minus_bottom rank_ic_t`) {
		shown := value[cell](p, fmt.Sprintf(`(e => ({Text: e.textContent, Title: e.title}))(document.querySelector("[data-figure=%s]"))`, name))
		if why := shown.shows(json.Number(fmt.Sprint(want.Summary[0][name]))); why != "" {
			p.t.Errorf("%s: %s", name, why)
		}
	}
	p.says("[data-figure=max_drawdown]", percent(want.Summary[0]["max_drawdown"]))
	p.says("[data-figure=equity]", fmt.Sprintf("%.2f", 1+want.Summary[0]["total_return"].(float64)))
	p.says("[data-figure=benchmark]", fmt.Sprintf("%.2f", 1+want.Summary[1]["total_return"].(float64)))
	p.has(all("[data-quantile] b", "textContent"), strings.Join(quantiles, "|"))
	p.has(`String(document.querySelectorAll(".performance .canvas").length)`, "2")
	p.accessible("a back-test")
	p.write("[name=buckets]", "50") // more than there are subjects
	p.do(chromedp.SetValue("[name=zero]", "loss"))
	p.click("Compute")
	p.do(chromedp.WaitVisible("[data-figure=empty-quantiles]"))
	p.until(`[...document.querySelectorAll("[data-quantile] b")].some(b => b.textContent === "–")`)
}

// The window of a phone, without the bars of its browser.
const phoneWidth, phoneHeight = 390, 664

// twoValues selects the first two values of a result on a phone.
const twoValues = `[data-row="0"] .sorted.number, [data-row="0"] .sorted + .number`

// onFirstScreen waits until so many elements match, each whole and visible without scrolling.
func (p *page) onFirstScreen(selector string, count int) {
	p.t.Helper()
	p.has(fmt.Sprintf(`[document.documentElement.scrollWidth <= %d, ...[...document.querySelectorAll(%q)].map(e => {
		const b = e.getBoundingClientRect(), frame = e.closest(".rows, main").getBoundingClientRect()
		return b.width > 0 && e.scrollWidth <= e.clientWidth && b.right <= frame.right && b.bottom + scrollY <= %d || JSON.stringify(b)
	})].join()`, phoneWidth, selector, phoneHeight), "true"+strings.Repeat(",true", count))
}

// testScreenerOnPhone uses a screen with long titles and many filters.
func (n node) testScreenerOnPhone(p *page) {
	p.resize(phoneWidth, phoneHeight)
	for _, language := range []string{"en", "zh"} {
		p.choose("", language)
		p.visit(screener("topic=us_listed&columns=cash_flow_op, return_on_equity&sort=return_on_equity desc&" +
			"where=net_margin > 1%25 and revenue_ttm > 1e9 and assets > 1e9 and equity > 1e9"))
		p.do(chromedp.WaitVisible(".rows tr[data-row]"), chromedp.WaitReady("input[name=known]"))
		p.onFirstScreen(twoValues, 2)
		for _, c := range [][2]string{{"#/subject?key=us:AAPL", ".statement"}, {"#/catalog", ".indicators"}, {"#/data", ".imports .sheet"}} {
			p.visit(c[0])
			p.do(chromedp.WaitVisible(c[1]))
			if width := value[int](p, "document.documentElement.scrollWidth"); width > phoneWidth {
				p.t.Errorf("%s in %s is %d pixels wide", c[0], language, width)
			}
		}
	}
}

// removeFirstChip uses the keyboard, because the button moves when the chip's histogram arrives.
func removeFirstChip() action {
	return chromedp.SendKeys(chromedp.CSS(".chip .remove"), kb.Enter)
}
