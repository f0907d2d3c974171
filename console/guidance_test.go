package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// says waits until an element has a text.
func (p *page) says(selector, want string) {
	p.t.Helper()
	if got := p.becomes(fmt.Sprintf(`document.querySelector(%q)?.textContent.trim() || ""`, selector), want); got != want {
		p.t.Errorf("%s says %q, want %q", selector, got, want)
	}
}

// testUnmoved moves back to where nothing else was known of the only subject of a topic.
func (n node) testUnmoved(t *testing.T) {
	var saved struct{}
	ask(t, n.http+"/api/v2/subjects", `[{"subject":"us:MSFT","topics":["us_listed","single"]}]`, &saved)
	p := n.open(t, link("kind=ranking&topic=single&ids=assets&field=assets&at=2016-06-30&known=2016-08-31"))
	p.do(chromedp.WaitVisible("input[name=known]"), chromedp.Focus("input[name=known]"), chromedp.KeyEvent(kb.ArrowLeft))
	p.until(`document.querySelector(".rows th:nth-child(2)").textContent === "±"`)
	p.click("us:MSFT")
	p.says("[data-figure=reason]", "It did not move.")
	p.says(".why th:nth-child(2)", "Known at 2016-08-31")
	p.says(".why th:nth-child(4)", "Known at 2016-07-31")
}

// testUnranked sorts by an indicator that no subject of the topic has, and that is not asked for.
func (n node) testUnranked(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=stock_a_listing_pool&ids=operating_income&field=operating_revenue&limit=5"))
	p.says("[data-figure=unranked]", "No row has a value of Operating revenue.")
	names := value[string](p, `[...document.querySelectorAll(".rows th")].map(th => th.textContent).join()`)
	if want := "#,Subject,Name,Trend,Operating revenue,Period end,Operating income"; names != want {
		t.Errorf("the columns are %s, want %s", names, want)
	}
	for _, row := range p.shownRows() {
		if row["#"].Text != "" {
			t.Errorf("a subject without a value has the rank %s", row["#"].Text)
		}
	}
	p.fresh(link("kind=screen&topic=us_listed&columns=assets&sort=assets / equity desc&limit=5"))
	p.until(`document.querySelector(".rows th:nth-child(5)")?.dataset.column === "sorted_by"`)
	p.says("th[data-column=sorted_by]", "assets / equity")
}

// testNotices follows the remedy of a notice.
func (n node) testNotices(t *testing.T) {
	const ranking = "kind=ranking&topic=us_listed&fresh=none&ids=operating_revenue&field=operating_revenue&limit=3"
	p := n.open(t, link(ranking))
	p.until(`document.querySelector("[data-notice=mixed_spans] .message")?.textContent.endsWith('set “Report type” to "annual"') === true`)
	p.press(".notice-line summary")
	p.click("Use only annual reports")
	p.says("[data-notice=mixed_spans]", "")
	p.fresh(link(`kind=screen&topic=us_listed&columns=operating_revenue&sort=operating_revenue&type=annual&fresh=100y&among=subject = "us:IBM"`))
	p.says("[data-figure=total]", "1")
	p.says(".notices", "")
}

func (n node) testHeaders(t *testing.T) {
	p := n.open(t, link("kind=ranking&subjects=us:MSFT,us:T,us:WMT,us:AAPL&ids=assets,operating_revenue&field=assets&at=2016-03-31"))
	for _, c := range [][2]string{{"Operating revenue", "us:WMT|us:AAPL|us:T|us:MSFT"}, {"Subject", "us:AAPL|us:MSFT|us:T|us:WMT"},
		{"Name", "us:T|us:AAPL|us:MSFT|us:WMT"}, {"Name", "us:WMT|us:MSFT|us:AAPL|us:T"}} {
		p.click(c[0])
		p.has(all(".rows .key", "textContent"), c[1])
	}
}

