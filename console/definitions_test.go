package main

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestAnOpenPageFollowsTheDefinitions(t *testing.T) {
	t.Parallel()
	n := dailyPrices(t)
	define := func(formula string) {
		t.Helper()
		ask(t, n.http+"/api/v2/tables", `[{"name":"px","formulas":[`+formula+`]}]`, new(any))
	}
	p := browse(t, n.http, screener("table=px&columns=score&sort=score desc&live=yes"))
	p.do(chromedp.WaitVisible("[data-live=failed]"), chromedp.WaitVisible(".trouble"))

	define(`{"id":"score","expression":"close / 1000","title":"Share","format":"0.0%"}`)
	p.do(chromedp.WaitVisible("[data-live=live]"), chromedp.WaitNotPresent(".trouble"))
	const shown = `(text => %s.every(part => text.includes(part)))(document.querySelector("main").innerText)`
	p.until(fmt.Sprintf(shown, `["Share", "21.7"]`))

	define(`{"id":"score","expression":"close","title":"Last close","format":"0.00"}`)
	p.until(fmt.Sprintf(shown, `["Last close", "217.00"]`))

	p.fresh("#/subject?key=A")
	p.says(".tiles [data-figure=score]", "217.00")
	define(`{"id":"score","expression":"volume","title":"Traded","format":"0.0"}`)
	p.says(".tiles dt[title=score]", "Traded")
	p.says(".tiles [data-figure=score]", "7.0")
}
