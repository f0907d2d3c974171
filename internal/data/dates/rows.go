package dates

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Put converts the dates of a write in place. read has them as they were written.
func (t *Table) Put(ctx context.Context, w *protocol.Put, read []times.RowDates) (err error) {
	t.convertRows(w.Reports, read)
	if t.Midnights {
		if read, err = t.adoptStored(ctx, w, read); err != nil {
			return err
		}
	}
	if t.Market.Zone.Given() {
		w.Reports = t.Market.OnlyLatest(w.Reports, read, t.Info.DefaultReportType)
	}
	return nil
}

// convertRows gives rows the dates of new reports. Where no market zone decides, a time is stored
// on the day of its own offset, except that a declare time never moves back.
func (t *Table) convertRows(reports []protocol.Report, read []times.RowDates) {
	for i, dates := range read {
		r := &reports[i]
		r.ReportDate, r.DeclareDate.Seconds = t.Market.ReportDate(dates.Report), t.Market.DeclareDate(dates.Declare)
		if t.Midnights && !t.Market.Daily {
			r.ReportDate = dates.Report.OnOwnDay()
		}
		if t.Midnights && !t.Market.Zone.Given() {
			r.DeclareDate.Seconds = dates.Declare.Forward()
		}
	}
}
