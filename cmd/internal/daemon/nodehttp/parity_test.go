package nodehttp

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/gateway"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// Bodies of queries. Most have different meanings on the legacy routes and under /api/v2.
var (
	listQueries = []string{
		`{"ids":"a,name","subjects":["s1","s2"]}`, `{"ids":"a","subjects":[]}`, `{"ids":"a","subjects":[],"subject_keys":["s1"]}`,
		`{"ids":"a","subjects":"s1","limt":1}`, `{"subjects":"s1"}`, `{"ids":"a","subjects":"s1","table":"none"}`, `v2.8 {"ids":"a","subjects":"s1"}`,
	}
	rankings = append([]string{
		`{"ids":"a","topic":"t","notices":true}`, `{"ids":"a","topic":"t","subjects":[]}`, `{"ids":"a","TOPIC":"t","subjects":[]}`,
		`{"ids":"a","topic":"t","SUBJECT_KEYS":""}`, `{"ids":"a","topi\u0063":"t","subjects":[ ]}`, `{"ids":"a","topic":"t","subjects":null}`,
		`{"ids":"a","topic":"t","limit":1,"cursor":true}`, `{"ids":"a","topic":"t","cursor":false}`, `{"ids":"a","topic":"t","curso\u0072":"x"}`,
	}, listQueries...)
	selections = []string{`{"ids":"a","selection":{"id":"kind","topic":"t"}}`, `{"ids":"a","selection":{"id":"kind","topic":"t"},"limit":1,"cursor":true}`}
)

// routeCase has requests for routes.
type routeCase struct {
	routes   string   // a method and paths
	requests []string // a query string, a body, or both with a space between them; the first succeeds
	ownBody  bool     // the body describes the process, so only the status and the headers are equal
}

// routeCases must have every route. They run in this order.
var routeCases = []routeCase{
	{routes: "POST /api/v2/sample"},
	{routes: "POST /api/v2/tables", requests: []string{`[{"name":"finance","screens":[{"name":"all","columns":["a"]}]}]`}},
	{routes: "POST /api/v2/rows", requests: []string{`{"table":"finance","rows":[{"subject":"s1","report_date":"2023-01-31","a":1},` +
		`{"subject":"s2","report_date":"2023-01-31","a":2},{"subject":"s1","report_date":"2023-02-28","a":3}]}`}},
	{routes: "POST /data/v1/save", requests: []string{`?table=1 {"id":"s3","data":{"1672502400":[1.5]},"odd":1}`}},
	{routes: "POST /api/v2/subjects", requests: []string{`[{"subject":"s1","name":"One","topics":["t"],"tags":{"kind":["x"]}},` +
		`{"subject":"s2","topics":["t"],"tags":{"kind":["y"]}}]`}},
	{routes: "POST /kamaitachi/api/data/v1/snapshot /api/v2/snapshot", requests: rankings},
	{routes: "POST /kamaitachi/api/data/v1/period /api/v2/period /api/v1/snapshot/recent /api/v2/recent", requests: listQueries},
	{routes: "POST /kamaitachi/api/selection/v1/snapshot /api/v2/selection/snapshot", requests: selections},
	{routes: "POST /kamaitachi/api/selection/v1/period /api/v2/selection/period", requests: selections},
	{routes: "POST /data/v1/search", requests: []string{`{"subjectIds":["s1"]}`}},
	{routes: "POST /api/v2/screen", requests: []string{`{"columns":["a"],"universe":{"subjects":["s1"]}}`, `{"saved":"all"}`,
		`{"limit":1,"cursor":true}`, `{"where":"b >"}`, `{"at":["2023-01","2023-02"],"known_at":"at"}`}},
	{routes: "POST /api/v2/screen/dates", requests: []string{`{"at":["2023-01","2023-02"],"known_at":"at"}`}},
	{routes: "POST /api/v2/groups", requests: []string{`{"by":"tag('kind')","columns":[{"as":"n","of":"count()"}]}`}},
	{routes: "POST /api/v2/groups/dates", requests: []string{`{"by":"tag('kind')","at":["2023-01","2023-02"],"known_at":"at"}`}},
	{routes: "POST /api/v2/explain", requests: []string{`{"subject":"s1","where":"a > 1"}`}},
	{routes: "POST /api/v2/backtest", requests: []string{`{"at":["2023-01","2023-02"],"known_at":"at","price":"a"}`}},
	{routes: "POST /api/v2/panel", requests: []string{`{"columns":["a"],"dates":"2023"}`}},
	{routes: "POST /api/v2/history", requests: []string{`{"saved":"all","subject":"s1"}`, `{"saved":"all","subject":"none"}`}},
	{routes: "POST /api/v2/watch", requests: []string{`{"watches":[{"id":"w","screen":{"columns":["a"]}}]}`}},
	{routes: "GET /api/v2/values", requests: []string{"?of=topic"}},
	{routes: "GET /api/v2/export /api/v2/subjects /api/v2/screens/{name}", requests: []string{"", "?topic=none"}},
	{routes: "GET /data/v1/get/{subject} /api/v2/tables /api/v2/feeds /api/v2/whoami /api/v2/imports"},
	{routes: "GET /livez /readyz /openapi.json /api/v2/openapi.json"},
	{routes: "GET /health /stats /kamaitachi/api/data/v1/stats /api/v2/cluster /api/v2/requests", ownBody: true},
	{routes: "GET /metrics /metrics/circuit_breaker /monitor/circuitbreaker /monitor/status", ownBody: true},
	{routes: "POST /kamaitachi/api/data/v1/cache/reset"},
	{routes: "POST /api/v2/imports/undo", requests: []string{`{"import":"01000000000000000000000000000000","dry_run":true}`}},
	{routes: "POST /api/v2/subjects/rename", requests: []string{`{"from":"s1","to":"s9","dry_run":true}`, `{"from":"s3","to":"s4"}`}},
	{routes: "POST /api/v2/delete", requests: []string{`{"what":"reports","table":1,"subjects":"s2"}`}},
	{routes: "DELETE /data/v1/delete/{subject}", requests: []string{"?table=1"}},
}

