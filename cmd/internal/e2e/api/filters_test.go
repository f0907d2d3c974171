//go:build unix

package api_test

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// defineScreener replaces the screen "plain", until retailScreens restores it.
func (r retail) defineScreener(value string) {
	r.write(fmt.Sprintf(`POST tables [{"name":"private_px","screens":[{"name":"plain","universe":{"topic":"private_listed"},"where":"private_score > 0",
"params":{"times":1},"sort":[{"of":"close"}],"columns":["close","name",{"as":"place","of":"rank(close)"},{"as":"value","of":%q},
{"as":"kind","of":"tag(\"private_kind\")"},{"as":"more","of":"private_score * $times"}]}]}]`, value))
}

func (r retail) checkFilters() {
	r.defineScreener("close * private_score")
	defer r.write(retailScreens)
	const filters = `[{"column":"value","min":null,"max":%d},{"column":"kind","in":["x"]},{"column":"name","contains":"STOCK 1"}]`
	const request = `POST screen {"saved":"plain","filters":` + filters + `,"select":["place","close"],"params":{"times":2},"limit":1%s}`
	ann := r.customer("filters", time.Hour)
	for _, user := range []web{r.web, ann} {
		for i := range 8 { // the reply cache must tell the bounds apart
			most := 12 + i%2
			want := []string{fmt.Sprintf(`"total":%d,`, most-8), `"universe":29,`, fmt.Sprintf(`{"place":%d,"close":%d}`, 30-most, most)}
			user.want(200, fmt.Sprintf(request, most, ""), want...)
			user.want(200, "GET screens/plain?limit=1&times=2&select=place,close&filters="+url.QueryEscape(fmt.Sprintf(filters, most)), want...)
		}
		next := user.want(200, fmt.Sprintf(request, 12, `,"cursor":true`)).Next
		user.want(200, fmt.Sprintf(request, 12, `,"cursor":`+strconv.Quote(next)), `{"place":19,"close":11}`)
		user.want(400, fmt.Sprintf(request, 13, `,"cursor":`+strconv.Quote(next)))
		user.want(200, "GET screens/plain?limit=1&times=7&select=more&select=close&format=csv", "more,close", "7,29")
		user.want(200, "GET screens/plain?limit=1&times=7&select=more,+close,&format=csv", "more,close", "7,29")
		user.want(400, "GET screens/plain?filters=pe", "filters")
	}
	r.checkFilterErrors()
	r.checkFilteredWatches()
	r.write(`POST tables [{"name":"private_px","screens":[{"name":"plain","where":"close between $select and $filters","params":{"select":0,"filters":0}}]}]`)
	for _, user := range []web{r.web, ann} {
		user.want(200, "GET screens/plain?select=3&filters=5", `"total":3,`)
	}
}

func (r retail) checkFilterErrors() {
	ann := r.customer("mistakes", time.Hour)
	for fields, message := range map[string]string{
		`"filters":[{"column":"rivate_score","min":1}]`:                           "not a column",
		`"select":["valeu"]`:                                                      "did you mean",
		`"filters":[{"column":"kind","min":1}]`:                                   "use in or contains",
		`"filters":[{"column":"value","in":["a"]}]`:                               "use min or max",
		`"filters":[{"column":"kind","in":[]}]`:                                   "omit a filter",
		`"filters":[{"column":"kind","in":[""]}]`:                                 "empty text",
		`"filters":[{"column":"value","to":"2024-02-30"}]`:                        "expected a day",
		`"filters":[{"min":1}]`:                                                   "a filter is an object",
		`"filters":[` + strings.Repeat(`{"column":"close","min":1},`, 64) + `{}]`: "more than 64",
	} {
		ann.discreet(400, `POST screen {"saved":"plain",`+fields+"}", message)
		ann.discreet(400, `POST watch {"watches":[{"id":"w","screen":{"saved":"plain",`+fields+"}}]}", message)
	}
}

func (r retail) checkFilteredWatches() {
	const watch = `POST watch {"watches":[{"id":"w","screen":{"saved":"plain","filters":[{"column":"value","min":10}],"select":["close"],
"universe":{"subjects":["s05",%q]}}}]}`
	ann, bob := r.customer("filtering ann", time.Hour).events(fmt.Sprintf(watch, "s06")), r.customer("filtering bob", time.Hour).events(fmt.Sprintf(watch, "s30"))
	ann("page", `"total":0,`, `"universe":2`)
	bob("page", `"total":0,`, `"universe":1`)
	r.price(5, 11)
	defer r.price(5, 5)
	ann("change", `"total":1,`, `"universe":2`)
	bob("change", `"total":1,`, `"universe":1`)
	r.defineScreener("close * 2")
	ann("change", `"total":2,`)
	r.defineScreener(`tag("private_kind")`)
	ann("error", `"status":400`, "use in or contains")
	bob("error", `"status":400`, "use in or contains")
}
