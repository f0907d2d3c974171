package main

import (
	"errors"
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
	"CPU of the client":   func(s *compare.SideResult) string { return benchfmt.Micros(s.ClientCPU.Median) },
	"CPU per replica":     func(s *compare.SideResult) string { return benchfmt.Micros(median(s, "replica_cpu_us")) },
	"throughput":          func(s *compare.SideResult) string { return benchfmt.Rate(s.QPS.Median) },
	"wall time":           func(s *compare.SideResult) string { return benchfmt.Micros(1e6 / s.QPS.Median) },
	"p50":                 func(s *compare.SideResult) string { return benchfmt.Millis(s.P50.Median) },
	"p99":                 func(s *compare.SideResult) string { return benchfmt.Millis(s.P99.Median) },
	"p99.9":               func(s *compare.SideResult) string { return benchfmt.Millis(median(s, "p999_ms")) },
	"size":                func(s *compare.SideResult) string { return benchfmt.Bytes(s.Value.Median) },
}

func title(b *compare.ContestResult) string { return "`" + b.ID + "`: " + b.What }

// resultTable returns the values and ratios of some benchmarks of a report, and then their
// hardware.
func resultTable(r *compare.Report, benchmarks results) (string, error) {
	t := benchfmt.NewTable(benchfmt.Left("Benchmark", "Cached"), benchfmt.Right("Rate"), benchfmt.Left("Measure"), benchfmt.Right("Ours"),
		benchfmt.Left("Against"), benchfmt.Right("Ratio"), benchfmt.Left("Range"))
	for _, b := range benchmarks {
		if err := addResults(t, b); err != nil {
			return "", err
		}
	}
	return t.Markdown() + "\n" + hardware(r, benchmarks), nil
}

// addResults adds the rows of a benchmark.
func addResults(t *benchfmt.Table, b *compare.ContestResult) error {
	own := side(b, subject)
	name, cached, rate := title(b), b.Cached, benchfmt.Rate(own.QPS.Median)
	for _, l := range shownRatios(b) {
		value := metrics[l.Metric]
		switch {
		case value == nil:
			return fmt.Errorf("%s has the unknown metric %q", l.ID, l.Metric)
		case isOtherBuild(l.Peer) && own.Requests > 0:
			t.Row(name, cached, rate, measure(l), value(own))
		case l.Figure.Rounds == 0:
			t.Row(name, cached, rate, measure(l), "", l.Peer, "not measured")
		default:
			ratio, extremes := ratioTexts(l)
			t.Row(name, cached, rate, measure(l), value(own), l.Peer+": "+value(side(b, l.Peer)), ratio, extremes)
			if advantage(l) < 1 {
				t.Emphasize("Ratio")
			}
		}
		name, cached, rate = "", "", ""
	}
	if s := side(b, "write to event"); s.QPS.Median > 0 {
		t.Row("", "", benchfmt.Rate(s.QPS.Median), s.Label+": p50, p99", benchfmt.Millis(s.P50.Median)+", "+benchfmt.Millis(s.P99.Median))
	}
	return nil
}

// shownRatios returns the ratios against the best peers. A benchmark that is compared only with an
// older build keeps its first ratio, which names the metric of our value.
func shownRatios(b *compare.ContestResult) []*compare.LineResult {
	shown := slices.DeleteFunc(slices.Clone(b.Lines), func(l *compare.LineResult) bool {
		oneOfSeveralPeers := strings.Count(l.ID, "/") > 1
		return oneOfSeveralPeers || isOtherBuild(l.Peer)
	})
	if len(shown) == 0 && len(b.Lines) > 0 {
		return b.Lines[:1]
	}
	return slices.CompactFunc(shown, func(a, b *compare.LineResult) bool { return a.Metric == b.Metric && a.Peer == b.Peer })
}

// measure names the metric, with an arrow in the better direction.
func measure(l *compare.LineResult) string {
	if l.AtMost != l.Inverse {
		return l.Metric + " ↓"
	}
	return l.Metric + " ↑"
}

// ratioTexts returns the median and the range of a ratio, always with our side as the numerator.
func ratioTexts(l *compare.LineResult) (ratio, extremes string) {
	middle, low, high := l.Figure.Median, l.Figure.Min, l.Figure.Max
	if l.Inverse {
		middle, low, high = 1/middle, 1/high, 1/low
	}
	ratio = benchfmt.Rounded(middle)
	if l.Verdict == compare.Failed {
		ratio += " (failed)"
	}
	return ratio, benchfmt.Rounded(low) + "–" + benchfmt.Rounded(high)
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
		row := []string{title(b)}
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

// latencyTable returns the throughput and latency of the four scenarios, HTTP and the screens.
func latencyTable(r results) (string, error) {
	t := benchfmt.NewTable(benchfmt.Left("Benchmark"), benchfmt.Right("Requests", "p50", "p99"), benchfmt.Left("Peer"), benchfmt.Right("Its requests"))
	for _, id := range append([]string{"period/get", "recent/get", "ranking/get", "as-of/get", "ranking-http/constant"}, screenRatios...) {
		b, l, err := r.find(id)
		if err != nil {
			return "", err
		}
		own, peer := side(b, subject), fastestPeer(b, l)
		t.Row("`"+b.ID+"`", benchfmt.Rate(own.QPS.Median), benchfmt.Millis(own.P50.Median), benchfmt.Millis(own.P99.Median),
			peer.Label, benchfmt.Rate(peer.QPS.Median))
	}
	return t.Markdown(), nil
}

const delivered = "events_per_list_and_tick"

// eventTable returns the size and the cost of an event, for each side that has watches.
func eventTable(r results) string {
	t := benchfmt.NewTable(benchfmt.Left("Benchmark", "Side"), benchfmt.Right("Events per list and tick", "Event", "Events per core-second"))
	for _, b := range r {
		for _, s := range b.Sides {
			if s.Rounds[delivered] != nil && s.ServerCPU.Median > 0 && !isOtherBuild(s.Label) {
				t.Row("`"+b.ID+"`", s.Label, benchfmt.Rounded(median(s, delivered)), benchfmt.Bytes(s.ReplySize), perCoreSecond(s))
			}
		}
	}
	return t.Markdown()
}

// perCoreSecond returns the operations of a side per second of server CPU time.
func perCoreSecond(s *compare.SideResult) string { return benchfmt.Rounded(1e6 / s.ServerCPU.Median) }

// steadyTable returns the memory and the cost of the watches of the long run.
func steadyTable(r *compare.Report) (string, error) {
	b := r.Contests[0]
	if b.ID != "trading-steady" || len(b.Sides) != 2 || len(b.Lines) != 2 {
		return "", errors.New("the report has no measurement of trading-steady")
	}
	last, second := b.Sides[0], b.Sides[1]
	t := benchfmt.NewTable(benchfmt.Left("Memory"), benchfmt.Right("Second quarter", "Last quarter", "Ratio", "Per watch"))
	for i, figure := range []string{"live_heap_bytes", "rss_bytes"} {
		ratio, _ := ratioTexts(b.Lines[i])
		t.Row(b.Lines[i].Metric, benchfmt.Bytes(median(second, figure)), benchfmt.Bytes(median(last, figure)), ratio,
			benchfmt.Bytes(median(last, figure+"_per_watch")))
	}
	events := fmt.Sprintf("\nThe node delivered %s events per second: %s per list and tick, and %s per core-second.\n\n",
		benchfmt.Rounded(last.QPS.Median), benchfmt.Rounded(median(last, delivered)), benchfmt.Rounded(median(last, "events_per_core_second")))
	return t.Markdown() + events + hardware(r, r.Contests), nil
}
