package oracle

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file has the part of rule 30 that keeps splits.

// keptRatios returns the columns of a table whose splits the current write keeps.
func (m *Model) keptRatios(t *protocol.Table) (columns []int) {
	for i := range m.tables {
		if source, column := m.ratiosOf(&m.tables[i]); m.strict && source != nil && source.Number == t.Number && !slices.Contains(columns, column) {
			columns = append(columns, column)
		}
	}
	return columns
}

// hasSplit reports whether a report has a split in some columns.
func hasSplit(r *protocol.Report, columns []int) bool {
	return slices.ContainsFunc(columns, func(column int) bool { return value(r, column) > 0 && value(r, column) != 1 })
}

// splitsOnly returns what remains of a subject's reports of an expired day.
func splitsOnly(t *protocol.Table, day []protocol.Report, columns []int) (kept []protocol.Report) {
	current := visible(inheriting(t, day), nil, protocol.Instant{})
	newestFirst(current)
	decided := map[int]bool{}
	for _, r := range current {
		bare := *r
		bare.Values = slices.Repeat([]float64{protocol.Missing}, len(t.Indicators))
		for _, column := range columns {
			if ratio := value(r, column); ratio > 0 && !decided[column] {
				if decided[column] = true; ratio != 1 {
					bare.Values[column] = ratio
				}
			}
		}
		if hasSplit(&bare, columns) {
			kept = append(kept, bare)
		}
	}
	return kept
}

// expireSeries drops the reports of a series before a cutoff, except for its splits.
func (m *Model) expireSeries(t *protocol.Table, key seriesKey, cutoff int64, done *protocol.Removed) {
	s, days := m.series[key], map[int][]protocol.Report{}
	var left []protocol.Report
	for _, r := range s.reports {
		if day := dayNumber(r.ReportDate); r.ReportDate < cutoff {
			days[day] = append(days[day], r)
		} else {
			left = append(left, r)
		}
	}
	var before, after protocol.Removed
	for _, day := range days {
		for i := range day {
			counted(&before, &day[i])
		}
		for _, r := range splitsOnly(t, day, m.keptRatios(t)) {
			counted(&after, &r)
			left = append(left, r)
		}
	}
	if before == after {
		return
	}
	done.Subjects, done.Reports, done.Values = done.Subjects+1, done.Reports+before.Reports-after.Reports, done.Values+before.Values-after.Values
	if m.series[key] = (&series{reports: left, stamp: s.stamp}); len(left) == 0 {
		delete(m.series, key)
	}
}
