package main

import (
	"fmt"
	"strings"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func (n node) testSubjectPage(p *page) {
	const markup = "Zyx <img src=x> & Co"
	run(p.t, "subject,name,report_date,report_type,declare_date,assets\nus:ZYX,"+markup+",2016-12-31,annual,2017-02-01,2e9\n"+
		"us:ZYX,"+markup+",2016-12-31,annual,2017-04-01,2.5e9\n", "import", "-addr", n.native, "-")
	p.write(".search input", "")
	p.do(chromedp.Focus(".search input"), chromedp.KeyEvent("apple"))
	p.says("#matches li span", "Apple Inc.")
	p.accessible("the matches of a search")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.says(".subject h1", "Apple Inc. us:AAPL")
	p.says("[data-figure=revenue_ttm]", "218B")
	p.says(".statement [data-field=operating_revenue] td", "78.4B")
	p.until(`document.querySelectorAll(".chart:has(canvas)").length === 4`)
	p.do(chromedp.Click(".statement input:not(:checked)"))
	p.until(`document.querySelectorAll(".chart:has(canvas)").length === 5`)
	p.says(".quote", "") // the sample has no prices
	p.accessible("a subject's page")

	p.do(chromedp.Focus(".search input"), chromedp.KeyEvent("zyx"+kb.Enter))
	p.says(".subject h1", markup+" us:ZYX")
	p.has(all(".restatements td", "textContent"), "Total assets|2016-12-31 annual|2.00B 2017-02-01|2.50B 2017-04-01|25.0 %")
	p.says(".statement .restated", "2.50B")
}

func (n node) testCatalog(p *page) {
	p.click("Catalog")
	p.click("New formula")
	p.write("[name=id]", "cash_share")
	p.write("[name=title]", "cash <i>share</i>")
	p.write("[name=expression]", "cash / asets")
	p.until(`document.querySelector(".formula .trouble")?.textContent.includes('did you mean "assets"')`)
	p.write("[name=expression]", "cash / assets")
	p.do(chromedp.WaitVisible("[data-figure=preview]"))
	p.accessible("the catalog")
	p.click("Define")
	p.do(chromedp.WaitVisible("[data-formula=cash_share]"))
	if got := run(p.t, "", "catalog", "formulas", "-addr", n.native); !strings.Contains(got, "cash <i>share</i>") {
		p.t.Errorf("the formulas are\n%s", got)
	}
	p.do(chromedp.Click(`[aria-label="Delete revenue_ttm"]`), chromedp.Click("dialog .danger"), chromedp.WaitVisible("dialog .trouble"))
	p.click("Cancel")
	p.do(chromedp.Click(`[aria-label="Delete cash_share"]`), chromedp.Click("dialog .danger"), chromedp.WaitNotPresent("[data-formula=cash_share]"))
}

// aFeed answers the page's request for feeds: a real one needs a database server.
const aFeed = `(ask => { window.fetch = (url, how) => !url.endsWith("/feeds") ? ask(url, how) : Promise.resolve(Response.json({data: [
	{name: "pg", table: "finance", source: "postgres://db/app -from t", state: "failing", lag_ms: 150000, slot_bytes: 4096, last_success: 0, last_error: "no <b>slot</b>"}]})) })(fetch)`

func (n node) testData(p *page) {
	p.click("Data")
	p.says(".feeds p", "None yet.")
	var imports struct {
		Data []struct {
			ID, Source string
			Reports    int
		}
	}
	ask(p.t, n.http+"/api/v2/imports", "", &imports)
	prices := imports.Data[len(imports.Data)-1]
	if !strings.HasPrefix(imports.Data[0].Source, "sample data: ") {
		p.t.Errorf("the first import is %+v", imports.Data[0])
	}
	count := fmt.Sprintf("%d,%03d", prices.Reports/1000, prices.Reports%1000)
	p.do(chromedp.Click(fmt.Sprintf("[data-undo=%q]", prices.ID)))
	p.says("dialog tbody .number", count)
	p.accessible("the question before an undo")
	p.click("Undo the import")
	p.says(".done", "The import is undone: "+count+" reports removed, 0 restored, 0 kept.")
	var left struct{ Universe, Total int }
	if ask(p.t, n.http+"/api/v2/screen", `{"table":"px"}`, &left); left.Total != 0 {
		p.t.Errorf("%d subjects still have prices", left.Total)
	}
	p.visit(screener("columns=assets&limit=1"))
	p.click("Columns")
	p.has(all(".options .group", "textContent"), "Formulas|Indicators|Attributes") // not the empty table
	p.do(evaluate(aFeed))
	p.visit("#/data")
	p.has(all(".feeds td", "textContent"), "pg|finance|postgres://db/app|failing no <b>slot</b>|2 min|4 KiB|never")
	p.accessible("imports and feeds")
}
