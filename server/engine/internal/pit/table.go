package pit

import (
	"encoding/binary"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file holds Table, which is a stored table together with the limits and the report types of a
// query. It has the reads of single reports, and the variants of a table that walks need: with
// tighter limits (withLimits), and without limits (inHindsight).

// Table is a table as a Reader sees it. A report is visible if it passes Filter and lies in the
// range of dates. A subject's newest visible report is its current report, except in a table of
// estimates (estimates.go).
type Table struct {
	Slot int
	// Base is the stored table, which holds the series.
	Base *model.Table
	// Shown is a shortcut to the current reports, or nil if they must be searched for. The
	// chunks of a model.Table hold each subject's newest report, and in Shown that report is the
	// current report. Shown is one of these:
	//
	//   - Base, if the limits hide nothing.
	//   - A snapshot of Base at the query's point in time, from Views.
	//   - An empty table, if no report is visible.
	Shown *model.Table
	// Filter selects the report types, and holds the limit on declare dates.
	Filter series.Filter
	// DateRange holds the limits From and To on report dates.
	model.DateRange

	reader *Reader
	rules  Rules
	// hindsight is true if the table ignores the query's limits "at" and "known_at", and so sees
	// the future. See walk_ahead.go.
	hindsight bool
	// unlimited is the same table in hindsight. It is nil until inHindsight is first called.
	unlimited *Table
	// newestDay and latestDay cache the results of NewestDay and LatestDay.
	newestDay, latestDay protocol.Optional[int64]
	// lastVisible caches model.Table.LastVisibleDay for seekMonth.
	lastVisible protocol.Instant
	// OfRanking is set if a ranking has selected the reports. They then do not end tomorrow.
	OfRanking bool
}

// Current is a subject's number together with its current report.
type Current struct {
	Number uint32
	series.Report
}

// Limits returns the limits under which the table is read.
func (t *Table) Limits() asof.Limits { return asof.LimitsOf(&t.Filter, &t.DateRange) }

// AppendKey appends to the key of a cache which reports of the table are visible.
func (t *Table) AppendKey(key []byte) []byte {
	key = binary.AppendUvarint(key, uint64(t.Slot))
	return t.Filter.TypeChoice.AppendKey(t.Limits().AppendKey(key))
}

// Past reports whether the table is read at a past point in time and has no shortcut in Shown. Its
// current reports must then be searched for, in the series or in the time index.
func (t *Table) Past() bool { return t.Shown == nil && (t.To != series.Latest || t.Filter.HasKnown) }

// RequestedKnown returns the query's limit on declare dates, before a time of day was reduced to
// the last finished day. It is 0 if the limit hides no report.
func (t *Table) RequestedKnown() int64 {
	if !t.Filter.HasKnown {
		return 0
	}
	return t.reader.KnownIn(t.Slot).Seconds
}

// searchLimit returns the date from which a search for a current report goes back. Without declare
// dates, no report after the limit of knowledge is visible. At a time of day, this skips the bar of
// that day, on which every search would otherwise land first.
func (t *Table) searchLimit() int64 {
	if t.Filter.HasKnown && !t.Base.HasDeclareDates() {
		return min(t.To, t.Filter.Known)
	}
	return t.To
}

// searchCurrent returns the position of a subject's current report, or noReport. It updates the
// hint near.
func (t *Table) searchCurrent(cursor series.Cursor, number uint32, near *int) int {
	if t.Estimates.Given {
		return t.currentEstimate(cursor, number)
	}
	*near = cursor.SearchNear(t.searchLimit(), *near)
	return cursor.NewestFrom(*near, &t.Filter, t.From)
}

// CurrentPosition returns the position of the current report in a subject's series, or a negative
// number if there is none.
func (t *Table) CurrentPosition(cursor series.Cursor, number uint32) int {
	return t.searchCurrent(cursor, number, new(series.NoHint))
}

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
	if len(numbers) >= minIndexedRun && t.Past() && (t.Rules().Daily || t.Covered()) {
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
			if position := t.searchCurrent(cursor, n, &near); position != noReport {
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
// *dst to avoid an allocation.
func (t *Table) withLimits(to, known int64, dst *Table) *Table {
	if to == series.Latest && known == series.Latest {
		return t
	}
	// Rules loads the rules into t at its first call, so that all copies inherit them.
	t.Rules()
	*dst = *t
	dst.To = min(t.To, to)
	// Under tighter limits, the current reports may be older, so the two shortcuts no longer hold:
	// DateRange.Newest (the newest reports are current) and Shown.
	dst.Newest = false
	dst.Shown = nil
	dst.lastVisible = protocol.Instant{}
	if known != series.Latest && (!t.Filter.HasKnown || known < t.Filter.Known) {
		dst.Filter.HasKnown, dst.Filter.Known = true, known
	}
	return dst
}

// inHindsight returns the table without the query's limits "at" and "known_at". The filter on
// report types remains.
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
		// The steps of a walk enter a table of estimates on their own days.
		t.unlimited.Estimates.Given = t.Estimates.Given
		// The steps of a walk get limits of their own, under which the delay still applies.
		t.unlimited.Filter.Knowledge = series.Knowledge{Lagged: t.Filter.Lagged}
	}
	return t.unlimited
}

// ReportDays returns the days in [from, to] on which any subject has a report, in no particular
// order. It leaves out hidden subjects, but counts all stored reports, whatever t.Filter and
// t.DateRange say.
//
// It stops after the first subject that brings the number of days above limit. A result that
// exceeds the limit may therefore be incomplete.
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
			// The reports in the range lie at the positions [Search(last), Search(first-1)).
			firstPosition := cursor.Search(last)
			dates = buffers.Sized(dates, max(cursor.Search(first-1)-firstPosition, 0))
			cursor.Dates(dates, firstPosition)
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
