package main

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

const tableChoice = "select[aria-label=Table]"

// daily creates a daily table from CSV.
func (m market) daily(t *testing.T, table, csv string) {
	t.Helper()
	m.run(t, csv, "import", "-create", "-table", table, "-cadence", "day", "-")
}

// reopen loads the page again, so that the screener forgets its last screen.
func (p *page) reopen() {
	p.t.Helper()
	p.visit(blank)
	p.do(chromedp.Reload(), chromedp.WaitVisible("header button"))
	p.visit("#/screener")
}

func TestEventsAndRatesDoNotWinOverPrices(t *testing.T) {
	t.Parallel()
	m := startEmptyMarket(t)
	m.daily(t, "splits", "subject,report_date,ratio\nx:A,2023-06-26,2\n")
	m.daily(t, "dividends", "subject,report_date,amount\nx:A,2023-06-01,1\nx:B,2023-06-01,1\nx:C,2023-06-01,1\n")
	m.daily(t, "bars", "subject,report_date,settle,qty\nx:A,2023-12-29,10,1\nx:B,2023-12-29,20,1\nx:C,2023-12-29,30,1\n")
	p := browse(t, m.http, blank)
	p.signIn(m.root)
	opensOn := func(table string) {
		t.Helper()
		p.reopen()
		p.has(all(tableChoice, "value"), table)
	}
	opensOn("bars") // by its subjects and fields alone

	m.run(t, "subject,report_date,ratio\nx:B,2023-06-26,2\nx:C,2023-06-26,2\nx:D,2023-06-26,2\n", "import", "-table", "splits", "-")
	m.run(t, "", "catalog", "set", "-table", "bars", "-splits", "splits.ratio")
	opensOn("bars") // although its split ratios have more subjects

	m.daily(t, "rates", "subject,report_date,close\nfx:EUR,2023-12-29,1.1\n")
	m.run(t, "", "catalog", "define", "-table", "bars", "turnover = settle * qty")
	opensOn("bars") // by its formula, although only the rates have a close

	m.daily(t, "eod", "subject,report_date,px_close\nx:A,2023-12-29,10\nx:B,2023-12-29,20\n")
	opensOn("eod") // by the name of its close
}

// fedFilings answers the page's request for feeds: a real one needs a database server.
const fedFilings = `(ask => { window.fetch = (url, how) => !url.endsWith("/feeds") ? ask(url, how)
	: Promise.resolve(Response.json({data: [{name: "securities", table: ""}, {name: "pg", table: "filings"}]})) })(window.fetch)`

func TestATableWithAFeedIsLive(t *testing.T) {
	t.Parallel()
	m := startEmptyMarket(t)
	m.run(t, "subject,report_date,score\nx:A,2023-03-31,1\n", "import", "-create", "-table", "notes", "-")
	m.run(t, "subject,report_date,eps\nx:A,2023-03-31,1\nx:A,2023-06-30,2\nx:B,2023-06-30,3\n", "import", "-create", "-table", "filings", "-")
	p := browse(t, m.http, blank)
	p.signIn(m.root)
	p.do(evaluate(fedFilings))
	is := func(state string) {
		t.Helper()
		p.has(all(".switch", "dataset.live"), state)
	}
	switchTo := func(table, column string) {
		t.Helper()
		p.do(chromedp.SetValue(tableChoice, table), chromedp.WaitVisible("th[data-column="+column+"]"))
	}
	p.visit("#/screener")
	is("live")
	p.fresh(screener("table=notes&columns=score"))
	is("off")
	switchTo("filings", "eps")
	is("live")
	m.run(t, "subject,report_date,eps\nx:C,2023-06-30,4\n", "import", "-table", "filings", "-")
	p.says("[data-figure=total]", "3")

	p.do(chromedp.SendKeys("input[name=at]", kb.ArrowLeft))
	is("off")
	p.do(chromedp.SendKeys("input[name=at]", kb.End))
	is("live")

	p.press("[role=switch]")
	switchTo("notes", "score")
	switchTo("filings", "eps")
	is("off")
	p.fresh(value[string](p, "location.hash"))
	is("off")
	p.fresh(screener("table=filings&columns=eps"))
	is("live")
}
