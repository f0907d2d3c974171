package notices

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// countUnknown counts the reports that were not known at the query's date, or may not have been.
func countUnknown(a *Audit, use *expr.Usage, t *tableFindings) {
	cutoff := a.cutoff()
	if !cutoff.Given || a.Hindsight || a.daily(use.Table) || pit.DayOf(cutoff.Seconds) >= pit.DayOf(a.Today) {
		return
	}
	d, recent := a.reader.Table(use.Table), pit.EndOfDay(pit.DayOf(cutoff.Seconds)-filingDelay)
	if a.reader.Known.Given && a.hasFact(d, undeclaredFact, expr.WholeUniverse) {
		for rows, dates := range a.facts(d, undeclaredFact, expr.WholeUniverse) {
			t.undeclared += rows.and(expr.AtLeast(dates, float64(recent+1))).count()
		}
		return
	}
	for _, c := range a.Current(use.Table, expr.WholeUniverse) {
		switch {
		case !a.reader.Known.Given && declaredAfter(d, c, cutoff.Seconds, use.Months):
			t.later++
		case c.Declare == series.NoDate && c.Date > recent:
			t.undeclared++
		}
	}
}

// declaredAfter reports whether a current report, or one of the months before it, was declared
// after a time.
func declaredAfter(d *pit.Table, c pit.Current, time int64, months int) (found bool) {
	if c.Declare > time || months == 0 {
		return c.Declare > time
	}
	const monthSeconds = 31 * protocol.SecondsPerDay
	d.WithSeries(c.Number, func(of series.Cursor) {
		d.Visible(of, func(r series.Report) bool {
			within := r.Date >= c.Date-int64(months)*monthSeconds-monthSeconds/2
			found = within && r.Declare > time && d.Rules().OneSeries(r.Type(), c.Type())
			return within && !found
		})
	})
	return found
}

// lookAhead finds reports that were not known at the query's date, or may not have been.
func lookAhead(a *Audit, use *expr.Usage, t *tableFindings) protocol.Notice {
	later, undeclared := t.later, t.undeclared
	if later+undeclared == 0 {
		return beforeFirstCopy(a, use.Table)
	}
	d, day := a.reader.Table(use.Table), pit.DayText(pit.DayOf(a.cutoff().Seconds))
	if later > 0 {
		return notice(protocol.NoticeLookAhead, later, "the reports%s of %s were declared after %s; set known_at to %s",
			a.inTable(d.Slot), subjects(later), day, day)
	}
	return notice(protocol.NoticeLookAhead, undeclared, "the reports%s of %s have no declare date and may not have been known on %s; %s",
		a.inTable(d.Slot), subjects(undeclared), day, undeclaredRemedy(a))
}

// undeclaredRemedy returns how to keep reports without declare dates from being read too early. A
// single screen may stand for a later day than at, but the dates of a panel or a backtest are
// fixed.
func undeclaredRemedy(a *Audit) string {
	if !a.Simulated {
		return fmt.Sprintf("import their declare dates, or set known_at %d days after at", filingDelay)
	}
	remedy := fmt.Sprintf("import them again with declare dates, if necessary %d days after their report dates", filingDelay)
	if slices.ContainsFunc(a.Tables, a.daily) { // known_at would delay the prices too
		return remedy
	}
	return fmt.Sprintf("%s, or set known_at to at-%dd", remedy, filingDelay)
}

// beforeFirstCopy finds a query that reads numbers without dates before their first copy.
func beforeFirstCopy(a *Audit, slot int) protocol.Notice {
	first, cutoff := a.reader.Root.UndatedBefore(slot), a.cutoff()
	for _, limit := range [...]protocol.Instant{a.At, a.reader.Known} {
		if limit.Given && limit.Seconds < cutoff.Seconds {
			cutoff = limit
		}
	}
	if first == 0 || !cutoff.Given || cutoff.Seconds >= first {
		return protocol.Notice{}
	}
	return notice(protocol.NoticeLookAhead, 1, "the values of table %q were first copied on %s, and may have differed on %s; "+
		"for earlier dates, feed a table that has their history",
		a.reader.Root.Catalog().Table(slot).Name, pit.DayText(pit.DayOf(first)), pit.DayText(pit.DayOf(cutoff.Seconds)))
}
