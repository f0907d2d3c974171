//go:build unix

package api_test

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The stock s01 splits 2 for 1 on 4 January, and s02 has 5,001 bars. Of the others with a bar, s03
// fails the condition, s30 is outside the universe, and "hidden" is hidden.
func (r retail) loadHistories() {
	r.write(`POST tables [{"name":"private_bars","placement":"split","cadence":"day","splits":"private_bars.private_split",
"indicators":[{"id":"close","per_share":true},{"id":"private_split"},{"id":"P/E"}],
"formulas":[{"id":"twice","expression":"2 * close"},{"id":"dear","expression":"close > 100"},{"id":"score","expression":"7 * close"}]},
{"name":"private_reports","indicators":[{"id":"revenue"}]}]`)
	bars := []string{`"s01","report_date":"2024-01-02","close":100`, `"s01","report_date":"2024-01-03","close":120`,
		`"s01","report_date":"2024-01-04","close":61,"private_split":2`, `"s03","report_date":"2024-01-04","close":1`,
		`"s30","report_date":"2024-01-04","close":9`, `"hidden","report_date":"2024-01-04","close":9`}
	for back := range 5001 {
		bars = append(bars, fmt.Sprintf(`"s02","report_date":%q,"close":9`, time.Date(2024, 1, 4-back, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)))
	}
	r.write(`POST rows {"table":"private_bars","replace":true,"rows":[{"subject":` + strings.Join(bars, `},{"subject":`) + `}]}`)
	r.write(`POST rows {"table":"private_reports","rows":[
{"subject":"s01","report_date":"2023-06-30","declare_date":"2023-07-20","report_type":"final","revenue":10},
{"subject":"s01","report_date":"2023-06-30","declare_date":"2023-12-20","report_type":"final","revenue":11},
{"subject":"s01","report_date":"2023-06-30","declare_date":"2023-07-01","report_type":"private_draft","revenue":98},
{"subject":"s01","report_date":"2023-09-30","declare_date":"2023-10-01","report_type":"private_draft","revenue":99}]}`)
	r.write(`POST subjects [{"subject":"hidden","topics":["private_listed"],"tags":{"hidden,by":["feed"]}}]`)
	r.write(`POST tables [{"name":"private_bars","screens":[
{"name":"stock","universe":{"topic":"private_listed"},"where":"close > $min","params":{"min":5,"index":"s02"},"offset":3,
 "columns":["name","close",{"as":"double","of":"twice"},"dear","P/E",{"as":"sales","of":"private_reports.revenue"},
  {"as":"score","of":"round(close)"},{"as":"copy","of":"score"},{"as":"base","of":"of($index, close)"},
  {"as":"recent","of":"private_reports.revenue within 10d"}]},
{"name":"yesterday","at":"2024-01-03","columns":["close"]},
{"name":"monthly","at":["2024-01","2024-02"],"known_at":"at","columns":["close"]},{"name":"names","columns":["name"]}]},
{"name":"private_reports","screens":[{"name":"finals","report_types":["final"],"columns":["revenue"]},
{"name":"filed","known_at":"2023-08-01","columns":["revenue"]}]}]`)
}

func (r retail) withHistory(sub string, claim any) web {
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{"sub": sub, "aud": "kamaitachi", "exp": time.Now().Add(time.Hour).Unix(),
		"screens": []string{"plain", "monthly"}, "history": claim}).SignedString(r.secret)
	check(r, err)
	return web{r.T, r.address, token}
}

var historyScreens = []string{"stock", "yesterday", "monthly", "names", "finals", "filed", "rivate_gone"}

