//go:build unix

package api_test

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var description struct {
	sync.Mutex
	document map[string]any
	compiler *jsonschema.Compiler
}

// closeObjects makes a field that is not described an error.
func closeObjects(v any) {
	o, _ := v.(map[string]any)
	list, _ := v.([]any)
	for _, inner := range slices.AppendSeq(list, maps.Values(o)) {
		closeObjects(inner)
	}
	if o["properties"] != nil && o["additionalProperties"] == nil {
		o["additionalProperties"] = false
	}
}

func pathOf(r *http.Response) string {
	if strings.HasPrefix(r.Request.URL.Path, "/api/v2/screens/") {
		return "/api/v2/screens/{name}"
	}
	return r.Request.URL.Path
}

// validate checks JSON against a member of the response's media type in the description.
func validate(r *http.Response, text, member string) error {
	d := &description
	d.Lock()
	defer d.Unlock()
	if d.compiler == nil {
		file, err := os.ReadFile("../../../../httpcompat/openapi-v2.json")
		err = errors.Join(err, json.Unmarshal(file, &d.document))
		closeObjects(d.document)
		d.compiler = jsonschema.NewCompiler()
		if err = errors.Join(err, d.compiler.AddResource("api.json", d.document)); err != nil {
			return err
		}
	}
	if !strings.HasPrefix(pathOf(r), "/api/v2/") {
		return nil
	}
	escape, status := strings.NewReplacer("/", "~1").Replace, "200"
	if r.StatusCode != http.StatusOK {
		status = "default"
	}
	schema, err := d.compiler.Compile(strings.Join([]string{"api.json#/paths", escape(pathOf(r)), strings.ToLower(r.Request.Method), "responses", status,
		"content", escape(r.Header.Get("Content-Type")), member}, "/"))
	value, malformed := jsonschema.UnmarshalJSON(strings.NewReader(text))
	if err = errors.Join(err, malformed); err != nil {
		return err
	}
	return schema.Validate(value)
}

func TestEveryResponseMatchesOpenAPI(t *testing.T) {
	t.Parallel()
	beforeAndAfterRestart(t, testResponses)
}

func testResponses(t *testing.T, prepare func(*clustertest.Cluster)) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Nodes: 1, Args: []string{"-set", "log.large_log=3000"}})
	prepare(c)
	node, covered := web{T: t, address: c.Nodes[0].HTTP}, map[string]bool{"post /api/v2/watch": true} // see TestWatches
	try := func(w web, request string, texts ...string) string {
		t.Helper()
		r := w.want(200, request, texts...)
		covered[strings.ToLower(r.Request.Method)+" "+pathOf(r.Response)] = true
		return r.text
	}
	try(node, "POST sample?dry_run=true")
	run(t, c.Dir, []string{"KAMAITACHI_ADDR=" + c.Nodes[0].Native}, "sh", "-c", `"$0" generate -subjects 30 | "$0" import - &&
"$0" generate -subjects 30 -daily | "$0" import - -create -table px -cadence day`, clustertest.Program(t))
	_, err := c.Client().Feed(t.Context(), &protocol.FeedWrite{Name: "pg", Cursor: "1", Put: protocol.Put{Table: "table3"}})
	check(t, err)
	const (
		listed   = `"ids":"1001,name","subjects":"33:00000001,33:00000002"`
		selected = `"ids":"1001","selection":{"id":"concept","topic":"stock_a_listing_pool"},"limit":1`
		dates    = `"at":"2023-03..2023-06","known_at":"at"`
		grouped  = `"by":"tag('concept')","columns":[{"as":"n","of":"count()"}],"limit":1`
	)
	for _, w := range []web{node, {T: t, address: withGateway(c).HTTP}} {
		for _, request := range []string{
			`POST tables [{"name":"finance","formulas":[{"id":"f","expression":"1B"}],"screens":[{"name":"s","columns":["f"],"where":"f in $f","params":{"f":[1e9]}}]}]`,
			`POST screen {"columns":["topic","report_date",{"as":"c","of":"f > 1"}],"at":"2023","top_per":{"by":"status","limit":20},"cursor":true}`,
			"POST screen/dates {" + dates + "}", "POST groups {" + grouped + `,"cursor":true}`, "POST groups/dates {" + grouped + "," + dates + "}",
			`POST explain {"subject":"33:00000001","where":"yoy(net_profit) > 9"}`, `POST backtest {"price":"px.adj_close",` + dates + "}",
			"POST snapshot {" + listed + "}", "POST snapshot {" + listed + `,"limit":1,"cursor":true,"notices":true}`, "POST period {" + listed + "}",
			"POST recent {" + listed + "}", "POST selection/snapshot {" + selected + "}", "POST selection/period {" + selected + "}",
			"POST selection/period {" + selected + `,"cursor":true}`, `POST subjects [{"subject":"x","name":"X","effective":"2020"}]`,
			`POST rows {"table":"px","rows":[{"subject":"x","report_date":"2024-01-02","close":1}]}`, "GET subjects?history=true",
			`POST subjects/rename {"from":"x","to":"y"}`, `POST delete {"what":"subjects","subjects":"y"}`, "GET screens/s", "GET tables",
			"GET values?of=topic", "GET export", "GET feeds", "GET whoami", "GET cluster", "GET requests", `POST panel {"dates":"2023"}`,
			`POST history {"saved":"s","subject":"33:00000001"}`,
		} {
			if text := try(w, request); strings.HasPrefix(text, `{"data":[]`) {
				t.Errorf("%s has no rows to validate", request)
			}
		}
		try(w, `POST imports/undo {"dry_run":true,"import":`+regexp.MustCompile(`"[0-9a-f]{32}"`).FindString(try(w, "GET imports"))+"}")
		try(w, "GET openapi.json", "securitySchemes")
		checkConventions(w)
	}
	for path, methods := range description.document["paths"].(map[string]any) {
		for method := range methods.(map[string]any) {
			if !covered[method+" "+path] {
				t.Errorf("%s %s was not tried", method, path)
			}
		}
	}
}

