package main

import (
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench/compare"
)

const (
	reportPattern = "docs/benchmarks/*.json"
	// maxRun is the time in which all parts of a run must have begun.
	maxRun = 90 * time.Minute
)

// loadRun joins the reports of `make bench-all`. They must be one run of one clean commit.
func loadRun(repository fs.FS) (run *compare.Report, _ error) {
	paths, _ := fs.Glob(repository, reportPattern) // the pattern is valid
	for _, path := range paths {
		r, err := loadReport(repository, path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if run == nil {
			run = &compare.Report{When: r.When, Version: r.Version, Machine: r.Machine, Subjects: r.Subjects}
		}
		if isMerged(r) || r.Version != run.Version || describeMachine(&r.Machine) != describeMachine(&run.Machine) || r.When.Sub(run.When).Abs() > maxRun {
			return nil, fmt.Errorf("%s has results of another run; make bench-all replaces all reports", path)
		}
		run.Contests, run.Programs = append(run.Contests, r.Contests...), append(run.Programs, r.Programs...)
	}
	if run == nil {
		return nil, fmt.Errorf("no file matches %s; make bench-all writes the reports", reportPattern)
	}
	return run, nil
}

func isMerged(r *compare.Report) bool {
	return slices.ContainsFunc(r.Contests, func(b *compare.ContestResult) bool { return b.Remeasured != "" })
}

// loadReport reads the output of `bin/compare -json`.
func loadReport(repository fs.FS, path string) (*compare.Report, error) {
	file, err := repository.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	r, err := compare.ReadReport(file)
	switch {
	case err != nil:
		return nil, err
	case r.Version == "" || r.Machine.CPU == "":
		return nil, fmt.Errorf("the report has no version or CPU")
	case strings.Contains(r.Version, "dirty"):
		return nil, fmt.Errorf("version %s has uncommitted changes", r.Version)
	case r.Subjects != headlineSubjects || r.Scale != 1:
		return nil, fmt.Errorf("the documents describe the default -subjects and -scale, but the report has %d and %v", r.Subjects, r.Scale)
	}
	return r, nil
}

// describeRun names the build, the machine and the peers.
func describeRun(r *compare.Report) string {
	var peers []string
	for _, p := range r.Programs {
		peers = append(peers, p.Name+" "+p.Version)
	}
	slices.Sort(peers)
	text := fmt.Sprintf("- **Version:** %s, measured on %s.\n- **Machine:** %s.\n", r.Version, r.When.Format(time.DateOnly), describeMachine(&r.Machine))
	if len(peers) > 0 {
		text += fmt.Sprintf("- **Peers:** %s.\n", strings.Join(slices.Compact(peers), ", "))
	}
	return text
}

func describeMachine(m *compare.Machine) string {
	system, _, _ := strings.Cut(m.System, " ")
	memory := m.Memory
	if kib, err := strconv.ParseFloat(strings.TrimSuffix(memory, " kB"), 64); err == nil {
		memory = fmt.Sprintf("%.0f GiB", kib/(1<<20))
	}
	return fmt.Sprintf("%s, %d cores, %s, %s, %s", m.CPU, m.Cores, memory, system, m.Go)
}
