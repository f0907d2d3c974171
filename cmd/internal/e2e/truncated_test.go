package e2e_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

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

// TestEveryRouteReportsTruncation repeats each request, so that the reply cache could answer it.
func TestEveryRouteReportsTruncation(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	loadCrowd(t, node.addrs["native"])
	gate := startGateway(t, []string{node.addrs["native"]})
	const (
		selection = `{"ids":"1001","selection":{"id":"own","topic":"crowd"},"limit":-1`
		backtest  = `{"known_at":"latest","limit":-1,"at":`
	)
	for _, c := range []struct{ path, body, accept, want string }{
		{"/kamaitachi/api/data/v1/snapshot", `{"ids":"1001","topic":"crowd","limit":-1}`, "", "10000"},
		{"/kamaitachi/api/selection/v1/snapshot", selection + `}`, "", "10000"},
		{"/kamaitachi/api/selection/v1/period", selection + `}`, "", "10000"},
		{"/api/v1/snapshot/recent", `{"ids":"1001","subjects":"c:00000","limit":-1}`, "", "1000"},
		{"/api/v1/snapshot/recent", `{"ids":"1001","subjects":"c:00001","limit":-1}`, "", ""},
		{"/data/v1/search", `{"limit":-1}`, "", "10000"},
		{"/data/v1/search", `{"limit":-1,"offset":1}`, "", ""},
		{"/api/v2/screen", `{"limit":-1}`, "text/csv", "10000"},
		{"/api/v2/screen", `{"limit":-1,"offset":1}`, "", ""},
		{"/api/v2/screen", `{"limit":5}`, "", ""},
		{"/api/v2/screen/dates", backtest + `["2020","2023"]}`, "", "10000"},
		// The first date fills a chunk, so the header is sent before the second date, which is cut.
		{"/api/v2/screen/dates", backtest + `["2024","2023"],"where":"year = 2023"}`, "", "10000"},
		{"/api/v2/screen/dates", backtest + `["2024","2025"],"where":"year = 2023"}`, "", ""},
		{"/api/v2/groups", `{"by":"tag(\"own\")","limit":-1}`, "", "10000"},
		{"/api/v2/subjects?limit=-1", "", "", "10000"},
		{"/api/v2/subjects?limit=-1&after=c:00000", "", "", ""},
		{"/api/v2/values?of=tag.own&limit=-1", "", "", "10000"},
		{"/api/v2/values?of=tag.own&limit=-1&after=t00000", "", "", ""},
	} {
		for i, addr := range []string{node.addrs["http"], node.addrs["http"], node.addrs["http"], gate.addrs["http"]} {
			header, body := fetch(t, "http://"+addr+c.path, c.body, c.accept)
			if got := header.Get("Kamaitachi-Truncated"); got != c.want || header.Get("X-Kamaitachi-Applied") == "" {
				t.Errorf("%s %s, request %d: Kamaitachi-Truncated is %q, want %q: %.200s", c.path, c.body, i, got, c.want, body)
			}
		}
	}
	out := must(t, "screen", "-addr", gate.addrs["native"], "-limit", "-1", "-o", "ndjson")
	if got := strings.Count(out, "\n"); got != protocol.MaxLimit+1 {
		t.Errorf("screen -limit -1 prints %d rows through a gateway, want %d", got, protocol.MaxLimit+1)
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
