package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// figures are those of the chart: microseconds of the server's processor for one answer.
type figures struct {
	values  []float64 // of the bars, in their order
	date    string
	machine string
	build   string
}

// bars are the benchmarks and sides that the chart shows.
var bars = []struct{ row, side string }{
	{"P1", "redis-get"}, {"P1", "kamaitachi"}, {"P1", "redis-lua"}, {"P7", "kamaitachi"}, {"P7", "redis-zset"},
}

// report is the part of what `kamaitachi bench compare -json` writes that the chart needs.
type report struct {
	When, Version string
	Machine       struct {
		CPU   string
		Cores int
	}
	Contests []struct {
		ID    string
		Sides []struct {
			Label     string
			ServerCPU struct{ Median float64 } `json:"server_cpu_us"`
		}
	}
}

// readFigures finds the values of the chart in a report.
func readFigures(text []byte) (*figures, error) {
	var r report
	if err := json.Unmarshal(text, &r); err != nil {
		return nil, err
	}
	if r.When == "" || r.Version == "" || r.Machine.CPU == "" {
		return nil, errors.New("the report has no date, version or CPU")
	}
	f := &figures{machine: fmt.Sprintf("%s, %d cores", r.Machine.CPU, r.Machine.Cores), build: r.Version}
	f.date, _, _ = strings.Cut(r.When, "T")
	for _, bar := range bars {
		value := r.serverCPU(bar.row, bar.side)
		if value == 0 {
			return nil, fmt.Errorf("the report has no CPU time of %s in %s", bar.side, bar.row)
		}
		f.values = append(f.values, value)
	}
	return f, nil
}

// serverCPU returns the median of the first side with that label in a benchmark; 0 = not measured.
func (r *report) serverCPU(id, label string) float64 {
	for _, c := range r.Contests {
		for _, s := range c.Sides {
			if c.ID == id && s.Label == label {
				return s.ServerCPU.Median
			}
		}
	}
	return 0
}
