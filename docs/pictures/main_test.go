package main

import (
	"encoding/xml"
	"errors"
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

const head = `{"when": "2024-01-01T00:00:00Z", "version": "y", "machine": {"cpu": "x"}, "subjects": 5000, "scale": 1, "contests": [`

func TestIncompleteReportsAreRejected(t *testing.T) {
	const screen = head + `{"id": "screen-past", "lines": [`
	for text, want := range map[string]string{
		"{}": "no date",
		`{"when": "2024-01-01T00:00:00Z", "contests": [{}]}`:                                                  "no version or CPU",
		screen + `{"id": "screen-past/best", "figure": {"rounds": 5}}, {"id": "screen-past/best/duckdb"}]}]}`: "of screen-past/best/duckdb",
		screen + `{"id": "screen-past/best", "verdict": "not measured"}]}]}`:                                  "of screen-past/best",
		screen + `{"id": "screen-past/best", "verdict": "FAILED", "figure": {"rounds": 5}}]}]}`:               "of screen-past/best",
		screen + `{"id": "screen-past/best", "figure": {"median": 2, "rounds": 5}}]}]}`:                       "of screen-newest",
	} {
		if _, err := generate(reportFiles(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestMissingBenchmarksAreNamed(t *testing.T) {
	for _, name := range []string{"day-mix", "day-live", "day-screeners", "app-tick-rsi"} {
		run := load(t, os.DirFS("../.."))
		*results(run.Contests).benchmark(name) = compare.ContestResult{}
		if _, err := pageSections(run, nil); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("without %s: %v", name, err)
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
		{`"id"`, `"remeasured"`, "another run"}, {`"y"`, `"y-dirty"`, "uncommitted"},
		{`"scale": 1`, `"scale": 0.1`, "-scale"}, {"5000", "500", "-subjects"}} {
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
			{"id": "c/get", "metric": "CPU", "peer": "P", "at_most": true, "figure": {"median": 1.05, "min": 1, "max": 2, "rounds": 5}}]},
		{"id": "d", "what": "no peer", `+sides+`, "lines": [`+older+`]},
		{"id": "absent", "lines": [{"id": "absent/x", "metric": "throughput", "peer": "R"}]}]}`))
	want := "| `a`: loses | HTTP | all |  |  | CPU | 3.00 µs | P: 2.00 µs | **1.50× worse** | 2.00× worse to 1.10× worse |\n" +
		"| `b`: wins | HTTP |  |  |  | CPU | 3.00 µs | Q: 60.0 µs | 20.0× better | 10.0× better to 40.0× better |\n" +
		"| `c`: ties | native |  |  |  | CPU | 3.00 µs | P: 2.00 µs | about equal | 2.00× worse to 1.00× better |\n" +
		"| `d`: no peer | native |  |  |  | CPU | 3.00 µs |  |  |  |\n"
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

// setAdvantage makes Kamaitachi so many times better than the peer of a ratio, give or take 0.2.
func setAdvantage(t *testing.T, run *compare.Report, id string, advantage float64) (*compare.ContestResult, *compare.LineResult) {
	t.Helper()
	b, l, err := results(run.Contests).find(id)
	if err != nil {
		t.Fatal(err)
	}
	l.AtMost = false
	l.Figure = bench.Spread{Median: advantage, Min: advantage - 0.2, Max: advantage + 0.2, Rounds: 5}
	l.Verdict, l.Why = compare.Failed, "misses the floor by 50.0 %"
	return b, l
}

func TestAHeadlineShowsEachLossWithItsSize(t *testing.T) {
	run := load(t, os.DirFS("../.."))
	// The medians of the rounds differ from the quotients of the times, which a row must show.
	b, _ := setAdvantage(t, run, "app-past/polars", 3)
	setAdvantage(t, run, "app-past/numpy", 1)
	for label, microseconds := range map[string]float64{subject: 1_000, "polars": 2_000, "NumPy": 250} {
		side(b, label).ServerCPU.Median = microseconds
	}
	for lang, verdicts := range (translated{"2.00× better<br>**4.00× worse**", "领先 2.00 倍<br>**落后 4.00 倍**"}) {
		want := "| 1,000 | polars: 2,000<br>NumPy: 250 | " + verdicts + " |"
		got, err := headlineTable(run, language(lang))
		if err != nil || !strings.Contains(strings.ReplaceAll(got, "\u00a0", " "), want) {
			t.Errorf("want %q: %v\n%s", want, err, got)
		}
	}
}

func TestALuckyRoundHidesNoLoss(t *testing.T) {
	for advantage, want := range map[float64]string{0.85: "1.18× worse", 0.95: "about equal", 1.15: "about equal", 1.25: "1.25× better"} {
		_, l := setAdvantage(t, load(t, os.DirFS("../..")), "ranking/get", advantage)
		if got := verdict(l, english); got != want {
			t.Errorf("at an advantage of %v: got %q, want %q", advantage, got, want)
		}
	}
}

func TestOtherLossesFollowTheReports(t *testing.T) {
	for advantage, listed := range map[float64]bool{0.001: true, 0.95: false, 2: false} {
		run := load(t, os.DirFS("../.."))
		setAdvantage(t, run, "writes/etcd", advantage)
		losses, err := otherLosses(run)
		if err != nil {
			t.Fatal(err)
		}
		bars, err := chartBars(run, losses)
		if err != nil {
			t.Fatal(err)
		}
		for text, loss := range map[string]string{
			lossTable(losses): "`writes`", lossSentence(losses, english): " to 1,000 times worse", speed(bars): "1,000× worse",
		} {
			if strings.Contains(text, loss) != listed {
				t.Errorf("at an advantage of %v, the presence of %q must be %v:\n%s", advantage, loss, listed, text)
			}
		}
	}
}

func TestAPeerThatDidNotRunCannotHideALoss(t *testing.T) {
	for _, id := range []string{"app-past/numpy", "screen-groups/numpy"} {
		run := load(t, os.DirFS("../.."))
		_, l := setAdvantage(t, run, id, 0.5)
		l.Figure, l.Verdict = bench.Spread{}, compare.NotMeasured
		_, tableErr := headlineTable(run, english)
		_, lossesErr := otherLosses(run)
		if err := errors.Join(tableErr, lossesErr); err == nil || !strings.Contains(err.Error(), id) {
			t.Errorf("without %s: %v", id, err)
		}
	}
}
