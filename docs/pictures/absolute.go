package main

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// rates returns the absolute values of the four scenarios, the ranking over HTTP and the screens.
func rates(r *report) (string, error) {
	ids := []string{"period/get", "recent/get", "ranking/get", "as-of/get", "ranking-http/constant"}
	for _, b := range r.Contests {
		if strings.HasPrefix(b.ID, "screen-") {
			ids = append(ids, b.ID+"/best")
		}
	}
	if err := r.require(ids...); err != nil {
		return "", err
	}
	var t strings.Builder
	row(&t, "Benchmark", "Requests", "CPU", "p50", "p99", "Peer", "Its requests", "Its CPU")
	row(&t, "---", "---:", "---:", "---:", "---:", "---", "---:", "---:")
	for _, id := range ids {
		name, _, _ := strings.Cut(id, "/")
		b := r.benchmark(name)
		s, peer := b.side(subject), b.side(r.find(id).Peer)
		row(&t, "`"+b.ID+"`: "+b.What, rate(s.QPS.Median), micros(s.CPU.Median), millis(s.P50.Median), millis(s.P99.Median),
			peer.Label, rate(peer.QPS.Median), micros(peer.CPU.Median))
	}
	return t.String(), nil
}

// metrics format the median of a side, by the metric of a ratio.
var metrics = map[string]func(side) string{
	"CPU":                 func(s side) string { return micros(s.CPU.Median) },
	"CPU with the client": func(s side) string { return micros(s.CPU.Median + s.ClientCPU.Median) },
	"throughput":          func(s side) string { return rate(s.QPS.Median) },
	"wall time":           func(s side) string { return micros(1e6 / s.QPS.Median) },
	"p50":                 func(s side) string { return millis(s.P50.Median) },
	"p99":                 func(s side) string { return millis(s.P99.Median) },
	"size":                func(s side) string { return byteSize(s.Bytes.Median) },
}

// largeTable returns the benchmarks of the large suite on shards, or the others: each ratio with
// the values of both sides, and then the hardware.
func largeTable(r *report, shards bool) (string, error) {
	benchmarks := slices.DeleteFunc(slices.Clone(r.Contests), func(b benchmark) bool {
		return shards != (strings.HasPrefix(b.ID, "split-") || strings.HasSuffix(b.ID, "-jetstream"))
	})
	text, err := valueTable(benchmarks, false)
	return text + "\n" + hardware(r, benchmarks), err
}

// valueTable returns each ratio with the values of both sides, its floor, and optionally its aim.
func valueTable(benchmarks []benchmark, aims bool) (string, error) {
	var t strings.Builder
	add := func(cells ...string) {
		if !aims {
			cells = cells[:len(cells)-1]
		}
		row(&t, cells...)
	}
	add("Benchmark", "Cached", "Rate", "Measure", "Ours", "Against", "Ratio", "Range", "Floor", "Aim")
	add("---", "---", "---:", "---", "---:", "---", "---:", "---", "---:", "---:")
	for _, b := range benchmarks {
		name, cached, perSecond := "`"+b.ID+"`: "+b.What, b.Cached, rate(b.side(subject).QPS.Median)
		for _, l := range b.Lines {
			if strings.Count(l.ID, "/") > 1 { // one of several peers
				continue
			}
			value := metrics[l.Metric]
			if value == nil {
				return "", fmt.Errorf("%s has the unknown metric %q", l.ID, l.Metric)
			}
			own, other := "", l.Peer
			if l.Figure.Rounds > 0 {
				own, other = value(b.side(subject)), l.Peer+": "+value(b.side(l.Peer))
			}
			add(name, cached, perSecond, l.measure(), own, other, l.median(l.advantage() < 1), l.extremes(), target(l.Must), target(l.Aim))
			name, cached, perSecond = "", "", ""
		}
		if s := b.side("write to event"); s.QPS.Median > 0 {
			add("", "", rate(s.QPS.Median), s.Label+": p50, p99", millis(s.P50.Median)+", "+millis(s.P99.Median), "", "", "", "", "")
		}
	}
	return t.String(), nil
}

// rate formats a number of operations per second; 0 is unknown.
func rate(v float64) string {
	switch {
	case v == 0:
		return ""
	case v < 1:
		return "1 in " + micros(1e6/v)
	}
	return digits(v) + "/s"
}

func millis(v float64) string { return micros(1e3 * v) }

// micros formats a time in microseconds with a suitable unit.
func micros(v float64) string {
	switch {
	case v >= 1e6:
		return digits(v/1e6) + " s"
	case v >= 1e3:
		return digits(v/1e3) + " ms"
	}
	return digits(v) + " µs"
}

// digits formats a positive number with three significant digits: 5.20, 212,000.
func digits(v float64) string {
	if v == 0 {
		return "0"
	}
	v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'g', 3, 64), 64)
	text := strconv.FormatFloat(v, 'f', max(0, 2-int(math.Floor(math.Log10(v)))), 64)
	for at := len(text) - 3; v >= 1000 && at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}
