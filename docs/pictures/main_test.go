package main

import (
	"encoding/xml"
	"io/fs"
	"os"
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

// reportFiles returns a repository in which every report has the same text.
func reportFiles(text string) fs.FS {
	files := fstest.MapFS{}
	for _, path := range reportPaths {
		files[path] = &fstest.MapFile{Data: []byte(text)}
	}
	return files
}

func load(t *testing.T, repository fs.FS, path string) *compare.Report {
	t.Helper()
	r, err := loadReport(repository, path)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestTableShowsLossesAndGapsButNoTargetsOrOlderBuilds(t *testing.T) {
	const sides = `"sides": [{"label": "kamaitachi", "requests": 1, "server_cpu_us": {"median": 3}},
		{"label": "P", "server_cpu_us": {"median": 2}}, {"label": "Q", "server_cpu_us": {"median": 60}}]`
	const older = `{"id": "x/against", "metric": "CPU", "peer": "kamaitachi (other build)", "at_most": true, "figure": {"median": 0.9, "rounds": 5}}`
	r := load(t, reportFiles(head+`
		{"id": "a", "what": "loses", "cached": "all", `+sides+`, "lines": [`+older+`,
			{"id": "a/get", "metric": "CPU", "peer": "P", "at_most": true, "aim": 1, "figure": {"median": 1.5, "min": 1, "max": 2, "rounds": 5}}]},
		{"id": "b", "what": "wins", `+sides+`, "lines": [
			{"id": "b/best", "metric": "CPU", "peer": "Q", "inverse": true, "figure": {"median": 20, "min": 9.999, "max": 40, "rounds": 5}}]},
		{"id": "c", "what": "absent", "lines": [{"id": "c/x", "metric": "throughput", "peer": "R"}]},
		{"id": "d", "what": "no peer", `+sides+`, "lines": [`+older+`]}]}`), standardReport)
	want := "| `a`: loses | all |  | CPU ↓ | 3.00 µs | P: 2.00 µs | **1.50** | 1.00–2.00 |\n" +
		"| `b`: wins |  |  | CPU ↓ | 3.00 µs | Q: 60.0 µs | 0.0500 | 0.0250–0.100 |\n" +
		"| `c`: absent |  |  | throughput ↑ |  | R | not measured |  |\n" +
		"| `d`: no peer |  |  | CPU ↓ | 3.00 µs |  |  |  |\n\n"
	if got, err := resultTable(r, r.Contests); err != nil || !strings.Contains(got, want) {
		t.Errorf("got %v\n%s\nwant the rows\n%s", err, got, want)
	}
}

func TestSpliceNeedsItsMarkers(t *testing.T) {
	if _, err := (sections{"table": "new"}).splice("<!-- begin table: make pictures -->\ntext\n"); err == nil {
		t.Error("a page without the end marker was accepted")
	}
}

func TestLargeRowsShowTheirValuesAndTheirOwnHardware(t *testing.T) {
	r := load(t, reportFiles(head+`{"id": "other"}, {"id": "split-a"},
		{"id": "split-b", "what": "w", "cached": "c", "remeasured": "2025-02-03T04:05:06Z, version z against other: command", "machine": {"cpu": "new"},
		"sides": [{"label": "kamaitachi", "qps": {"median": 1234}, "server_cpu_us": {"median": 3900}},
			{"label": "P", "server_cpu_us": {"median": 99.99}}],
		"lines": [{"id": "split-b/p", "metric": "CPU", "peer": "P", "at_most": true, "must": 3, "verdict": "FAILED",
			"figure": {"median": 38, "min": 30, "max": 40, "rounds": 3}}]}]}`), largeReport)
	sharded, _ := bySharding(r.Contests)
	got, err := resultTable(r, sharded)
	if err != nil || strings.Contains(got, "other") {
		t.Fatalf("%v\n%s", err, got)
	}
	for _, want := range []string{"| `split-b`: w | c | 1,230/s | CPU ↓ | 3.90 ms | P: 100 µs | **38.0 (failed)** | 30.0–40.0 |\n",
		"| `split-a` | y | 2024-01-01 | x,", "| `split-b` | z | 2025-02-03 | new,"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from\n%s", want, got)
		}
	}
}

func TestHeadlinesAreRatesOfOneMachine(t *testing.T) {
	r := load(t, os.DirFS("../.."), standardReport)
	moveShared(load(t, os.DirFS("../.."), pastReport), r)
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
	b.Machine = &compare.Machine{CPU: "another"}
	if _, err := headlineTable(r, english); err == nil || !strings.Contains(err.Error(), "different machines") {
		t.Errorf("got %v", err)
	}
}

func TestTablesOfRatesShowTheFastestPeer(t *testing.T) {
	r := load(t, os.DirFS("../.."), standardReport)
	b, l, err := results(r.Contests).find("ranking/get")
	if err != nil {
		t.Fatal(err)
	}
	l.Peer = "Valkey GET"
	side(b, "Valkey GET").ServerCPU.Median = 4
	side(b, "Redis GET").ServerCPU.Median = 2
	side(b, "gnet echo").ServerCPU.Median = 1 // not a peer of this ratio
	if got, err := headlineTable(r, english); err != nil || !strings.Contains(got, "| Redis GET: 500,000 |") {
		t.Errorf("%v\n%s", err, got)
	}
	side(b, "Redis GET").QPS.Median = 123
	if got, err := latencyTable(r.Contests); err != nil || !strings.Contains(got, "| Redis GET | 123/s |") {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestLossesFollowTheReports(t *testing.T) {
	var all results
	for _, path := range reportPaths {
		all = append(all, load(t, os.DirFS("../.."), path).Contests...)
	}
	_, l, err := all.find("screen-past-new/best")
	if err != nil {
		t.Fatal(err)
	}
	for peerOverOurs, listed := range map[float64]bool{0.5: true, 2: false} {
		l.Figure.Median = peerOverOurs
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
	all := results{{Lines: lines}}
	for _, path := range reportPaths {
		all = append(all, load(t, os.DirFS("../.."), path).Contests...)
	}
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

func TestLaterMeasurementOfASharedBenchmarkCounts(t *testing.T) {
	home := load(t, reportFiles(head+`{"id": "a"}, {"id": "b", "remeasured": "2026-01-01T00:00:00Z, version newest: command"}]}`), standardReport)
	past := load(t, reportFiles(head+`{"id": "a"}, {"id": "b"}, {"id": "own"}]}`), pastReport)
	past.When, past.Version = past.When.AddDate(1, 0, 0), "newer"
	moveShared(past, home)
	if a, b := runOf(home, home.Contests[0]), runOf(home, home.Contests[1]); a.version != "newer" || b.version != "newest" {
		t.Errorf("got %v and %v", a, b)
	}
	if len(past.Contests) != 1 || past.Contests[0].ID != "own" {
		t.Errorf("%d benchmarks remain", len(past.Contests))
	}
}
