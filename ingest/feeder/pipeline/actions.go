package pipeline

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A corporate action that no split ratio describes is marked in the indicator
// record.UnadjustedAction. The source may mark it, and the feed marks a ratio that it has lost. The
// formulas of the library are missing across such a marker. They need the indicator before its
// first value, so each table of ratios has it from its first copy on.

// actionMarker is the place of that indicator in a plan. The zero value marks nothing.
type actionMarker struct {
	exists bool
	column int
	// obstacle is why the table cannot have the indicator, as when the feed may not create it.
	obstacle error

	fields []int // A value in such a field marks its row: see record.Definition.StopOn.

	ratios []int           // These places in Columns have split ratios.
	splits importer.Ratios // The catalog names these indicators as ratios.
}

// guardRatios finds the plan's split ratios, and reserves their marker. A ratio is known by the
// catalog, or else by its name, since the library sets splits only after the first copy.
func (m *Mapper) guardRatios(p *Plan, splits importer.Ratios) {
	p.marker.splits = splits
	var named []string
	if m.o.NamedRatios != nil {
		named = m.o.NamedRatios(&p.table, p.Columns())
	}
	for column, name := range p.Columns() {
		isSet := slices.ContainsFunc(p.table.Indicators, func(in protocol.Indicator) bool { return in.Code == name && slices.Contains(splits, in.ID) })
		if isSet || slices.Contains(splits, name) || slices.Contains(named, name) {
			p.marker.ratios = append(p.marker.ratios, column)
		}
	}
	switch denial := m.markerDenial.Load(); {
	case p.marker.exists, len(p.marker.ratios) == 0 && !slices.Contains(p.Columns(), record.UnadjustedAction):
	case denial != nil && !slices.Contains(p.table.IDs(), record.UnadjustedAction):
		p.marker.obstacle = *denial
	default:
		p.marker.obstacle = p.reserveMarker()
	}
}

// withoutMarker handles the failure to create a plan's indicators. If only that of the markers is
// new, and the feed's user may not add it, the feed starts over without it.
func (m *Mapper) withoutMarker(p *Plan, err error) error {
	isOwnAddition := slices.Equal(p.Created(), []string{record.UnadjustedAction}) && len(p.marker.fields) == 0
	if !errors.Is(err, protocol.ErrForbidden) || !isOwnAddition {
		return err
	}
	denial := fmt.Errorf("the feed may not add the indicator %s to table %s; let an administrator add it", record.UnadjustedAction, p.table.Name)
	if !m.markerDenial.CompareAndSwap(nil, &denial) {
		return err
	}
	m.warn.Once("bad split ratios cannot be marked: " + denial.Error())
	return fmt.Errorf("%w: %w", fault.ErrRestart, denial)
}

// reserveMarker gives the plan the indicator of markers.
func (p *Plan) reserveMarker() error {
	column, _, err := p.Reserve(record.UnadjustedAction)
	if err != nil {
		return err
	}
	p.marker.exists, p.marker.column = true, column
	p.filled = append(p.filled, record.UnadjustedAction) // It has not vanished, although no field has it.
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

func (a *actionMarker) isRatio(column int) bool { return slices.Contains(a.ratios, column) }

// describesActions reports whether a column has ratios or markers.
func (a *actionMarker) describesActions(column int) bool {
	return a.isRatio(column) || a.exists && column == a.column
}

// isAction reports whether the value of a column is a split or a marker.
func (a *actionMarker) isAction(column int, value float64) bool {
	return a.isRatio(column) && protocol.IsSplit(value) || a.exists && column == a.column && value > 0
}

// isLost reports whether a ratio that the source has given is unusable. 0 stands for no split.
func (a *actionMarker) isLost(column int, value float64) bool {
	return a.isRatio(column) && (protocol.IsMissing(value) || value < 0)
}

// isMarked reports whether the source has marked a row, or has given it a negative ratio.
func (a *actionMarker) isMarked(row *dataset.Row, rec *dataset.Record) bool {
	values := rec.Report.Values
	return slices.ContainsFunc(a.fields, func(field int) bool { return len(row.Fields[field]) > 0 }) ||
		slices.ContainsFunc(a.ratios, func(column int) bool { return column < len(values) && values[column] < 0 })
}

// marked sets the marker among the values of a whole report, and returns them.
func (a *actionMarker) marked(values []float64) []float64 {
	if a.exists {
		values = widened(values, a.column+1)
		values[a.column] = 1
	}
	return values
}

// mark sets the marker of a record, which then has a report even with skip-empty. In long format,
// the marker is set when the values of a report are joined.
func (p *Plan) mark(rec *dataset.Record) {
	if p.marker.exists && !p.IsLong() && (rec.Empty || !rec.NoReport) {
		rec.Report.Values, rec.Empty, rec.NoReport = p.marker.marked(rec.Report.Values), false, false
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
