package pit

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// maxYearEndReports is the length of the longest series that MayAssumeYearEnd reads.
const maxYearEndReports = 512

// MayAssumeYearEnd reports whether AssumesYearEnd can be true for a subject at any point in time,
// for a current report whose date matters. It reads all stored reports, whatever the limits of the
// table are.
func (t *Table) MayAssumeYearEnd(number uint32, matters func(date int64) bool) (may bool) {
	root := t.reader.Root
	lacksYearEnd := func(s *protocol.Subject) bool { return s.FiscalYearEnd == 0 }
	if !slices.ContainsFunc(root.Timeline(number).States(), lacksYearEnd) {
		return false
	}
	t.WithSeries(number, func(cursor series.Cursor) {
		may = cursor.Len() > maxYearEndReports
		for position := 0; position < cursor.Len() && !may; position++ {
			r := cursor.Report(position)
			may = !t.indicatesYearEnd(r) && matters(r.Date) && lacksYearEnd(root.SubjectAt(number, r.Date))
		}
	})
	return may
}

// indicatesYearEnd reports whether inferYearEnd finds a month whenever a report is visible.
func (t *Table) indicatesYearEnd(r series.Report) bool {
	rules := t.Rules()
	months, _ := rules.Months(r.Type())
	return rules.annual && months == YearMonths || rules.labeled && spanname.Quarter(t.reader.Root.Periods()[r.Period()]) != 0
}

// Unlimited returns the table without the query's limits on report dates and declare dates.
func (t *Table) Unlimited() *Table { return t.inHindsight() }
