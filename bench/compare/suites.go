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
var namedOnly = slices.Concat(tradingSuite, []*benchmark{steadyBenchmark}, researchSuite, pastSuite, applicationSuite, daySuite, datesSuite, librarySuite,
	instructionsSuite, []*benchmark{ownWritesBenchmark, fetchBenchmark})

// IDs returns the names of all benchmarks.
func IDs() []string { return names(slices.Concat(standardSuite, largeSuite, namedOnly)) }

func names(benchmarks []*benchmark) (all []string) {
	for _, b := range benchmarks {
		all = append(all, b.name)
	}
	return all
}

// selected returns the benchmarks of a run.
func (o *Options) selected(standard, large []*benchmark) (run []*benchmark, err error) {
	all := slices.Concat(standard, large)
	switch {
	case len(o.Only) > 0:
		all = append(all, namedOnly...)
		wanted, err := resolve(o.Only, names(all))
		if err != nil {
			return nil, err
		}
		run = slices.DeleteFunc(all, func(b *benchmark) bool { return !slices.Contains(wanted, b.name) })
	case o.LargeRows:
		if run = large; len(run) == 0 {
			return nil, errors.New("the large suite has no benchmarks")
		}
	case o.Full:
		run = all
	default:
		run = slices.DeleteFunc(slices.Clone(standard), func(b *benchmark) bool { return o.Quick && !b.quick || o.Floors && !b.hasFloor() })
	}
	for _, b := range run {
		if o.Floors && !b.hasFloor() {
			return nil, fmt.Errorf("%s has no floor against another build; run it without -floors", b.name)
		}
	}
	return run, nil
}

// resolve turns the names of benchmarks and groups into names of benchmarks.
func resolve(only, known []string) (wanted []string, err error) {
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
		case name == dayFloorsGroup:
			wanted = append(wanted, names(dayFloors)...)
			wanted = append(wanted, datesLibrary.name)
		case name == datesGroup:
			wanted = append(wanted, names(datesSuite)...)
		case name == libraryGroup:
			wanted = append(wanted, names(librarySuite)...)
		case name == instructionsGroup:
			wanted = append(wanted, names(instructionsSuite)...)
		case name == pastGroup:
			wanted = append(wanted, pastNames...)
		default:
			return nil, fmt.Errorf("unknown benchmark %q; the benchmarks are %s", given, strings.Join(known, ", "))
		}
	}
	return wanted, nil
}
