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
	add := func(number uint32) {
		if key := a.reader.Root.Key(number); t.assumed == 0 || key < t.assumedExample {
			t.assumedExample = key
		}
		t.assumed++
	}
	affects := offQuarterFact
	if use.Fiscal {
		affects = assumedFact
	}
	if a.hasFact(d, affects, expr.WholeUniverse) {
		for _, number := range a.having(d, affects, expr.WholeUniverse) {
			add(number)
		}
		return
	}
	date, inQuarter := int64(series.NoDate), false // most subjects have the same report date
	for _, c := range a.Current(use.Table, expr.WholeUniverse) {
		if c.Date != date && !use.Fiscal {
			date, inQuarter = c.Date, inCalendarQuarter(c.Date)
		}
		if !inQuarter && a.holds(factAssumed, d, c.Number, func(of series.Cursor) bool { return d.AssumesYearEnd(of, c) }) {
			add(c.Number)
		}
	}
}

func inCalendarQuarter(date int64) bool {
	_, ok := expr.Calendar{YearEnd: pit.December}.Period(pit.DayOf(date))
	return ok
}

// assumedFiscalYear finds subjects whose values depend on the assumption that their year ends in
// December.
func assumedFiscalYear(_ *Audit, _ *expr.Usage, t *tableFindings) protocol.Notice {
	return notice(protocol.NoticeAssumedFiscalYear, t.assumed, "the fiscal year of %s, such as %q, is assumed to end in December; "+
		"set their fiscal_year_end, or import period labels such as Q1 and FY", subjects(t.assumed), t.assumedExample)
}
