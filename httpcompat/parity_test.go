package httpcompat

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The answers that clients of the reference decode, as the table "Parity" of http-compatibility.md
// has them. These tests hold the types and texts of that table; they are never written anew from
// what is answered.

// strictly decodes JSON into v, which must have every field.
func strictly(t *testing.T, text string, v any) {
	t.Helper()
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
}

// parityRow is a row of get and search.
type parityRow struct {
	ID         string                `json:"id"`
	Data       map[string][]*float64 `json:"data"`
	CreateTime string                `json:"createTime"`
	UpdateTime int64                 `json:"updateTime"`
}

func TestParityRows(t *testing.T) {
	b := newModelBackend().load(t)
	b.now = 1_704_067_200 // 2024-01-01
	_, url := start(t, b, quiet())
	saved := `{"id":"33:300033","data":{"1672502400":[1.5,null,3],"1680220800":[2]}}`
	if r := send(t, "POST", url+"/data/v1/save?id=1", saved); r.body != `{"code":200,"message":"success","data":true}` {
		t.Fatal(r.body)
	}
	want := `{"id":"33:300033","data":{"1672502400":[1.5,null,3],"1680220800":[2]},"createTime":"2024-01-01 00:00:00","updateTime":1704067200}`
	r := send(t, "GET", url+"/data/v1/get/33:300033?tableId=1", "")
	if r.body != `{"code":200,"message":"success","data":`+want+`}` {
		t.Errorf("get: %s", r.body)
	}
	var get struct {
		Code    int       `json:"code"`
		Message string    `json:"message"`
		Data    parityRow `json:"data"`
	}
	strictly(t, r.body, &get)
	r = send(t, "POST", url+"/data/v1/search", `{"tableId":1,"subjectIds":["33:300033"]}`)
	if r.body != `{"code":200,"message":"success","data":{"rows":[`+want+`],"count":1}}` {
		t.Errorf("search: %s", r.body)
	}
}

func TestParityWritesWithoutTableOrData(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	good := `{"id":"33:300033","data":{"1672502400":[1.5]}}`
	for _, c := range []struct{ method, path, body, message string }{
		{"POST", "/data/v1/save", good, "invalid table id"},
		{"POST", "/data/v1/save?id=", good, "invalid table id"},
		{"DELETE", "/data/v1/delete/33:300033", "", "invalid table id"},
		{"POST", "/data/v1/save?id=1", `{"id":"33:300033","data":{}}`, "id or data is empty"},
		{"POST", "/data/v1/save?id=1", `{"id":"","data":{"1672502400":[1.5]}}`, "id or data is empty"},
	} {
		r := send(t, c.method, url+c.path, c.body)
		if want := `{"code":400,"message":"` + c.message + `","data":null}`; r.status != 400 || r.body != want {
			t.Errorf("%s %s: HTTP %d %s, want %s", c.method, c.path, r.status, r.body, want)
		}
	}
	if r := send(t, "GET", url+"/data/v1/get/33:00000009", ""); r.status != 200 {
		t.Errorf("get without a table: %s", r.body)
	}
}

func TestParityGatewayStats(t *testing.T) {
	b := newModelBackend()
	asGateway(b)
	_, url := start(t, b, quiet())
	r := send(t, "GET", url+"/kamaitachi/api/data/v1/stats", "")
	var stats struct {
		StatusCode int    `json:"status_code"`
		StatusMsg  string `json:"status_msg"`
		Data       struct {
			Nodes   []string `json:"nodes"`
			PerNode []struct {
				Node         string `json:"node"`          // ours
				TotalRecords int    `json:"total_records"` // ours
				StockCount   int    `json:"stock_count"`   // ours
				Cache        struct {
					Entries int     `json:"entries"`
					Max     int     `json:"max"` // ours
					Hits    int     `json:"hits"`
					Misses  int     `json:"misses"`
					HitRate float64 `json:"hit_rate"`
				} `json:"cache"`
			} `json:"per_node"`
			Aggregate struct {
				TotalRecords int    `json:"total_records"` // ours
				StockCount   int    `json:"stock_count"`   // ours
				Entries      int    `json:"entries"`
				Max          int    `json:"max"` // ours
				Hits         int    `json:"hits"`
				Misses       int    `json:"misses"`
				HitRate      string `json:"hit_rate"`
			} `json:"aggregate"`
		} `json:"data"`
	}
	strictly(t, r.body, &stats)
	d := &stats.Data
	if len(d.Nodes) != 2 || len(d.PerNode) != 2 || d.PerNode[1].Node != d.Nodes[1] || d.PerNode[0].Cache.Hits != 199 ||
		d.PerNode[0].Cache.HitRate != 99.5 || d.Aggregate.HitRate != "99.50%" || d.Aggregate.Misses != 1 {
		t.Errorf("%s", r.body)
	}
	b.stats.Nodes[1].Figures, b.stats.Figures[3].Number = nil, 0 // a node that does not answer, and no hit yet
	r = send(t, "GET", url+"/kamaitachi/api/data/v1/stats", "")
	strictly(t, r.body, &stats)
	if d.Aggregate.HitRate != "0.00%" || d.PerNode[1].Cache.Entries != 0 {
		t.Errorf("%s", r.body)
	}
}

