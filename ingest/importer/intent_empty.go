package importer

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// In a daily table, a row without a value and without a declare date is a day without trading. As a
// report, it would make every window over that day missing, or wipe a stored bar.

// emptyRow is such a row, whose fate depends on the rest of its batch or on the stored reports.
type emptyRow struct {
	dataset.Record
	place     int // It is the number of reports of the batch before the row.
	describes bool
}

// isEmpty reports whether a row has a report with neither a value nor a declare date.
func isEmpty(rec *dataset.Record) bool {
	r := &rec.Report
	return !rec.NoReport && !r.DeclareDate.Given && !slices.ContainsFunc(r.Values, func(v float64) bool { return !math.IsNaN(v) })
}

// infersCadence reports whether the dates of the rows decide the cadence of the table.
func (i *importer) infersCadence() bool {
	return i.table.Number == 0 && i.table.Cadence == protocol.CadenceUnknown
}

// holdsBack reports whether a row is empty in a table that may be daily, and keeps it for
// settleEmpty.
func (i *importer) holdsBack(rec *dataset.Record) bool {
	if i.judge == nil || i.table.Cadence != protocol.CadenceDay && !i.infersCadence() || !isEmpty(rec) {
		return false
	}
	own := dataset.Record{Report: rec.Report, Line: rec.Line, Shift: rec.Shift, Timing: rec.Timing}
	own.Report.Subject, own.Report.Values = strings.Clone(rec.Report.Subject), slices.Clone(rec.Report.Values)
	i.judge.empty = append(i.judge.empty, emptyRow{own, len(i.current.put.Reports), rec.Attributes.Set != 0})
	if i.infersCadence() {
		i.dates.add(&own.Report)
	}
	return true
}

// heldBack returns the number of rows that wait for settleEmpty. j may be nil.
func (j *judge) heldBack() int {
	if j == nil {
		return 0
	}
	return len(j.empty)
}

// settleEmpty adds the empty rows that are reports to the current batch, and counts the others.
func (i *importer) settleEmpty() error {
	if i.judge.heldBack() == 0 {
		return nil
	}
	rows, b := i.judge.empty, i.current
	i.judge.empty = nil
	isReport, err := i.emptyReports(rows)
	if err != nil {
		return err
	}
	var last map[uint64]int
	for n := range rows {
		row := &rows[n]
		keeps := isReport(&row.Report)
		if keeps && !i.o.rejectsConflicts() { // The row joins the batch at its end, but must not overtake a later row.
			if last == nil {
				last = i.lastRows(b.put.Reports)
			}
			later, found := last[i.identity(&row.Report)]
			keeps = !found || later < row.place
		}
		switch {
		case keeps:
			i.addReport(&row.Record)
		case row.describes:
			i.sum.Empty++
			i.addDescribed(row.Report.Subject)
		default:
			i.sum.Empty++
			i.sum.Skipped++
		}
	}
	return nil
}

// emptyReports returns the test for those of some empty rows that are reports: all of them if the
// table turns out not to be daily, and otherwise those that are meant to clear a stored report.
func (i *importer) emptyReports(rows []emptyRow) (func(*protocol.Report) bool, error) {
	i.judgeDates()
	if !i.judge.EmptyClears || i.table.Number == 0 || i.o.Instants == nil {
		// If each subject has one date so far, a full batch is the first day of a large market.
		isDaily := i.sum.Daily || i.sum.Cadence == protocol.CadenceUnknown && (i.sum.Rows >= i.o.BatchRows || i.sum.MarketDays.Timed > 0)
		isDaily = isDaily || !i.infersCadence()
		return func(*protocol.Report) bool { return !isDaily }, nil
	}
	c := comparison{im: i, query: i.o.Instants, put: &protocol.Put{}}
	for n := range rows {
		c.put.Reports = append(c.put.Reports, rows[n].Report)
	}
	if err := c.askStored(); err != nil {
		return nil, fmt.Errorf("look for the stored reports of empty rows: %w", err)
	}
	c.match()
	return func(r *protocol.Report) bool { return c.rows[i.identity(r)].now.stored }, nil
}
