package oracle

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// spansOf describes the lengths of the reports that a screen sees in a table
// (docs/reference/expressions.md, Periods of different lengths).
func (s *screened) spansOf(t *protocol.Table) (spans screen.Spans) {
	series, _ := protocol.ParseSeries(t.Series)
	quarterly, own := t.Cadence < protocol.CadenceMonth, t.Number == s.table.Number
	months := func(reportType string) int {
		if series.Has(reportType) {
			return series.Months(reportType)
		}
		return cmp.Or(spanname.Months(reportType), 3)
	}
	named := t.ReportTypes
	if own && len(s.types) > 0 {
		named = s.types
	}
	all, listed, seen := map[int]bool{}, map[int]bool{}, map[int]bool{}
	for _, span := range series {
		all[span.Months] = true
		if len(named) == 0 || slices.Contains(named, span.Type) {
			listed[span.Months] = true
		}
	}
	builtIn := t.Number == 1 && len(named) == 0 && len(all) > 1 && !series.Has(t.DefaultReportType)
	if builtIn {
		named = []string{t.DefaultReportType}
	}
	for _, span := range series {
		if len(named) == 0 || slices.Contains(named, span.Type) || builtIn && s.model.hasType(span.Type) {
			seen[span.Months] = true
		}
	}
	for _, reportType := range named {
		if quarterly {
			seen[months(reportType)] = true
		}
	}
	spans.Mixed, spans.Overlap, spans.FlowsDiffer = len(all) > 1, len(listed) > 1, len(seen) > 1
	spans.TotalsDiffer = quarterly && (len(seen) != 1 || !seen[12])
	if quarterly && (len(named) == 0 || builtIn) {
		if spans.FlowsDiffer {
			seen = map[int]bool{3: true}
		}
		if len(seen) == 0 {
			seen[months(t.DefaultReportType)] = true
		}
		spans.OddMonths = func(reportType string) int {
			if series.Has(reportType) || seen[months(reportType)] {
				return 0
			}
			return months(reportType)
		}
		spans.Chosen, spans.Ranked = own && s.choosesTypes(), own && s.purpose == ofCondition
	}
	return spans
}

// hasType reports whether a report of any table has a type.
func (m *Model) hasType(reportType string) bool {
	for _, of := range m.series {
		if slices.ContainsFunc(of.reports, func(r protocol.Report) bool { return r.Type == reportType }) {
			return true
		}
	}
	return false
}

// choosesTypes reports whether the query tells the reports of its table apart by itself.
func (s *screened) choosesTypes() bool {
	tests := func(text string) bool {
		x, err := screen.Parse(text)
		return err == nil && s.world.Separates(x, "", "flow")
	}
	return s.purpose == ofCondition || tests(s.q.Where) || tests(s.q.Among) || len(s.periodFilters()) > 0
}

// checkSpans rejects an expression in which the lengths of flows matter and may differ. Its own
// value and its conditions matter only in the given places. A flow is exempt if one of the
// expressions that narrow the compared subjects tests the periods of reports.
func (s *screened) checkSpans(c *check, x *screen.Expression, places []screen.Matter, matches, universe []*screen.Expression) {
	if x == nil {
		return
	}
	for _, d := range s.world.Differing(x) {
		narrowing := map[screen.Matter][]*screen.Expression{screen.InCondition: matches, screen.InSort: matches, screen.InUniverse: universe}[d.Matter]
		separated := slices.ContainsFunc(narrowing, func(e *screen.Expression) bool { return s.world.Separates(e, d.Table, d.Kind) })
		c.badIf(!separated && (d.Matter >= screen.InUniverse || slices.Contains(places, d.Matter)), "the spans of %+v differ", d)
	}
}

// selecting are the places of an expression that selects or sorts subjects.
var selecting = []screen.Matter{screen.InCondition, screen.InSort}

// checkAllSpans applies checkSpans to the expressions of a screen.
func (s *screened) checkAllSpans(c *check) {
	universe, matches := []*screen.Expression{s.among}, append(s.periodFilters(), s.among, s.where)
	s.checkSpans(c, s.among, selecting, universe, nil)
	for _, x := range append(slices.Clone(s.sorts), s.where) {
		s.checkSpans(c, x, selecting, matches, universe)
	}
	for _, f := range s.q.Filters {
		s.checkSpans(c, s.comparisonOf(f), selecting, matches, universe)
	}
	for _, x := range s.shows {
		s.checkSpans(c, x, nil, matches, universe)
	}
}

// checkSpansOfGroups applies checkSpans to the grouping, the sort keys and the columns of groups.
func (s *screened) checkSpansOfGroups(c *check, by *screen.Expression) {
	matches := []*screen.Expression{s.among, s.where}
	s.checkSpans(c, by, selecting, matches, matches)
	members := []*screen.Expression{s.among, s.where, by}
	for _, x := range slices.Concat(s.sorts, s.shows) {
		s.checkSpans(c, x, nil, members, members)
	}
}
