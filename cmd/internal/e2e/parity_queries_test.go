package e2e_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	paritySnapshot = "POST /kamaitachi/api/data/v1/snapshot"
	parityPeriod   = "POST /kamaitachi/api/data/v1/period"
)

// parityAnswer is an answer of a snapshot.
type parityAnswer struct {
	StatusCode int           `json:"status_code"`
	StatusMsg  string        `json:"status_msg"`
	Data       []parityEntry `json:"data"`
}

// ranks asks for a ranking of subjects named p:... and returns them in order, or the error.
func (p *parityFront) ranks(t *testing.T, body string) string {
	t.Helper()
	_, _, text := p.send(t, "POST", strings.TrimPrefix(paritySnapshot, "POST "), body)
	var failed struct {
		StatusMsg string          `json:"status_msg"`
		Data      json.RawMessage `json:"data"`
	}
	if err := json.Unmarshal([]byte(text), &failed); err == nil && string(failed.Data) == "null" {
		return failed.StatusMsg
	}
	var answer parityAnswer
	if err := decodeStrictly(text, &answer); err != nil {
		t.Fatalf("%s: %v in %s", body, err, text)
	}
	var keys []string
	for _, e := range answer.Data {
		keys = append(keys, strings.TrimPrefix(e.Subject.Subject, "p:"))
	}
	return strings.Join(keys, " ")
}

// ranked saves twelve subjects, p:01 with the least figure to p:12, each with a report of its own
// day.
func (p *parityFront) ranked(t *testing.T) {
	t.Helper()
	for i := 1; i <= 12; i++ {
		p.gives(t, "POST /data/v1/save?id=1", fmt.Sprintf(`{"id":"p:%02d","data":{"2023-12-%02d":[%d,%d]}}`, i, 31-i, i, 100-i), 200, savedRow)
	}
}

func parityOrder(t *testing.T, f *parityFront) {
	f.ranked(t)
	const up, down = "01 02", "02 01"
	for order, want := range map[string]string{
		`1`: up, `7`: up, `99999999999999999999`: up, `-1`: down, `-7`: down, `0`: down, `"1"`: up, `"-1"`: down, `"asc"`: up, `"desc"`: down,
		`" ASC "`: up, `"\tDesc"`: down, `"+3"`: up, `" -3 "`: down, `""`: down, `null`: down,
	} {
		if got := f.ranks(t, `{"ids":"1001","subjects":"p:01,p:02","order":`+order+`}`); got != want {
			t.Errorf("order %s: %s, want %s", order, got, want)
		}
	}
	for _, order := range []string{`"upwards"`, `"1.5"`, `1.5`} { // an unknown text stays an error
		if got := f.ranks(t, `{"ids":"1001","subjects":"p:01","order":`+order+`}`); !strings.Contains(got, "order "+quoted(order)+" is not known") {
			t.Errorf("order %s: %s", order, got)
		}
	}
}

// quoted returns a JSON text or number as an error quotes it.
func quoted(value string) string { return `"` + strings.Trim(value, `"`) + `"` }

func parityCase(t *testing.T, f *parityFront) {
	if got := f.ranks(t, `{"IDS":"1001","Subjects":"p:01,p:02,p:03","ORDER":1,"Limit":2,"oFFset":1}`); got != "02 03" {
		t.Errorf("fields in other case: %s", got)
	}
	_, header, _ := f.send(t, "POST", strings.TrimPrefix(paritySnapshot, "POST "), `{"IDS":"1001","Subjects":"p:01","mood":1}`)
	if got := header.Get("Kamaitachi-Ignored"); got != "mood" {
		t.Errorf("ignored fields are named as %q", got)
	}
}

func parityAll(t *testing.T, f *parityFront) {
	keys := "p:01,p:02,p:03,p:04,p:05,p:06,p:07,p:08,p:09,p:10,p:11,p:12"
	const all = "12 11 10 09 08 07 06 05 04 03 02 01"
	for limit, want := range map[string]string{
		`"limit":-1`: all, `"limit":-1,"offset":-1`: all, `"limit":-1,"offset":10`: all[30:], `"offset":-1`: all[:29], `"limit":0`: all[:29], `"limit":2`: all[:5],
	} {
		if got := f.ranks(t, `{"ids":"1001","subjects":"`+keys+`",`+limit+`}`); got != want {
			t.Errorf("%s: %s, want %s", limit, got, want)
		}
	}
	for _, limit := range []string{`"limit":-2`, `"limit":10001`, `"offset":-2`} {
		body := `{"ids":"1001","subjects":"` + keys + `",` + limit + `}`
		if got := f.ranks(t, body); !strings.HasPrefix(got, all[:29]) || strings.Contains(limit, "limit") != (got == all) {
			t.Errorf("%s: %s", limit, got)
		}
		if _, _, got := f.send(t, "POST", "/api/v2/snapshot", body); !strings.Contains(got, `"status":400`) {
			t.Errorf("/api/v2 with %s: %s", limit, got)
		}
	}
	crowd, reports := &protocol.PutSubjects{}, &protocol.Put{IDs: []string{"1001"}}
	for i := range protocol.MaxLimit + 1 {
		key := fmt.Sprintf("crowd:%05d", i)
		crowd.Subjects = append(crowd.Subjects, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Topics: []string{"crowd"}}, Set: protocol.FieldTopics})
		reports.Reports = append(reports.Reports, protocol.Report{Subject: key, ReportDate: 1, Values: []float64{float64(i)}})
	}
	sdk := openSDK(t, f.native)
	if _, err := sdk.PutSubjects(t.Context(), crowd); err != nil {
		t.Fatal(err)
	}
	if _, err := sdk.Put(t.Context(), reports); err != nil {
		t.Fatal(err)
	}
	path := strings.TrimPrefix(paritySnapshot, "POST ")
	if _, _, text := f.send(t, "POST", path, `{"ids":"1001","topic":"crowd","limit":-1}`); !strings.Contains(string(text), "more than the maximum") {
		t.Errorf("limit -1 of 10,001 gives %.200s", text)
	}
	_, _, text := f.send(t, "POST", path, `{"ids":"1001","topic":"crowd","limit":-1,"offset":1}`)
	var answer parityAnswer
	if err := decodeStrictly(text, &answer); err != nil {
		t.Fatal(err)
	}
	if len(answer.Data) != 10_000 || answer.Data[0].Subject.Subject != "crowd:09999" {
		t.Errorf("limit -1 of 10,000 gives %d rows: %.200s", len(answer.Data), text)
	}
}

