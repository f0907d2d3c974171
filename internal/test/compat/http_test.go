package compat

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// TestReleaseHTTP sends the requests of each release to a standalone node and to a gateway, and
// its monitoring requests also to the cluster member behind that gateway and to a shard.
func TestReleaseHTTP(t *testing.T) {
	t.Parallel()
	for _, release := range releases(t) {
		t.Run(release, func(t *testing.T) {
			requests, shards := parseRequests(read(t, filepath.Join("testdata", release, "requests.txt")))
			feeds := slices.ContainsFunc(requests, func(r request) bool { return r.covers("GET /api/v1/feeds") })
			servers := startServers(t, feeds, shards)
			routes, metrics := facts{}, facts{}
			for _, s := range servers {
				for _, r := range requests {
					if s.imported != "" || r.monitoring {
						r.body = strings.ReplaceAll(r.body, "IMPORT", s.imported)
						routes.add(s.role+" "+r.name, r.shape(t, s.address)...)
					}
				}
				addMetrics(t, metrics, s.role, get(t, s.address, "/metrics"))
			}
			for _, r := range requests {
				if r.isOpenAPI() {
					checkCovered(t, requests, addOpenAPI(t, routes, get(t, servers[0].address, r.path)))
				}
			}
			guard(t, release, "routes", routes.String(), lostFacts)
			guard(t, release, "metrics", metrics.String(), lostFacts)
		})
	}
}

// request is an entry of requests.txt.
type request struct {
	name                       string // its first line: method, path, and an optional note
	method, path, accept, body string
	claims                     string // of its end user's token; "" = it has none
	monitoring                 bool
}

func parseRequests(text string) (all []request, shards bool) {
	monitoring := false
	for line := range strings.Lines(text) {
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
		case line == "shards:":
			shards = true
		case line == "monitoring:":
			monitoring = true
		case line[0] == '{' || line[0] == '[':
			all[len(all)-1].body = line
		case line == "Tabular":
			all = append(all, all[len(all)-1].tabular()...)
		case strings.HasPrefix(line, "Claims: "):
			all[len(all)-1].claims = strings.TrimPrefix(line, "Claims: ")
		case strings.HasPrefix(line, "Accept: "):
			all[len(all)-1].accept = strings.TrimPrefix(line, "Accept: ")
		default:
			words := strings.Fields(line)
			all = append(all, request{name: line, method: words[0], path: words[1], monitoring: monitoring})
		}
	}
	return all, shards
}

// The media types of tables.
const (
	mediaCSV    = "text/csv"
	mediaNDJSON = "application/x-ndjson"
	mediaArrow  = "application/vnd.apache.arrow.stream"
)

// tabular returns a copy of the request for each media type of tables.
func (r request) tabular() (copies []request) {
	for _, media := range []string{mediaCSV, mediaNDJSON, mediaArrow} {
		c := r
		c.name += " as " + media
		c.accept = media
		copies = append(copies, c)
	}
	return copies
}

func (r request) isOpenAPI() bool { return strings.HasSuffix(r.path, "/openapi.json") }

// covers reports whether the request goes to a route, given as "GET /path/{parameter}".
func (r request) covers(route string) bool {
	sent, _, _ := strings.Cut(r.method+" "+r.path, "?")
	start, _, parameter := strings.Cut(route, "{")
	return sent == route || parameter && strings.HasPrefix(sent, start)
}

