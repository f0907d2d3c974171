package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Table is a table as a Reader sees it. A report is visible if it passes the filter and lies in the
// range of dates. A subject's newest visible report is its current report.
type Table struct {
	Slot   int
	Base   *model.Table // has the series
	Shown  *model.Table // has the current reports as its newest; nil = they are searched for in the series
	Filter series.Filter
	model.DateRange

	reader    *Reader
	periods   Rules
	hindsight bool   // at and known_at do not limit it (walk_ahead.go)
	whole     *Table // the same table in hindsight; nil until it is needed
}

// Current is the report of a subject that a query uses.
type Current struct {
	Number uint32
	series.Report
}

// Past reports whether the current reports must be searched for, because a time hides some reports.
func (t *Table) Past() bool { return t.Shown == nil && (t.To != series.Latest || t.Filter.HasKnown) }

// open returns the series of a subject, if it has one and the query has not failed. The caller
// releases it.
func (t *Table) open(number uint32) series.Cursor {
	if t.reader.err != nil {
		return series.Cursor{}
	}
	return t.reader.seriesIn(t.Slot, number)
}

// WithSeries calls read with the series of a subject, if it has one and the query has not failed.
func (t *Table) WithSeries(number uint32, read func(of series.Cursor)) {
	if of := t.open(number); of.Exists() {
		read(of)
		of.Release()
	}
}

// AppendCurrent appends the current reports of those subjects that have one in a table.
func (t *Table) AppendCurrent(dst []Current, numbers []uint32) []Current {
	if len(numbers) >= minIndexedRun && t.Indexable() {
		return t.appendIndexed(dst, numbers)
	}
	return t.appendEach(dst, numbers)
}

// appendEach is AppendCurrent without the time index.
func (t *Table) appendEach(dst []Current, numbers []uint32) []Current {
	near := series.NoHint
	for _, n := range numbers {
		if t.Shown != nil {
			if sum := t.Shown.Summary(n); sum.Reports > 0 {
				dst = append(dst, Current{n, sum.Newest})
			}
			continue
		}
		t.WithSeries(n, func(of series.Cursor) {
			near = of.SearchNear(t.To, near)
			if row := of.NewestFrom(near, &t.Filter, t.From); row >= 0 {
				dst = append(dst, Current{n, of.Report(row)})
			}
		})
	}
	return dst
}

// Visible calls yield with the visible reports of a series, newest first, until it returns false.
func (t *Table) Visible(of series.Cursor, yield func(series.Report) bool) {
	for row := of.NextVisible(of.Search(t.To), of.Len(), &t.Filter); row < of.Len(); row = of.NextVisible(row+1, of.Len(), &t.Filter) {
		if r := of.Report(row); r.Date < t.From || !yield(r) {
			return
		}
	}
}

// limited returns the table as a view or a moment sees it: t itself, or a copy in spare.
func (t *Table) limited(to, known int64, spare *Table) *Table {
	if to == series.Latest && known == series.Latest {
		return t
	}
	t.Rules() // so that the copy has them
	*spare = *t
	spare.To, spare.Newest, spare.Shown = min(t.To, to), false, nil
	if known != series.Latest && (!t.Filter.HasKnown || known < t.Filter.Known) {
		spare.Filter.HasKnown, spare.Filter.Known = true, known
	}
	return spare
}

// inHindsight returns a table without the limits at and known_at.
func (t *Table) inHindsight() *Table {
	if t.hindsight {
		return t
	}
	if t.whole == nil {
		t.whole = &Table{reader: t.reader, Slot: t.Slot, Base: t.Base, Filter: t.Filter, hindsight: true,
			DateRange: model.DateRange{From: series.Earliest, To: series.Latest, Empty: t.Filter.NoTypes}}
		t.whole.Filter.HasKnown, t.whole.Filter.Known = false, 0
	}
	return t.whole
}

// ReportDays returns the days of a range on which a subject that is not hidden has any report, in
// no order. It stops soon after it has found more days than the limit.
func (t *Table) ReportDays(from, to protocol.Instant, limit int) (days []int64) {
	first, last := int64(protocol.MinTime), int64(protocol.MaxTime)
	if from.Given {
		first = protocol.DayStart(from.Seconds)
	}
	if to.Given {
		last = EndOfDay(DayOf(to.Seconds))
	}
	seen := make([]uint64, (last-first)/protocol.SecondsPerDay/64+1)
	var dates []int64
	for i, n := range t.reader.Root.VisibleSubjects() {
		if i%expr.BlockSize == 0 && !t.reader.Proceed() || len(days) > limit {
			break
		}
		t.WithSeries(n, func(of series.Cursor) {
			newest := of.Search(last)
			dates = buffers.Sized(dates, max(of.Search(first-1)-newest, 0))
			if of.Dates(dates, newest); t.reader.Failure() != nil {
				return
			}
			for _, date := range dates {
				if day := uint64(date-first) / protocol.SecondsPerDay; seen[day/64]>>(day%64)&1 == 0 {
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
