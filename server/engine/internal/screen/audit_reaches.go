package screen

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// The notices intraday and late_ranks need the reaches of a query. Few tables have several report
// dates in one day, and few queries rank inside windows, so most audits do without.

// needsReaches reports whether an audit that has begun needs reaches.
func (a *auditRecord) needsReaches(rt *model.Root) bool {
	for i := range a.Usages {
		if a.Usages[i].MayRank {
			return true
		}
	}
	return slices.ContainsFunc(a.reads.Tables, func(slot int) bool { return rt.Table(slot).Intraday() })
}

// addReachesOfScreen completes an audit that has begun.
func (a *auditRecord) addReachesOfScreen(q *protocol.Screen, e *expressions, among *optionCondition, names screenCatalog) error {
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
			for _, reach := range expr.Reaches(names, among.picks, 1) {
				reach.Scope = notices.BeforeAmong
				a.reaches = append(a.reaches, reach)
			}
		}
	}
	a.Reaches = a.reaches
	return nil
}

// addReachesOfRanking completes an audit that has begun. items are the ranking's.
func (a *auditRecord) addReachesOfRanking(r *Ranking, items []expr.Item, rt *model.Root) {
	firstColumn := len(items)
	for _, column := range r.Formulas {
		items = append(items, expr.Item{Tree: expr.IndicatorTree(rt.Catalog().ColumnID(r.Slot, column))})
	}
	a.Reaches = expr.Reaches(screenCatalog{rt, r.Slot}, items, firstColumn)
	if len(r.Days) == 0 {
		return
	}
	a.Since = protocol.At(r.Days[len(r.Days)-1][0].Date)
	a.FirstDates = map[uint32]int64{}
	for _, day := range r.Days { // newest first
		for _, row := range day {
			a.FirstDates[row.Number] = row.Date
		}
	}
	ranked := slices.Sorted(maps.Keys(a.FirstDates))
	for scope := range a.Subjects {
		a.Subjects[scope] = append(a.Subjects[scope], ranked...)
	}
}