func TestParityTimesThatTheClientGave(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	save := func(more string) string {
		return send(t, "POST", url+"/data/v1/save?id=1", `{"id":"33:300033","data":{"1672502400":[1]}`+more+`}`).body
	}
	shows := func(want string) {
		t.Helper()
		if r := send(t, "GET", url+"/data/v1/get/33:300033?tableId=1", ""); !strings.Contains(r.body, want) {
			t.Errorf("%s, want %s", r.body, want)
		}
	}
	save(`,"createTime":"2024-01-01 00:00:00","updateTime":1672502400`)
	shows(`"createTime":"2024-01-01 00:00:00","updateTime":1672502400}`)
	save(``)
	shows(`"createTime":"2024-01-01 00:00:00","updateTime":1700000000}`)
	save(`,"createTime":"","updateTime":1672502400000`)
	shows(`"createTime":"2024-01-01 00:00:00","updateTime":1672502400000}`)
	save(`,"createTime":"2020-02-29 12:30:00"`)
	shows(`"createTime":"2020-02-29 12:30:00","updateTime":1700000000}`)
	if got := save(`,"createTime":"yesterday"`); !strings.Contains(got, `"code":400`) {
		t.Error(got)
	}
}

func TestParitySavesNameTheColumnsOfTablesWithoutAny(t *testing.T) {
	b := newModelBackend().load(t)
	plain := &protocol.PutTables{Tables: []protocol.Table{{Number: 3, Name: "table3"}}}
	if _, err := b.apply(context.Background(), &protocol.Write{Tables: plain}); err != nil {
		t.Fatal(err)
	}
	_, url := start(t, b, quiet())
	for _, data := range []string{`{"1672502400":[1.5,null,3]}`, `{"1672502400":[1],"1680220800":[1,2,3,4]}`, `{"1672502400":[7,8]}`} {
		r := send(t, "POST", url+"/data/v1/save?id=3", `{"id":"33:300033","data":`+data+`}`)
		if r.body != `{"code":200,"message":"success","data":true}` {
			t.Fatal(r.body)
		}
	}
	r := send(t, "GET", url+"/data/v1/get/33:300033?tableId=3", "")
	if !strings.Contains(r.body, `"data":{"1672502400":[7,8],"1680220800":[1,2,3,4]}`) {
		t.Error(r.body)
	}
	if r := send(t, "GET", url+"/api/v2/tables", ""); !strings.Contains(r.body, `{"id":"c3","code":""`) || strings.Contains(r.body, `"c4"`) {
		t.Error(r.body)
	}
	r = send(t, "POST", url+"/data/v1/save?id=2", `{"id":"33:300033","data":{"1672502400":[1,2,3]}}`)
	if r.status != 400 { // table 2 has names of its own here
		t.Error(r.body)
	}
}

// parityBreaker is what is shown of a breaker.
type parityBreaker struct {
	Name                 string  `json:"name"`
	State                string  `json:"state"`
	Requests             uint32  `json:"requests"`
	Successes            uint32  `json:"successes"`
	Failures             uint32  `json:"failures"`
	FailureRate          float64 `json:"failure_rate"`
	ConsecutiveSuccesses uint32  `json:"consecutive_successes"`
	ConsecutiveFails     uint32  `json:"consecutive_fails"`
	StateChangedAt       string  `json:"state_changed_at"`
}

func TestParityBreakers(t *testing.T) {
	for name, with := range map[string]func(*modelBackend){"node": func(*modelBackend) {}, "gateway": asGateway} {
		t.Run(name, func(t *testing.T) {
			b := newModelBackend().load(t)
			with(b)
			_, url := start(t, b, quiet())
			rank(t, url, rankBody, 3)
			var monitor struct {
				Code    int    `json:"code"`
				Message string `json:"message"`
				Data    struct {
					CircuitBreaker map[string]parityBreaker `json:"circuit_breaker"`
				} `json:"data"`
			}
			strictly(t, send(t, "GET", url+"/monitor/status", "").body, &monitor)
			var bare map[string]parityBreaker
			strictly(t, send(t, "GET", url+"/metrics/circuit_breaker", "").body, &bare)
			for _, all := range []map[string]parityBreaker{monitor.Data.CircuitBreaker, bare} {
				for _, name := range []string{"default", "snapshot", "period", "selection", "recent", "rows"} {
					k, ok := all[name]
					if !ok || k.Name != name || k.State != "CLOSED" || len(k.StateChangedAt) != len("2026-11-30 21:10:23") {
						t.Errorf("%s: %+v, there: %v", name, k, ok)
					}
				}
				if k := all["snapshot"]; k.Requests != 3 || k.Successes != 3 || k.ConsecutiveSuccesses != 3 {
					t.Errorf("after three rankings: %+v", k)
				}
			}
			if monitor.Code != 200 || monitor.Message != "success" {
				t.Errorf("%+v", monitor)
			}
		})
	}
}

