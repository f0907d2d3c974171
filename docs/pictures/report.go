package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
)

// report is the part of the output of `kamaitachi bench compare -json` that the documents need.
type report struct {
	When, Version, Against string
	Subjects               int
	Machine                machine
	Programs               []struct{ Name, Version string }
	Contests               []benchmark
}

type machine struct {
	CPU, Memory, System, Go string
	Cores                   int
}

type benchmark struct {
	ID, What, Cached string
	Remeasured       string // "TIME, version VERSION: COMMAND", if it was merged from a later run
	Machine          machine
	Sides            []side // the first is ours
	Lines            []ratio
}

type side struct {
	Label     string
	QPS       spread
	CPU       spread  `json:"server_cpu_us"`
	ClientCPU spread  `json:"client_cpu_us"`
	P50       spread  `json:"p50_ms"`
	P99       spread  `json:"p99_ms"`
	Bytes     spread  `json:"value"`
	ReplySize float64 `json:"reply_bytes"`
	Rounds    map[string][]float64
}

type spread struct {
	Median, Min, Max float64
	Rounds           int
}

type ratio struct {
	ID, Metric, Peer, Verdict string
	Inverse                   bool
	AtMost                    bool `json:"at_most"`
	Must, Aim                 float64
	Figure                    spread
}

func readReport(text []byte) (*report, error) {
	r := &report{}
	if err := json.Unmarshal(text, r); err != nil {
		return nil, err
	}
	if r.When == "" || r.Version == "" || r.Machine.CPU == "" {
		return nil, errors.New("the report has no date, version or CPU")
	}
	for i := range r.Contests {
		r.Contests[i].Machine = cmp.Or(r.Contests[i].Machine, r.Machine)
	}
	return r, nil
}

// benchmark returns the benchmark with an ID, or nil.
func (r *report) benchmark(id string) *benchmark {
	for i := range r.Contests {
		if r.Contests[i].ID == id {
			return &r.Contests[i]
		}
	}
	return nil
}

// subject is the label of our side.
const subject = "kamaitachi"

// side returns the side with a label. All values of a side that was not measured are zero.
func (b *benchmark) side(label string) side {
	for _, s := range b.Sides {
		if s.Label == label {
			return s
		}
	}
	return side{}
}

// find returns the ratio with an ID, or nil.
func (r *report) find(id string) *ratio {
	for _, b := range r.Contests {
		for i := range b.Lines {
			if b.Lines[i].ID == id {
				return &b.Lines[i]
			}
		}
	}
	return nil
}

// require returns an error unless all ratios were measured and are valid.
func (r *report) require(ids ...string) error {
	for _, id := range ids {
		if l := r.find(id); l == nil || l.Figure.Rounds == 0 || l.Verdict == failed {
			return fmt.Errorf("the report has no valid measurement of %s", id)
		}
	}
	return nil
}

// failed is the verdict of a missed floor or an invalid measurement.
const failed = "FAILED"

// advantage returns how many times better Kamaitachi is than the peer. Below 1, it loses.
func (r *ratio) advantage() float64 {
	if r.AtMost {
		return 1 / r.Figure.Median
	}
	return r.Figure.Median
}

// number formats a ratio with two decimals, or from 10 on with none.
func number(v float64) string {
	if math.Round(100*v) >= 1000 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'f', 2, 64)
}