func checkConventions(w web) {
	for request, field := range map[string]string{
		`screen {"where":"1 > 营收"}`: `"where","column":5`, `screen {"sort":[{"of":"1"},{"of":"1 +"}]}`: `"sort[1]","column":4`,
		`screen {"columns":[{"as":"m","of":"$x"}]}`: `"columns.m","column":1`, `screen {"params":{"x":1}}`: `"params.x"`,
		`screen {"where":"$x","params":{"x":[[]]}}`: `"params.x"`, `screen {"params":[]}`: `"params"`, `screen {"cursor":"x"}`: `"cursor"`,
		`screen {"at":["2023"]}`: `"at"`, `screen/dates {}`: `"at"`, `snapshot {"topic":"stock_a_listing_pool","limt":1}`: `"limt"`,
		`delete {"what":"reports","table":"px","subjects":[],"from":"2000"}`: `"subjects"`, `watch {"watches":[{"id":"a"}]}`: `"watches[0]"`,
		`rows {"table":"px","rows":[{"subject":"x","report_date":"2024","close":"1"}]}`:                                    `"rows[0].close"`,
		`rows {"table":"px","rows":[{"subject":"x","report_date":"2024","close":1},{"subject":"y","report_date":"2024"}]}`: `"rows[1]"`,
	} {
		w.want(400, "POST "+request, `"field":`+field)
	}
	w.want(404, `POST snapshot {"topic":"none"}`)
	w.want(400, `POST snapshot {"topic":"stock_a_listing_pool","subjects":[]}`)
	w.want(410, `POST screen {"cursor":"A-1.gone"}`)
	for _, path := range []string{"snapshot", "period", "recent"} {
		w.want(200, "POST "+path+` {"ids":"1001","subjects":[]}`, `{"data":[]}`)
	}
	w.want(200, `POST snapshot {"ids":"1001","topic":"stock_a_listing_pool","report_types":[]}`, `{"data":[]}`)
	w.want(200, `POST screen {"report_types":[]}`, `"data":[]`)
	w.want(200, `POST screen {"saved":"s","universe":{"subjects":[]}}`, `"data":[],"notices":[]`)
	w.want(200, `POST screen {"at":"2023","universe":{"subjects":["nobody"]}}`, `"code":"unknown_subjects"`)
	for request, want := range map[string]bool{`POST screen {}`: true, "GET export": true, `POST /data/v1/search {}`: false,
		`POST period {"table":"px","ids":"close","subjects":"33:00000001,33:00000002"}`: true} {
		if w.want(200, request).Uncompressed != want || w.send(request, "Accept-Encoding", "gzip;q=0").Header.Get("Content-Encoding") != "" {
			w.Errorf("%s: want compression: %t", request, want)
		}
	}
}
