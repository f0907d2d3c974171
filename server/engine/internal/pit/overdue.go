package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// This file tells which reports are overdue (docs/reference/as-of.md). A table has a limit of age,
// which counts from the newest day of that table or of the expression's own table. So a data set
// that ended years ago keeps its values, and a single subject that has stopped reporting does not.

// NewestDays finds the newest days of tables, which depend on all subjects of all shards.
type NewestDays interface {
	// NewestVisibleDay returns the result of t.DaySearch over all shards.
	NewestVisibleDay(r *Reader, t *Table) int64
}

// DaySearch returns the search for the newest report that the query sees in the table, and that is
// not dated after the query's day.
func (t *Table) DaySearch() model.DaySearch {
	r := t.reader
	return r.DaySearch(r.Root, r.history, t.Slot, &t.Filter, t.To)
}

// NewestDay returns the day of that report. It is before all reports if there is no such report.
func (t *Table) NewestDay() int64 {
	if !t.newestDay.Given {
		t.newestDay = protocol.Some(DayOf(t.reader.NewestDays.NewestVisibleDay(t.reader, t)))
	}
	return t.newestDay.Value
}

// FirstCurrentDay returns the day of the earliest report that is not overdue for a read at the
// query's date. age must be limited.
func (r *Reader) FirstCurrentDay(age expr.Age) int64 { return r.firstCurrentDay(age, r.Day()) }

// firstCurrentDay is FirstCurrentDay for a row of the given day, which may be a step.
func (r *Reader) firstCurrentDay(age expr.Age, day int64) int64 {
	if age.Own != expr.NoTable && !r.AgesFromDay() {
		// The own table usually has a report of the query's day, and no newest day is later.
		if newest := r.Table(age.Own).NewestDay(); newest < day {
			day = max(newest, r.Table(age.Table).NewestDay())
		}
	}
	limit, _ := r.Root.Catalog().OverdueAfter(age.Table)
	if day < DayOf(protocol.MinTime) {
		return day
	}
	return limit.Start(day)
}

// FirstDayAt returns the day of the earliest report that a subject may read at a place, if the
// place limits the age of reports.
func (r *Reader) FirstDayAt(at *expr.Place) (day int64, limited bool) {
	switch {
	case at.Within.N > 0:
		return at.Within.Start(r.Day()), true
	case at.Age.Limited:
		return r.FirstCurrentDay(at.Age), true
	}
	return 0, false
}
