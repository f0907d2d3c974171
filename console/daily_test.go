package main

import "testing"

func TestDailyRowsHaveADate(t *testing.T) {
	t.Parallel()
	p := browse(t, dailyPrices(t).http, screener("table=px&columns=close, report_date"))
	p.has(all("th[data-column=report_date]", "textContent"), "Date")
	p.visit(link("kind=recent&table=px&subjects=A&ids=close"))
	p.has(all(".rows th:nth-child(3)", "textContent"), "Date")
	p.visit("#/subject?key=A")
	p.has(all(".statement thead th:first-child", "firstChild.textContent"), "Date")
}

func TestWholePricesHaveDecimals(t *testing.T) {
	t.Parallel()
	p := browse(t, dailyPrices(t).http, screener("table=px&columns=close, renamed = close, volume&sort=close desc"))
	p.has(all(".rows td.number:not(:first-child)", "textContent"), "217.00|217.00|7|188.50|188.50|9")
}
