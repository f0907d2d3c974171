package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// Localize returns a write as it must enter the log (docs/internals/spec/semantics.md, rule 38): w
// itself, or a copy with converted dates and a ZoneNote.
func Localize(c *model.Catalog, w *protocol.Write) (*protocol.Write, error) {
	if w.Tables != nil {
		return withLeads(c, w)
	}
	if !c.HasZones() {
		return w, nil
	}
	slot, ok := datedSlot(c, w)
	if !ok || !needsConversion(c.Table(slot), w) {
		return w, nil
	}
	t := c.Table(slot)
	market, err := times.MarketOf(t)
	if err != nil {
		return nil, err
	}
	local := &protocol.Write{Time: w.Time, Level: w.Level, Survey: surveyOf([]ZoneNote{noteOf(t)})}
	switch {
	case w.Put != nil:
		local.Put = &convertFeed(market, t, protocol.FeedWrite{Put: *w.Put}).Put
	case w.Feed != nil:
		local.Feed = convertFeed(market, t, *w.Feed)
	default:
		local.Remove = new(*w.Remove)
		local.Remove.Range, local.Remove.Declared = market.ReportRange(w.Remove.Range), market.DeclareRange(w.Remove.Declared)
	}
	return local, nil
}

// datedSlot returns the table whose reports a write names by date, if there is one.
func datedSlot(c *model.Catalog, w *protocol.Write) (slot int, ok bool) {
	if p := PutOf(w); p != nil {
		return c.Find(p.Table)
	}
	if w.Remove != nil && w.Remove.Kind == protocol.RemoveReports {
		return c.Find(w.Remove.Table)
	}
	return 0, false
}

// needsConversion reports whether a write has a time that the zone of its table may move. It reads
// no zone data.
func needsConversion(t *protocol.Table, w *protocol.Write) bool {
	if t.MarketZone == "" {
		return false
	}
	daily := times.StoresDays(t)
	if w.Remove != nil {
		from, to := times.TimedBounds(w.Remove.Range)
		declaredFrom, declaredTo := times.TimedBounds(w.Remove.Declared)
		return daily && (from || to) || declaredFrom || declaredTo
	}
	timed := func(date int64, declared protocol.Instant) bool {
		return daily && times.Timed(protocol.At(date)) || times.Timed(declared)
	}
	return slices.ContainsFunc(PutOf(w).Reports, func(r protocol.Report) bool { return timed(r.ReportDate, r.DeclareDate) }) ||
		w.Feed != nil && slices.ContainsFunc(w.Feed.Removals, func(r protocol.Removal) bool { return timed(r.ReportDate, r.DeclareDate) })
}

// convertFeed converts copies of the reports and removals of a write. It leaves out the reports
// that a removal cancels, since their times must not win over later reports.
func convertFeed(market times.Market, t *protocol.Table, w protocol.FeedWrite) *protocol.FeedWrite {
	convert := func(date *int64, declared *protocol.Instant) (read times.RowDates) {
		read.Report.Seconds = *date
		*date = market.ReportDate(read.Report)
		if declared.Given {
			read.Declare.Seconds = declared.Seconds
			declared.Seconds = market.DeclareDate(read.Declare)
		}
		return read
	}
	w.Removals = slices.Clone(w.Removals)
	for i := range w.Removals {
		convert(&w.Removals[i].ReportDate, &w.Removals[i].DeclareDate)
	}
	canceled := cancellationsOf(w.Removals, t.DefaultReportType)
	reports, read := make([]protocol.Report, 0, len(w.Put.Reports)), make([]times.RowDates, 0, len(w.Put.Reports))
	for i, r := range w.Put.Reports {
		if dates := convert(&r.ReportDate, &r.DeclareDate); !canceled.has(i, &r) {
			reports, read = append(reports, r), append(read, dates)
		}
	}
	for i := range w.Removals {
		w.Removals[i].After = 0
	}
	w.Put.Reports = times.KeepLatest(reports, read, t.DefaultReportType)
	return &w
}

// checkZones rejects a write that was not prepared for the present market zone of its table, and a
// zone that would move stored dates.
func (d *draft) checkZones(w *protocol.Write) error {
	if w.Tables != nil {
		return d.checkRezoned(w, false)
	}
	c := d.next.Catalog()
	if d.preview || w.Survey == "" && !c.HasZones() {
		return nil
	}
	slot, ok := datedSlot(c, w)
	if !ok {
		return nil
	}
	t, notes := c.Table(slot), ZonesOf(w)
	if len(notes) > 0 && !notes[0].sameSettings(noteOf(t)) || len(notes) == 0 && needsConversion(t, w) {
		return StaleSurvey()
	}
	return nil
}
