package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// clickTwice makes a double click at the middle of an element, as a mouse does.
func (p *page) clickTwice(selector string) {
	p.t.Helper()
	p.do(chromedp.WaitVisible(selector))
	at := value[[2]float64](p, fmt.Sprintf(`(e => (e.scrollIntoView({block: "nearest"}), (r => [r.x + r.width / 2, r.y + r.height / 2])(e.getBoundingClientRect())))
		(document.querySelector(%q))`, selector))
	for count := range int64(2) {
		for _, kind := range []input.DispatchMouseEventType{"mousePressed", "mouseReleased"} {
			p.do(command(input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: kind, X: at[0], Y: at[1], Button: "left", ClickCount: count + 1}))
		}
	}
}

func TestEditing(t *testing.T) {
	t.Parallel()
	n := dailyPrices(t)
	n.tab = browse(t, n.http, blank)
	t.Run("a text with a typo shows only its error", n.testTypo)
	t.Run("a text is read as on the command line", n.testCommandLine)
	t.Run("quick typing loses no key", n.testQuickTyping)
	t.Run("a kept query always opens", n.testKeptAgain)
	t.Run("errors have the words of the forms", n.testErrorWords)
	t.Run("a formula is replaced only after a question", n.testFormulaQuestion)
	t.Run("the form of a formula is in sight", n.testFormulaInSight)
	t.Run("the form of a formula outlasts a look at another table and page", n.testFormulaKept)
}

const shownRowCount = "[data-figure=rows]"

// openText opens the explorer's text with a result of two rows.
func (n node) openText(t *testing.T) *page {
	t.Helper()
	p := n.open(t, link("kind=screen&table=px&columns=close"))
	p.says(shownRowCount, "2")
	p.click("Text")
	return p
}

func (n node) testTypo(t *testing.T) {
	p := n.openText(t)
	p.write("textarea.text", "screen -table px -columns close -att 2024-01-03")
	p.click("Run")
	p.until(`document.querySelector(".answer .trouble")?.textContent.startsWith("The console has no flag -att. Expected -topic") && !document.querySelector(".rows")`)
	p.has(all(".kept .bar button", "disabled"), "true")

	// The text outlasts a look at the form, and at another page.
	p.click("Form")
	p.says(".trouble", "")
	p.click("Catalog")
	p.do(chromedp.WaitVisible(".catalog"))
	p.click("Explorer")
	p.has(all("textarea.text", "value"), "screen -table px -columns close -att 2024-01-03")

	p.write("textarea.text", "screen -table px -columns close -at 2024-01-03")
	p.click("Run")
	p.has(all(".rows td[title='210']", "title"), "210")
	p.says(".trouble", "")
}

func (n node) testCommandLine(t *testing.T) {
	p := n.openText(t)
	const recent = "query recent -table px -subjects A -ids close"
	for _, c := range []struct{ text, want string }{
		{recent + " -adjusted=false -superseded=1", `{"ids":"close","table":"px","subjects":"A","superseded":true}`},
		{recent + " -superseded=F -adjusted=true", `{"ids":"close","table":"px","subjects":"A","adjusted":true}`},
		{"bin/kamaitachi query recent \\\n  -table px -subjects A \\\n  -ids clo\\\nse # the price", `{"ids":"close","table":"px","subjects":"A"}`},
		{recent + ` \ -ids volume -subjects=B`, `{"ids":"close,volume","table":"px","subjects":"A,B"}`},
		{"screen -table px -- '-close < 0'", `{"table":"px","where":"-close < 0","columns":["report_date"],"limit":-1}`},
	} {
		p.write("textarea.text", c.text)
		p.click("Run")
		p.has(`document.querySelector(".same pre")?.textContent.split("-d ")[1] ?? ""`, "'"+c.want+"'")
	}
	p.write("textarea.text", recent+" -adjusted=no")
	p.says(".query .trouble > span", "column 47: Expected -adjusted=true, -adjusted=false")
}

// testQuickTyping delivers keys faster than the page runs its deferred effects, as a busy machine does.
func (n node) testQuickTyping(t *testing.T) {
	p := n.openText(t)
	const typed = "screen  'close > 100 and volume > 1'  -limit 25 -table px -columns close,volume"
	p.write("textarea.text", "")
	p.do(chromedp.Focus("textarea.text"), evaluate(fmt.Sprintf(`(async () => {
		for (const [i, key] of [...%q].entries()) {
			document.execCommand("insertText", false, key)
			if (i %% 3 === 0) await new Promise(done => setTimeout(done))
			else await null
		}
	})()`, typed), chromedp.EvalAwaitPromise))
	p.click("Run")
	p.do(chromedp.WaitVisible("th[data-column=volume]"))
	p.has(all("textarea.text", "value"), typed)
}

