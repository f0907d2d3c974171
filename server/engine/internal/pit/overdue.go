package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file tells which reports are overdue (docs/reference/as-of.md). Ages count from the newest
// day of the table that is read, or of the expression's own table. So a data set that ended years
// ago keeps its values, and a single subject that has stopped reporting does not.
//
// The newest day depends on all subjects, and a subject's limit on its earlier reports. Neither is
// needed for a report from Reader.FirstSafeDay on, so callers test that day first.

// NewestDays finds the newest days of tables, which depend on all subjects of all shards.
type NewestDays interface {
	// NewestVisibleDay returns the result of t.DaySearch over all shards.
	NewestVisibleDay(r *Reader, t *Table) int64
}

// noDay is before the day of every report.
const noDay = model.NoDay / protocol.SecondsPerDay

// DaySearch returns the search for the table's newest day.
func (t *Table) DaySearch() model.DaySearch {
	r := t.reader
	return r.DaySearch(r.Root, r.history, t.Slot, &t.Filter, t.To)
}

// NewestDay returns the table's newest day. It is before all reports if the table has none that are
// visible, or holds events.
func (t *Table) NewestDay() int64 {
	if !t.newestDay.Given {
		t.newestDay = protocol.Some[int64](noDay)
		if r := t.reader; !r.Root.Catalog().HoldsEvents(t.Slot) {
			t.newestDay.Value = DayOf(r.NewestDays.NewestVisibleDay(r, t))
		}
	}
	return t.newestDay.Value
}

// LatestDay returns an upper bound of NewestDay, and of the day for which each subject of this node
// counts. It reads no subject.
func (t *Table) LatestDay() int64 {
	if !t.latestDay.Given {
		search := t.DaySearch()
		t.latestDay = protocol.Some(DayOf(search.Bound()))
		if t.reader.Root.Partial(t.Slot) {
			t.latestDay.Value = max(t.latestDay.Value, t.NewestDay())
		}
	}
	return t.latestDay.Value
}

// countsFromRow reports whether an age counts from the day of the row, and not from newest days.
func (r *Reader) countsFromRow(age expr.Age) bool { return age.Own == expr.NoTable || r.AgesFromDay() }

// AgesFrom returns the day from which the ages of a read count, apart from those of the subjects
// that have a later report in the expression's own table. age must be limited.
func (r *Reader) AgesFrom(age expr.Age) int64 { return r.agesFrom(age, r.Day()) }

// agesFrom is AgesFrom for a row of the given day, which may be a step.
func (r *Reader) agesFrom(age expr.Age, day int64) int64 {
	if r.countsFromRow(age) {
		return day
	}
	from := r.Table(age.Own).NewestDay()
	// The own table usually has reports of the query's day, and no newest day is later.
	if from < day && from < r.Table(age.Table).LatestDay() {
		from = max(from, r.Table(age.Table).NewestDay())
	}
	return from
}

// FirstSafeDay returns a day from which on no report is overdue for a read.
func (r *Reader) FirstSafeDay(age expr.Age) int64 { return r.firstSafeDay(age, r.Day()) }

// firstSafeDay is FirstSafeDay for a row of the given day, which may be a step.
func (r *Reader) firstSafeDay(age expr.Age, day int64) int64 {
	if !r.countsFromRow(age) {
		if latest := r.Table(age.Own).LatestDay(); latest < day {
			day = max(latest, r.Table(age.Table).LatestDay())
		}
	}
	return r.Root.Catalog().AgeLimit(age.Table).FirstDay(day, 0)
}

// FirstPossibleDay returns a day before which every report is overdue for a read.
func (r *Reader) FirstPossibleDay(age expr.Age) int64 {
	return r.Root.Catalog().AgeLimit(age.Table).FirstDay(r.AgesFrom(age), model.MaxInterval)
}

// FirstDayAt returns a day from which on a place accepts every report, if it limits the age of
// reports. If at.Age is limited, an earlier report is accepted too unless it IsOverdue.
func (r *Reader) FirstDayAt(at *expr.Place) (day int64, limited bool) {
	switch {
	case at.Within.N > 0:
		return at.Within.Start(r.Day()), true
	case at.Age.Limited:
		return r.FirstSafeDay(at.Age), true
	}
	return 0, false
}

// IsOverdue reports whether a subject has a current report that is overdue for a read.
func (r *Reader) IsOverdue(age expr.Age, number uint32) bool {
	day, first := r.Timeliness(age, number)
	return day != noDay && day < first
}

// Timeliness returns the day of a subject's current report, and the earliest day on which that
// report would not be overdue for a read.
func (r *Reader) Timeliness(age expr.Age, number uint32) (day, first int64) {
	from := r.AgesFrom(age)
	// A subject whose prices are newer than those of most others must not meet older statements.
	if age.Own != age.Table && !r.countsFromRow(age) && from < r.Table(age.Own).LatestDay() {
		search := r.Table(age.Own).DaySearch()
		own, err := search.DayOf(number)
		r.Fail(err)
		from = max(from, DayOf(own))
	}
	day, interval := r.Table(age.Table).rhythmOf(number)
	return day, r.Root.Catalog().AgeLimit(age.Table).FirstDay(from, interval)
}

// FirstUnsureDay returns a day before which a subject's newest report is also its current report,
// provided that the subject is in model.Chunk.Weekly. Nearly all old current reports are those of
// subjects that have stopped for good, whose series then need not be read.
func (t *Table) FirstUnsureDay() int64 {
	if t.Filter.Types != nil || t.Filter.NoTypes || t.From != series.Earliest {
		return noDay
	}
	limit := min(t.To, protocol.MaxTime)
	if t.Filter.HasKnown {
		limit = min(limit, t.Filter.Certain())
	}
	return DayOf(limit)
}

// rhythmOf returns the day of a subject's current report, or noDay, and the subject's usual
// interval. An interval of up to a week may be given as 0, since it extends no limit.
func (t *Table) rhythmOf(number uint32) (day, interval int64) {
	if c, row := t.Base.ChunkOf(number); c != nil && c.Weekly().Has(row) && DayOf(c.Date(row)) < t.FirstUnsureDay() {
		return DayOf(c.Date(row)), 0
	}
	day = noDay
	t.WithSeries(number, func(cursor series.Cursor) {
		if position := cursor.Newest(&t.Filter, t.From, t.To); position >= 0 {
			day, interval = DayOf(cursor.Date(position)), cursor.UsualInterval(position, &t.Filter, t.From)
		}
	})
	return day, interval
}

// entersOverdue reports whether w.entry, at which a row enters the table of the walk, is overdue.
func (w *walker) entersOverdue(m moment) bool {
	r, age, day := w.reader, w.spec.Age, DayOf(w.entry.report.Date)
	if day >= r.firstSafeDay(age, m.day) {
		return false
	}
	limit, from := r.Root.Catalog().AgeLimit(age.Table), r.agesFrom(age, m.day)
	if day < limit.FirstDay(from, model.MaxInterval) {
		return true
	}
	table := w.out.table.withLimits(m.to, m.known, &w.spare)
	return day < limit.FirstDay(from, w.cursor.UsualInterval(w.entry.position, &table.Filter, table.From))
}