func (n node) testMore(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=stock_a_listing_pool&ids=operating_income&field=operating_income"))
	p.says("[data-figure=all]", "5000")
	p.click("More rows")
	p.says("[data-figure=rows]", "1000")
}

func (n node) testStale(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=us_listed&ids=assets&field=assets&limit=5"))
	for _, kind := range []string{"Screen", "Period", "Groups"} {
		p.do(chromedp.WaitVisible("input[type=range]"))
		p.click(kind)
		p.says("[data-figure=stale]", "Run shows the answer.")
		if value[bool](p, `document.querySelector(".rows, input[type=range]") !== null`) {
			t.Errorf("%s: the ranking is still there", kind)
		}
		p.click("Ranking")
	}
}

func (n node) testSubjects(t *testing.T) {
	p := n.open(t, link("kind=period&subjects=Nanfeng Optics&ids=net_profit"))
	p.do(chromedp.WaitVisible("[data-missing] [data-subject]"))
	if got := value[string](p, `document.querySelector("[data-missing]").textContent`); !strings.HasPrefix(got, "There is no subject “Nanfeng Optics”. Did you mean:") {
		t.Errorf("the page says %q", got)
	}
	p.do(chromedp.Click("[data-missing] [data-subject]"), chromedp.WaitVisible(".rows tr[data-row]"))
	if got := p.shownRows()[0]["Name"].Text; got != "Nanfeng Optics" {
		t.Errorf("the first row is of %s", got)
	}
	const field = `[placeholder="us:AAPL, us:MSFT"]`
	p.write(field, "us:MSFT, nanfeng optics")
	p.do(chromedp.Click(".query [data-subject]"))
	if got := value[string](p, fmt.Sprintf("document.querySelector(`%s`).value", field)); !strings.HasPrefix(got, "us:MSFT,33:") {
		t.Errorf("the field has %q", got)
	}
}

// testTables chooses a table of somebody's own.
func (n node) testTables(t *testing.T) {
	run(t, "subject,report_date,topics,height\nhill:1,2023-12-31,hills,300\nhill:2,2023-12-31,hills,500\n", "import", "-addr", n.native, "-table", "mine", "-create", "-")
	p := n.open(t, link("kind=ranking&topic=us_listed&ids=assets&field=assets&limit=5"))
	choose := func(table string) {
		p.do(chromedp.WaitVisible(".fields select"), evaluate(fmt.Sprintf(
			`(() => { const s = document.querySelector(".fields select"); s.value = %q; s.dispatchEvent(new Event("change", {bubbles: true})) })()`, table)))
	}
	const topics = `[...document.querySelectorAll(".fields select")[1].options].map(o => o.text).join()`
	choose("mine")
	if got := p.becomes(topics, "hills (2),a list of subjects"); got != "hills (2),a list of subjects" {
		t.Errorf("the topics of the table are %s", got)
	}
	p.until(`document.querySelectorAll(".fields select")[1].value === "hills"`)
	p.click("Run")
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
	if row := p.shownRows()[0]; row["Subject"].Text != "hill:2" || row["height"].Text != "500" {
		t.Errorf("the first row is %v", row)
	}
	choose("finance")
	p.until(`!document.querySelectorAll(".fields select")[1].textContent.includes("hills")`)
}

// testExample writes the example of a condition where it stands.
func (n node) testExample(t *testing.T) {
	p := n.open(t, link("kind=screen&topic=stock_a_listing_pool&columns=report_date"))
	p.do(chromedp.WaitVisible(".rows tr[data-row]"))
	p.write("textarea", "net_profit >")
	p.do(chromedp.WaitVisible("mark"))
	p.write("textarea", value[string](p, `document.querySelector("textarea").placeholder`))
	p.until(`document.querySelector("mark") === null && document.querySelector("textarea").value !== ""`)
	p.do(chromedp.Click("summary"), chromedp.WaitVisible(".help dl"))
	p.accessible("the help of a condition")
}
