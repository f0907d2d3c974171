package compare

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// standardSuite is what `make bench` runs, in the order of the report. Screens come last because
// the background work of their databases would disturb measurements of throughput.
var standardSuite = slices.Concat(rankingBenchmarks, scenarioBenchmarks, gatewayBenchmarks, writeBenchmarks, importBenchmarks,
	screenBenchmarks)

// largeSuite is what `make bench-large` runs. To add a group, declare its benchmarks in a new file
// and list them here; longsubject.go is an example. A side is usually a sideFunc, built from:
//
//   - t.scaled, for every data size, so that -scale can shrink the benchmark;
//   - t.startNode, for a node with a configuration, and node.stat, for its metrics;
//   - t.dailyNode, for a shared node with daily prices;
//   - t.command, for the CPU and wall time of a CLI command;
//   - callers, for requests through the SDK or to a peer;
//   - t.startPython, for polars and DuckDB, and equalRows, to compare their results with ours.
var largeSuite = slices.Concat(
	dailyImportBenchmarks,
	oneDayBenchmarks,
	longSubjectBenchmarks,
	historyBenchmarks,
	windowBenchmarks,
	formulaBenchmarks,
	watchBenchmarks,
	feedBenchmarks,
	pollBenchmarks,
	shardBenchmarks,
)

// namedOnly are the benchmarks that only Options.Only selects.
var namedOnly = slices.Concat(tradingSuite, []*benchmark{steadyBenchmark}, researchSuite, pastSuite, applicationSuite, daySuite, librarySuite)

// IDs returns the names of all benchmarks.
func IDs() []string { return names(slices.Concat(standardSuite, largeSuite, namedOnly)) }

func names(benchmarks []*benchmark) (all []string) {
	for _, b := range benchmarks {
		all = append(all, b.name)
	}
	return all
}

// successors maps the codes of release 0.1.0 to the benchmarks that measure the same thing.
var successors = map[string][]string{
	"p1": {"ranking", "ranking-pinned", "ranking-computed"}, "p3": {"ranking-connections"}, "p3t": {"ranking-latency"},
	"p4": {"ranking-http"}, "p5": {"period", "recent", "as-of"}, "p8": {"ranking-writes"}, "p9": names(gatewayBenchmarks),
	"p10": {"writes"}, "p11": names(importBenchmarks), "p14": names(screenBenchmarks), "p15": names(screenBenchmarks),
	"p18": {"ranking-wide"},
}

// nearest maps the codes of release 0.1.0 that have no successor to the most similar benchmark.
var nearest = map[string]string{
	"p1n": "ranking", "p1p": "ranking", "p2": "ranking", "p6": "recent", "p7": "ranking", "p12": "ranking-latency",
	"p13": "import-offline", "p16": "screen-past", "p17": "ranking", "p17c": "ranking-connections", "scale": "ranking",
	"q1": "ranking", "q2": "ranking-http", "q3": "ranking", "q4": "ranking", "q5": "ranking", "q6": "ranking", "q7": "recent",
}

// selected returns the benchmarks of a run, and a note for each old code in Only.
func (o *Options) selected(standard, large []*benchmark) (run []*benchmark, notes []string, err error) {
	all := slices.Concat(standard, large)
	switch {
	case len(o.Only) > 0:
		all = append(all, namedOnly...)
		var wanted []string
		if wanted, notes, err = resolve(o.Only, names(all)); err != nil {
			return nil, nil, err
		}
		run = slices.DeleteFunc(all, func(b *benchmark) bool { return !slices.Contains(wanted, b.name) })
	case o.LargeRows:
		if run = large; len(run) == 0 {
			return nil, nil, errors.New("the large suite has no benchmarks")
		}
	case o.Full:
		run = all
	default:
		run = slices.DeleteFunc(slices.Clone(standard), func(b *benchmark) bool { return o.Quick && !b.quick || o.Floors && !b.hasFloor() })
	}
	for _, b := range run {
		if o.Floors && !b.hasFloor() {
			return nil, nil, fmt.Errorf("%s has no floor against another build; run it without -floors", b.name)
		}
	}
	return run, notes, nil
}

// resolve turns names and old codes into names.
func resolve(only, known []string) (wanted, notes []string, err error) {
	for _, given := range only {
		switch name := strings.ToLower(strings.TrimSpace(given)); {
		case slices.Contains(known, name):
			wanted = append(wanted, name)
		case name == tradingGroup:
			wanted = append(wanted, names(tradingSuite)...)
		case name == researchGroup:
			wanted = append(wanted, names(researchSuite)...)
		case name == applicationGroup:
			wanted = append(wanted, names(applicationSuite)...)
		case name == dayGroup:
			wanted = append(wanted, names(daySuite)...)
		case name == libraryGroup:
			wanted = append(wanted, names(librarySuite)...)
		case name == pastGroup:
			wanted = append(wanted, pastNames...)
		case successors[name] != nil:
			wanted = append(wanted, successors[name]...)
			notes = append(notes, fmt.Sprintf("%s is now %s.", given, strings.Join(successors[name], ", ")))
		case nearest[name] != "":
			wanted = append(wanted, nearest[name])
			notes = append(notes, fmt.Sprintf("%s was removed without a successor; the nearest benchmark is %s.", given, nearest[name]))
		default:
			return nil, nil, fmt.Errorf("unknown benchmark %q; the benchmarks are %s", given, strings.Join(known, ", "))
		}
	}
	return wanted, notes, nil
}
