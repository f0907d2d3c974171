package compare

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench"
)

// P12: memory for each value.
var p12 = []*contest{{
	id: "P12", what: "resident memory of a node with 50 million values and caches of 64 MiB, under P1's load with writes", runs: fullOnly,
	sides: []side{resident{}},
	lines: []line{
		{of: perValue, a: "a large node", must: 20, aim: 12, atMost: true, unit: "B"},
		{of: pause, a: "a large node", must: 0.5, aim: 0.2, atMost: true, unit: "ms"},
	},
}}

// pause is the 99th percentile of the GC pauses in a sample.
var pause = figure{"p99 of the collector's pauses", func(s *sample) float64 { return s.pauseMillis }}

// valuesOfSubject is the approximate number of values of a subject in a generated market: 24
// quarters of 6 indicators, with about as many restated values as missing ones.
const valuesOfSubject = 24 * 6

// resident loads a large node, with writes, and measures its resident memory.
type resident struct{}

func (resident) label() string { return "a large node" }

func (r resident) open(ctx context.Context, b *bout) (meter, error) {
	dir, err := b.importMarket(ctx, b.o.Values/valuesOfSubject)
	if err != nil {
		return nil, err
	}
	n, err := b.startNode(ctx, &b.ends, dir, "cache.max_bytes=64MiB")
	if err != nil {
		return nil, err
	}
	load := rankings.load(n.market, n.deck(rankings.scenario))
	load.Addresses = []bench.Address{n.address("")}
	// Requests are not encoded in advance: that takes all processors for as long as the load does,
	// and a pause meanwhile lasts until the system lets the node's threads run.
	load.Duration = b.o.Time
	if _, err := settled(ctx, load); err != nil {
		return nil, err
	}
	loaded := whileWritten(n, running(load))
	return func(ctx context.Context) (*sample, error) {
		s, paused, err := untilPaused(ctx, loaded, n.pauses)
		if err != nil {
			return nil, err
		}
		s.pauseMillis = 1000 * paused.quantile(0.99)
		s.value, err = n.bytesPerValue(ctx)
		return s, err
	}, nil
}

// mostUnpaused bounds how often a round is repeated for a pause of the collector.
const mostUnpaused = 30

// untilPaused measures until the collector has paused, and returns the last sample and the pauses
// since the first. A node collects once in some seconds, and a round without a pause says nothing
// about their length.
func untilPaused(ctx context.Context, m meter, read func(context.Context) (pauses, error)) (*sample, pauses, error) {
	before, err := read(ctx)
	if err != nil {
		return nil, nil, err
	}
	for range mostUnpaused {
		s, err := m(ctx)
		if err != nil {
			return nil, nil, err
		}
		after, err := read(ctx)
		if paused := after.since(before); err != nil || paused.quantile(1) > 0 {
			return s, paused, err
		}
	}
	return nil, nil, absent("the node has collected no garbage in %d rounds", mostUnpaused)
}

// bytesPerValue returns the resident memory of the node for each of its values.
func (n *node) bytesPerValue(ctx context.Context) (float64, error) {
	values, err := n.stat(ctx, "values")
	if err != nil {
		return 0, err
	}
	bytes, err := residentBytes(n.PID())
	return bytes / values, err
}

// residentBytes returns the resident memory of a process.
func residentBytes(pid int) (float64, error) {
	text := procValue(fmt.Sprintf("/proc/%d/status", pid), "VmRSS")
	number, err := strconv.ParseFloat(strings.TrimSuffix(text, " kB"), 64)
	if err != nil {
		return 0, absent("the system does not tell the memory of a process")
	}
	return 1024 * number, nil
}
