package pit

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file adjusts values for stock splits. A per-share value refers to the shares of the day on
// which it was filed, even if a later declaration of the report inherits the value. Dividing the
// value by the ratios of all later splits, up to the day of the query, makes it comparable with the
// values of that day. A number of shares is multiplied instead.

// SplitSource identifies the indicator that holds split ratios.
type SplitSource struct{ Slot, Column int }

// Adjustment describes how splits change the values of a column.
type Adjustment struct {
	SplitSource
	// shares is true if the values are numbers of shares, and false if they are per share.
	shares bool
	// merges is true if the table merges amendments, so that a report may inherit a value from an
	// earlier declaration.
	merges bool
	// table and indicator are the slot and the column of the values.
	table, indicator int32
}

// SplitsOf returns how a column is adjusted for splits. ok is false if the column is not adjusted.
func (r *Reader) SplitsOf(slot, column int) (adjustment Adjustment, ok bool) {
	catalog := r.Root.Catalog()
	t := catalog.Table(slot)
	if t.Splits == "" || !catalog.FollowsSplits(slot, column) {
		return adjustment, false
	}
	if c := &r.splits; !c.resolved || c.table != slot {
		c.resolved, c.table = true, slot
		c.source.Slot, c.source.Column, c.hasSource = catalog.Splits(slot)
	}
	adjustment = Adjustment{
		SplitSource: r.splits.source,
		shares:      t.Indicators[column].Shares,
		merges:      t.Amendments == protocol.AmendmentsMerge,
		table:       int32(slot),
		indicator:   int32(column),
	}
	// The ratios themselves are never adjusted.
	return adjustment, r.splits.hasSource && r.splits.source != SplitSource{slot, column}
}

// splitCache adjusts values for splits. It caches the source of ratios of one table and the splits
// of one subject, which is enough because most loops read many values of a subject in a row.
type splitCache struct {
	reader *Reader

	// If resolved is true, source holds the ratios for the table in the slot table. hasSource is
	// false if the catalog has no such indicator.
	resolved, hasSource bool
	table               int
	source              SplitSource

	// list holds the splits that key identifies, newest first. It is complete for the days after
	// the day since.
	key   splitKey
	since int64
	list  []split
	// ratios is the buffer of scan.
	ratios [64]float64
}

// splitKey identifies the splits of a subject that a query sees.
type splitKey struct {
	valid  bool
	source SplitSource
	number uint32
	day    int64
	known  protocol.Instant
}

// split is one split of a subject. day is its ex-date, and factor is the product of its ratio and
// the ratios of all later splits.
type split struct {
	day    int64
	factor float64
}

// end empties the cache, because the next query may read another root.
func (s *splitCache) end() { s.resolved, s.key = false, splitKey{} }

// splitsAfter returns a subject's splits after the given day and up to the day of the query, newest
// first. The result may also include earlier splits that are already cached. It scans no further
// back than the given day.
func (s *splitCache) splitsAfter(from SplitSource, number uint32, day int64) []split {
	last, known := s.reader.splitLimits(from.Slot)
	if key := (splitKey{true, from, number, last, known}); key != s.key {
		s.key = key
		s.since = last
		s.list = s.list[:0]
	}
	if day >= s.since || s.reader.err != nil {
		return s.list
	}
	cursor := s.reader.openSeries(from.Slot, number)
	if cursor.Exists() && cursor.Shape().Index(from.Column) >= 0 {
		s.scan(cursor, cursor.Search(EndOfDay(s.since)), cursor.Search(EndOfDay(day)))
		s.since = day
	} else {
		// The subject has no ratios, so the empty list is complete for all days.
		s.since = math.MinInt64
	}
	cursor.Release()
	return s.list
}

// scan appends to s.list the splits at the positions [first, end) of a series, at most one for each
// day.
func (s *splitCache) scan(cursor series.Cursor, first, end int) {
	filter := series.Filter{HasKnown: s.key.known.Given, Known: s.key.known.Seconds}
	for ; first < end; first = cursor.SkipVersions(first+len(s.ratios), &filter) {
		first = cursor.SkipUnsplit(s.key.source.Column, first, end)
		if first == end {
			return
		}
		ratios := s.ratios[:min(len(s.ratios), end-first)]
		cursor.Column(ratios, s.key.source.Column, first)
		for i, ratio := range ratios {
			if position := first + i; ratio > 0 && ratio != 1 && s.isRatioOfDay(cursor, position, &filter) {
				s.add(DayOf(cursor.Date(position)), ratio)
			}
		}
	}
}

// isRatioOfDay reports whether the report at a position has the latest visible positive ratio of
// its day. A day may have several reports, of different types or times, and only that ratio counts.
func (s *splitCache) isRatioOfDay(cursor series.Cursor, position int, filter *series.Filter) bool {
	at := cursor.NextVisible(cursor.Search(EndOfDay(DayOf(cursor.Date(position)))), position+1, filter)
	for at < position && !(cursor.Value(at, s.key.source.Column) > 0) {
		at = cursor.NextVisible(at+1, position+1, filter)
	}
	return at == position
}

// add appends a split, which must be older than the splits in s.list.
func (s *splitCache) add(day int64, ratio float64) {
	if n := len(s.list); n > 0 {
		ratio *= s.list[n-1].factor
	}
	s.list = append(s.list, split{day, ratio})
}

// filedAt returns the time at which a report's value was filed. For a value that the report
// inherits from an earlier declaration, it is the time of that declaration.
func (s *splitCache) filedAt(adjustment *Adjustment, number uint32, r series.Report) int64 {
	if adjustment.merges {
		origins := s.reader.Root.Origins(int(adjustment.table), number)
		if at, inherited := origins.Of(r).Filed(int(adjustment.indicator)); inherited {
			return at
		}
	}
	return r.KnownFrom()
}

