package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file holds Table, which is a stored table together with the limits and the report types of a
// query. It has the reads of single reports, and the variants of a table that walks need: with
// tighter limits (withLimits), and without limits (inHindsight).

// Table is a table as a Reader sees it. A report is visible if it passes Filter and lies in the
// range of dates. A subject's newest visible report is its current report.
type Table struct {
	Slot int
	// Base is the stored table, which holds the series.
	Base *model.Table
	// Shown is a table whose newest reports are the current reports, so that they can be read from
	// its chunks. It is Base if the limits hide nothing, or else a snapshot from Views, or an empty
	// table if no report is visible. If Shown is nil, the current reports must be searched for.
	Shown *model.Table
	// Filter selects the report types, and holds the limit on declare dates.
	Filter series.Filter
	// DateRange holds the limits From and To on report dates.
	model.DateRange

	reader *Reader
	rules  Rules
	// hindsight is true if the table ignores the query's at and known_at. See walk_ahead.go.
	hindsight bool
	// unlimited caches the result of inHindsight.
	unlimited *Table
}

// Current is a subject's number together with its current report.
type Current struct {
	Number uint32
	series.Report
}

// Past reports whether at or known_at limits the table, and the current reports must therefore be
// searched for.
func (t *Table) Past() bool { return t.Shown == nil && (t.To != series.Latest || t.Filter.HasKnown) }

// open returns a cursor on a subject's series, which the caller must release. The cursor is empty
// if the subject has no series or the query has failed.
func (t *Table) open(number uint32) series.Cursor {
	if t.reader.err != nil {
		return series.Cursor{}
	}
	return t.reader.openSeries(t.Slot, number)
}

// WithSeries calls read with a subject's series. It does nothing if the subject has no series or
// the query has failed.
func (t *Table) WithSeries(number uint32, read func(cursor series.Cursor)) {
	if cursor := t.open(number); cursor.Exists() {
		read(cursor)
		cursor.Release()
	}
}

// AppendCurrent appends the current reports of the given subjects. It skips subjects without a
// visible report.
func (t *Table) AppendCurrent(dst []Current, numbers []uint32) []Current {
	if len(numbers) >= minIndexedRun && t.Indexable() {
		return t.appendIndexed(dst, numbers)
	}
	return t.appendWithoutIndex(dst, numbers)
}

// appendWithoutIndex implements AppendCurrent by looking up each subject separately.
func (t *Table) appendWithoutIndex(dst []Current, numbers []uint32) []Current {
	near := series.NoHint
	for _, n := range numbers {
		if t.Shown != nil {
			if sum := t.Shown.Summary(n); sum.Reports > 0 {
				dst = append(dst, Current{n, sum.Newest})
			}
			continue
		}
		t.WithSeries(n, func(cursor series.Cursor) {
			near = cursor.SearchNear(t.To, near)
			if position := cursor.NewestFrom(near, &t.Filter, t.From); position >= 0 {
				dst = append(dst, Current{n, cursor.Report(position)})
			}
		})
	}
	return dst
}

// Visible calls yield with the visible reports of a series, newest first, until yield returns
// false.
func (t *Table) Visible(cursor series.Cursor, yield func(series.Report) bool) {
	position := cursor.NextVisible(cursor.Search(t.To), cursor.Len(), &t.Filter)
	for ; position < cursor.Len(); position = cursor.NextVisible(position+1, cursor.Len(), &t.Filter) {
		if r := cursor.Report(position); r.Date < t.From || !yield(r) {
			return
		}
	}
}

// withLimits returns the table with additional limits on the report date (to) and the declare date
// (known). If both are series.Latest, it returns t. Otherwise it returns a copy, which it stores in
// spare to avoid an allocation.
func (t *Table) withLimits(to, known int64, spare *Table) *Table {
	if to == series.Latest && known == series.Latest {
		return t
	}
	// Load the rules first, so that each copy does not load them again.
	t.Rules()
	*spare = *t
	spare.To = min(t.To, to)
	spare.Newest = false
	spare.Shown = nil
	if known != series.Latest && (!t.Filter.HasKnown || known < t.Filter.Known) {
		spare.Filter.HasKnown, spare.Filter.Known = true, known
	}
	return spare
}

// inHindsight returns the table without the query's limits at and known_at. The filter on report
// types remains.
func (t *Table) inHindsight() *Table {
	if t.hindsight {
		return t
	}
	if t.unlimited == nil {
		t.unlimited = &Table{
			reader:    t.reader,
			Slot:      t.Slot,
			Base:      t.Base,
			Filter:    t.Filter,
			hindsight: true,
			DateRange: model.DateRange{From: series.Earliest, To: series.Latest, Empty: t.Filter.NoTypes},
		}
		t.unlimited.Filter.HasKnown, t.unlimited.Filter.Known = false, 0
	}
	return t.unlimited
}

// ReportDays returns the days between from and to on which any subject has a report, in no
// particular order. It ignores hidden subjects. It stops once it has found more than limit days, so
// the result may exceed the limit.
func (t *Table) ReportDays(from, to protocol.Instant, limit int) (days []int64) {
	first, last := int64(protocol.MinTime), int64(protocol.MaxTime)
	if from.Given {
		first = protocol.DayStart(from.Seconds)
	}
	if to.Given {
		last = EndOfDay(DayOf(to.Seconds))
	}
	// seen is a bitmap with one bit for each day of the range.
	seen := make([]uint64, (last-first)/protocol.SecondsPerDay/64+1)
	var dates []int64
	for i, n := range t.reader.Root.VisibleSubjects() {
		stopped := i%expr.BlockSize == 0 && !t.reader.Proceed()
		if stopped || len(days) > limit {
			break
		}
		t.WithSeries(n, func(cursor series.Cursor) {
			newest := cursor.Search(last)
			dates = buffers.Sized(dates, max(cursor.Search(first-1)-newest, 0))
			cursor.Dates(dates, newest)
			if t.reader.Failure() != nil {
				return
			}
			for _, date := range dates {
				day := uint64(date-first) / protocol.SecondsPerDay
				if seen[day/64]>>(day%64)&1 == 0 {
					seen[day/64] |= 1 << (day % 64)
					days = append(days, DayOf(date))
				}
			}
		})
	}
	return days
}

// DayOf returns the UTC day of a time, in days since 1970-01-01.
func DayOf(seconds int64) int64 { return protocol.DayStart(seconds) / protocol.SecondsPerDay }

// EndOfDay returns the last second of a day.
func EndOfDay(day int64) int64 { return (day+1)*protocol.SecondsPerDay - 1 }

// DayText formats a day that is counted from 1970-01-01.
func DayText(day int64) string { return string(protocol.AppendDay(nil, day*protocol.SecondsPerDay)) }