var httpClient = &http.Client{
	Timeout:       clustertest.Timeout,
	Transport:     &http.Transport{DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// shape sends the request and returns the status, media type and fields of the response.
func (r request) shape(t *testing.T, address string) []string {
	t.Helper()
	q, err := http.NewRequestWithContext(t.Context(), r.method, "http://"+address+r.path, strings.NewReader(r.body))
	check(t, err)
	if r.accept != "" {
		q.Header.Set("Accept", r.accept)
	}
	if r.claims != "" {
		q.Header.Set("Authorization", "Bearer "+sign(t, r.claims))
	}
	response, err := httpClient.Do(q)
	check(t, err)
	defer response.Body.Close()
	media, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type")) // "" if there is none
	shape := []string{strings.TrimSpace(fmt.Sprint("status ", response.StatusCode, " ", media))}
	for name := range response.Header {
		if strings.Contains(name, "Kamaitachi-") || name == "Etag" {
			shape = append(shape, "header "+name)
		}
	}
	if media == "text/event-stream" {
		return appendFirstEvent(t, shape, response.Body)
	}
	body, err := io.ReadAll(response.Body)
	check(t, err)
	first, _, _ := strings.Cut(string(body), "\n")
	switch {
	case r.isOpenAPI() || len(body) == 0:
	case media == mediaArrow:
		shape = append(shape, arrowColumns(t, body))
	case media == mediaCSV:
		shape = append(shape, csvColumns(first))
		for column := range strings.SplitSeq(strings.TrimSpace(first), ",") {
			shape = append(shape, "column "+column)
		}
	case media == mediaNDJSON:
		body = []byte(first)
		fallthrough
	case media == "application/json" || media == "application/problem+json":
		var value any
		check(t, json.Unmarshal(body, &value))
		shape = appendShape(shape, "", value)
	}
	return shape
}

// appendFirstEvent appends the name and the fields of the first of some Server-Sent Events.
func appendFirstEvent(t *testing.T, shape []string, events io.Reader) []string {
	t.Helper()
	for lines := bufio.NewScanner(events); lines.Scan(); {
		if data, ok := strings.CutPrefix(lines.Text(), "data:"); ok {
			var value any
			check(t, json.Unmarshal([]byte(data), &value))
			return appendShape(shape, "", value)
		} else if strings.HasPrefix(data, "event:") {
			shape = append(shape, data)
		}
	}
	t.Fatal("the stream ended without an event")
	return nil
}

// variableKeys replace the keys of JSON objects that are data and not field names.
var variableKeys = []struct {
	pattern *regexp.Regexp
	name    string
}{
	{regexp.MustCompile(`^\S+:\d+( .*)?$`), "<address>"},
	{regexp.MustCompile(`^\d{4}-\d\d-\d\d$`), "<date>"},
}

// appendShape appends the path and type of each value in a JSON document. The codes in envelopes
// count with their values.
func appendShape(shape []string, path string, value any) []string {
	switch value := value.(type) {
	case map[string]any:
		for key, inner := range value {
			for _, v := range variableKeys {
				key = v.pattern.ReplaceAllString(key, v.name)
			}
			shape = appendShape(shape, path+"."+key, inner)
		}
		return append(shape, path+"{}")
	case []any:
		for _, inner := range value {
			shape = appendShape(shape, path+"[]", inner)
		}
		return append(shape, path+"[]")
	case float64:
		if path == ".code" || path == ".status_code" {
			return append(shape, fmt.Sprint(path, " = ", value))
		}
		return append(shape, path+" number")
	case nil:
		return append(shape, path+" null")
	}
	return append(shape, fmt.Sprintf("%s %T", path, value))
}

func get(t *testing.T, address, path string) string {
	t.Helper()
	status, body := clustertest.Ask(address, http.MethodGet, path, "")
	if status != http.StatusOK {
		t.Fatalf("GET %s: status %d: %s", path, status, body)
	}
	return body
}

// fixedLabels are the labels whose values depend neither on the machine nor on timing.
var fixedLabels = []string{"cache", "protocol", "read", "reason"}

// addMetrics adds the type and the label names of each metric. The process_ metrics are omitted,
// since they depend on the operating system.
func addMetrics(t *testing.T, f facts, role, text string) {
	t.Helper()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(text))
	check(t, err)
	for name, family := range families {
		if strings.HasPrefix(name, "process_") {
			continue
		}
		f.add(role, name+" "+strings.ToLower(family.GetType().String()))
		for _, m := range family.GetMetric() {
			for _, label := range m.GetLabel() {
				if slices.Contains(fixedLabels, label.GetName()) {
					f.add(role, fmt.Sprintf("%s{%s=%q}", name, label.GetName(), label.GetValue()))
				} else {
					f.add(role, fmt.Sprintf("%s{%s}", name, label.GetName()))
				}
			}
		}
	}
}