// firstCopyTime returns the time whose shares a subject's report at model.FirstCopyDate refers to.
// A feed of undated values stores its first copy twice, at FirstCopyDate and on the day of the
// copy, so the result is the date of the next report. For any other series, the result is
// FirstCopyDate itself.
func (s *splitCache) firstCopyTime(adjustment *Adjustment, number uint32) int64 {
	at := int64(model.FirstCopyDate)
	if !s.reader.Root.Catalog().AdjustsFirstCopy(int(adjustment.table)) || s.reader.err != nil {
		return at
	}
	cursor := s.reader.openSeries(int(adjustment.table), number)
	if cursor.Exists() && cursor.Len() > 1 && cursor.Date(cursor.Len()-1) == at {
		at = cursor.Date(cursor.Len() - 2)
	}
	cursor.Release()
	return at
}

// adjust converts the value x, which was filed at the time filed, to the shares of the query's day.
// A missing value (NaN) stays missing.
func (s *splitCache) adjust(adjustment *Adjustment, number uint32, filed int64, x float64) float64 {
	if x != x {
		return x
	}
	if filed == model.FirstCopyDate {
		filed = s.firstCopyTime(adjustment, number)
		x = s.undoLaterSplits(adjustment, number, filed, protocol.Instant{}, x)
	} else if shares := &s.reader.Shares; shares.Given {
		x = s.undoLaterSplits(adjustment, number, filed, shares.Known, x)
	}
	day, factor := DayOf(filed), 1.0
	for _, later := range s.splitsAfter(adjustment.SplitSource, number, day) {
		if later.day <= day {
			break
		}
		factor = later.factor
	}
	return scaled(x, factor, adjustment.shares)
}

// scaled returns x multiplied or divided by a product of ratios. The result is missing if the
// product or the result is out of the range of a float64.
func scaled(x, factor float64, multiply bool) float64 {
	if multiply {
		x *= factor
	} else {
		x /= factor
	}
	if factor == 0 || math.IsInf(x, 0) || math.IsInf(factor, 0) {
		return protocol.Missing
	}
	return x
}

// adjustRange adjusts the values of a column in place, if splits apply to the column. values[0]
// belongs to the position first, and the other values to the following positions.
func (s *splitCache) adjustRange(slot, column int, cursor series.Cursor, number uint32, first int, values []float64) {
	adjustment, ok := s.reader.SplitsOf(slot, column)
	if !ok {
		return
	}
	if len(values) > 1 && s.filedInOrder(cursor, first, first+len(values)) {
		s.adjustRegular(&adjustment, cursor, number, first, values)
		return
	}
	// Begin with the oldest value, so that one scan finds the splits for all values.
	for i := len(values) - 1; i >= 0; i-- {
		filed := s.filedAt(&adjustment, number, cursor.Report(first+i))
		values[i] = s.adjust(&adjustment, number, filed, values[i])
	}
}

// filedInOrder reports whether each report at the positions [first, end) was filed on its own day,
// and none of them needs undoLaterSplits.
func (s *splitCache) filedInOrder(cursor series.Cursor, first, end int) bool {
	shares := &s.reader.Shares
	return cursor.Regular(first, end) && (!shares.Given || DayOf(cursor.Date(first)) <= shares.Day)
}

// adjustRegular implements adjustRange for reports that satisfy filedInOrder. All values between
// two splits have the same factor, so it scales them range by range, from the oldest split on.
func (s *splitCache) adjustRegular(
	adjustment *Adjustment, cursor series.Cursor, number uint32, first int, values []float64,
) {
	end := len(values)
	oldest := cursor.Date(first + end - 1)
	// Only the oldest report can be a first copy or inherit a value, because the other reports have
	// no earlier declaration. It takes the general path.
	if adjustment.merges || oldest == model.FirstCopyDate {
		end--
		filed := s.filedAt(adjustment, number, cursor.Report(first+end))
		values[end] = s.adjust(adjustment, number, filed, values[end])
	}
	for _, next := range slices.Backward(s.splitsAfter(adjustment.SplitSource, number, DayOf(oldest))) {
		if next.day <= DayOf(oldest) || end == 0 {
			continue
		}
		// values[start:end] are the remaining values that are dated before this split.
		start := min(max(cursor.Search(EndOfDay(next.day-1))-first, 0), end)
		for i, x := range values[start:end] {
			if x == x {
				values[start+i] = scaled(x, next.factor, adjustment.shares)
			}
		}
		end = start
	}
}

// undoLaterSplits converts a value that was filed after the query's day back to the shares of that
// day, so that it is comparable with the query's other values. It returns any other value
// unchanged. known limits the declare dates of the splits.
func (s *splitCache) undoLaterSplits(
	adjustment *Adjustment, number uint32, filed int64, known protocol.Instant, x float64,
) float64 {
	declared := DayOf(filed)
	last, _ := s.reader.splitLimits(adjustment.Slot)
	if declared <= last || x != x {
		return x
	}
	// These splits lie after the query's day, so they are collected apart from s.list.
	later := splitCache{key: splitKey{source: adjustment.SplitSource, known: known}}
	s.reader.Table(adjustment.Slot).WithSeries(number, func(cursor series.Cursor) {
		if cursor.Shape().Index(adjustment.Column) >= 0 {
			later.scan(cursor, cursor.Search(EndOfDay(declared)), cursor.Search(EndOfDay(last)))
		}
	})
	if n := len(later.list); n > 0 {
		return scaled(x, later.list[n-1].factor, !adjustment.shares)
	}
	return x
}
