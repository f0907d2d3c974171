package e2e_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/internal/test/misleading"
)

var update = flag.Bool("update", false, "rewrite the documented responses that differ")

const monitoringPage = "../../../docs/reference/http-monitoring.md"

// apiDocs are the pages with examples, in the order in which they are sent to one node.
var apiDocs = []string{
	"../../../docs/reference/http-api.md", "../../../docs/reference/end-users.md", "../../../docs/guides/applications.md",
	"../../../docs/internals/spec/http.md", "../../../docs/legacy/http-compatibility.md", monitoringPage, "testdata/monitoring.md",
}

// documented finds each request with its response: method and target, body, kind, status and
// response. The kind selects the comparison. "json" and "text" compare everything but applied
// indexes, "json shape" the field names, "text shape" the given lines without their numbers, and
// "text starts" the first line. The status is given if it is not 200.
var documented = regexp.MustCompile("(?s)```http\n([A-Z]+ [^\n]+)\n(.*?)```\n\n```(json|json shape|text|text shape|text starts)( \\d+)?\n(.*?)\n?```\n")

// TestDocumentedAnswersAreGiven sends every request of apiDocs to a node with the sample.
func TestDocumentedAnswersAreGiven(t *testing.T) {
	// The list of the tables counts as a large reply.
	node := start(t, t.TempDir(), "-set", "ratelimit.default=0", "-set", "log.large_log=3500")
	loadSample(t, node.addrs["http"])
	for _, page := range apiDocs {
		checkDocumented(t, node.addrs["http"], page)
	}
	checkMonitoringFields(t, node.addrs["http"])
}

// loadSample loads the data of the examples through a node or a gateway.
func loadSample(t *testing.T, host string) {
	t.Helper()
	if status, answer := ask(t, host, "POST /api/v2/sample", ""); status != "" {
		t.Fatalf("load the sample:%s %s", status, answer)
	}
}

// checkMonitoringFields checks that the monitoring page has each field of a circuit breaker, and
// each statistic that is not a metric.
func checkMonitoringFields(t *testing.T, host string) {
	var fields map[string]any
	var breakers map[string]map[string]any
	for request, into := range map[string]any{"GET /stats": &fields, "GET /metrics/circuit_breaker": &breakers} {
		_, answer := ask(t, host, request, "")
		if err := json.Unmarshal([]byte(answer), into); err != nil {
			t.Fatalf("%s: %v", request, err)
		}
	}
	maps.DeleteFunc(fields, func(name string, _ any) bool {
		_, _, isMetric := metric.Find(name)
		return isMetric
	})
	maps.Copy(fields, breakers["default"])
	page := string(read(t, monitoringPage))
	for name := range fields {
		if !strings.Contains(page, "`"+name+"`") {
			t.Errorf("%s lacks the field %s", monitoringPage, name)
		}
	}
}

// maxLine is the length above which -update writes each object of a JSON list on its own line.
const maxLine = 140