// parityEntry is an entry of a ranking.
type parityEntry struct {
	Subject struct {
		Subject     string `json:"subject"`
		Name        string `json:"name"`
		Status      string `json:"status"`
		ListingDate string `json:"listing_date"`
		Category    string `json:"category"`
	} `json:"subject"`
	Data map[string]float64 `json:"data"`
}

// ranked asks for a ranking and returns its subjects in order, and the first entry.
func ranked(t *testing.T, url, body string) (subjects string, first parityEntry) {
	t.Helper()
	var answer struct {
		StatusCode int           `json:"status_code"`
		StatusMsg  string        `json:"status_msg"`
		Data       []parityEntry `json:"data"`
	}
	strictly(t, send(t, "POST", url+pathSnapshot, body).body, &answer)
	if answer.StatusCode != 0 {
		return answer.StatusMsg, first
	}
	var keys []string
	for i, e := range answer.Data {
		if i == 0 {
			first = e
		}
		keys = append(keys, e.Subject.Subject)
	}
	return strings.Join(keys, " "), first
}

func TestParityOrderAndNamesOfFields(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	const high, low = "33:00000010 33:00000009", "33:00000009 33:00000010"
	ask := func(more string) string {
		got, _ := ranked(t, url, `{"ids":"1001","subjects":"33:00000009,33:00000010",`+more+`}`)
		return got
	}
	for order, want := range map[string]string{
		`1`: low, `2`: low, `99999999999999999999`: low, `-1`: high, `-7`: high, `0`: high, `"7"`: low, `" ASC "`: low, `"Desc"`: high,
		`"-3"`: high, `"0"`: high, `""`: high, `null`: high, `"\t1"`: low,
	} {
		if got := ask(`"order":` + order); got != want {
			t.Errorf("order %s: %s", order, got)
		}
	}
	for _, order := range []string{`"upwards"`, `"1.5"`, `1.5`, `"--1"`} {
		if got := ask(`"order":` + order); !strings.Contains(got, "is not known") {
			t.Errorf("order %s: %s", order, got)
		}
	}
	for _, more := range []string{`"ORDER":1`, `"Order":"asc","LIMIT":5`} {
		if got := ask(more); got != low {
			t.Errorf("%s: %s", more, got)
		}
	}
	for _, more := range []string{`"limit":-1`, `"limit":-1,"offset":-1`, `"offset":-1`} {
		if got := ask(more); got != high {
			t.Errorf("%s: %s", more, got)
		}
	}
}

func TestParityWithoutIndicators(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for _, ids := range []string{``, `"ids":"",`, `"ids":null,`, `"ids":[],`} {
		_, first := ranked(t, url, `{`+ids+`"subjects":"33:00000009"}`)
		if len(first.Data) != 2 || first.Data["operating_income"] != 349083652.53078425 || first.Data["parent_holder_net_profit"] != 72957910.88456361 {
			t.Errorf("%s: %v", ids, first)
		}
		r := send(t, "POST", url+pathPeriod, `{`+ids+`"subjects":"33:00000009"}`)
		if !strings.Contains(r.body, `"operating_income":349083652.53078425,"parent_holder_net_profit":72957910.88456361`) {
			t.Errorf("period %s: %s", ids, r.body)
		}
	}
	if got, _ := ranked(t, url, `{"subjects":"33:00000009","table":"macro"}`); !strings.HasPrefix(got, "ids: at least one indicator is required") {
		t.Error(got)
	}
}

func TestParitySortingByDateAndKey(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for field, want := range map[string]string{
		`"field":"end_date","order":1,"timestamp":"2023-10-01"`: "33:00000009", `"field":"subject_key","order":1`: "33:00000009 33:00000010",
		`"field":"subject_key"`: "33:00000010 33:00000009", `"field":"end_date"`: "33:00000009 33:00000010",
	} {
		if got, _ := ranked(t, url, `{"ids":"1001","subjects":"33:00000010,33:00000009",`+field+`}`); got != want {
			t.Errorf("%s: %s, want %s", field, got, want)
		}
	}
}
