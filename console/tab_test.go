package main

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// blank is a part of the page that sends no request.
const blank = "#/subject"

// visit follows a link within the page.
func (p *page) visit(hash string) {
	p.t.Helper()
	p.do(evaluate(fmt.Sprintf(`new Promise(done => {
		history.replaceState(null, "", "#/")
		addEventListener("hashchange", () => setTimeout(done, 20), {once: true})
		location.hash = %q
	})`, hash), chromedp.EvalAwaitPromise))
}

// fresh opens a link without the state of the part that was shown.
func (p *page) fresh(hash string) {
	p.t.Helper()
	p.visit(blank)
	p.visit(hash)
}

// forget reloads the page, so that no part returns to what the user had left open in it.
func (p *page) forget() {
	p.t.Helper()
	p.visit(blank)
	p.do(chromedp.Reload(), chromedp.WaitVisible("nav a"))
}

// lend gives the tab to a subtest, which fails for what the browser complains about meanwhile. A
// tab of its own would take a second longer.
func (p *page) lend(t *testing.T) *page {
	owner := p.t
	p.t = t
	t.Cleanup(func() {
		for _, text := range p.said() {
			t.Errorf("the browser's console has %s", text)
		}
		p.t = owner
	})
	return p
}

// open opens a link in the node's shared tab, in English and at the width of a desktop.
func (n node) open(t *testing.T, hash string) *page {
	t.Helper()
	p := n.tab.lend(t)
	p.visit(blank)
	p.resize(1440, 900)
	p.choose("", "en")
	p.visit(hash)
	return p
}
