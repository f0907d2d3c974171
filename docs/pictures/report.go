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

// find returns the ratio with an ID or its successor, and its benchmark. The ratio must be valid,
// and so must the ratios against each of its peers, because the documents claim to show the best
// peer.
func (r results) find(id string) (*compare.ContestResult, *compare.LineResult, error) {
	id = r.current(id)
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

// advantage returns how many times better Kamaitachi is than the peer. Below 1, it loses.
func advantage(l *compare.LineResult) float64 {
	if l.AtMost {
		return 1 / l.Figure.Median
	}
	return l.Figure.Median
}

// aboutEqual reports whether each side has won or tied in some round.
func aboutEqual(l *compare.LineResult) bool { return l.Figure.Min <= 1 && 1 <= l.Figure.Max }

func loses(l *compare.LineResult) bool { return advantage(l) < 1 && !aboutEqual(l) }
