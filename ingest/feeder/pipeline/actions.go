package pipeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A corporate action that no split ratio describes is marked in the indicator
// record.UnadjustedAction. The formulas of the library are missing across such a marker.

// actionMarker is the place of that indicator in a plan. The zero value marks nothing.
type actionMarker struct {
	exists bool
	column int
	fields []int // A value in such a field marks its row: see record.Definition.StopOn.
}

// reserveMarker gives the plan the indicator of markers.
func (p *Plan) reserveMarker() error {
	column, _, err := p.Reserve(record.UnadjustedAction)
	if err != nil {
		return err
	}
	p.marker.exists, p.marker.column = true, column
	p.filled = append(p.filled, record.UnadjustedAction)
	return nil
}

// markBy makes a field mark the rows in which it has a value.
func (p *Plan) markBy(field int) error {
	if !p.HasReports() || p.IsLong() {
		return fault.Stopf("%s marks corporate actions, so it needs one row for each report; remove the key, and filter the rows in a query",
			record.StopOnKey)
	}
	if err := p.reserveMarker(); err != nil {
		return fault.Stopf("%s: %w", record.StopOnKey, err)
	}
	p.Mapped, p.marker.fields = append(p.Mapped, field), []int{field}
	return nil
}

// isMarked reports whether the source has marked a row.
func (a *actionMarker) isMarked(row *dataset.Row) bool {
	return slices.ContainsFunc(a.fields, func(field int) bool { return len(row.Fields[field]) > 0 })
}

// mark sets the marker of a record, which then has a report even with skip-empty.
func (a *actionMarker) mark(rec *dataset.Record) {
	if a.exists && (rec.Empty || !rec.NoReport) {
		rec.Report.Values[a.column], rec.Empty, rec.NoReport = 1, false, false
	}
}

// ofActions tells the operator of the markers that a write stores.
func (w *Warnings) ofActions(put *protocol.Put) {
	column := slices.Index(put.IDs, record.UnadjustedAction)
	if column < 0 {
		return
	}
	var marked []*protocol.Report
	for i := range put.Reports {
		if r := &put.Reports[i]; column < len(r.Values) && r.Values[column] > 0 {
			marked = append(marked, r)
		}
	}
	if len(marked) == 0 {
		return
	}
	slices.SortStableFunc(marked, func(a, b *protocol.Report) int { return cmp.Compare(b.ReportDate, a.ReportDate) })
	var names []string
	for _, r := range marked[:min(len(marked), MaxListedRows)] {
		names = append(names, r.Subject+" on "+times.Format(r.ReportDate))
	}
	if more := len(marked) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("and %d earlier ones", more))
	}
	w.Once(fmt.Sprintf("no split ratio describes these corporate actions: %s; the library's figures across them are missing, unless the "+
		"prices have adjustment factors; see docs/reference/feeds.md#unadjusted-actions", strings.Join(names, ", ")))
}
