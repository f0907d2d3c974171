package screen

import (
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// formulaMembers implements notices.Formulas. It opens a formula's universe in the same way as the
// formula's evaluation, so it finds the report days in the same sweep or cache.
type formulaMembers struct{ query *universe }

// AppendOlder implements notices.Formulas. It appends the members of a formula's universe whose
// current report in a table is older than day.
func (f formulaMembers) AppendOlder(dst []notices.ReportDay, formula *model.Formula, slot int,
	day int64) []notices.ReportDay {
	u := f.query.formulaUniverse(formula, f.query.Share)
	defer u.service.release(u)
	u.eachReportDay(slot, func(b *subjectBlock, days []float64) {
		for word, older := range expr.AtMost(days, float64(day-1)) {
			for left := older & b.Members[word]; left != 0; left &= left - 1 {
				i := word*64 + bits.TrailingZeros64(left)
				dst = append(dst, notices.ReportDay{Number: b.Number(i), Day: int64(days[i])})
			}
		}
	})
	f.query.reader.Fail(u.reader.Failure())
	return dst
}

// shownUniverses returns the universes of the formulas that a ranking shows but does not sort by.
func (r *Ranking) shownUniverses(rt *model.Root) (all []expr.UniverseUsage) {
	c := rt.Catalog()
	for _, column := range r.Formulas {
		if column != r.Column && c.UsesUniverse(r.Slot, []int{column}) {
			items := []expr.Item{{Tree: expr.IndicatorTree(c.ColumnID(r.Slot, column))}}
			all = append(all, expr.Usages(screenCatalog{rt, r.Slot}, items, 0, nil)[0].Universes...)
		}
	}
	return all
}