func parityUsual(t *testing.T, f *parityFront) {
	const subject = `{"subject":"p:07","name":"p:07","status":"213001","listing_date":"","category":"stock"}`
	for _, ids := range []string{``, `"ids":"",`, `"ids":null,`, `"ids":[],`} {
		f.gives(t, paritySnapshot, `{`+ids+`"subjects":"p:07"}`, 200,
			`{"status_code":0,"status_msg":"success","data":[{"subject":`+subject+`,"data":{"operating_income":7,"parent_holder_net_profit":93}}]}`)
		f.gives(t, parityPeriod, `{`+ids+`"subjects":"p:07"}`, 200, `{"status_code":0,"status_msg":"success","data":[{"subject":`+subject+
			`,"data":[{"end_date":"2023-12-24","period":"","declare_date":"","year":"2023","combine":"p:07:2023_","operating_income":7,"parent_holder_net_profit":93}]}]}`)
	}
	if got := f.ranks(t, `{"subjects":"p:07","table":2}`); !strings.HasPrefix(got, "ids: at least one indicator is required") {
		t.Errorf("a table without the usual two: %s", got)
	}
}

func parityField(t *testing.T, f *parityFront) {
	for field, want := range map[string]string{
		`"field":"end_date","order":1`: "12 02 01", `"field":"end_date"`: "01 02 12", `"field":"report_date"`: "01 02 12",
		`"field":"subject_key","order":1`: "01 02 12", `"field":"subject_key"`: "12 02 01", `"field":"subject"`: "12 02 01",
	} {
		if got := f.ranks(t, `{"ids":"1001","subjects":"p:12,p:01,p:02",`+field+`}`); got != want {
			t.Errorf("%s: %s, want %s", field, got, want)
		}
	}
}

func parityManual(t *testing.T, f *parityFront) {
	const recent = "POST /api/v1/snapshot/recent"
	f.gives(t, recent, `{"subject_keys":["p:07"],"indicator_codes":["1001"],"report_types":["0408"],"periods":["20231224","20230930"]}`, 200,
		`{"status_code":0,"status_msg":"success","data":[{"subject":{"subject":"p:07","name":"p:07","status":"213001","listing_date":"","category":"stock"},`+
			`"data":[{"end_date":"2023-12-24","period":"","declare_date":"","year":"2023","combine":"p:07:2023_","report_type":"0408","1001":7}]}]}`)
	var figures map[string]any
	_, _, text := f.send(t, "GET", "/stats", "")
	if err := json.Unmarshal([]byte(text), &figures); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	for _, name := range []string{"cache_hit_rate", "cache_hits", "cache_misses", "cache_entries", "cache_bytes", "total_requests", "uptime_seconds",
		"subjects", "reports", "applied_index"} {
		if _, ok := figures[name].(float64); !ok {
			t.Errorf("/stats has %s: %v", name, figures[name])
		}
	}
	if role := map[bool]string{false: "standalone", true: "gateway"}[f.gateway]; figures["role"] != role {
		t.Errorf("/stats has the role %v, want %s", figures["role"], role)
	}
	if hits := figures["cache_hits"].(float64); hits == 0 || figures["reports"].(float64) < 12 {
		t.Errorf("/stats after rankings: %s", text)
	}
	for name, value := range figures {
		if _, object := value.(map[string]any); object != (f.gateway && name == "nodes") {
			t.Errorf("/stats is flat but for the rows of a gateway's nodes: %s is %v", name, value)
		}
	}
	if rows, _ := figures["nodes"].(map[string]any); f.gateway && (len(rows) != 1 || rows[f.node] == nil) {
		t.Errorf("/stats has the rows %v, want one of %s", rows, f.node)
	}
}
