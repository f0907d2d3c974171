package e2e_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// What clients of the reference decode: each row of the table "Parity" of http-compatibility.md,
// asked of a node, of a gateway, and of a gateway under /data. The answers that are wanted are
// written from the table's texts, never from what is answered, and are read by decoders that know
// the table's types and refuse a field that is missing, more, or of another type. The rows about
// listening are held by TestNodesAndGatewaysListenAtBothLoopbackAddresses, those about files by
// parity_files_test.go.

// parityFront is who is asked.
type parityFront struct {
	name, url, native string
	node              string // the native address of the node behind it
	gateway           bool
}

// parityFronts starts a node for each front, with no data but the built-in tables.
func parityFronts(t *testing.T, args ...string) []*parityFront {
	t.Helper()
	var fronts []*parityFront
	for _, name := range []string{"node", "gateway", "gateway under /data"} {
		p := start(t, t.TempDir(), args...)
		f := &parityFront{name: name, node: p.addrs["native"]}
		if f.gateway = name != "node"; f.gateway {
			p = startGateway(t, []string{f.node}, args...)
		}
		f.url, f.native = "http://"+p.addrs["http"], p.addrs["native"]
		if strings.HasSuffix(name, "/data") {
			f.url += "/data"
		}
		fronts = append(fronts, f)
	}
	return fronts
}

// send sends a request.
func (p *parityFront) send(t *testing.T, method, path, body string) (status int, header http.Header, answer string) {
	t.Helper()
	request, err := http.NewRequest(method, p.url+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, response.Header, string(text)
}

// gives sends a request and compares status and answer.
func (p *parityFront) gives(t *testing.T, request, body string, status int, want string) {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	if code, _, got := p.send(t, method, path, body); code != status || got != want {
		t.Errorf("%s %s\nis answered %d %s\nwant        %d %s", request, body, code, got, status, want)
	}
}

// decodes sends a request and reads the answer into v, as strictly as decodeStrictly.
func (p *parityFront) decodes(t *testing.T, request, body string, v any) {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	_, _, got := p.send(t, method, path, body)
	if err := decodeStrictly(got, v); err != nil {
		t.Fatalf("%s: %v in %s", request, err, got)
	}
}

// decodeStrictly reads JSON into a fresh v, which must have exactly its fields. What may be absent
// is omitempty there.
func decodeStrictly(text string, v any) error {
	reflect.ValueOf(v).Elem().SetZero()
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return err
	}
	var plain any
	if err := json.Unmarshal([]byte(text), &plain); err != nil {
		return err
	}
	return lacks("", plain, reflect.TypeOf(v).Elem())
}

// lacks returns an error for a field of t that the JSON value does not have, or has as null.
func lacks(at string, value any, t reflect.Type) error {
	switch v := value.(type) {
	case []any:
		for i, e := range v {
			if err := lacks(fmt.Sprintf("%s[%d]", at, i), e, t.Elem()); err != nil {
				return err
			}
		}
	case map[string]any:
		if t.Kind() == reflect.Map {
			for name, e := range v {
				if err := lacks(at+"."+name, e, t.Elem()); err != nil {
					return err
				}
			}
			return nil
		}
		for i := range t.NumField() {
			name, options, _ := strings.Cut(t.Field(i).Tag.Get("json"), ",")
			e, there := v[name]
			if !there && options == "omitempty" {
				continue
			}
			if !there || e == nil {
				return fmt.Errorf("%s.%s is missing", at, name)
			}
			if err := lacks(at+"."+name, e, t.Field(i).Type); err != nil {
				return err
			}
		}
	}
	return nil
}

