package main

import (
	"encoding/json"
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/bench/compare"
)

// inventedDay returns a report of the trading day in which each side takes 125 µs.
func inventedDay() *compare.Report {
	r := &compare.Report{When: time.Unix(1e9, 0), Version: "invented", Machine: compare.Machine{CPU: "Other CPU", Cores: 64},
		Subjects: headlineSubjects, Scale: 1}
	add := func(name string, keys ...string) *compare.ContestResult {
		b := &compare.ContestResult{ID: name}
		for _, label := range append([]string{subject}, keys...) {
			b.Sides = append(b.Sides, &compare.SideResult{Label: label, ServerCPU: bench.Spread{Median: 125}})
		}
		for _, key := range keys {
			b.Lines = append(b.Lines, &compare.LineResult{ID: name + "/" + key, Metric: "CPU", Peer: key, AtMost: true,
				Figure: bench.Spread{Median: 1, Min: 1, Max: 1, Rounds: 5}})
		}
		r.Contests = append(r.Contests, b)
		return b
	}
	for _, some := range dayTable {
		for name := range strings.FieldsSeq(some.names) {
			add(name, "polars", "numpy", "nginx")
		}
	}
	for i, s := range add("day-screeners", "slow", "busy").Sides {
		rate := []float64{10, 1, 100}[i]
		s.Rounds = map[string][]float64{"writes_per_second": {rate}, "events_per_page_and_second": {min(rate, 20)}, "pages_per_core": {20_000 / rate}}
	}
	return r
}

// withReport returns the files that generate reads, with another report at a path, or none.
func withReport(t *testing.T, reportPath string, report *compare.Report) fs.FS {
	t.Helper()
	repository, files := os.DirFS("../.."), fstest.MapFS{}
	reports, _ := fs.Glob(repository, reportPattern) // the pattern is valid
	for _, path := range append(reports, benchmarksPage, sizingPage, "README.md", "README.zh.md") {
		data, err := fs.ReadFile(repository, path)
		if err != nil {
			t.Fatal(err)
		}
		files[path] = &fstest.MapFile{Data: data}
	}
	delete(files, reportPath)
	if report != nil {
		data, err := json.Marshal(report)
		if err != nil {
			t.Fatal(err)
		}
		files[reportPath] = &fstest.MapFile{Data: data}
	}
	return files
}

func TestTheTradingDayReplacesRowsOnceItIsMeasured(t *testing.T) {
	for _, day := range []*compare.Report{nil, inventedDay()} {
		files, err := generate(withReport(t, dayReport, day))
		if err != nil {
			t.Fatal(err)
		}
		want := func(path, text string, present bool) {
			if strings.Contains(files[path], text) != present {
				t.Errorf("with a report: %v; %s must have %q: %v", day != nil, path, text, present)
			}
		}
		for old, next := range successors {
			want(benchmarksPage, "| `"+old+"`:", day == nil)
			want(benchmarksPage, "| `"+next+"`:", day != nil)
		}
		want(benchmarksPage, "**Version:** invented", day != nil)
		want(sizingPage, dayNotMeasured, day == nil)
		want(sizingPage, "| 1 | 1.00 | 20,000 |\n| 10 | 10.0 | 2,000 |\n| 100 | 20.0 | 200 |\n", day != nil)
		want("README.md", "| 8,000 | polars: 8,000 |", day != nil)
		want("README.md", "measured on Other CPU, 64 cores", day != nil)
	}
}

func TestAnIncompleteTradingDayIsRejected(t *testing.T) {
	for want, spoil := range map[string]func(*compare.Report){
		"-scale":      func(r *compare.Report) { r.Scale = 0.1 },
		"uncommitted": func(r *compare.Report) { r.Version = "x-dirty" },
		"day-mix":     func(r *compare.Report) { *results(r.Contests).benchmark("day-mix") = compare.ContestResult{} },
		"day-screeners": func(r *compare.Report) {
			results(r.Contests).benchmark("day-screeners").Lines[1].Verdict = compare.Failed
		},
	} {
		day := inventedDay()
		spoil(day)
		if _, err := generate(withReport(t, dayReport, day)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
