package main

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/bench/compare"
)

// subject is the label of our side.
const subject = "kamaitachi"

// loadReport reads the output of `kamaitachi bench compare -json`, and gives each benchmark its
// machine.
func loadReport(repository fs.FS, path string) (*compare.Report, error) {
	file, err := repository.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	r, err := compare.ReadReport(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if r.Version == "" || r.Machine.CPU == "" {
		return nil, fmt.Errorf("%s: the report has no version or CPU", path)
	}
	for _, b := range r.Contests {
		b.Machine = cmp.Or(b.Machine, &r.Machine)
	}
	return r, nil
}

// moveShared removes from a report the benchmarks that belong to the report home, which keeps the
// later of the two measurements. The documents thus have one value for each benchmark.
func moveShared(from, home *compare.Report) {
	for i, old := range home.Contests {
		j := slices.IndexFunc(from.Contests, func(b *compare.ContestResult) bool { return b.ID == old.ID })
		if j < 0 {
			continue
		}
		b := from.Contests[j]
		b.Remeasured = origin(from, b)
		if b.Remeasured > origin(home, old) {
			home.Contests[i] = b
		}
		from.Contests = slices.Delete(from.Contests, j, j+1)
	}
}

// origin returns "TIME, version VERSION[ against OTHER]: COMMAND" for a benchmark of a report.
// Origins sort by time.
func origin(r *compare.Report, b *compare.ContestResult) string {
	return cmp.Or(b.Remeasured, fmt.Sprintf("%s, version %s: %s", r.When.Format(time.RFC3339), r.Version, r.Command))
}

// valid reports whether a ratio can be trusted. A missed floor is a valid measurement.
func valid(l *compare.LineResult) bool {
	return l.Figure.Rounds > 0 && (l.Verdict != compare.Failed || strings.HasPrefix(l.Why, "misses the floor"))
}

// results are benchmarks of one or more reports.
type results []*compare.ContestResult

// find returns the ratio with an ID, and its benchmark. The ratio must be valid, and so must the
// ratios against each of its peers, because the documents claim to show the best peer.
func (r results) find(id string) (*compare.ContestResult, *compare.LineResult, error) {
	for _, b := range r {
		i := slices.IndexFunc(b.Lines, func(l *compare.LineResult) bool { return l.ID == id })
		if i < 0 {
			continue
		}
		for _, l := range b.Lines {
			if strings.HasPrefix(l.ID+"/", id+"/") && !valid(l) {
				return nil, nil, fmt.Errorf("the reports have no valid measurement of %s", l.ID)
			}
		}
		return b, b.Lines[i], nil
	}
	return nil, nil, fmt.Errorf("the reports have no measurement of %s", id)
}

// predate reports whether a ratio against NumPy or of the application is absent because the reports
// come from a program that did not have it. A run lists even the ratios that it cannot measure, so
// a missing peer remains an error of find.
func (r results) predate(id string) bool {
	listed := slices.ContainsFunc(r, func(b *compare.ContestResult) bool {
		return slices.ContainsFunc(b.Lines, func(l *compare.LineResult) bool { return l.ID == id })
	})
	return !listed && (strings.HasSuffix(id, "/numpy") || strings.HasPrefix(id, "app-"))
}

// side returns the side with a label. All values of a side that was not measured are zero.
func side(b *compare.ContestResult, label string) *compare.SideResult {
	for _, s := range b.Sides {
		if s.Label == label {
			return s
		}
	}
	return &compare.SideResult{}
}

// fastestPeer returns the peer of a ratio with the lowest median CPU time. The ratio itself names
// the peer with the best median ratio, which can be another one when two peers are close.
func fastestPeer(b *compare.ContestResult, ratio *compare.LineResult) *compare.SideResult {
	fastest := side(b, ratio.Peer)
	for _, l := range b.Lines {
		if peer := side(b, l.Peer); strings.HasPrefix(l.ID, ratio.ID+"/") && peer.ServerCPU.Median < fastest.ServerCPU.Median {
			fastest = peer
		}
	}
	return fastest
}

// isOtherBuild reports whether a side is an older build, which the documents leave out.
func isOtherBuild(label string) bool { return strings.HasSuffix(label, " (other build)") }

// median returns the median of the rounds of a figure, or 0 if the side does not have the figure.
func median(s *compare.SideResult, figure string) float64 {
	return bench.SpreadOf(s.Rounds[figure]).Median
}

// advantage returns how many times better Kamaitachi is than the peer. Below 1, it loses.
func advantage(l *compare.LineResult) float64 {
	if l.AtMost {
		return 1 / l.Figure.Median
	}
	return l.Figure.Median
}