// parityRow is a row as clients of the reference decode it.
type parityRow struct {
	ID         string                `json:"id"`
	Data       map[string][]*float64 `json:"data"`
	CreateTime string                `json:"createTime"`
	UpdateTime int64                 `json:"updateTime"`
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

const savedRow = `{"code":200,"message":"success","data":true}`

// parityRows are the first rows of the table, in its order.
var parityRows = []struct {
	name string
	test func(t *testing.T, f *parityFront)
}{
	{"get and search", parityGetAndSearch},
	{"without a table", parityWithoutTable},
	{"without data", parityWithoutData},
	{"tables 2 and 3", parityTables},
	{"monitor and breakers", parityBreakers},
	{"order", parityOrder},
	{"field names ignore case", parityCase},
	{"limit -1", parityAll},
	{"ids absent", parityUsual},
	{"field", parityField},
	{"paths of the manual", parityManual},
}

func TestParity(t *testing.T) {
	t.Parallel()
	for _, f := range parityFronts(t, "-set", "ratelimit.default=0") {
		t.Run(f.name, func(t *testing.T) {
			for _, row := range parityRows {
				t.Run(row.name, func(t *testing.T) { row.test(t, f) })
			}
		})
	}
}

func parityGetAndSearch(t *testing.T, f *parityFront) {
	const row = `{"id":"33:300033","data":{"1672502400":[1.5,null,3]},"createTime":"2024-01-01 00:00:00","updateTime":1672502400}`
	for _, values := range []string{`[1.5,null,3]`, `[1.5,null,3,null,null]`} { // trailing nulls are cut
		f.gives(t, "POST /data/v1/save?id=1", `{"id":"33:300033","data":{"1672502400":`+values+`},"createTime":"2024-01-01 00:00:00","updateTime":1672502400}`, 200, savedRow)
		f.gives(t, "GET /data/v1/get/33:300033?tableId=1", "", 200, `{"code":200,"message":"success","data":`+row+`}`)
		f.gives(t, "POST /data/v1/search", `{"tableId":1,"subjectIds":["33:300033"]}`, 200, `{"code":200,"message":"success","data":{"rows":[`+row+`],"count":1}}`)
	}
	before := time.Now().UTC().Truncate(time.Second)
	f.gives(t, "POST /data/v1/save?id=1", `{"id":"33:300034","data":{"1672502400":[1]}}`, 200, savedRow)
	var got struct {
		Code    int       `json:"code"`
		Message string    `json:"message"`
		Data    parityRow `json:"data"`
	}
	f.decodes(t, "GET /data/v1/get/33:300034?tableId=1", "", &got)
	created, err := time.Parse("2006-01-02 15:04:05", got.Data.CreateTime)
	if err != nil || created.Before(before) || created.After(time.Now()) || got.Data.UpdateTime != created.Unix() {
		t.Errorf("a row saved now has the times %q and %d, %v", got.Data.CreateTime, got.Data.UpdateTime, err)
	}
	f.gives(t, "POST /data/v1/save?id=1", `{"id":"33:300034","data":{"1672502400":[1]},"createTime":"2020-02-29 12:30:00"}`, 200, savedRow)
	f.decodes(t, "GET /data/v1/get/33:300034?tableId=1", "", &got)
	if got.Data.CreateTime != "2020-02-29 12:30:00" || got.Data.UpdateTime < before.Unix() {
		t.Errorf("a row whose create time was given has the times %q and %d", got.Data.CreateTime, got.Data.UpdateTime)
	}
}

func parityWithoutTable(t *testing.T, f *parityFront) {
	const refused = `{"code":400,"message":"invalid table id","data":null}`
	f.gives(t, "POST /data/v1/save", `{"id":"33:1","data":{"1672502400":[1.5]}}`, 400, refused)
	f.gives(t, "POST /data/v1/save?id=", `{"id":"33:1","data":{"1672502400":[1.5]}}`, 400, refused)
	f.gives(t, "DELETE /data/v1/delete/33:1", "", 400, refused)
	f.gives(t, "POST /data/v1/save?id=1", `{"id":"33:1","data":{"1672502400":[1.5]},"createTime":"2024-01-01 00:00:00","updateTime":5}`, 200, savedRow)
	f.gives(t, "GET /data/v1/get/33:1", "", 200, // table 1
		`{"code":200,"message":"success","data":{"id":"33:1","data":{"1672502400":[1.5]},"createTime":"2024-01-01 00:00:00","updateTime":5}}`)
	f.gives(t, "DELETE /data/v1/delete/33:1?tableId=1", "", 200, savedRow)
	f.gives(t, "DELETE /data/v1/delete/33:1?tableId=1", "", 200, savedRow)
	if status, _, got := f.send(t, "GET", "/data/v1/get/33:1?tableId=1", ""); status != 404 || !strings.HasPrefix(got, `{"code":404,"message":`) {
		t.Errorf("get of a deleted row: %d %s", status, got)
	}
}

func parityWithoutData(t *testing.T, f *parityFront) {
	const refused = `{"code":400,"message":"id or data is empty","data":null}`
	f.gives(t, "POST /data/v1/save?id=1", `{"id":"33:1","data":{}}`, 400, refused)
	f.gives(t, "POST /data/v1/save?id=1", `{"id":"33:1"}`, 400, refused)
	f.gives(t, "POST /data/v1/save?id=1", `{"id":"","data":{"1672502400":[1.5]}}`, 400, refused)
}

func parityTables(t *testing.T, f *parityFront) {
	columns := func(number int) (ids []string) {
		t.Helper()
		var tables struct {
			Data []struct {
				Number     int    `json:"number"`
				Name       string `json:"name"`
				ReportType string `json:"default_report_type"`
				Series     string `json:"series,omitempty"`
				Cadence    string `json:"cadence,omitempty"`
				Indicators []struct {
					ID       string `json:"id"`
					Code     string `json:"code"`
					Title    string `json:"title"`
					Unit     string `json:"unit"`
					Kind     string `json:"kind,omitempty"`
					PerShare bool   `json:"per_share,omitempty"`
				} `json:"indicators"`
			} `json:"data"`
		}
		f.decodes(t, "GET /api/v2/tables", "", &tables)
		for _, in := range tables.Data[number-1].Indicators {
			ids = append(ids, in.ID)
		}
		return ids
	}
	for _, number := range []int{2, 3} {
		if ids := columns(number); len(ids) != 0 {
			t.Errorf("table %d has columns from the start: %q", number, ids)
		}
		save := fmt.Sprintf("POST /data/v1/save?id=%d", number)
		f.gives(t, save, `{"id":"33:300033","data":{"1672502400":[1.5,null,3]}}`, 200, savedRow)
		f.gives(t, save, `{"id":"33:300033","data":{"1680220800":[1,2,3,4]}}`, 200, savedRow)
		if ids := columns(number); !slices.Equal(ids, []string{"c0", "c1", "c2", "c3"}) {
			t.Errorf("table %d has the columns %q", number, ids)
		}
		_, _, got := f.send(t, "GET", fmt.Sprintf("/data/v1/get/33:300033?tableId=%d", number), "")
		if !strings.Contains(got, `"data":{"1672502400":[1.5,null,3],"1680220800":[1,2,3,4]}`) {
			t.Errorf("what was saved to table %d comes back as %s", number, got)
		}
	}
	// A table with columns of other names has those.
	sdk := openSDK(t, f.native)
	if _, err := sdk.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "table3", Indicators: []protocol.Indicator{{ID: "eps"}}}}}); err != nil {
		t.Fatal(err)
	}
	if status, _, got := f.send(t, "POST", "/data/v1/save?id=3", `{"id":"33:300033","data":{"1672502400":[1,2,3,4,5,6]}}`); status != 400 {
		t.Errorf("more values than a table with names of its own has columns: %d %s", status, got)
	}
}

// openSDK returns a client of a node or gateway.
func openSDK(t *testing.T, native string) *client.Client {
	t.Helper()
	sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{native}, Timeouts: client.Timeouts{Request: raceflag.Stretch(10 * time.Second)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sdk.Close() })
	return sdk
}
