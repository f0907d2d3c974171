package importer

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// suspect counts a report whose dates are probably a mistake: it is declared before its report
// date although it is no forecast, or that date is the digit 0.
func (i *importer) suspect(rec *dataset.Record) {
	r := &rec.Report
	if !i.table.Forecasts && r.DeclareDate.Given && protocol.DayStart(r.DeclareDate.Seconds) < protocol.DayStart(r.ReportDate) {
		if i.sum.Early++; i.sum.Early == 1 {
			i.sum.FirstEarly = described(rec)
		}
	}
	if !r.DeclareDate.Given || i.table.Number == 0 {
		i.dates.add(r)
	}
	if i.o.CountDays {
		i.sum.Days.Add(r.ReportDate, i.o.Ratios.HasSplit(i.src.Columns(), r.Values))
	}
	if rec.TypeWarning != "" {
		i.sum.countWarned(rec)
	}
	if rec.Late {
		if i.sum.Late++; i.sum.Late == 1 {
			i.sum.FirstLate = described(rec)
		}
	}
	if rec.Overwritten > 0 && i.sum.FirstSuperseded == "" && i.o.Mapping.Form().Duplicates != dataset.DuplicatesLast {
		i.sum.FirstSuperseded = described(rec)
	}
	if rec.ZeroDate {
		if i.sum.ZeroDates++; i.sum.ZeroDates == 1 {
			i.sum.FirstZeroDate = described(rec)
		}
	}
}

// described returns the line and the identity of the report of a row.
func described(rec *dataset.Record) string {
	r := &rec.Report
	text := fmt.Sprintf("line %d: %s, report_date %s", rec.Line, r.Subject, times.Format(r.ReportDate))
	if r.Type != "" {
		text += ", report_type " + r.Type
	}
	if r.DeclareDate.Given {
		text += ", declare_date " + times.Format(r.DeclareDate.Seconds)
	}
	return text
}
