package main

import (
	"encoding/xml"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/bench/compare"
)

func TestGeneratedFilesMatchTheBenchmarks(t *testing.T) {
	repository := os.DirFS("../..")
	files, err := generate(repository)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range files {
		if got, err := fs.ReadFile(repository, path); err != nil || string(got) != want {
			t.Errorf("%s is out of date (%v): make pictures", path, err)
		}
		if strings.HasSuffix(path, ".svg") {
			if err := xml.Unmarshal([]byte(want), new(struct{})); err != nil {
				t.Errorf("%s: %v", path, err)
			}
		}
	}
}

const head = `{"when": "2024-01-01T00:00:00Z", "version": "y", "machine": {"cpu": "x"}, "contests": [`

func TestMissingMeasurementsAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"{}": "no date",
		`{"when": "2024-01-01T00:00:00Z", "contests": [{}]}`:                                                           "no version or CPU",
		head + `{"lines": [{"id": "screen-past/best", "figure": {"rounds": 5}}, {"id": "screen-past/best/duckdb"}]}]}`: "of screen-past/best/duckdb",
		head + `{"lines": [{"id": "screen-past/best", "verdict": "not measured"}]}]}`:                                  "of screen-past/best",
		head + `{"lines": [{"id": "screen-past/best", "verdict": "FAILED", "figure": {"rounds": 5}}]}]}`:               "of screen-past/best",
		head + `{"lines": [{"id": "screen-past/best", "figure": {"median": 2, "rounds": 5}}]}]}`:                       "of screen-past-new/best",
	} {
		if _, err := generate(reportFiles(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func reportFiles(texts ...string) fs.FS {
	files := fstest.MapFS{}
	for i, text := range texts {
		files[strings.Replace(reportPattern, "*", strconv.Itoa(i), 1)] = &fstest.MapFile{Data: []byte(text)}
	}
	return files
}

func load(t *testing.T, repository fs.FS) *compare.Report {
	t.Helper()
	r, err := loadRun(repository)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestReportsMustBeOneRunOfACleanCommit(t *testing.T) {
	const first = head + `{"id": "a"}]}`
	if r := load(t, reportFiles(first, strings.Replace(first, "T00", "T01", 1))); len(r.Contests) != 2 {
		t.Errorf("got %d benchmarks", len(r.Contests))
	}
	for _, c := range [][3]string{{`"y"`, `"z"`, "another run"}, {`"x"`, `"z"`, "another run"}, {"T00", "T02", "another run"},
		{`"id"`, `"remeasured"`, "another run"}, {`"y"`, `"y-dirty"`, "uncommitted"}} {
		if _, err := loadRun(reportFiles(first, strings.Replace(first, c[0], c[1], 1))); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%v: got %v", c, err)
		}
	}
}

func TestTableShowsLossesAndTiesButNoTargetsOrOlderBuilds(t *testing.T) {
	const sides = `"sides": [{"label": "kamaitachi", "requests": 1, "server_cpu_us": {"median": 3}},
		{"label": "P", "server_cpu_us": {"median": 2}}, {"label": "Q", "server_cpu_us": {"median": 60}}]`
	const older = `{"id": "x/against", "metric": "CPU", "peer": "kamaitachi (other build)", "at_most": true, "figure": {"median": 0.9, "rounds": 5}}`
	r := load(t, reportFiles(head+`
		{"id": "a", "what": "loses", "cached": "all", `+sides+`, "lines": [`+older+`,
			{"id": "a/get", "metric": "CPU", "peer": "P", "at_most": true, "must": 1, "verdict": "FAILED", "why": "misses the floor by 50.0 %",
				"figure": {"median": 1.5, "min": 1.1, "max": 2, "rounds": 5}}]},
		{"id": "b", "what": "wins", `+sides+`, "lines": [
			{"id": "b/best", "metric": "CPU", "peer": "Q", "inverse": true, "figure": {"median": 20, "min": 9.999, "max": 40, "rounds": 5}}]},
		{"id": "c", "what": "ties", `+sides+`, "lines": [
			{"id": "c/get", "metric": "CPU", "peer": "P", "at_most": true, "figure": {"median": 1.5, "min": 1, "max": 2, "rounds": 5}}]},
		{"id": "d", "what": "no peer", `+sides+`, "lines": [`+older+`]},
		{"id": "absent", "lines": [{"id": "absent/x", "metric": "throughput", "peer": "R"}]}]}`))
	want := "| `a`: loses | HTTP | all |  |  | CPU ↓ | 3.00 µs | P: 2.00 µs | **1.50** | 1.10–2.00 |\n" +
		"| `b`: wins | HTTP |  |  |  | CPU ↓ | 3.00 µs | Q: 60.0 µs | 0.0500 | 0.0250–0.100 |\n" +
		"| `c`: ties | native |  |  |  | CPU ↓ | 3.00 µs | P: 2.00 µs | about equal (1.50) | 1.00–2.00 |\n" +
		"| `d`: no peer | native |  |  |  | CPU ↓ | 3.00 µs |  |  |  |\n"
	if got, err := resultTable(r.Contests, []rows{{"HTTP", "a b"}, {"native", "c d"}}); err != nil || !strings.HasSuffix(got, want) {
		t.Errorf("got %v\n%s\nwant the rows\n%s", err, got, want)
	}
	for _, name := range []string{"absent", "unknown"} {
		if _, err := resultTable(r.Contests, []rows{{"HTTP", name}}); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	r.Programs = []compare.Program{{Name: "P"}}
	if err := checkPeersAreShown(r); err == nil {
		t.Error("a loss against a peer may be left out")
	}
}

func TestSpliceNeedsItsMarkers(t *testing.T) {
	if _, err := (sections{"table": "new"}).splice("<!-- begin table: make pictures -->\ntext\n"); err == nil {
		t.Error("a page without the end marker was accepted")
	}
}

func TestHeadlinesAreRatesAgainstThePeerOfThePage(t *testing.T) {
	r := load(t, os.DirFS("../.."))
	b, l, err := results(r.Contests).find("screen-past-new/best")
	if err != nil {
		t.Fatal(err)
	}
	side(b, subject).ServerCPU.Median = 250
	side(b, l.Peer).ServerCPU.Median = 125
	for _, lang := range []language{english, chinese} {
		if got, err := headlineTable(r, lang); err != nil || !strings.Contains(got, "| 4,000 | "+l.Peer+": 8,000 |") {
			t.Errorf("%v\n%s", err, got)
		}
	}
}

func TestLossesFollowTheReports(t *testing.T) {
	all := results(load(t, os.DirFS("../..")).Contests)
	_, l, err := all.find("screen-past-new/best")
	if err != nil {
		t.Fatal(err)
	}
	for peerOverOurs, listed := range map[float64]bool{0.5: true, 0.9: false, 2: false} {
		l.Figure = bench.Spread{Median: peerOverOurs, Min: peerOverOurs - 0.2, Max: peerOverOurs + 0.2, Rounds: 5}
		l.Verdict, l.Why = compare.Failed, "misses the floor by 50.0 %"
		if got, err := losses(all, english); err != nil || strings.Contains(got, "screen at a new past date") != listed {
			t.Errorf("the peer takes %v times our CPU: %v\n%s", peerOverOurs, err, got)
		}
	}
}

func TestLossesAgainstNumPyAreListed(t *testing.T) {
	lost := func(id, peer string) *compare.LineResult {
		return &compare.LineResult{ID: id, Peer: peer, AtMost: true, Figure: bench.Spread{Median: 2, Rounds: 5}}
	}
	lines := []*compare.LineResult{lost("screen-newest/numpy", "NumPy"), lost("app-screener/polars", "polars"), lost("app-screener/numpy", "NumPy")}
	all := append(results{{Lines: lines}}, load(t, os.DirFS("../..")).Contests...)
	for _, want := range []string{"A screen takes more CPU than in NumPy", "screener over HTTP takes more CPU than in polars or NumPy."} {
		if got, err := losses(all, english); err != nil || strings.Count(got, want) != 1 {
			t.Errorf("want %q once: %v\n%s", want, err, got)
		}
	}
	lines[0].Figure, lines[0].Verdict = bench.Spread{}, compare.NotMeasured
	if _, err := losses(all, english); err == nil {
		t.Error("a run without NumPy hides its loss")
	}
}