func (n node) testKeptAgain(t *testing.T) {
	p := n.openText(t)
	keep := func(name string) {
		p.write(".kept input", name)
		p.click("Keep")
	}
	keep("both")
	for range 2 {
		p.write("textarea.text", "screen -table px -columns close -limit 1")
		p.click("Run")
		p.says(shownRowCount, "1")
		p.click("both")
		p.says(shownRowCount, "2")
	}

	// The link of this query is the URL already, so the browser does not follow it.
	p.write("textarea.text", "screen -table px -columns close,report_date -limit 1")
	p.click("Run")
	keep("both")
	p.says("dialog p", "Replace the kept query both?")
	p.click("Replace")
	p.write("textarea.text", "screen -typo")
	p.click("both")
	p.has(all("textarea.text", "value"), "screen -columns close,report_date -table px -limit 1")

	keep("second")
	p.clickTwice(".kept li button")
	p.has(all(".kept li a", "textContent"), "both")
	p.clickTwice(".rows .star")
	p.has(all(".rows .star", "ariaPressed"), "true")
}

func (n node) testErrorWords(t *testing.T) {
	p := n.open(t, blank)
	for _, c := range []struct{ query, want string }{
		{"kind=period&subjects=A&ids=close&from=2024-01-04&to=2024-01-02", "“From” 2024-01-04 is after “To” 2024-01-02"},
		{"kind=screen&columns=close&fresh=known_at", `“Maximum age”: `},
		{"kind=screen&columns=close&limit=99999", "“Rows”: "},
	} {
		p.fresh(link("table=px&" + c.query))
		p.do(chromedp.WaitVisible(".answer .trouble"))
		if got := value[string](p, all(".answer .trouble", "textContent")); !strings.HasPrefix(got, c.want) || strings.Contains(got, "“Known at”") {
			t.Errorf("%s: the error is %q, want %q", c.query, got, c.want)
		}
	}
	p.fresh(screener("table=px&columns=close&sort=close desc&tab=backtest&price=px.close&start=2024-03-01&end=2024-01-01"))
	p.says(".backtest .trouble", "“To” 2024-01-01 is before “From”")
	p = n.openText(t)
	p.write("textarea.text", "query snapshot -table px -subjects A -ids close -at 20x")
	p.until(`document.querySelector(".query .trouble")?.textContent.startsWith('“Date”: "20x": not a date')`)
}

func (n node) testFormulaQuestion(t *testing.T) {
	p := n.open(t, "#/catalog")
	p.click("New formula")
	p.write("[name=id]", "turnover")
	p.write("[name=expression]", "close * volum")
	p.click("Define")
	p.until(`document.querySelector(".formula .trouble")?.textContent.includes("turnover")`)
	p.write("[name=expression]", "close * volume")
	p.says(".formula .trouble", "")

	// The page does not know of this formula.
	run(t, "", "catalog", "define", "-addr", n.native, "-table", "px", "turnover = close * 2")
	defined := func(want string) {
		t.Helper()
		if got := run(t, "", "catalog", "formulas", "-addr", n.native); !strings.Contains(got, want) {
			t.Errorf("the formulas are\n%s\nwant %s", got, want)
		}
	}
	p.clickTwice(".formula .main")
	p.says("dialog code", "close * 2")
	p.accessible("the question before a formula is replaced")
	p.press("dialog [autofocus]")
	defined("close * 2")
	p.click("Define")
	p.do(chromedp.Click("dialog .danger"), chromedp.WaitNotPresent(".formula"))
	defined("close * volume")

	p.press(`[aria-label="Edit turnover"]`)
	p.write("[name=expression]", "volume * close")
	p.click("Replace")
	p.do(chromedp.WaitNotPresent(".formula"))
	defined("volume * close")
}

func (n node) testFormulaInSight(t *testing.T) {
	var formulas []string
	for i := range 60 {
		formulas = append(formulas, fmt.Sprintf(`{"id":"z%02d","expression":"close + %[1]d"}`, i))
	}
	ask(t, n.http+"/api/v2/tables", `[{"name":"px","formulas":[`+strings.Join(formulas, ",")+`]}]`, new(any))
	p := n.open(t, "#/catalog")
	edit := func(id string) {
		t.Helper()
		p.do(chromedp.Click(`[aria-label="Edit ` + id + `"]`))
		p.has(`(form => form && form.getBoundingClientRect().top > -1 && form.getBoundingClientRect().bottom < innerHeight + 1 ? form.elements.id.value : "")
			(document.activeElement.closest(".formula"))`, id)
	}
	edit("z59")
	p.write("[name=expression]", "close + 100")
	edit("z58")
	edit("z59")
	p.has(all("[name=expression]", "value"), "close + 100|close + 58")
}

func (n node) testFormulaKept(t *testing.T) {
	run(t, "subject,report_date,sales\nA,2023-12-31,5\n", "import", "-create", "-table", "fin", "-addr", n.native, "-")
	p := n.open(t, blank)
	p.forget()
	p.visit("#/catalog")
	p.click("New formula")
	p.write("[name=id]", "doubled")
	p.write("[name=expression]", "close * 2")
	p.click("fin")
	p.do(chromedp.WaitNotPresent(".formula"))
	p.click("Cluster")
	p.do(chromedp.WaitVisible(".cluster"))
	p.click("Catalog")
	p.has(all("[name=expression]", "value"), "close * 2")
	p.click("Define")
	p.do(chromedp.WaitNotPresent(".formula"), chromedp.WaitVisible("[data-formula=doubled]"))
}
