package importer

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A retention keeps split ratios (docs/internals/spec/semantics.md, rule 30), so an import must
// write those that are before the cutoff, and a mirror must not remove them.

// Ratios are the indicators of a table that any table names as its split ratios.
type Ratios []string

// RatiosIn returns the Ratios of a table, which may be new, in a catalog.
func RatiosIn(t *protocol.Table, catalog []*protocol.Table) (ids Ratios) {
	for _, user := range append(slices.Clip(catalog), t) {
		if ref, id, ok := strings.Cut(user.Splits, "."); ok && tableref.Is(ref, t) && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// HasSplit reports whether the values of some columns include a split.
func (r Ratios) HasSplit(columns []string, values []float64) bool {
	return slices.ContainsFunc(r, func(id string) bool { return protocol.IsSplit(valueAt(values, slices.Index(columns, id))) })
}

// only returns a copy of some values with nothing but their splits.
func (r Ratios) only(columns []string, values []float64) []float64 {
	splits := slices.Repeat([]float64{protocol.Missing}, len(values))
	for column, v := range values {
		if protocol.IsSplit(v) && slices.Contains(r, columns[column]) {
			splits[column] = v
		}
	}
	return splits
}

// ReportDays counts reports by their day.
type ReportDays struct {
	// All counts every report, and Splits those that have a split.
	All, Splits map[int64]int
}

// Add counts a report.
func (r *ReportDays) Add(reportDate int64, hasSplit bool) {
	if r.All == nil {
		r.All, r.Splits = map[int64]int{}, map[int64]int{}
	}
	day := protocol.DayStart(reportDate)
	if r.All[day]++; hasSplit {
		r.Splits[day]++
	}
}

// Newest returns the last day, or protocol.MinTime if there is none.
func (r *ReportDays) Newest() int64 {
	return slices.Max(slices.AppendSeq([]int64{protocol.MinTime}, maps.Keys(r.All)))
}

// Expiring returns the days in ascending order, and the number of reports that a cutoff drops. It
// leaves out the days before the cutoff that have only splits, since those do not expire.
func (r *ReportDays) Expiring(cutoff int64) (days []int64, dropped int) {
	for day, n := range r.All {
		if day < cutoff {
			n -= r.Splits[day]
			dropped += n
		}
		if n > 0 {
			days = append(days, day)
		}
	}
	slices.Sort(days)
	return days, dropped
}
