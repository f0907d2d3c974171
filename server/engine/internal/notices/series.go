package notices

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// countUndeclared counts the subjects for which sq and ttm need a report type in the series: their
// types alternate, or their half years would count as quarters.
func countUndeclared(a *Audit, use *expr.Usage, t *tableFindings) {
	d, names := a.reader.Table(use.Table), a.reader.Root.Types()
	halves := make([]bool, len(names))
	for i, name := range names {
		halves[i] = use.AddsFlows && spanname.Months(name) == pit.HalfMonths
	}
	if len(names) < 2 && !slices.Contains(halves, true) {
		return
	}
	t.alternatingTypes = map[string]int{}
	for _, c := range mayLackSeries(a, d, use.Compared, halves) {
		if _, inSeries := d.Rules().Months(c.Type()); inSeries {
			continue
		}
		var year []series.Report
		if a.holds(factAlternates, d, c.Number, func(of series.Cursor) bool { return alternatingYear(d, of, c) != nil }) {
			d.WithSeries(c.Number, func(of series.Cursor) { year = alternatingYear(d, of, c) })
		} else {
			if !halves[c.Type()] {
				continue
			}
			year = []series.Report{c.Report}
		}
		if len(year) == 0 { // the query has failed
			return
		}
		t.alternating++
		for i, months := range likelySpans(year, names, d.Rules()) {
			t.alternatingTypes[names[year[i].Type()]+":"+strconv.Itoa(months)]++
		}
	}
}

// mayLackSeries returns the current reports that countUndeclared must examine. halves is by type.
func mayLackSeries(a *Audit, d *pit.Table, scope expr.Scope, halves []bool) []pit.Current {
	outside, half := false, false
	for typ, n := range a.typeCounts(d, scope) {
		if _, inSeries := d.Rules().Months(uint32(typ)); n > 0 && !inSeries {
			outside, half = true, half || halves[typ]
		}
	}
	if !outside {
		return nil
	}
	if half || !a.hasFact(d, alternatesFact, scope) {
		return a.Current(d.Slot, scope)
	}
	return d.AppendCurrent(nil, a.affordable(a.having(d, alternatesFact, scope).numbers()))
}

// alternatingYear returns the reports of the year up to a current report, if they have several
// types that never share a date, as those of one series do. It includes hidden types.
func alternatingYear(d *pit.Table, of series.Cursor, c pit.Current) (found []series.Report) {
	const year = 350 * protocol.SecondsPerDay // without the same quarter of the previous one
	rivals := false
	all := series.Filter{Knowledge: d.Filter.Knowledge}
	for row := of.Search(c.Date); row < of.Len() && of.Date(row) > c.Date-year; row = of.After(row, &all) {
		switch r, last := of.Report(row), len(found)-1; {
		case !all.Passes(r):
		case last < 0 || found[last].Date != r.Date:
			found = append(found, r)
		case found[last].Type() != r.Type():
			rivals = true
		}
	}
	if rivals || !slices.ContainsFunc(found, func(r series.Report) bool { return r.Type() != c.Type() }) {
		return nil
	}
	return found
}

// likelySpans returns the months that each report of a year spans, or 0 if neither the series, nor
// the name of its type, nor the dates tell. names are those of all report types.
func likelySpans(year []series.Report, names []string, rules *pit.Rules) []int {
	types, reports := make([]string, len(year)), map[string]int{}
	for i, r := range year {
		types[i] = names[r.Type()]
		reports[types[i]]++
	}
	spans := make([]int, len(year))
	for i, r := range year {
		spans[i] = spanname.Among(types[i], types)
		if months, declared := rules.Months(r.Type()); declared {
			spans[i] = int(months)
		}
	}
	step, longest := monthsApart(year), slices.Max(spans)
	if step == 0 || slices.ContainsFunc(spans, func(months int) bool { return months > step && months < pit.YearMonths }) {
		return spans // the year has gaps, or its reports may be cumulative
	}
	// Dates tell only the span of interim reports. The fourth report beside three of them may be a
	// quarter, a half or the year.
	for i, typ := range types {
		if interim := reports[typ] == 3 || longest == pit.YearMonths && len(reports) == 2; interim && spans[i] == 0 {
			spans[i] = step
		}
	}
	return spans
}

// monthsApart returns 3 if the reports are four consecutive quarters, 6 if they are two consecutive
// half years, and otherwise 0.
func monthsApart(year []series.Report) int {
	const quarter = 91 * protocol.SecondsPerDay
	if len(year) != 2 && len(year) != 4 {
		return 0
	}
	months := pit.YearMonths / len(year)
	for i := 1; i < len(year); i++ {
		if quarters := (year[i-1].Date - year[i].Date + quarter/2) / quarter; int(quarters)*pit.QuarterMonths != months {
			return 0
		}
	}
	return months
}

// noSeries finds subjects whose reports sq and ttm cannot combine, because the series lacks their
// types.
func noSeries(a *Audit, d *pit.Table, use *expr.Usage, found *tableFindings) protocol.Notice {
	n, t := found.alternating, a.reader.Root.Catalog().Table(d.Slot)
	suggested, rest := suggestSeries(t.Series, found.alternatingTypes), ""
	if strings.Contains(suggested, ":"+unknownSpan+"m") {
		rest = " with the months in place of " + unknownSpan
	}
	if d.Filter.Types != nil {
		rest += ", and list all of them among the report types"
	}
	return notice(protocol.NoticeMixedTypes, n, "%s cannot combine the reports of %s, because their types are not one series; declare the months "+
		"that each spans in the series of table %q (catalog set -series), such as %q%s", use.Quarters, subjects(n), t.Name, suggested, rest)
}

// unknownSpan stands for months that the user must fill in.
const unknownSpan = "?"

// suggestSeries adds the types of tableFindings.alternatingTypes to a series. A type gets a span
// only if all subjects that indicate a span agree.
func suggestSeries(declared string, likely map[string]int) string {
	candidates := map[string][]string{}
	for key := range likely {
		colon := strings.LastIndex(key, ":")
		name, months := key[:max(colon, 0)], key[colon+1:]
		candidates[name] = append(candidates[name], months)
	}
	spans, _ := protocol.ParseSeries(declared) // the write has checked it
	for _, span := range spans {
		candidates[span.Type] = []string{strconv.Itoa(span.Months)}
	}
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(candidates)) {
		months := unknownSpan
		if known := slices.DeleteFunc(candidates[name], func(m string) bool { return m == "0" }); len(known) == 1 {
			months = known[0]
		}
		parts = append(parts, name+":"+months+"m")
	}
	return strings.Join(parts, ", ")
}
