package dates

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Put converts the dates of a write in place. read has them as they were written. It returns a
// warning if rows count on other days than their local ones, or "".
func (t *Table) Put(ctx context.Context, w *protocol.Put, read []times.RowDates) (warning string, err error) {
	t.convertRows(w.Reports, read)
	if t.Midnights {
		if read, err = t.adoptStored(ctx, w, read); err != nil {
			return "", err
		}
	}
	if !t.Market.Zone.Given() {
		return t.otherDays(w.Reports, read), nil
	}
	w.Reports = times.KeepLatest(w.Reports, read, t.Info.DefaultReportType)
	return "", nil
}

// convertRows gives rows the dates of new reports. Among other times of day, a midnight is one more
// time.
func (t *Table) convertRows(reports []protocol.Report, read []times.RowDates) {
	reportDays := t.Midnights && !slices.ContainsFunc(read, func(r times.RowDates) bool { return !r.Report.IsDay() })
	declareDays := t.Midnights && !slices.ContainsFunc(read, func(r times.RowDates) bool { return !r.Declare.IsDay() })
	for i, dates := range read {
		r := &reports[i]
		r.ReportDate = t.Market.ReportDate(dates.Report)
		if reportDays {
			r.ReportDate = max(r.ReportDate, dates.Report.Day())
		}
		r.DeclareDate.Seconds = t.Market.DeclareDate(dates.Declare)
		if declareDays {
			r.DeclareDate.Seconds = max(r.DeclareDate.Seconds, dates.Declare.Day())
		}
	}
}

// otherDays returns the warning of a table without a market zone. A declare time that counts on a
// later day needs none: it is never seen too early, and a zone would not move it.
func (t *Table) otherDays(reports []protocol.Report, read []times.RowDates) string {
	count, example := 0, ""
	for i, r := range reports {
		field, stored, local := protocol.ReportDateField, protocol.DayStart(r.ReportDate), read[i].Report.Day()
		if stored == local {
			field, stored, local = protocol.DeclareDateField, protocol.DayStart(r.DeclareDate.Seconds), read[i].Declare.Day()
			if stored >= local {
				continue
			}
		}
		if count == 0 {
			example = fmt.Sprintf("the %s of %s on %s counts as %s", field, r.Subject, times.Format(local), times.Format(stored))
		}
		count++
	}
	if count == 0 {
		return ""
	}
	return fmt.Sprintf("the local day differs from the UTC day in %d of the rows: %s; write days without a time, or set the market_zone of "+
		"table %s (and the cadence day, for report dates) and write the rows again", count, example, t.Info.Name)
}
