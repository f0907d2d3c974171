package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file computes one value of one report, either as filed or converted to another span. An
// expr.Reading selects the conversion. A flow is an amount over a period, such as sales. If a
// report of the third quarter states the sales of nine months, for example, then sq(sales)
// subtracts the sales of the half-year report. Package expr has these formulas, and this file
// supplies the reports.

// valueAt returns the value of an indicator at a position of a subject's series, adjusted for
// splits. reading selects the value as filed, for the single quarter (sq), for the trailing year
// (ttm), or for the year that the report ends (fy).
func (r *Reader) valueAt(
	table *Table, cursor series.Cursor, number uint32, position, column int, reading expr.Reading,
) float64 {
	if reading == expr.YearEnd {
		reading = r.calendars.yearEndReading(table, cursor, number, cursor.Report(position))
	}
	if reading == expr.Disjoint {
		reading = disjointReading(table.Rules(), kindOf(r.Root, table.Slot, column), cursor.Report(position))
	}
	if reading == expr.AsFiled {
		if adjustment, ok := r.SplitsOf(table.Slot, column); ok {
			filed := r.splits.filedAt(&adjustment, number, cursor.Report(position))
			x := r.splits.adjust(&adjustment, number, filed, cursor.Value(position, column))
			if table.hindsight {
				// The report may be newer than the query, and then counts the shares of a later
				// day.
				return r.splits.undoLaterSplits(&adjustment, number, filed, anyDeclareDate, x)
			}
			return x
		}
		return cursor.Value(position, column)
	}
	r.work.Flows++
	current := cursor.Report(position)
	kind := kindOf(r.Root, table.Slot, column)
	if reading == expr.SingleQuarter && kind == expr.Flow && !r.calendars.hasKnownSpan(table, cursor, number, current) {
		return protocol.Missing
	}
	// sq and ttm combine the filings of several quarters, which reading.Of requests by their
	// distance from this report.
	return reading.Of(kind, func(quarters int) expr.Filing {
		filingPosition := position
		if quarters > 0 {
			filingPosition = r.calendars.findEarlier(table, cursor, number, current, quarters*QuarterMonths)
			if filingPosition < 0 {
				return expr.Filing{}
			}
		}
		return expr.Filing{
			Report: r.calendars.describePeriod(table, cursor, number, cursor.Report(filingPosition)),
			Value:  r.valueAt(table, cursor, number, filingPosition, column, expr.AsFiled),
		}
	})
}

// hasKnownSpan reports whether the series lists the type of a report, or else a report of that type
// in an adjacent quarter shows that the type is quarterly.
func (c *calendarCache) hasKnownSpan(table *Table, cursor series.Cursor, number uint32, r series.Report) bool {
	_, listed := table.Rules().Months(r.Type())
	return listed || c.findEarlier(table, cursor, number, r, QuarterMonths) != noReport ||
		c.findEarlier(table, cursor, number, r, -QuarterMonths) != noReport
}

// disjointReading resolves expr.Disjoint for a report. The value is read as filed if it cannot
// include the value of another visible report of its sequence.
func disjointReading(rules *Rules, kind expr.Kind, r series.Report) expr.Reading {
	months, _ := rules.Months(r.Type())
	if kind == expr.Flow && (months == QuarterMonths || rules.oneSpan) || months == YearMonths && rules.oneSpan {
		return expr.AsFiled
	}
	return expr.SingleQuarter
}

// yearEndReading resolves expr.YearEnd for a report. A report of the second half of a fiscal year
// covers only six months, so the whole year is its trailing year. Any other report is read as
// filed.
func (c *calendarCache) yearEndReading(table *Table, cursor series.Cursor, number uint32, r series.Report) expr.Reading {
	months, _ := table.Rules().Months(r.Type())
	if months == HalfMonths && c.describePeriod(table, cursor, number, r).Quarter == lastQuarter {
		return expr.TrailingYear
	}
	return expr.AsFiled
}

// kindOf returns what the values of an indicator measure. The conversion is valid because the
// packages protocol and expr give each kind the same number.
func kindOf(r *model.Root, slot, column int) expr.Kind {
	return expr.Kind(r.Catalog().Table(slot).Indicators[column].Kind)
}
