package main

import "testing"

func TestOverdueSubjectsAreCountedAndLeaveRankings(t *testing.T) {
	t.Parallel()
	n := dailyPrices(t)
	const halted = "subject,report_date,close,volume\nC,2023-10-02,900,1\nC,2023-10-03,900,1\nC,2023-10-04,900,1\n"
	run(t, halted, "import", "-table", "px", "-addr", n.native, "-")
	run(t, "subject,topics\nA,us\nB,us\nC,us\n", "import", "-addr", n.native, "-")
	const counted, keepAll = "; 1 left out as overdue or delisted", "input[name=none]"

	p := browse(t, n.http, screener("table=px&columns=close"))
	p.says(".count", "2 of 2 match"+counted)
	p.visit(link("kind=groups&table=px&by=category&figures=count()"))
	p.says("[data-figure=left-out]", counted)

	p.visit(link("kind=ranking&table=px&topic=us&ids=close"))
	p.says("[data-figure=rows]", "2")
	p.press(keepAll)
	p.click("Run")
	p.says("[data-figure=rows]", "3")
}

// testCounts opens a screen whose window is longer than the history of the sample.
func (n node) testCounts(p *page) {
	p.visit(screener("topic=us_listed&columns=assets&where=mean(assets, 40q) > 0"))
	p.has(`String(/^0 match, 0 do not, [\d,]+ lack data; \d+ left out as overdue or delisted$/.test(document.querySelector(".count")?.textContent))`, "true")
	p.says("[data-notice=missing_data] strong", "Most subjects lack data")
}
