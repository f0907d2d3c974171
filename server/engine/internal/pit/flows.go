package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// valueAt returns an indicator at a position of a subject's series, as an expression reads it: as
// filed, for the single quarter, or for the trailing year, and adjusted for splits.
func (r *Reader) valueAt(d *Table, of series.Cursor, number uint32, row, column int, flow expr.Reading) float64 {
	if flow == expr.YearEnd {
		flow = r.calendars.yearEndReading(d, of, number, of.Report(row))
	}
	if flow == expr.AsFiled {
		if from, ok := r.SplitsOf(d.Slot, column); ok {
			filed := r.splits.filed(&from, number, of.Report(row))
			x := r.splits.adjusted(&from, number, filed, of.Value(row, column))
			if d.hindsight {
				return r.splits.beforeLaterSplits(&from, number, filed, protocol.Instant{}, x)
			}
			return x
		}
		return of.Value(row, column)
	}
	r.work.Flows++
	current := of.Report(row)
	return flow.Of(kindOf(r.Root, d.Slot, column), func(quarters int) expr.Filing {
		at := row
		if quarters > 0 {
			if at = r.calendars.earlier(d, of, number, current, quarters*QuarterMonths); at < 0 {
				return expr.Filing{}
			}
		}
		return expr.Filing{Report: r.calendars.reportOf(d, of, number, of.Report(at)), Value: r.valueAt(d, of, number, at, column, expr.AsFiled)}
	})
}

// yearEndReading returns what expr.YearEnd means for a report.
func (c *calendars) yearEndReading(d *Table, of series.Cursor, number uint32, r series.Report) expr.Reading {
	if months, _ := d.Rules().Months(r.Type()); months == HalfMonths && c.reportOf(d, of, number, r).Quarter == lastQuarter {
		return expr.TrailingYear
	}
	return expr.AsFiled
}

// kindOf returns what the values of an indicator measure. Both packages number the kinds alike.
func kindOf(r *model.Root, slot, column int) expr.Kind {
	return expr.Kind(r.Catalog().Table(slot).Indicators[column].Kind)
}
