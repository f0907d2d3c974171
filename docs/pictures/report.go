package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/bench/compare"
)

// subject is the label of our side.
const subject = "kamaitachi"

// valid reports whether a ratio can be trusted. A missed floor is a valid measurement.
func valid(l *compare.LineResult) bool {
	return l.Figure.Rounds > 0 && (l.Verdict != compare.Failed || strings.HasPrefix(l.Why, "misses the floor"))
}

// results are benchmarks of one or more reports.
type results []*compare.ContestResult

// benchmark returns the benchmark with a name, or nil.
func (r results) benchmark(name string) *compare.ContestResult {
	if i := slices.IndexFunc(r, func(b *compare.ContestResult) bool { return b.ID == name }); i >= 0 {
		return r[i]
	}
	return nil
}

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

// side returns the side with a label. All values of a side that was not measured are zero.
func side(b *compare.ContestResult, label string) *compare.SideResult {
	for _, s := range b.Sides {
		if s.Label == label {
			return s
		}
	}
	return &compare.SideResult{}
}

// isOtherBuild reports whether a side is an older build, which the documents leave out.
func isOtherBuild(label string) bool { return strings.HasSuffix(label, " (other build)") }

// median returns the median of the rounds of a figure, or 0 if the side does not have the figure.
func median(s *compare.SideResult, figure string) float64 {
	return bench.SpreadOf(s.Rounds[figure]).Median
}

// isPeer reports whether the other side of a ratio is another system. Otherwise it is an older
// build, Kamaitachi under another condition, or a transport that does no work.
func isPeer(run *compare.Report, l *compare.LineResult) bool {
	return slices.ContainsFunc(run.Programs, func(p compare.Program) bool { return strings.HasPrefix(l.Peer, p.Name) })
}

// peerRatios returns the ratios of a benchmark against the best other systems. Each ratio that
// resultsPage shows must be valid, because a peer that did not run is not among the programs.
func peerRatios(run *compare.Report, b *compare.ContestResult) ([]*compare.LineResult, error) {
	if !isPublished(b) {
		return nil, nil
	}
	var ratios []*compare.LineResult
	for _, l := range shownRatios(b) {
		if _, _, err := (results{b}).find(l.ID); err != nil {
			return nil, err
		}
		if isPeer(run, l) {
			ratios = append(ratios, l)
		}
	}
	return ratios, nil
}
