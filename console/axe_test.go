package main

import (
	"compress/gzip"
	"io"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"
)

// axe returns the script of axe-core, which looks for faults of accessibility.
var axe = sync.OnceValues(func() (string, error) {
	f, err := os.Open("testdata/axe.min.js.gz")
	if err != nil {
		return "", err
	}
	defer f.Close()
	r, err := gzip.NewReader(f)
	if err != nil {
		return "", err
	}
	script, err := io.ReadAll(r)
	return string(script), err
})

// findFaults returns the serious faults, each with the first element that has it.
const findFaults = `axe.run(document, {resultTypes: ["violations"]}).then(found => found.violations
	.filter(v => v.impact === "serious" || v.impact === "critical")
	.map(v => v.id + ": " + v.nodes[0].html.slice(0, 200) + " " + v.nodes[0].failureSummary))`

// accessible fails the test for each serious fault of accessibility that the page has now.
func (p *page) accessible(what string) {
	p.t.Helper()
	script, err := axe()
	if err != nil {
		p.t.Fatal(err)
	}
	if !value[bool](p, "typeof axe === 'object'") {
		p.do(evaluate(script + "; 0"))
	}
	for _, fault := range result(p, chromedp.Evaluate[[]string](findFaults, chromedp.EvalAwaitPromise)) {
		p.t.Errorf("%s: %s", what, fault)
	}
}

// theme and language choose those of the page.
func (p *page) choose(theme, language string) {
	p.t.Helper()
	for i, value := range []string{theme, language} {
		p.do(evaluate(strings.NewReplacer("INDEX", string(rune('0'+i)), "VALUE", value).Replace(
			`(() => { const s = document.querySelectorAll("header select")[INDEX]; s.value = "VALUE"; s.dispatchEvent(new Event("change", {bubbles: true})) })()`)))
	}
}

func (n node) testAccessibility(t *testing.T) {
	p := n.open(t, link("kind=ranking&topic=us_listed&ids=operating_revenue,assets&field=operating_revenue&limit=60&at=2016-03-31"))
	p.do(chromedp.WaitVisible("svg.line"))
	p.click("us:AAPL")
	p.do(chromedp.WaitVisible(".why .canvas"))
	p.accessible("a ranking")
	p.choose("dark", "zh")
	p.accessible("a ranking in the dark, in Chinese")
	p.click("条件筛选")
	p.do(chromedp.SetValue("textarea", "pe >"), chromedp.WaitVisible("mark"))
	p.accessible("a screen with an error")
	p.do(chromedp.Navigate(n.http + "/console/#/cluster"))
	p.until(`document.querySelectorAll(".chart:has(canvas)").length === 4`)
	p.accessible("the cluster in the dark")
	p.choose("light", "en")
	p.accessible("the cluster")
}
