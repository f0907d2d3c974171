package notices

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// countAssumed counts the subjects whose values depend on the assumption that their year ends in
// December.
func countAssumed(a *Audit, use *expr.Usage, t *tableFindings) {
	d := a.reader.Table(use.Table)
	if !use.Periods || d.Rules().Monthly {
		return
	}
	date, inQuarter := int64(series.NoDate), false // most subjects have the same report date
	for _, c := range a.Current(use.Table, expr.WholeUniverse) {
		if c.Date != date && !use.Fiscal {
			date = c.Date
			_, inQuarter = expr.Calendar{YearEnd: pit.December}.Period(pit.DayOf(date))
		}
		if inQuarter || !a.holds(factAssumed, d, c.Number, func(of series.Cursor) bool { return d.AssumesYearEnd(of, c) }) {
			continue
		}
		if key := a.reader.Root.Key(c.Number); t.assumed == 0 || key < t.assumedExample {
			t.assumedExample = key
		}
		t.assumed++
	}
}

// assumedFiscalYear finds subjects whose values depend on the assumption that their year ends in
// December.
func assumedFiscalYear(_ *Audit, _ *expr.Usage, t *tableFindings) protocol.Notice {
	return notice(protocol.NoticeAssumedFiscalYear, t.assumed, "the fiscal year of %s, such as %q, is assumed to end in December; "+
		"set their fiscal_year_end, or import period labels such as Q1 and FY", subjects(t.assumed), t.assumedExample)
}
