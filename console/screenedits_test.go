package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// startWithThreeCompanies starts a node with filings whose flow has quarters and years, and prices.
func startWithThreeCompanies(t *testing.T) node {
	t.Helper()
	n := start(t)
	run(t, `subject,name,report_date,report_type,sales,margin,debt
AAPL,Apple Inc.,2021-12-31,annual,300,0.3,5
AAPL,Apple Inc.,2023-12-31,annual,400,0.3,5
DPS,Snapple,2023-12-31,annual,10,0.2,6
XOM,Exxon,2023-12-31,annual,300,0.1,7
`, "import", "-create", "-table", "co", "-addr", n.native, "-")
	run(t, "", "catalog", "set", "-table", "co", "-addr", n.native, "-series", "quarter:3m, annual:12m", "sales=flow", "margin=stock", "debt=stock")
	var saved struct{}
	ask(t, n.http+"/api/v2/subjects", `[{"subject":"AAPL","topics":["big"],"tags":{"sector":["Technology"]}},
		{"subject":"DPS","topics":["small"],"tags":{"sector":["Drinks","Renewable energy"]}},
		{"subject":"XOM","topics":["big"],"tags":{"sector":["Energy"]}}]`, &saved)
	n.saveScreen(t, "indebted", "debt > 6")
	return n
}

func (n node) saveScreen(t *testing.T, name, where string) {
	t.Helper()
	var saved struct{}
	ask(t, n.http+"/api/v2/tables", fmt.Sprintf(`[{"name":"co","screens":[{"name":%q,"where":%q,"columns":["debt"]}]}]`, name, where), &saved)
}

func TestEditingAScreen(t *testing.T) {
	t.Parallel()
	n := startWithThreeCompanies(t)
	n.tab = browse(t, n.http, blank)
	t.Run("texts match in any case", n.testCaseOfFilters)
	t.Run("a comma is read as it was meant", n.testCommas)
	t.Run("a topic keeps the screen", n.testTopicKeepsScreen)
	t.Run("Back returns to the built screen", n.testBackFromPreset)
	t.Run("saving asks before it replaces", n.testSavingAsks)
	t.Run("a wrong column is an error at the field", n.testWrongColumns)
	t.Run("a double click is one action", n.testDoubleClicksOnFilters)
	t.Run("a ranking of a flow becomes a screen", n.testRankingToScreen)
}

// openCompanies opens a screen of the table co, and waits for its rows.
func (n node) openCompanies(t *testing.T, fields string) *page {
	t.Helper()
	p := n.open(t, screener("table=co&"+fields))
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
	return p
}

// typeFilter fills the editor of a new filter.
func (p *page) typeFilter(field, operator, text string) {
	p.t.Helper()
	p.press("button.add")
	p.press(fmt.Sprintf("[data-field='%s']", field))
	p.do(chromedp.SetValue(".comparison select", operator))
	p.write("[name=value0]", text)
}

var shownColumns = all(".rows th[data-column]", "dataset.column")

const byMargin = "columns=margin&sort=margin desc"

func (n node) testCaseOfFilters(t *testing.T) {
	const sector = `tag("sector")`
	p := n.openCompanies(t, byMargin+"&where=debt > 0")
	for _, c := range []struct{ field, operator, typed, chip, keys string }{
		{"name", "contains", "apple", "Name contains apple", "AAPL|DPS"},
		{"name", "starts_with", "EXX", "Name starts with exx", "XOM"},
		{"name", "!=", "snapple", "Name ≠ snapple", "AAPL|XOM"},
		{sector, "has", "energy", "sector is Energy", "XOM"},
		{sector, "contains", "ENERGY", "sector contains Energy", "DPS|XOM"},
		{"topic", "has", "Small", "Topic is small", "DPS"},
	} {
		p.typeFilter(c.field, c.operator, c.typed)
		p.click("Apply")
		p.has(shownKeys, c.keys)
		const chip = ".chip:nth-child(2) .anchor > button"
		p.says(chip, c.chip)
		// Applying the filter again changes nothing.
		before := value[string](p, all(".chip", "dataset.chip"))
		p.press(chip)
		p.press(".comparison .main")
		p.do(chromedp.WaitNotPresent(".editor"))
		p.has(all(".chip", "dataset.chip"), before)
		p.press(".chip:nth-child(2) .remove")
		p.has(shownKeys, "AAPL|DPS|XOM")
	}
}