func (r retail) checkHistory() {
	ann := r.withHistory("history", historyScreens)
	for fields, want := range map[string]string{
		`"saved":"stock"`: "close,double,dear,P/E 2024-01-04,61,122,0, 2024-01-03,120,240,1, 2024-01-02,100,200,0,",
		`"saved":"stock","select":["double","close"],"adjusted":true,"limit":2`: "double,close 2024-01-04,122,61 2024-01-03,120,60",
		`"saved":"stock","select":["close"],"to":"2024-01-03","limit":1`:        "close 2024-01-03,120",
		`"saved":"stock","select":["close","close"],"from":"2024-01-04"`:        "close 2024-01-04,61",
		`"saved":"stock","select":["sales"]`:                                    "sales 2023-09-30,99 2023-06-30,11",
		`"saved":"yesterday","to":"2025"`:                                       "close 2024-01-03,120 2024-01-02,100",
		`"saved":"yesterday","from":"2025"`:                                     "close",
		`"saved":"finals"`:                                                      "revenue 2023-06-30,11",
		`"saved":"filed"`:                                                       "revenue 2023-06-30,10",
	} {
		request := `POST history {"subject":"s01",` + fields + "}"
		for _, user := range []web{ann, r.web} {
			user.discreet(200, request)
			text, err := io.ReadAll(user.send(request, "Accept", "text/csv").Body)
			if got := strings.Join(strings.Fields(string(text)), " "); err != nil || got != "report_date,"+want {
				r.Errorf("%s: %s (%v), want %s", request, got, err, want)
			}
		}
	}
	ann.discreet(200, `POST history {"saved":"stock","subject":"s03","params":{"min":0},"select":["close"]}`,
		`"columns":["close"],"data":[{"report_date":"2024-01-04","values":{"close":1}}]`)

	ann.discreet(400, `POST history {"saved":"stock","subject":"s02","limit":-1}`, "more than the maximum of 5000 rows")
	const long = `POST history {"saved":"stock","subject":"s02"}`
	if all := ann.discreet(200, long); strings.Count(all.text, "report_date") != 5000 || !strings.Contains(all.text, `"more":true`) {
		r.Errorf("%d rows, and %v", strings.Count(all.text, "report_date"), all.Header)
	}
	ann.discreet(429, long, "300 rows per minute")
}

func (r retail) checkHistoryDenials() {
	ann := r.withHistory("history denials", historyScreens)
	const request = `POST history {"saved":%q,"subject":%q%s}`
	unknown := ann.discreet(404, fmt.Sprintf(request, "stock", "none", "")).text
	for _, subject := range []string{"hidden", "s03", "s30", "s04", "s01,s30"} {
		ann.discreet(404, fmt.Sprintf(request, "stock", subject, ""), unknown)
	}
	for field, status := range map[string]int{
		`"known_at":"2023"`: 400, `"report_types":["x"]`: 400, `"superseded":true`: 400, `"table":"x"`: 400, `"limit":5001`: 400,
		`"select":["twice"]`: 400, `"select":["score"]`: 400, `"select":["copy"]`: 400, `"select":["base"]`: 400, `"select":["close","sales"]`: 400,
		`"from":"2024","to":"2023"`: 400, `"from":"2024-01-03T00:00:00+08:00"`: 400, `"params":{"index":"s30"}`: 403,
		`"select":["recent"]`: 400,
	} {
		name, _, _ := strings.Cut(field[1:], `"`)
		ann.discreet(status, fmt.Sprintf(request, "stock", "s01", ","+field), name)
	}
	ann.discreet(400, fmt.Sprintf(request, "names", "s01", ""), "plain name")
	ann.discreet(400, fmt.Sprintf(request, "monthly", "s01", ""), "many dates")
	ann.discreet(404, fmt.Sprintf(request, "rivate_gone", "s01", `,"limit":5001`))
	ann.discreet(403, `POST screen {"saved":"stock"}`)
	ann.discreet(400, `POST screen {"saved":"monthly","limit":5}`, "cannot run a screen at many dates")
	// An application may have had a claim of this name for its own purposes.
	for _, other := range []web{ann, r.customer("no history", time.Hour), r.withHistory("mistyped", "plain"), r.withHistory("mistyped", true)} {
		other.discreet(200, `POST screen {"saved":"plain","limit":1}`)
		other.discreet(403, fmt.Sprintf(request, "plain", "s01", ""), "claim history")
	}
}

func (r retail) checkDelayedHistory() {
	feed := &protocol.FeedWrite{Name: "private_filings", Cursor: "1", Put: protocol.Put{Table: "private_reports"}, Status: protocol.FeedStatus{Error: "private host"}}
	r.await(r.nodes[0].Feed(r.Context(), feed))
	delayOf := func(column string) string {
		ann := r.withHistory(time.Now().String(), historyScreens) // polling must not reach a limit
		response := ann.discreet(200, `POST history {"saved":"stock","subject":"s01","select":["`+column+`"]}`)
		delay := response.Header.Get("Kamaitachi-Delayed")
		if (delay != "") != strings.Contains(response.text, `"stale":`) { // Clients read only the body.
			r.Errorf("the header says %q, and the body is %s", delay, response.text)
		}
		return delay
	}
	r.cluster.Within("the statements are delayed", func() bool { return strings.HasPrefix(delayOf("sales"), protocol.NoticeFeedStopped) })
	if delay := delayOf("close"); strings.HasPrefix(delay, protocol.NoticeFeedStopped) {
		r.Errorf("the prices are %s", delay)
	}
	r.await(r.nodes[0].Feed(r.Context(), &protocol.FeedWrite{Name: feed.Name, Put: feed.Put, Drop: true}))
}
