package model

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// The span of a report is the number of months that its flows cover. This file decides whether the
// reports that a query sees may differ in their spans. A rejection depends only on the catalog and
// the request, so new reports do not make a running query fail. Only the built-in table is an
// exception (servesTwoSequences).

// yearMonths is the span of an annual report.
const yearMonths = 12

// parsedSeries holds the series of all tables, which are parsed on first use.
type parsedSeries struct {
	once   sync.Once
	bySlot []protocol.Series
}

// seriesOf returns the series of a table, which the write has validated.
func (c *Catalog) seriesOf(slot int) protocol.Series {
	c.series.once.Do(func() {
		c.series.bySlot = make([]protocol.Series, len(c.tables))
		for i, t := range c.tables {
			c.series.bySlot[i], _ = protocol.ParseSeries(t.Series)
		}
	})
	return c.series.bySlot[slot]
}

// hasMixedSpans reports whether the series of a table has types of different spans.
func (c *Catalog) hasMixedSpans(slot int) bool {
	series := c.seriesOf(slot)
	return slices.ContainsFunc(series, func(s protocol.Span) bool { return s.Months != series[0].Months })
}

// spanOf returns the span of a report type: that of the series, or else the span that its name
// states, or else a quarter. It returns 0 for a type outside the series of a monthly or daily
// table.
func (c *Catalog) spanOf(slot int, reportType string) int {
	switch series := c.seriesOf(slot); {
	case series.Has(reportType):
		return series.Months(reportType)
	case c.tables[slot].Cadence.Monthly():
		return 0
	}
	return cmp.Or(spanname.Months(reportType), protocol.DefaultSpan)
}

// spanRange returns the shortest and the longest span among the types that a query sees, and a type
// with the longest span. Without a list of types, these are the types of the series.
func (r *Root) spanRange(slot int, types []string) (shortest int, longest protocol.Span) {
	c := r.catalog
	add := func(reportType string) {
		months := c.spanOf(slot, reportType)
		if months > 0 {
			shortest = min(cmp.Or(shortest, months), months)
		}
		if months > longest.Months {
			longest = protocol.Span{Type: reportType, Months: months}
		}
	}
	if len(types) == 0 {
		types = c.tables[slot].ReportTypes
	}
	for _, reportType := range types {
		add(reportType)
	}
	if len(types) > 0 {
		return shortest, longest
	}
	undecided := c.servesTwoSequences(slot)
	if undecided {
		add(c.tables[slot].DefaultReportType)
	}
	for _, span := range c.seriesOf(slot) {
		if _, exists := r.FindType(span.Type); exists || !undecided {
			add(span.Type)
		}
	}
	return shortest, longest
}

// servesTwoSequences reports whether a table is like the built-in table 1, which is ready both for
// reports of its default type and for a series of quarters and years. Its catalog does not say
// which of the two it holds, so a type of its series counts only once a report has had that type.
func (c *Catalog) servesTwoSequences(slot int) bool {
	t := c.tables[slot]
	return t.Number == 1 && c.hasMixedSpans(slot) && !c.seriesOf(slot).Has(t.DefaultReportType)
}

// CheckSpans rejects a comparison of flows whose spans may differ. own is the slot of the query's
// table, and types holds the report types that the query names.
func (r *Root) CheckSpans(use *expr.SpanUse, own int, types []string) error {
	slot := use.Table.Slot
	if slot != own {
		types = nil
	}
	shortest, longest := r.spanRange(slot, types)
	var cause string
	switch {
	case use.Kind == expr.Flow && shortest != longest.Months:
		cause = fmt.Sprintf("covers %d months in some reports and %d in others", shortest, longest.Months)
	case use.Kind == expr.YTD && !use.Table.Monthly && shortest != yearMonths:
		cause = "covers the fiscal year to date, which is 3 to 12 months"
	default:
		return nil
	}
	remedy := fmt.Sprintf("write ttm(%s) for twelve months or sq(%[1]s) for one quarter", use.Name)
	if use.InFormula {
		cause, remedy = "reads a flow that "+cause, "define it with ttm or sq"
	}
	// A query's types apply only to its own table, and only annual reports settle a year-to-date
	// value.
	oneType := "select one type, as with report_types (-report-types " + shellword.Quote(longest.Type) + ")"
	switch {
	case use.Table.Monthly && slot == own:
		remedy = oneType
	case use.Table.Monthly:
		remedy = "give its table default report types of one span (catalog set -report-types)"
	case slot == own && (use.Kind == expr.Flow || longest.Months == yearMonths):
		remedy += ", or " + oneType
	}
	return fmt.Errorf("%s %s, so its values cannot be compared; %s", use.Name, cause, remedy)
}

// CheckPeriods rejects a formula that combines periods of different lengths. Unlike Formula.Err,
// this does not keep a catalog from being applied, since earlier releases have stored such
// formulas.
func (r *Root) CheckPeriods(f *Formula, types []string) error {
	err := f.mistake
	for i := 0; i < len(f.spans) && err == nil; i++ {
		err = r.CheckSpans(&f.spans[i], f.Slot, types)
	}
	if err != nil {
		return validate.BadRequest("formula %s: %v", f.name, err)
	}
	return nil
}

// OddTypes returns the report types that a quarterly table's series does not list, and whose spans
// differ from the span of the series or, without a series, of the default type. Beside a series of
// several spans, which windows read as single quarters, that is any span but a quarter. It returns
// nil if the table's default types decide.
func (r *Root) OddTypes(slot int) (odd []expr.OddType) {
	c := r.catalog
	t := c.tables[slot]
	shortest, longest := r.spanRange(slot, nil)
	if t.Cadence.Monthly() || len(t.ReportTypes) > 0 {
		return nil
	}
	usual := cmp.Or(shortest, c.spanOf(slot, t.DefaultReportType))
	if shortest != longest.Months {
		usual = protocol.DefaultSpan
	}
	for _, name := range r.Types() {
		if months := c.spanOf(slot, name); months != usual && !c.seriesOf(slot).Has(name) {
			odd = append(odd, expr.OddType{Name: name, Months: months})
		}
	}
	// Shards must compile equal programs.
	slices.SortFunc(odd, func(a, b expr.OddType) int { return cmp.Compare(a.Name, b.Name) })
	return odd
}
