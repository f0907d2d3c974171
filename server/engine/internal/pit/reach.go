package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Reached returns the table of the last of some nested walks, limited to the dates from a subject's
// oldest step to its newest. It reads no values. since is the first date of a query at many dates,
// whose last date is the reader's.
func (r *Reader) Reached(number uint32, walks []expr.Walk, since protocol.Instant) Table {
	reached := reach{first: DayOf(protocol.MaxTime), last: DayOf(protocol.MaxTime)}
	if walks[0].Last.N > 0 {
		reached.first, reached.last = r.Day, r.Day
	}
	if since.Given {
		reached.first = DayOf(since.Seconds)
	}
	for i := range walks {
		d := r.Table(walks[i].Table)
		if reached.table != nil && reached.table.hindsight {
			d = d.inHindsight()
		}
		d.Rules() // so that the copy has them
		reached.table = d
		d.WithSeries(number, func(of series.Cursor) { reached.extend(of, &walks[i]) })
	}
	d := *reached.table
	d.From, d.To = max(d.From, reached.first*protocol.SecondsPerDay), min(d.To, EndOfDay(reached.last))
	return d
}

// reach is the days between which the steps of a walk lie.
type reach struct {
	table       *Table
	first, last int64
}

// extend takes the steps of a walk from all days of the reach.
func (r *reach) extend(of series.Cursor, w *expr.Walk) {
	const yearDays = 366
	zero, _ := r.dayUpTo(of, r.first)
	r.last, _ = r.dayUpTo(of, r.last)
	switch steps := w.Skip + w.Count - 1; {
	case w.Kind == expr.Ahead:
		r.table, r.first, r.last = r.table.inHindsight(), zero, dayAhead(of, w, r.last)
	case w.Kind == expr.MonthEnd:
		month, _ := expr.MonthAndDay(w.Last.Start(r.first))
		r.first, _ = r.dayUpTo(of, expr.DayInMonth(month+1, 1)-1)
	case w.Last.N > 0:
		r.first = w.Last.Start(r.first) + 1
	case w.Kind == expr.Dated:
		r.first = w.Back(zero, 1) + 1
	case w.Kind == expr.FiscalYear:
		r.first = zero - yearDays
	case w.Reports > 0:
		r.first = zero
		for left, more := steps*w.Reports, true; left > 0 && more; left-- {
			r.first, more = r.dayUpTo(of, r.first-1)
		}
	default:
		r.first, _ = r.dayUpTo(of, w.Back(zero, steps))
	}
}

// dayUpTo returns the day of the last visible report up to a day, or else that day and false.
func (r *reach) dayUpTo(of series.Cursor, day int64) (int64, bool) {
	position := of.Newest(&r.table.Filter, r.table.From, min(r.table.To, EndOfDay(day)))
	if position == noReport {
		return day, false
	}
	return DayOf(of.Date(position)), true
}

// dayAhead returns the last day that an Ahead walk reaches from a day.
func dayAhead(of series.Cursor, w *expr.Walk, day int64) int64 {
	if w.Reports == 0 {
		return w.Back(day, -1)
	}
	for range w.Reports {
		position := of.Search(EndOfDay(day))
		if position == 0 {
			break
		}
		day = DayOf(of.Date(position - 1))
	}
	return day
}
