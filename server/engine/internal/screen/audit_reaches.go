package screen

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// A reach describes which reports a function over time can read (see expr.Reach). Only two notices
// need reaches:
//
//   - The notice intraday applies to tables that have several report dates in one day.
//   - The notice late_ranks applies to functions of the universe inside functions over time.
//
// Both cases are rare, and computing reaches requires parsing the request, so most audits skip it.

// needsReaches reports whether one of the two notices can apply. Audit.Begin must have set the
// usages.
func (a *auditRecord) needsReaches(rt *model.Root) bool {
	for i := range a.Usages {
		if a.Usages[i].MayRank {
			return true
		}
	}
	return slices.ContainsFunc(a.reads.Tables, func(slot int) bool { return rt.Table(slot).Intraday() })
}

// addReachesOfScreen passes the reaches of a screen and of its option among to the rules. They are
// the same at all dates of a request, so they are computed once and kept in a.reaches. The rules
// read a.Reaches, which Audit.Begin overwrites at each date.
func (a *auditRecord) addReachesOfScreen(q *protocol.Screen, e *expressions, among *optionCondition,
	names screenCatalog) error {
	if a.reaches == nil {
		if err := e.parse(q, names); err != nil {
			return err
		}
		items, firstColumn := e.auditedItems()
		a.reaches = slices.Concat(expr.Reaches(names, items, firstColumn), expr.Reaches(names, a.by, len(a.by)))
		if among.program != nil {
			if err := among.parse(&among.request, names); err != nil {
				return err
			}
			for _, reach := range expr.Reaches(names, among.picks, firstColumnOfAmong) {
				reach.Scope = notices.BeforeAmong
				a.reaches = append(a.reaches, reach)
			}
		}
	}
	a.Reaches = a.reaches
	return nil
}

// addReachesOfRanking sets the reaches of a ranking, whose condition and sort field are in items.
// For a ranking by day, it also records the ranked subjects and the first date of each.
func (a *auditRecord) addReachesOfRanking(r *Ranking, items []expr.Item, rt *model.Root) {
	// The ranking's formulas count as its output columns.
	firstColumn := len(items)
	for _, column := range r.Formulas {
		items = append(items, expr.Item{Tree: expr.IndicatorTree(rt.Catalog().ColumnID(r.Slot, column))})
	}
	a.Reaches = expr.Reaches(screenCatalog{rt, r.Slot}, items, firstColumn)
	if len(r.Days) == 0 {
		return
	}
	oldestDay := r.Days[len(r.Days)-1]
	a.Since = protocol.At(oldestDay[0].Date)
	a.FirstDates = map[uint32]int64{}
	// The newest day comes first, so each subject ends up with its earliest date.
	for _, day := range r.Days {
		for _, row := range day {
			a.FirstDates[row.Number] = row.Date
		}
	}
	// Every subject that is ranked on any day belongs to all scopes.
	ranked := slices.Sorted(maps.Keys(a.FirstDates))
	for scope := range a.Subjects {
		a.Subjects[scope] = append(a.Subjects[scope], ranked...)
	}
}
