package main

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// groupTables adds the tables of the trading day and of research to parts. Each has a report of its
// own, which the make target of its name writes.
func groupTables(repository fs.FS, parts map[string]string) error {
	for name, format := range map[string]func(*report) (string, error){"trading": tradingTable, "steady": steadyTable, "research": researchTable} {
		path := "docs/benchmarks-" + name + ".json"
		r, err := loadReport(repository, path)
		if errors.Is(err, fs.ErrNotExist) {
			parts[name] = "No measurement is recorded; `make bench-" + name + "` writes this table.\n"
			continue
		}
		if err != nil {
			return err
		}
		if parts[name], err = format(r); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}

func researchTable(r *report) (string, error) {
	ratios, err := valueTable(r.Contests, true)
	return strings.Join([]string{ratios, hardware(r, r.Contests), peers(r)}, "\n"), err
}

// pushRatio returns the headline figure of the trading day.
func pushRatio(repository fs.FS) (string, error) {
	const id = "trading-publish/publish"
	r, err := loadReport(repository, "docs/benchmarks-trading.json")
	if err == nil {
		err = r.require(id, id+"/redis-publish", id+"/valkey-publish")
	}
	if err != nil {
		return "", err
	}
	return number(r.find(id).Figure.Median), nil
}

const delivered = "events_per_list_and_tick"

// tradingTable returns the ratios, and then the events of each side that has watches.
func tradingTable(r *report) (string, error) {
	ratios, err := valueTable(r.Contests, true)
	var t strings.Builder
	row(&t, "Watches", "Side", "Events per list and tick", "Event", "Events per core-second")
	row(&t, "---", "---", "---:", "---:", "---:")
	for _, b := range r.Contests {
		for _, s := range b.Sides {
			if s.Rounds[delivered] != nil && s.CPU.Median > 0 {
				row(&t, "`"+b.ID+"`", s.Label, number(s.figure(delivered)), byteSize(s.ReplySize), digits(1e6/s.CPU.Median))
			}
		}
	}
	return strings.Join([]string{ratios, t.String(), hardware(r, r.Contests), peers(r)}, "\n"), err
}

// steadyTable returns the memory and the cost of the watches of the long run.
func steadyTable(r *report) (string, error) {
	b := r.benchmark("trading-steady")
	if b == nil || len(b.Sides) != 2 || len(b.Lines) != 2 {
		return "", errors.New("the report has no measurement of trading-steady")
	}
	last, second := b.Sides[0], b.Sides[1]
	var t strings.Builder
	row(&t, "Memory", "Second quarter", "Last quarter", "Ratio", "Floor", "Per watch")
	row(&t, "---", "---:", "---:", "---:", "---:", "---:")
	for i, name := range []string{"live_heap_bytes", "rss_bytes"} {
		l := b.Lines[i]
		row(&t, l.Metric, byteSize(second.figure(name)), byteSize(last.figure(name)), l.median(l.Verdict == failed), target(l.Must),
			byteSize(last.figure(name+"_per_watch")))
	}
	fmt.Fprintf(&t, "\nThe node delivered %s events per second: %s per list and tick, and %s per core-second.\n\n",
		digits(last.QPS.Median), number(last.figure(delivered)), digits(last.figure("events_per_core_second")))
	return t.String() + hardware(r, r.Contests), nil
}

// figure returns the median of the rounds of a figure, or 0 if the side has none.
func (s side) figure(name string) float64 {
	v := slices.Sorted(slices.Values(s.Rounds[name]))
	if len(v) == 0 {
		return 0
	}
	return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
}

// byteSize formats a number of bytes with a suitable unit.
func byteSize(v float64) string {
	switch {
	case v < 0:
		return "-" + byteSize(-v)
	case v >= 1e6:
		return digits(v/1e6) + " MB"
	}
	return digits(v) + " B"
}
