package decode

import (
	"bytes"
	"encoding/json"
	"math"
	"strings"
	"testing"
)

// bodySeeds are bodies as clients send them, and as they should not.
var bodySeeds = []string{
	`{"ids":"operating_income,1002","subjects":"33:1, 33:2,,33:1","field":"1001","order":-1,"offset":0,"limit":10,"timestamp":0}`,
	`{"subject_keys":["33:1"],"indicators":["1001"],"order_by":"report_date","order":"asc","start_date":"2020-01-01","end_date":"2023-12-31"}`,
	`{"ids":"a","topic":"t","table":2,"known_at":1700000000,"report_type":"0408","method":"market:code"}`,
	`{"ids":"\u4e2d\ud83d\ude00\n\"\\","unknown":[1,2.5e-3,{"x":[null,true,false,"y"]}],"limit":1e2}`,
	`{"ids":"a","timestamp":"2023Q4","known_at":"2023-12-31T16:00:00Z","start_date":1703980800,"end_date":"20231231"}`,
	`{"ids":"a","timestamp":20231231}`, `{"ids":"a","known_at":"45291"}`,
	`{"ids":"","idS":"b"}`, `{"topic":"a","Topic":"b","limit":1,"LIMIT":2}`,
	`{}`, `[]`, `null`, `{"ids":`, `{"ids":"a"} x`, `{"ids":"a","ids":"b"}`, `{"limit":-1}`, `{"limit":9223372036854775808}`, "{\"ids\":\"\xff\"}",
	`{"":272E375808}`, `{"limit":1e999}`, `{"offset":"1"}`, `{"order":"up"}`, `{"subjects":null}`, ` { "ids" : "a" } `, `{"a":01}`, `{"a":1.}`, `{"a":"` + "\t" + `"}`,
}

// FuzzBody compares the reader of bodies with encoding/json: what is no JSON is refused, what is
// taken is a JSON object, and the texts and numbers in it are those that encoding/json reads.
func FuzzBody(f *testing.F) {
	for _, seed := range bodySeeds {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var r reader
		var b body
		r.reset(data)
		if err := b.read(&r, snapshotFields); err != nil {
			return
		}
		// Unlike a map, a struct matches names in any case, as the reader does.
		var want struct {
			IDs, Topic, Field, Offset, Limit, Timestamp any

			OrderBy    any `json:"order_by"`
			ReportType any `json:"report_type"`
			KnownAt    any `json:"known_at"`
		}
		judge := json.NewDecoder(bytes.NewReader(data))
		judge.UseNumber() // a number of a field that nobody knows may be more than a float64 can hold
		if err := judge.Decode(&want); err != nil || !json.Valid(data) {
			t.Fatalf("%q is taken, encoding/json says %v", data, err)
		}
		values := map[string]any{"topic": want.Topic, "field": want.Field, "order_by": want.OrderBy, "report_type": want.ReportType,
			"offset": want.Offset, "limit": want.Limit, "timestamp": want.Timestamp, "known_at": want.KnownAt}
		for name, got := range map[string]string{"topic": b.topic, "field": b.field, "order_by": b.orderBy, "report_type": b.reportType} {
			if text, ok := values[name].(string); ok && text != got {
				t.Errorf("%q: %s is %q, encoding/json reads %q", data, name, got, text)
			}
		}
		for name, got := range map[string]int64{"offset": b.offset, "limit": b.limit, "timestamp": b.timestamp.Seconds,
			"known_at": b.knownAt.Seconds} {
			text, _ := values[name].(json.Number)
			if number, err := text.Float64(); err == nil && math.Abs(number) < 1<<53 && number != float64(got) {
				t.Errorf("%q: %s is %d, encoding/json reads %v", data, name, got, number)
			}
		}
		if text, ok := want.IDs.(string); ok {
			for _, id := range b.ids {
				if !strings.Contains(text, id) {
					t.Errorf("%q: id %q is not in %q", data, id, text)
				}
			}
		}
	})
}

// FuzzTables holds that whatever is posted as tables is read or refused, and within bounds.
func FuzzTables(f *testing.F) {
	for _, body := range []string{`[{"name":"a","number":1,"series":"q:3m","cadence":"day","indicators":[{"id":"x","kind":"ytd","retired":true}]}]`,
		`[{"name":"a","number":4294967296}]`, `[{"name":"a","indicators":null}]`, `[{}]`, `{}`, `[{"name":"a","kind":"flow"}]`} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var r reader
		r.resetStrict(data)
		tables, err := readTables(&r)
		for i := range tables {
			if err == nil && tables[i].Name == "" {
				t.Fatalf("%q is taken, and table %d has no name", data, i)
			}
		}
	})
}
