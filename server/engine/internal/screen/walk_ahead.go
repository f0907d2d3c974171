package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The function ahead finds step 0 as every function over time does, and from there on reads in
// hindsight: without the query's at and known_at. Walks that start at its steps stay in hindsight.
// Its cached columns need no care of their own, because they record the version of a whole series.

// inHindsight returns a table without the limits at and known_at.
func (d *datedTable) inHindsight() *datedTable {
	if d.hindsight {
		return d
	}
	if d.whole == nil {
		d.whole = &datedTable{slot: d.slot, base: d.base, filter: d.filter, hindsight: true,
			DateRange: model.DateRange{From: series.Earliest, To: series.Latest, Empty: d.filter.NoTypes}}
		d.whole.filter.HasKnown, d.whole.filter.Known = false, 0
	}
	return d.whole
}

// seeAll makes the steps read in hindsight.
func (s *steps) seeAll() {
	if s.hindsight = true; s.table != nil {
		s.table = s.table.inHindsight()
	}
}

// walkAhead adds the steps of an Ahead walk.
func (w *walker) walkAhead() {
	out, whole := &w.out, w.out.table.inHindsight()
	for _, s := range w.spans {
		v := out.views[s.view]
		v.to, v.known = series.Latest, series.Latest
		view := out.viewOf(&v)
		for i := range s.length {
			zero := w.of.Report(int(s.position + i))
			position := w.later(whole, s.view, int(s.position+i))
			if position < 0 {
				continue
			}
			months, _ := w.rules(whole).months(zero.Type())
			out.add(stepRun{subject: w.subject, group: w.group, position: int32(position), length: 1, view: view, months: months})
			out.windows = append(out.windows, expr.Window{Row: s.row + i, From: int32(out.rows - 1), To: int32(out.rows)})
		}
	}
}

// later returns the position of the report one step after a step 0 that has a view. It is negative
// if there is none.
func (w *walker) later(whole *datedTable, view int32, position int) int {
	zero := w.of.Report(position)
	switch {
	case w.spec.Reports > 0:
		return w.reportsLater(whole, zero, position)
	case w.rules(whole).daily:
		found := w.onOrBefore(whole, zero, w.spec.Back(dayOf(zero.Date), -1))
		if found >= 0 && dayOf(w.of.Date(found)) == dayOf(zero.Date) { // a week is shorter than maxDaysEarlier
			return noReport
		}
		return found
	}
	return w.inPeriod(whole, w.of, w.subject, zero, w.calendarOf(w.seen(view), w.of, w.subject, zero.Date), -w.spec.Months)
}

// reportsLater is later for a step that counts the days with a report.
func (w *walker) reportsLater(whole *datedTable, zero series.Report, position int) int {
	target := position - w.spec.Reports
	// The report before the target may be of the same day, and take its place.
	if target < 0 || w.of.Regular(max(target-1, 0), position+1) {
		return target
	}
	day, left := dayOf(zero.Date), w.spec.Reports
	for i := position - 1; i >= 0; i-- {
		r := w.of.Report(i)
		if dayOf(r.Date) == day || !w.rules(whole).oneSeries(r.Type(), zero.Type()) || w.of.NextVisible(i, i+1, &whole.filter) != i {
			continue
		}
		if day, left = dayOf(r.Date), left-1; left == 0 {
			return w.onOrBefore(whole, zero, day)
		}
	}
	return noReport
}

// beforeLaterSplits returns an adjusted value that was declared after the query's day in the shares
// of that day, so that it compares with the values of the query.
func (u *universe) beforeLaterSplits(from adjustment, number uint32, r series.Report, x float64) float64 {
	declared := dayOf(r.KnownFrom())
	if declared <= u.day || x != x {
		return x
	}
	later := splitCache{of: splitKey{source: from.splitSource}}
	u.withSeries(u.table(from.slot), number, func(of series.Cursor) {
		if of.Shape().Index(from.column) >= 0 {
			later.scan(of, of.Search(endOfDay(declared)), of.Search(endOfDay(u.day)))
		}
	})
	if n := len(later.list); n > 0 {
		return scaled(x, later.list[n-1].factor, !from.shares)
	}
	return x
}