func (n node) testCommas(t *testing.T) {
	p := n.openCompanies(t, byMargin)
	reads := func(typed, want string) {
		t.Helper()
		p.typeFilter("margin", ">", typed)
		if want == "" {
			p.says(".editor [role=alert]", "Which number is this? Write it like 0.125, 1250 or 2.5B.")
			p.has(all(".comparison .main", "disabled"), "true")
			p.press("button.add")
			return
		}
		p.press(".comparison .main:enabled")
		p.has(all(".chip", "dataset.chip"), "margin > "+want)
		p.press(".chip .remove")
	}
	for _, c := range [][2]string{{"0,125", "0.125"}, {"-2,5 B", "-2.5e9"}, {"1,250", "1250"}, {"1,250,000.5", "1250000.5"}, {"1 250", "1250"},
		{"1234,567", ""}, {"1.250,5", ""}, {"1 5", ""}} {
		reads(c[0], c[1])
	}
	p.do(command(emulation.SetLocaleOverride, emulation.SetLocaleOverrideParams{Locale: "de-DE"}))
	reads("1,250", "")
	p.do(command(emulation.SetLocaleOverride, emulation.SetLocaleOverrideParams{}))
}

func TestABacktestReadsADecimalComma(t *testing.T) {
	t.Parallel()
	p := browse(t, dailyPrices(t).http, screener("table=px&columns=close&sort=close desc&tab=backtest&price=px.close&start=2024-01-02&end=2024-01-04&every=day&cost="))
	p.do(evaluate(`{
		const ask = window.fetch
		window.fetch = (url, how) => {
			if (url.endsWith("/backtest")) window.cost = JSON.parse(how.body).cost
			return ask(url, how)
		}
	}`), chromedp.SendKeys(chromedp.CSS("[name=cost]"), "0,5"+kb.Enter))
	p.has("String(window.cost)", "0.005")
}

func (n node) testTopicKeepsScreen(t *testing.T) {
	p := n.openCompanies(t, "columns=debt&sort=debt asc&at=2024-01-31")
	before := value[string](p, "location.hash")
	p.do(chromedp.WaitReady("option[value=big]"), chromedp.SetValue("[aria-label=Topic]", "big"))
	p.has(shownKeys, "AAPL|XOM")
	p.has(`location.hash.replace("&topic=big", "")`, before)
}

func (n node) testBackFromPreset(t *testing.T) {
	p := n.openCompanies(t, byMargin)
	p.typeFilter("margin", ">", "0.15")
	p.click("Apply")
	for _, button := range []string{"indebted", "Overview"} {
		p.has(shownKeys, "AAPL|DPS")
		p.until(`location.hash.includes("0.15")`)
		p.click(button)
		p.until(`!location.hash.includes("0.15")`)
		p.do(evaluate("history.back()"))
		p.has(all(".chip", "dataset.chip"), "margin > 0.15")
	}
}

func (n node) testSavingAsks(t *testing.T) {
	p := n.openCompanies(t, byMargin+"&where=margin > 0")
	n.saveScreen(t, "ours", "debt > 5")
	matches := func(want int) {
		t.Helper()
		var found struct{ Total int }
		if ask(t, n.http+"/api/v2/screen", `{"saved":"ours"}`, &found); found.Total != want {
			t.Errorf("the saved screen has %d matches, want %d", found.Total, want)
		}
	}
	p.click("Saved screens")
	p.write("[name=screen]", "ours")
	p.click("Save")
	p.says("dialog[open] p", "The screen ours exists already. Replace it for everybody?")
	p.click("Cancel")
	p.do(chromedp.WaitNotPresent("dialog.confirm"))
	matches(2)
	p.click("Save")
	p.click("Replace")
	p.do(chromedp.WaitVisible(".preset[data-preset=ours]"))
	matches(3)
}