func checkDocumented(t *testing.T, host, page string) {
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	fresh := documented.ReplaceAllStringFunc(string(text), func(block string) string {
		found++
		part := documented.FindStringSubmatch(block)
		request, body, kind := part[1], strings.TrimSpace(part[2]), part[3]
		before := appliedIndex(t, host)
		status, answer := ask(t, host, request, body)
		checkIndexes(t, request, answer, before, appliedIndex(t, host))
		switch kind {
		case "text starts":
			answer, _, _ = strings.Cut(answer, "\n")
		case "text shape":
			answer = sameLines(part[5], answer)
		}
		if !*update {
			t.Run(request, func(t *testing.T) { compareAnswers(t, kind, part[4]+"\n"+part[5], status+"\n"+answer) })
			return block
		}
		if part[5] != "" && difference(t, kind, part[4]+"\n"+part[5], status+"\n"+answer) == "" {
			return block
		}
		if strings.HasPrefix(kind, "json") && len(answer) > maxLine {
			answer = strings.NewReplacer("[{", "[\n {", "},{", "},\n {").Replace(answer)
		}
		return fmt.Sprintf("```http\n%s\n%s```\n\n```%s%s\n%s\n```\n", request, part[2], kind, status, answer)
	})
	if found == 0 || found != strings.Count(string(text), "```http\n") {
		t.Fatalf("%d requests found in %s", found, page)
	}
	if *update {
		if err := os.WriteFile(page, []byte(fresh), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// documentedRequests returns the parts of each request of apiDocs.
func documentedRequests(t *testing.T) (all [][]string) {
	t.Helper()
	for _, page := range apiDocs {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, documented.FindAllStringSubmatch(string(text), -1)...)
	}
	return all
}

// ask sends a request and returns its status, "" for 200, and the answer. Of a stream of events, it
// returns the first event.
func ask(t *testing.T, host, request, body string) (status, answer string) {
	t.Helper()
	method, target, _ := strings.Cut(request, " ")
	req, err := http.NewRequest(method, "http://"+host+target, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var b bytes.Buffer
	if strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") {
		err = copyFirstEvent(&b, resp.Body)
	} else {
		_, err = io.Copy(&b, resp.Body)
	}
	if err != nil {
		t.Fatal(err)
	}
	misleading.Check(t, request+" "+body, resp.Header.Get("Kamaitachi-Notices")+"\n"+b.String())
	if ignored := resp.Header.Get("Kamaitachi-Ignored"); ignored != "" {
		t.Errorf("%s %s: the fields %s are not known", request, body, ignored)
	}
	if resp.StatusCode != http.StatusOK {
		status = fmt.Sprint(" ", resp.StatusCode)
	}
	return status, strings.TrimSpace(b.String())
}

// copyFirstEvent copies the lines of a stream up to the first line of data.
func copyFirstEvent(to *bytes.Buffer, stream io.Reader) error {
	lines := bufio.NewReader(stream)
	for {
		line, err := lines.ReadString('\n')
		to.WriteString(line)
		if err != nil || strings.HasPrefix(line, "data:") {
			return err
		}
	}
}

// sameLines returns the lines of an answer in the text format of Prometheus that have the
// documented names, in the documented order: a line is a name, which may have labels, a space and a
// number.
func sameLines(documented, answer string) string {
	given := map[string]string{}
	for line := range strings.Lines(answer) {
		line = strings.TrimSpace(line)
		given[lineName(line)] = line
	}
	var same []string
	for line := range strings.Lines(documented) {
		if line, ok := given[lineName(strings.TrimSpace(line))]; ok {
			same = append(same, line)
		}
	}
	return strings.Join(same, "\n")
}

// lineName returns a line with 0 for its number; one without a number as it is.
func lineName(line string) string {
	cut := strings.LastIndexByte(line, ' ') + 1
	if _, err := strconv.ParseFloat(line[cut:], 64); err != nil {
		return line
	}
	return line[:cut] + "0"
}

// lineNames returns the names of all lines.
func lineNames(text string) (all []string) {
	for line := range strings.Lines(text) {
		all = append(all, lineName(strings.TrimSpace(line)))
	}
	return all
}

// compareAnswers compares the whole answer, or of a shape the names in it.
func compareAnswers(t *testing.T, kind, want, got string) {
	t.Helper()
	if diff := difference(t, kind, want, got); diff != "" {
		t.Errorf("%s: documented -, given +:\n%s", kind, diff)
	}
}

// difference returns "" if two answers, each after a line with its status, are equal by their kind.
func difference(t *testing.T, kind, want, got string) string {
	t.Helper()
	switch kind {
	case "json shape":
		wantStatus, _, _ := strings.Cut(want, "\n")
		gotStatus, _, _ := strings.Cut(got, "\n")
		return cmp.Diff(wantStatus, gotStatus) + cmp.Diff(names(t, want), names(t, got))
	case "text shape":
		return cmp.Diff(lineNames(want), lineNames(got))
	default:
		return cmp.Diff(withoutVarying(want), withoutVarying(got))
	}
}

// digits are the keys that are times.
var digits = regexp.MustCompile(`^\d+$`)

// names returns the paths of all names in a JSON text, sorted.
func names(t *testing.T, text string) []string {
	t.Helper()
	_, text, _ = strings.Cut(text, "\n")
	var v any
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v: %.200s", err, text)
	}
	var paths []string
	var walk func(path string, v any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for name, member := range v {
				if digits.MatchString(name) {
					name = "0"
				}
				walk(path+"."+name, member)
			}
		case []any:
			for _, item := range v {
				walk(path+"[]", item)
			}
		default:
			paths = append(paths, path)
		}
	}
	walk("", v)
	slices.Sort(paths)
	return slices.Compact(paths)
}
