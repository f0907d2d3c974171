package e2e_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// loadCrowd loads one subject more than a response can hold, each with a tag of its own. The first
// also has more reports than a recent query returns.
func loadCrowd(t *testing.T, native string) {
	t.Helper()
	var csv strings.Builder
	csv.WriteString("subject,report_date,topics,tag.own,1001\n")
	for i := range protocol.MaxLimit + 1 {
		fmt.Fprintf(&csv, "c:%05[1]d,2023-12-31,crowd,t%05[1]d,%[1]d\n", i)
	}
	for i := range protocol.MaxRecentLimit {
		fmt.Fprintf(&csv, "c:00000,%d-12-31,crowd,t00000,1\n", 2024+i)
	}
	path := filepath.Join(t.TempDir(), "crowd.csv")
	if err := os.WriteFile(path, []byte(csv.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	must(t, "import", "-addr", native, path)
}

// TestEveryResultIsWholeOrSaysSo repeats each request, so that the reply cache could answer it.
func TestEveryResultIsWholeOrSaysSo(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	loadCrowd(t, node.addrs["native"])
	must(t, "catalog", "save", "everybody", "-addr", node.addrs["native"])
	gate := startGateway(t, []string{node.addrs["native"]})
	var keys []string
	for i := range 120 {
		keys = append(keys, fmt.Sprintf("c:%05d", i+1))
	}
	const (
		csv, arrow, ndjson = "text/csv", "application/vnd.apache.arrow.stream", "application/x-ndjson"
		tooMany, more      = "more than the maximum of 10000 rows", `],"more":true`
		selection          = `{"ids":"1001","selection":{"id":"own","topic":"crowd"}`
		atDates            = `{"known_at":"latest","fresh":"none","limit":-1,"at":`
		anyRows            = -1
	)
	named := `["` + strings.Join(keys, `","`) + `"]`
	for _, c := range []struct {
		path, body, accept string
		rows               int
		has                string
	}{
		// Named subjects all come back, except in the rankings of the legacy server.
		{"/api/v2/snapshot", `{"ids":"1001","subjects":` + named + `}`, "", 120, ""},
		{"/api/v2/snapshot", `{"ids":"1001","limit":5,"subjects":` + named + `}`, "", 5, more},
		{"/api/v2/screen", `{"universe":{"subjects":` + named + `}}`, "", 120, ""},
		{"/api/v2/screen", `{"saved":"everybody","universe":{"subjects":` + named + `}}`, "", 120, ""},
		{"/api/v2/screen/dates", `{"known_at":"at","at":["2020","2023"],"universe":{"subjects":` + named + `}}`, "", 120, ""},
		{"/data/v1/search", `{"subjectIds":` + named + `}`, "", 120, ""},
		{"/kamaitachi/api/data/v1/snapshot", `{"ids":"1001","subjects":` + named + `}`, "", 10, ""},
		{"/kamaitachi/api/data/v1/snapshot", `{"ids":"1001","topic":"crowd"}`, csv, 10, ""},

		// A page in JSON says that more rows follow.
		{"/api/v2/snapshot", `{"ids":"1001","topic":"crowd"}`, "", 10, more},
		{"/api/v2/snapshot", `{"ids":"1001","topic":"crowd","offset":9991}`, "", 10, ""},
		{"/api/v2/snapshot", `{"ids":"1001","topic":"crowd","limit":-1,"cursor":true}`, "", 10000, more},
		{"/api/v2/selection/snapshot", selection + `}`, "", 10, more},
		{"/api/v2/selection/period", selection + `,"to":"2023"}`, "", 10, more},
		{"/api/v2/selection/period", selection + `,"to":"2023","limit":-1,"cursor":true}`, "", anyRows, more},
		{"/api/v2/subjects", "", "", anyRows, more},
		{"/api/v2/subjects?limit=10000", "", "", anyRows, more},
		{"/api/v2/subjects?after=c:09900", "", "", anyRows, ""},
		{"/api/v2/values?of=tag.own", "", "", anyRows, more},
		{"/api/v2/values?of=tag.own&after=t09900", "", "", anyRows, ""},

		// A table has all rows.
		{"/api/v2/screen", `{"where":"subject in $s","params":{"s":` + named + `},"fresh":"none"}`, csv, 120, ""},
		{"/api/v2/screen", `{"limit":5,"fresh":"none"}`, csv, 5, ""},
		{"/api/v2/screen", `{"cursor":true,"fresh":"none"}`, csv, 10, ""},
		{"/api/v2/snapshot", `{"ids":"1001","topic":"crowd","offset":9001}`, ndjson, 1000, ""},
		{"/api/v2/subjects?after=c:00000", "", csv, 10000, ""},
		{"/api/v1/snapshot/recent", `{"ids":"1001","subjects":"c:00000","limit":-1}`, csv, 1001, ""},

		// All rows beyond the maximum are rejected.
		{"/kamaitachi/api/data/v1/snapshot", `{"ids":"1001","topic":"crowd","limit":-1}`, "", 0, tooMany},
		{"/kamaitachi/api/selection/v1/snapshot", selection + `,"limit":-1}`, "", 0, tooMany},
		{"/kamaitachi/api/selection/v1/period", selection + `,"limit":-1}`, "", 0, tooMany},
		{"/data/v1/search", `{}`, "", 0, tooMany},
		{"/data/v1/search", `{"offset":1}`, "", 10000, ""},
		{"/api/v2/snapshot", `{"ids":"1001","topic":"crowd"}`, arrow, 0, tooMany},
		{"/api/v2/screen", `{"at":"2023"}`, csv, 0, tooMany},
		{"/api/v2/screen", `{"at":"2023","limit":-1,"offset":1}`, "", 10000, ""},
		{"/api/v2/screens/everybody?format=csv&at=2023", "", "", 0, tooMany},
		{"/api/v2/screen/dates", atDates + `["2020","2023"]}`, "", 0, tooMany},
		// The first date fills a chunk, so the error follows it in the body.
		{"/api/v2/screen/dates", atDates + `["2024","2023"],"where":"year = 2023"}`, "", 10000, tooMany},
		{"/api/v2/groups", `{"by":"tag(\"own\")","at":"2023"}`, csv, 0, tooMany},
		{"/api/v2/subjects?limit=-1", "", "", 0, tooMany},
		{"/api/v2/values?of=tag.own", "", csv, 0, tooMany},
	} {
		for i, addr := range []string{node.addrs["http"], node.addrs["http"], node.addrs["http"], gate.addrs["http"]} {
			_, text := fetch(t, "http://"+addr+c.path, c.body, c.accept)
			body := string(text)
			rows := strings.Count(body, `"subject":"c:`) + strings.Count(body, `"id":"c:`) + strings.Count(body, "\nc:")
			isWhole := !strings.Contains(body, `"more"`) && !strings.Contains(body, tooMany)
			if rows != c.rows && c.rows != anyRows || !strings.Contains(body, c.has) || isWhole != (c.has == "") {
				t.Errorf("%s %.100s, request %d: %d rows, want %d and %q: %.200s", c.path, c.body, i, rows, c.rows, c.has, body)
			}
		}
	}
	for _, args := range []string{"screen -at 2023", "query snapshot -topic crowd -ids 1001", "query subjects"} {
		out := must(t, append(strings.Fields(args), "-addr", gate.addrs["native"], "-o", "ndjson")...)
		if got := strings.Count(out, "\n"); got != protocol.MaxLimit+1 {
			t.Errorf("%s prints %d rows through a gateway, want %d", args, got, protocol.MaxLimit+1)
		}
	}
	checkNativeLimits(t, gate.addrs["native"], keys)
}

// checkNativeLimits requests all of the crowd with the Go client. named are keys of its subjects.
func checkNativeLimits(t *testing.T, addr string, named []string) {
	t.Helper()
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, view := t.Context(), protocol.View{IDs: []string{"1001"}}
	ranking := &protocol.Snapshot{View: view, Topic: "crowd", Ranking: protocol.Ranking{Limit: protocol.All}}
	search := &protocol.Search{Limit: protocol.All}
	subjects := &protocol.ListSubjects{Limit: protocol.All}
	for name, err := range map[string]error{
		"ranking":  c.Query(ctx, ranking, new(protocol.Result)),
		"search":   c.Query(ctx, search, new(protocol.Result)),
		"screen":   c.Screen(ctx, &protocol.Screen{Fresh: "none", Limit: protocol.All}, new(protocol.ScreenResult)),
		"subjects": c.Subjects(ctx, subjects, new(protocol.SubjectList)),
		"values":   c.Values(ctx, &protocol.ListValues{Of: "tag.own", Limit: protocol.All}, new(protocol.ValueList)),
	} {
		if !errors.Is(err, protocol.ErrBadRequest) || !strings.Contains(err.Error(), "in pages") {
			t.Errorf("%s: %v", name, err)
		}
	}
	for q, want := range map[protocol.Query]int{
		ranking: protocol.MaxLimit + 1,
		search:  protocol.MaxLimit + 1 + protocol.MaxRecentLimit,
		&protocol.Snapshot{View: view, Subjects: named}:                                  len(named),
		&protocol.Recent{View: view, Subjects: []string{"c:00000"}, Limit: protocol.All}: protocol.MaxRecentLimit + 1,
	} {
		rows := 0
		for page, err := range c.Pages(ctx, q) {
			if rows += page.Rows(); err != nil {
				t.Fatal(err)
			}
		}
		if rows != want {
			t.Errorf("the pages of a %T have %d rows, want %d", q, rows, want)
		}
	}
	listed := 0
	for page, err := range c.SubjectPages(ctx, subjects) {
		if listed += len(page.Subjects); err != nil {
			t.Fatal(err)
		}
	}
	if listed != protocol.MaxLimit+1 {
		t.Errorf("the pages list %d subjects", listed)
	}
}

// fetch sends a POST request if there is a body, and otherwise a GET request.
func fetch(t *testing.T, url, body, accept string) (http.Header, []byte) {
	t.Helper()
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept", accept)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.Header, text
}