func (n node) testWrongColumns(t *testing.T) {
	p := n.openCompanies(t, "columns=twice = 2 * debt, sales, margin&sort=twice desc&where=twice > 10")
	rejects := func(reason string) {
		t.Helper()
		p.until(fmt.Sprintf(`document.querySelector(".field-list [aria-invalid=true] + [role=alert]")?.textContent.includes(%q)`, reason))
		p.has(shownColumns, "twice|sales|margin|report_date")
		p.has(all(".outdated", "className"), "")
	}
	for _, button := range []string{"+ Add filter", "Columns"} {
		p.click(button)
		p.do(chromedp.SendKeys(chromedp.CSS(".field-list input"), "nonsense"+kb.Enter))
		rejects("nonsense")
		p.do(chromedp.KeyEvent(kb.Escape), chromedp.WaitNotPresent(".field-list"))
	}
	p.click("Columns")
	p.press("[data-field=twice] input")
	rejects("The filter twice > 10 uses this column.")
	p.has(all("[data-field=twice] input", "checked"), "true")

	// The flow cannot take over as the sort key.
	p.do(removeFirstChip(), chromedp.WaitNotPresent(".field-list"))
	p.click("Columns")
	p.press("[data-field=twice] input")
	p.has(all("th[aria-sort]", "dataset.column"), "margin")
	p.do(chromedp.SendKeys(chromedp.CSS(".field-list input"), "half = debt / 2, third = debt / 3"+kb.Enter))
	p.has(shownColumns, "sales|margin|half|third|report_date")

	p.fresh(screener("table=co&columns=margin, nonsense"))
	p.do(chromedp.WaitVisible(".answer > [role=alert]"))
	p.click("Columns")
	p.press("[data-field=nonsense] input")
	p.has(shownColumns, "margin|report_date")
}

func (n node) testDoubleClicksOnFilters(t *testing.T) {
	// The chips have one width, so that the second takes the place of the first.
	p := n.openCompanies(t, byMargin+`&where=name != "1" and name != "2" and name != "3"`)
	p.clickTwice(".chip .remove")
	p.has(all(".chip", "dataset.chip"), `name != "2"|name != "3"`)

	p.fresh(screener("table=co&" + byMargin))
	p.typeFilter("name", "contains", "apple")
	p.do(evaluate(`window.clicks = []; document.querySelector("main").addEventListener("click", e => clicks.push(e.target.textContent))`))
	p.clickTwice(".comparison .main")
	p.has(shownKeys, "AAPL|DPS")
	p.has("clicks.join()", "Apply")

	// The slider of the date is stretched under the editor, as it lies in some windows.
	p.typeFilter("name", "contains", "inc")
	p.do(chromedp.WaitVisible("input[name=at]"),
		evaluate(`Object.assign(document.querySelector("input[name=at]").style, {position: "fixed", inset: 0, width: "100vw", height: "100vh"}); 0`))
	p.clickTwice(".comparison .main")
	p.until(`location.hash.includes("inc")`)
	p.has(all("input[name=at]", "ariaValueText"), "newest")
}

func (n node) testRankingToScreen(t *testing.T) {
	p := n.open(t, blank)
	for kind, rows := range map[string]int{"Screen": 2, "Groups": 2} {
		p.fresh(link("table=co&topic=big"))
		p.has(shownKeys, "AAPL|XOM")
		p.click(kind)
		p.click("Run")
		p.says("[data-figure=rows]", fmt.Sprint(rows))
		if text := value[string](p, `document.querySelector(".same pre").textContent`); !strings.Contains(text, "ttm(sales)") {
			t.Errorf("%s does not compare twelve months: %s", kind, text)
		}
	}
}
