package main

// testCounts opens a screen whose window is longer than the history of the sample.
func (n node) testCounts(p *page) {
	p.visit(screener("topic=us_listed&columns=assets&where=mean(assets, 40q) > 0"))
	p.has(`String(/^0 match, 0 do not, [\d,]+ lack data$/.test(document.querySelector(".count")?.textContent))`, "true")
	p.says("[data-notice=missing_data] strong", "Most subjects lack data")
}