// variant is a way to send a request. The padding of a body decides whether an event loop, a worker
// or fasthttp decodes it.
type variant struct {
	user, accept string
	padding      int
}

const arrow = "application/vnd.apache.arrow.stream"

var variants = []variant{
	{"owner", "*/*", 0}, {"owner", "*/*", 0}, {"owner", "*/*", 0}, // repeated for the reply cache
	{"owner", "*/*", 20 << 10}, {"owner", "*/*", 70 << 10}, {"owner", "text/csv", 0}, {"owner", arrow, 0}, {"owner", arrow, 20 << 10},
	{"finance", "*/*", 0}, {"other", "*/*", 0}, {"other", "*/*", 20 << 10}, {"nobody", "*/*", 0},
}

// Two nodes get the same requests, one of them through a gateway. The routes come from the OpenAPI
// documents, which the tests of httpcompat keep equal to its route table.
func TestNodeAndGatewayGiveTheSameResponseOnEveryRoute(t *testing.T) {
	direct, fronted := startPair(t)
	var tried []string
	for i, c := range routeCases {
		if i == 1 { // the sample needs an empty node
			direct.addImport(t)
			fronted.addImport(t)
		}
		method, paths, _ := strings.Cut(c.routes, " ")
		for path := range strings.FieldsSeq(paths) {
			tried = append(tried, method+" "+path)
			c.compare(t, direct, fronted, method, strings.NewReplacer("{subject}", "s1", "{name}", "all").Replace(path))
		}
	}
	slices.Sort(tried)
	if diff := cmp.Diff(direct.routes(t), tried); diff != "" {
		t.Errorf("served -, in routeCases +:\n%s", diff)
	}
}

var legacyError = regexp.MustCompile(`^\{"status_code":[^0]`)

func (r routeCase) compare(t *testing.T, direct, fronted *site, method, path string) {
	requests := slices.Concat(r.requests, []string{"", "?odd=1"})
	if method == http.MethodPost {
		requests = append(requests, "{}", `{"odd":`)
	}
	if method == http.MethodGet || path == "/data/v1/search" {
		direct = fronted.behind // the two nodes differ in the times of their writes
	}
	for i, request := range requests {
		for k, v := range variants {
			want, got := direct.send(t, method, path, request, v), fronted.send(t, method, path, request, v)
			if i+k == 0 && (want.Status != http.StatusOK || legacyError.MatchString(want.Body)) {
				t.Errorf("%s %s %s does not succeed: %d %s", method, path, request, want.Status, want.Body)
			}
			if r.ownBody && want.Status == http.StatusOK {
				got.Body = want.Body
				got.Header.Del("Vary") // depends on the length
				want.Header.Del("Vary")
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s %s %s, %+v: node -, gateway +:\n%s", method, path, request, v, diff)
				break
			}
		}
	}
}

// site is the HTTP port of a node, or of a gateway in front of it.
type site struct {
	url    string
	behind *site // the port of the node of a gateway; otherwise nil
	node   *Backend
	tokens map[string]string
}

type emptySample struct{}

