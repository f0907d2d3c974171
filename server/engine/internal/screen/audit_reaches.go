package screen

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// A reach describes which reports a function over time can read (see expr.Reach). For example,
// mean(close, 5d) reaches back five days. The rules of package notices need reaches for only two
// notices:
//
//   - The notice "intraday" warns that a window covers several report dates of one day.
//   - The notice "late_ranks" warns that a rank inside a window is missing, because the report was
//     declared after its day.
//
// Both cases are rare, and computing reaches requires parsing the request, so most audits skip it.

// needsReaches reports whether one of the two notices can apply: the query may have a function of
// the universe inside a function over time, or it reads a table with several report dates in one
// day.
func needsReaches(rt *model.Root, usages []expr.Usage, tables []int) bool {
	for i := range usages {
		if usages[i].MayRank {
			return true
		}
	}
	return slices.ContainsFunc(tables, func(slot int) bool { return rt.Table(slot).Intraday() })
}

// addReachesOfScreen sets Audit.Reaches, which the rules read, for one date of a screen. It covers
// the screen's expressions, the expression that names its groups, and the option "among".
//
// The reaches are the same at all dates, but Audit.Begin clears the field at each date. They are
// therefore computed once, and saved in auditRecord.reaches.
func (a *auditRecord) addReachesOfScreen(q *protocol.Screen, screenExprs *expressions, amongOption *optionCondition,
	catalog screenCatalog) error {
	if a.reaches == nil {
		if err := screenExprs.parse(q, catalog); err != nil {
			return err
		}
		items, firstColumn := screenExprs.auditedItems()
		// The last argument of expr.Reaches is the index at which the output columns begin. The
		// expression that names the groups is not an output column.
		a.reaches = slices.Concat(expr.Reaches(catalog, items, firstColumn), expr.Reaches(catalog, a.by, len(a.by)))
		if amongOption.program != nil {
			if err := amongOption.parse(&amongOption.request, catalog); err != nil {
				return err
			}
			// The option is evaluated for subjects that it then removes, so their windows matter
			// too.
			for _, reach := range expr.Reaches(catalog, amongOption.picks, firstColumnOfAmong) {
				reach.Scope = notices.BeforeAmong
				a.reaches = append(a.reaches, reach)
			}
		}
	}
	a.Reaches = a.reaches
	return nil
}

// addReachesOfRanking sets Audit.Reaches for a ranking. The parameter items holds the ranking's
// condition and sort field.
//
// A ranking by day reads windows on many days. For such a ranking, the method also tells the rules
// which windows to inspect: it sets the first ranked date (Since), each subject's first ranked date
// (FirstDates), and the ranked subjects (Subjects).
func (a *auditRecord) addReachesOfRanking(r *Ranking, items []expr.Item, rt *model.Root) {
	// The ranking's formulas count as its output columns.
	firstColumn := len(items)
	for _, column := range r.Formulas {
		items = append(items, expr.Item{Tree: expr.IndicatorTree(rt.Catalog().ColumnID(r.Moment.Own(), column))})
	}
	a.Reaches = expr.Reaches(screenCatalog{rt, r.Moment.Own()}, items, firstColumn)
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
	// The audit keeps one list of subjects for each scope, such as the page or the matches
	// (audit.go). A subject that is ranked on any day belongs in all of these lists.
	ranked := slices.Sorted(maps.Keys(a.FirstDates))
	for scope := range a.Subjects {
		a.Subjects[scope] = append(a.Subjects[scope], ranked...)
	}
}
