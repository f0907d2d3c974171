package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file estimates which reports a function over time reads, so that a notice concerns only the
// reports that can affect the result. It works on ranges of days, from the outermost function
// inward. For mean(ago(x, 1y), 4q), the outer walk turns the day of the current report into a range
// of four reports, and the inner walk extends that range one year back.

// Reached tells which reports a nest of functions over time can read for a subject, without reading
// any values. The walks must be ordered from the outermost to the innermost. Reached returns the
// table of the innermost walk, limited to the dates from the subject's oldest step to its newest
// step.
//
// For a query at many dates, firstDate is the first of these dates, and the reader's moment is the
// last date.
func (r *Reader) Reached(number uint32, walks []expr.Walk, firstDate protocol.Instant) Table {
	// A walk normally begins at the current report, which is the newest visible report up to the
	// end of time. A walk with expr.Walk.Last counts from the day of the query instead.
	reached := reachedDays{first: DayOf(protocol.MaxTime), last: DayOf(protocol.MaxTime)}
	if walks[0].Last.N > 0 {
		reached.first, reached.last = r.Day(), r.Day()
	}
	if firstDate.Given {
		reached.first = DayOf(firstDate.Seconds)
	}
	for i := range walks {
		table := r.Table(walks[i].Table)
		if reached.table != nil && reached.table.hindsight {
			table = table.inHindsight()
		}
		// Load the rules now, so that the copy which is returned has them.
		table.Rules()
		reached.table = table
		table.WithSeries(number, func(cursor series.Cursor) { reached.extend(cursor, &walks[i]) })
	}
	table := *reached.table
	table.From = max(table.From, reached.first*protocol.SecondsPerDay)
	table.To = min(table.To, EndOfDay(reached.last))
	return table
}

// reachedDays is the range of days [first, last] in which the steps of a walk through a table lie.
type reachedDays struct {
	table       *Table
	first, last int64
}

// extend replaces the range with the range of the steps that a walk takes when it begins on any day
// of the range.
func (r *reachedDays) extend(cursor series.Cursor, w *expr.Walk) {
	const yearDays = 366
	// oldestStart is the day of the oldest step 0.
	oldestStart, _ := r.dayUpTo(cursor, r.first)
	r.last, _ = r.dayUpTo(cursor, r.last)
	lastStep := w.Skip + w.Count - 1
	switch {
	case w.Kind == expr.Ahead:
		r.table = r.table.inHindsight()
		r.first = oldestStart
		r.last = dayAhead(cursor, w, r.last)
	case w.Kind == expr.MonthEnd:
		// The oldest step is the last report up to the end of the month that eom asks for.
		month, _ := expr.MonthAndDay(w.Last.Start(r.first))
		r.first, _ = r.dayUpTo(cursor, expr.DayInMonth(month+1, 1)-1)
	case w.Last.N > 0:
		// The window counts back from the row's own day, and excludes the day before it begins.
		r.first = w.Last.Start(r.first) + 1
	case w.Kind == expr.Dated:
		r.first = w.Back(oldestStart, 1) + 1
	case w.Kind == expr.FiscalYear:
		r.first = oldestStart - yearDays
	case w.Reports > 0:
		// Go back one day with reports at a time, until the steps or the history end.
		r.first = oldestStart
		for left, more := lastStep*w.Reports, true; left > 0 && more; left-- {
			r.first, more = r.dayUpTo(cursor, r.first-1)
		}
	default:
		// The steps are calendar days or months.
		r.first, _ = r.dayUpTo(cursor, w.Back(oldestStart, lastStep))
	}
}

// dayUpTo returns the day of the newest visible report on or before a day. If there is no such
// report, it returns the given day and false.
func (r *reachedDays) dayUpTo(cursor series.Cursor, day int64) (int64, bool) {
	position := cursor.Newest(&r.table.Filter, r.table.From, min(r.table.To, EndOfDay(day)))
	if position == noReport {
		return day, false
	}
	return DayOf(cursor.Date(position)), true
}

// dayAhead returns the last day that an Ahead walk reaches from a day.
func dayAhead(cursor series.Cursor, w *expr.Walk, day int64) int64 {
	if w.Reports == 0 {
		return w.Back(day, -1)
	}
	for range w.Reports {
		position := cursor.Search(EndOfDay(day))
		if position == 0 {
			break
		}
		day = DayOf(cursor.Date(position - 1))
	}
	return day
}
