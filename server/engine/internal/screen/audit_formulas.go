package screen

import (
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// A formula such as rank(pe) compares a subject with all members of the formula's own universe. Old
// reports of these members can distort a result even if the query never asks for those subjects.
// This file lets the audit inspect the universes of formulas.

// formulaMembers implements notices.Formulas for the universe of a query. It opens a formula's
// universe exactly as the evaluation of the formula does, and so reuses the report days that the
// evaluation has cached or swept.
type formulaMembers struct{ query *universe }

// AppendOlder implements notices.Formulas. It appends the members of a formula's universe whose
// current report in a table is older than day.
func (f formulaMembers) AppendOlder(dst []notices.ReportDay, formula *model.Formula, slot int,
	day int64) []notices.ReportDay {
	formulaUniverse := f.query.formulaUniverse(formula, f.query.Share)
	defer formulaUniverse.service.release(formulaUniverse)
	formulaUniverse.eachReportDay(slot, func(b *subjectBlock, days []float64) {
		// Visit the rows that are both older and members, one word of 64 rows at a time.
		older := expr.AtMost(days, float64(day-1))
		for word := range older {
			for remaining := older[word] & b.Members[word]; remaining != 0; remaining &= remaining - 1 {
				i := word*64 + bits.TrailingZeros64(remaining)
				dst = append(dst, notices.ReportDay{Number: b.Number(i), Day: int64(days[i])})
			}
		}
	})
	f.query.reader.Fail(formulaUniverse.reader.Failure())
	return dst
}

// shownUniverses describes the universes of the formulas that a ranking returns as additional
// columns. It leaves out the column by which the ranking sorts.
func (r *Ranking) shownUniverses(rt *model.Root) (all []expr.UniverseUsage) {
	catalog := rt.Catalog()
	for _, column := range r.Formulas {
		if column != r.Column && catalog.UsesUniverse(r.Slot, []int{column}) {
			items := []expr.Item{{Tree: expr.IndicatorTree(catalog.ColumnID(r.Slot, column))}}
			// Describe the formula as if it were the only output column of a screen. The first
			// usage belongs to that screen's own table.
			const firstColumn = 0
			ownTable := expr.Usages(screenCatalog{rt, r.Slot}, items, firstColumn, nil)[0]
			all = append(all, ownTable.Universes...)
		}
	}
	return all
}
