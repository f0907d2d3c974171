package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// metrics format the median of a side, by the metric of a ratio.
var metrics = map[string]func(*compare.SideResult) string{
	"CPU":                 func(s *compare.SideResult) string { return benchfmt.Micros(s.ServerCPU.Median) },
	"CPU with the client": func(s *compare.SideResult) string { return benchfmt.Micros(s.ServerCPU.Median + s.ClientCPU.Median) },
	"CPU per replica":     func(s *compare.SideResult) string { return benchfmt.Micros(median(s, "replica_cpu_us")) },
	"throughput":          func(s *compare.SideResult) string { return benchfmt.Rate(s.QPS.Median) },
	"wall time":           func(s *compare.SideResult) string { return benchfmt.Micros(1e6 / s.QPS.Median) },
	"p50":                 func(s *compare.SideResult) string { return benchfmt.Millis(s.P50.Median) },
	"p99":                 func(s *compare.SideResult) string { return benchfmt.Millis(s.P99.Median) },
	"p99.9":               func(s *compare.SideResult) string { return benchfmt.Millis(median(s, "p999_ms")) },
	"size":                func(s *compare.SideResult) string { return benchfmt.Bytes(s.Value.Median) },
}

func title(b *compare.ContestResult) string { return "`" + b.ID + "`: " + b.What }

// resultTable returns the values and ratios of some benchmarks.
func resultTable(all results, table []rows) (string, error) {
	t := benchfmt.NewTable(benchfmt.Left("Benchmark", "Protocol", "Cached"), benchfmt.Right("Rate", "p99"), benchfmt.Left("Measure"), benchfmt.Right("Ours"),
		benchfmt.Left("Against", "Result", "Range"))
	for _, some := range table {
		for name := range strings.FieldsSeq(some.names) {
			b := all.benchmark(name)
			if b == nil {
				return "", fmt.Errorf("the reports have no measurement of %s", name)
			}
			if err := addResults(t, b, some.protocol); err != nil {
				return "", err
			}
		}
	}
	return t.Markdown(), nil
}

// addResults adds the rows of a benchmark.
func addResults(t *benchfmt.Table, b *compare.ContestResult, protocol string) error {
	own, p99 := side(b, subject), ""
	if own.P99.Median > 0 {
		p99 = benchfmt.Millis(own.P99.Median)
	}
	head := []string{title(b), protocol, b.Cached, benchfmt.Rate(own.QPS.Median), p99}
	for _, l := range shownRatios(b) {
		value := metrics[l.Metric]
		switch _, _, err := (results{b}).find(l.ID); {
		case err != nil:
			return err
		case value == nil:
			return fmt.Errorf("%s has the unknown metric %q", l.ID, l.Metric)
		case isOtherBuild(l.Peer):
			t.Row(append(head, l.Metric, value(own))...)
		default:
			t.Row(append(head, l.Metric, value(own), l.Peer+": "+value(side(b, l.Peer)), verdict(l, english), roundRange(l))...)
			if loses(l) {
				t.Emphasize("Result")
			}
		}
		clear(head)
	}
	return nil
}

// shownRatios returns the ratios against the best peers. A benchmark that is compared only with an
// older build keeps its last ratio, which names the metric of our value.
func shownRatios(b *compare.ContestResult) []*compare.LineResult {
	shown := slices.DeleteFunc(slices.Clone(b.Lines), func(l *compare.LineResult) bool {
		oneOfSeveralPeers := strings.Count(l.ID, "/") > 1
		return oneOfSeveralPeers || isOtherBuild(l.Peer)
	})
	if len(shown) == 0 && len(b.Lines) > 0 {
		return b.Lines[len(b.Lines)-1:]
	}
	return slices.CompactFunc(shown, func(a, b *compare.LineResult) bool { return a.Metric == b.Metric && a.Peer == b.Peer })
}

// screenRatios are the screens that also run in databases.
var screenRatios = []string{"screen-newest/best", "screen-past/best", "screen-periods/best", "screen-groups/best", "screen-past-new/best"}

// databaseTable returns the CPU time of each screen in each database.
func databaseTable(r results) (string, error) {
	databases := []string{"NumPy", "polars", "DuckDB", "SQLite", "PostgreSQL"}
	t := benchfmt.NewTable(benchfmt.Left("Benchmark"), benchfmt.Right("Ours"), benchfmt.Right(databases...))
	for _, id := range screenRatios {
		b, _, err := r.find(id)
		if err != nil {
			return "", err
		}
		row := []string{"`" + b.ID + "`"}
		for _, label := range append([]string{subject}, databases...) {
			cell := "not measured"
			if cpu := side(b, label).ServerCPU.Median; cpu > 0 {
				cell = benchfmt.Micros(cpu)
			}
			row = append(row, cell)
		}
		t.Row(row...)
	}
	return t.Markdown(), nil
}

const delivered = "events_per_list_and_tick"

var eventRows = []string{"trading-sse", "trading-native", "trading-gateway", "trading-publish"}

// eventTable returns the size and the cost of an event, for each side that has watches.
func eventTable(r results) string {
	t := benchfmt.NewTable(benchfmt.Left("Benchmark", "Side"), benchfmt.Right("Events per list and tick", "Event", "Events per core-second"))
	for _, b := range r {
		for _, s := range b.Sides {
			if slices.Contains(eventRows, b.ID) && s.Rounds[delivered] != nil && s.ServerCPU.Median > 0 && !isOtherBuild(s.Label) {
				t.Row("`"+b.ID+"`", s.Label, benchfmt.Rounded(median(s, delivered)), benchfmt.Bytes(s.ReplySize), perCoreSecond(s))
			}
		}
	}
	return t.Markdown()
}

// perCoreSecond returns the operations of a side per second of server CPU time.
func perCoreSecond(s *compare.SideResult) string { return benchfmt.Rounded(1e6 / s.ServerCPU.Median) }
