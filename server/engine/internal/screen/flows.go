package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// valueAt returns an indicator at a position of a subject's series, as an expression reads it: as
// filed, for the single quarter, or for the trailing year, and adjusted for splits.
func (u *universe) valueAt(d *datedTable, of series.Cursor, number uint32, row, column int, flow expr.Reading) float64 {
	if flow == expr.AsFiled {
		if from, ok := u.splitsOf(d.slot, column); ok {
			x := u.adjusted(from, number, of.Report(row), of.Value(row, column))
			if d.hindsight {
				return u.beforeLaterSplits(from, number, of.Report(row), x)
			}
			return x
		}
		return of.Value(row, column)
	}
	u.work.Flows++
	current := of.Report(row)
	return flow.Of(kindOf(u.Root, d.slot, column), func(quarters int) expr.Filing {
		at := row
		if quarters > 0 {
			if at = u.earlier(d, of, number, current, quarters*quarterMonths); at < 0 {
				return expr.Filing{}
			}
		}
		return expr.Filing{Report: u.reportOf(d, of, number, of.Report(at)), Value: u.valueAt(d, of, number, at, column, expr.AsFiled)}
	})
}
