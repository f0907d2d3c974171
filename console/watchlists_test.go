package main

import (
	"fmt"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

var listTabs = all(".watchlists .tabs button", "textContent")

func (m market) testWatchlists(p *page) {
	p.visit(screener("columns=eps&sort=eps"))
	p.press(`[data-star="x:C"]`)
	p.press(`[data-star="x:B"]`)
	p.visit("#/subject?key=x:A")
	p.press(".subject .star")
	p.visit("#/watchlists")
	p.do(chromedp.SendKeys(".watchlists .search input", "fund"+kb.Enter))
	p.has(listTabs, "My watchlist (4)")
	p.do(chromedp.Reload())
	p.has(shownKeys, "x:A|x:B|x:F|x:C") // from px, funds and the filings
	p.press("th[data-column=quote_return] button")
	p.has(all("td.sorted.number", "textContent"), "+4.00 %|-10.00 %")
	m.trade(p, "x:B", "2024-01-02", 60)
	p.has(all("td.sorted.number", "textContent"), "+20.00 %|+4.00 %")
	p.accessible("a watchlist")
	p.press(`[data-star="x:F"]`)
	p.has(shownKeys, "x:B|x:A|x:C")
}

func (m market) testListNames(p *page) {
	p.click("New list")
	p.write("[name=list]", "My watchlist")
	p.says(".editor .bad", "A list has this name already.")
	p.write("[name=list]", "<b>Banks")
	p.click("Save")
	p.do(chromedp.WaitVisible("[data-figure=empty-list]"))
	p.visit("#/subject?key=x:C")
	p.has(all("[name=watchlist]", "value"), "<b>Banks")
	p.press(`.star[aria-pressed=false]`)
	p.visit("#/watchlists")
	p.has(listTabs, "My watchlist (3)|<b>Banks (1)")
	p.click("Rename")
	p.write("[name=list]", "Miners")
	p.click("Save")
	p.has(listTabs, "My watchlist (3)|Miners (1)")
	p.click("Delete")
	p.press("dialog .danger")
	p.has(listTabs, "My watchlist (3)")
}

func (m market) testDamagedLists(p *page) {
	const partly = `[null,{"name":"Old","subjects":["x:A",7,"a,b","x:GONE"]}]`
	for _, c := range [][2]string{{"{broken", "My watchlist (0)"}, {partly, "Old (2)"}} {
		// The event is that of a write by another tab.
		p.do(evaluate(fmt.Sprintf(`localStorage.watchlists = %q; dispatchEvent(new StorageEvent("storage"))`, c[0])))
		p.has(listTabs, c[1])
		p.do(chromedp.WaitVisible(".watchlists > .notice"))
	}
	p.has(shownKeys, "x:A")
	p.says("[data-absent]", "There is no subject “x:GONE”")
	p.press("[data-absent] .star")
	p.has("localStorage.watchlists", `[{"name":"Old","subjects":["x:A"]}]`)
	p.has(`localStorage["watchlists.damaged"]`, partly)
	p.says(".notice", "")
}

func (m market) testBlockedStorage(p *page) {
	p.visit("#/subject?key=x:B")
	p.do(onEachLoad(`for (const name of ["localStorage", "sessionStorage"])
			Object.defineProperty(window, name, {get() { throw new DOMException("blocked", "SecurityError") }})`), chromedp.Reload())
	p.signIn(m.restricted)
	p.press(".star")
	p.do(chromedp.WaitVisible(".unsaved"))
	p.visit("#/watchlists")
	p.has(shownKeys, "x:B")
}