func (emptySample) Load(context.Context, httpcompat.Caller) (int, error) { return 0, nil }

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func startPair(t *testing.T) (direct, fronted *site) {
	log, file, tokens := slog.New(slog.DiscardHandler), filepath.Join(t.TempDir(), "users"), map[string]string{}
	for _, u := range []auth.NewUser{
		{Name: "owner", Roles: protocol.RoleRead | protocol.RoleWrite | protocol.RoleAdmin | protocol.RoleMonitor},
		{Name: "finance", Roles: protocol.RoleRead | protocol.RoleWrite, Tables: []string{"finance"}},
		{Name: "other", Roles: protocol.RoleRead | protocol.RoleWrite, Tables: []string{"other"}},
	} {
		token, err := auth.Add(file, u)
		must(t, err)
		tokens[u.Name] = token
	}
	guard, err := auth.Open(file, log)
	must(t, err)
	t.Cleanup(guard.Close)
	listen := func(b httpcompat.Backend) *httpcompat.Server {
		s, err := httpcompat.Listen("127.0.0.1:0", b, httpcompat.Options{Logger: log, Guard: guard, Sample: emptySample{},
			Rates: httpcompat.Rates{Default: httpcompat.Rate{PerSecond: httpcompat.NoLimit}}})
		must(t, err)
		served := make(chan error, 1)
		go func() { served <- s.Serve() }()
		t.Cleanup(func() {
			http.DefaultClient.CloseIdleConnections()
			must(t, s.Shutdown(context.Background()), <-served)
		})
		return s
	}
	startNode := func() *site {
		o := server.Options{Dir: "data", HTTP: "127.0.0.1:1", Listen: "127.0.0.1:0", Logger: log,
			Catalog: []protocol.Table{{Number: 1, Name: "finance", Indicators: []protocol.Indicator{{ID: "a"}}}}}
		o.Store.FS = vfs.NewMem()
		n, err := server.Open(o)
		must(t, err)
		t.Cleanup(func() { n.Close() })
		b := &Backend{Node: n}
		s := listen(b)
		b.AnswerGateways(s.Handler())
		return &site{url: "http://" + s.Addr().String(), node: b, tokens: tokens}
	}
	direct, fronted = startNode(), startNode()
	g, err := gateway.Open(gateway.Options{Logger: log, Client: transport.Options{Addresses: []string{fronted.node.Addr().String()}}})
	must(t, err)
	t.Cleanup(func() { g.Close() })
	must(t, g.AwaitReady(t.Context()))
	fronted.behind = new(*fronted)
	fronted.url = "http://" + listen(g).Addr().String()
	return direct, fronted
}

func (s *site) addImport(t *testing.T) {
	_, err := s.node.Put(t.Context(), &protocol.Put{Import: protocol.ImportID{1}, Source: "a.csv", Undoable: true,
		Reports: []protocol.Report{{Subject: "s0", ReportDate: 1_600_000_000, Values: []float64{1}}}})
	must(t, err)
}

// routes returns the sorted methods and paths that the site serves.
func (s *site) routes(t *testing.T) (routes []string) {
	for _, document := range []string{"/openapi.json", "/api/v2/openapi.json"} {
		var api struct{ Paths map[string]map[string]any }
		must(t, json.Unmarshal([]byte(s.send(t, "GET", document, "", variants[0]).Body), &api))
		for path, methods := range api.Paths {
			for method := range methods {
				routes = append(routes, strings.ToUpper(method)+" "+path)
			}
		}
	}
	slices.Sort(routes)
	return routes
}

type received struct {
	Status int
	Header http.Header
	Body   string
}

var nextCursor = regexp.MustCompile(`"next":"[^"]+"`)

// send returns a response without its date and its random cursor. Of a watch it has one event.
func (s *site) send(t *testing.T, method, path, request string, v variant) received {
	query, body := "", request
	if strings.HasPrefix(request, "?") {
		query, body, _ = strings.Cut(request, " ")
	}
	q, err := http.NewRequestWithContext(t.Context(), method, s.url+path+query, strings.NewReader(body+strings.Repeat(" ", v.padding)))
	must(t, err)
	q.Header = http.Header{"Accept": {v.accept}, "X-Request-Id": {"same"}}
	if token := s.tokens[v.user]; token != "" {
		q.Header.Set("Authorization", "Bearer "+token)
	}
	q.Close = v.padding > 64<<10 || v.user == "nobody" // a connection does not return from fasthttp to its loop
	r, err := http.DefaultClient.Do(q)
	must(t, err)
	defer r.Body.Close()
	var text []byte
	if r.Header.Get("Content-Type") == "text/event-stream" {
		for lines := bufio.NewScanner(r.Body); !strings.HasPrefix(lines.Text(), "data:") && lines.Scan(); {
			text = append(text, lines.Text()+"\n"...)
		}
	} else {
		text, err = io.ReadAll(r.Body)
		must(t, err)
	}
	r.Header.Del("Date")
	r.Header.Del("Content-Length")
	if r.Header.Get("Kamaitachi-Next") != "" {
		r.Header.Set("Kamaitachi-Next", "cursor")
	}
	return received{r.StatusCode, r.Header, nextCursor.ReplaceAllString(string(text), `"next":"cursor"`)}
}
