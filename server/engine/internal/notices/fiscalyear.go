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
	affects, trait := offQuarterFact, offQuarterTrait
	if use.Fiscal {
		affects, trait = assumedFact, assumedTrait
	}
	if a.Chunks != nil && !a.Chunks.MayHave(d, trait) {
		return
	}
	if a.hasFact(d, affects, expr.WholeUniverse) {
		affected := a.having(d, affects, expr.WholeUniverse)
		if t.assumed = affected.count(); t.assumed > 0 {
			t.assumedExample = a.reader.Root.Key(affected.first(a.reader.Root))
		}
		return
	}
	var quarters quarterDates
	for _, c := range a.Current(use.Table, expr.WholeUniverse) {
		if !use.Fiscal && quarters.has(c.Date) {
			continue
		}
		if a.holds(factAssumed, d, c.Number, func(of series.Cursor) bool { return d.AssumesYearEnd(of, c) }) {
			add(c.Number)
		}
	}
}

// A subject without one of these traits has the fact of the same name at no date.
var (
	assumedTrait = &Trait{Name: "may assume a year end", Of: func(t *pit.Table, number uint32) bool {
		return t.MayAssumeYearEnd(number, func(int64) bool { return true })
	}}
	offQuarterTrait = &Trait{Name: "may assume a year end without a quarter", Of: func(t *pit.Table, number uint32) bool {
		return t.MayAssumeYearEnd(number, func(date int64) bool { return !inCalendarQuarter(date) })
	}}
)

// quarterDates caches inCalendarQuarter. The current reports of a market have few dates, but during
// a reporting season those dates alternate from subject to subject.
type quarterDates [64]struct {
	date             int64
	known, inQuarter bool
}

func (q *quarterDates) has(date int64) bool {
	e := &q[uint64(date)/protocol.SecondsPerDay%uint64(len(q))]
	if !e.known || e.date != date {
		e.date, e.known, e.inQuarter = date, true, inCalendarQuarter(date)
	}
	return e.inQuarter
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
