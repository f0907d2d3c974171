package main

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// run identifies the measurement of a benchmark.
type run struct{ version, date, machine string }

func runOf(r *compare.Report, b *compare.ContestResult) run {
	head, _, _ := strings.Cut(origin(r, b), ": ")
	head, _, _ = strings.Cut(head, " against ")
	when, version, _ := strings.Cut(head, ", version ")
	date, _, _ := strings.Cut(when, "T")
	return run{version, date, describeMachine(b.Machine)}
}

// hardware returns a table of the builds and machines that measured some benchmarks of a report.
func hardware(r *compare.Report, benchmarks results) string {
	var runs []run
	names := map[run][]string{}
	for _, b := range benchmarks {
		key := runOf(r, b)
		if names[key] == nil {
			runs = append(runs, key)
		}
		names[key] = append(names[key], "`"+b.ID+"`")
	}
	t := benchfmt.NewTable(benchfmt.Left("Rows", "Version", "Date", "Hardware"))
	for _, key := range runs {
		rows := "all"
		if len(runs) > 1 {
			rows = strings.Join(names[key], ", ")
		}
		t.Row(rows, key.version, key.date, key.machine)
	}
	return t.Markdown()
}

func describeMachine(m *compare.Machine) string {
	system, _, _ := strings.Cut(m.System, " ")
	memory := m.Memory
	if kib, err := strconv.ParseFloat(strings.TrimSuffix(memory, " kB"), 64); err == nil {
		memory = fmt.Sprintf("%.0f GiB", kib/(1<<20))
	}
	return fmt.Sprintf("%s, %d cores, %s, %s, %s", m.CPU, m.Cores, memory, system, m.Go)
}

// peers lists the versions of the peers.
func peers(r *compare.Report) string {
	var all []string
	for _, p := range r.Programs {
		all = append(all, p.Name+" "+p.Version)
	}
	return "\nPeers: " + strings.Join(all, ", ") + ".\n"
}
