package pit

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// This file adjusts values for stock splits. A per-share value refers to the shares of the day on
// which it was filed, even if a later declaration of the report inherits the value. Dividing the
// value by the ratios of all later splits, up to the day of the query, makes it comparable with the
// values of that day. A number of shares is multiplied instead. For example, a price of 100 before
// a split with the ratio 2 reads as 50 in a query after the split.
//
// The ratios are the values of an indicator, which may be in another table than the adjusted
// values.
//
// A value can also refer to the shares of a day after the query's day. The splits in between are
// then undone (undoLaterSplits). That happens in three cases:
//
//   - The function ahead reads a report of the future.
//   - Moment.Shares asks for the shares of a day before the filing.
//   - The report is a backdated first copy. A feed whose values have no dates stores the first copy
//     that it fetches twice: on the day of the copy, and at model.FirstCopyDate, so that queries at
//     earlier dates have values too. Both reports refer to the shares of the day of the copy.

// SplitSource identifies the indicator that holds split ratios.
type SplitSource struct{ Slot, Column int }

// Adjustment describes how splits change the values of a column.
type Adjustment struct {
	// SplitSource locates the ratios. The promoted fields Slot and Column therefore belong to the
	// ratios, not to the adjusted values.
	SplitSource
	// countsShares is true if the values are numbers of shares, and false if they are per share.
	countsShares bool
	// merges is true if the table merges amendments, so that a report may inherit a value from an
	// earlier declaration.
	merges bool
	// valueSlot and valueColumn locate the values that are adjusted.
	valueSlot, valueColumn int32
}

// SplitsOf returns how a column is adjusted for splits. ok is false if the column is not adjusted.
func (r *Reader) SplitsOf(slot, column int) (adjustment Adjustment, ok bool) {
	catalog := r.Root.Catalog()
	t := catalog.Table(slot)
	if t.Splits == "" || !catalog.FollowsSplits(slot, column) {
		return adjustment, false
	}
	if c := &r.splits; !c.resolved || c.valueSlot != slot {
		c.resolved, c.valueSlot = true, slot
		c.source.Slot, c.source.Column, c.hasSource = catalog.Splits(slot)
	}
	adjustment = Adjustment{
		SplitSource:  r.splits.source,
		countsShares: t.Indicators[column].Shares,
		merges:       t.Amendments == protocol.AmendmentsMerge,
		valueSlot:    int32(slot),
		valueColumn:  int32(column),
	}
	// The ratios themselves are never adjusted.
	return adjustment, r.splits.hasSource && r.splits.source != SplitSource{slot, column}
}

// splitCache adjusts values for splits. It caches the source of ratios of one table and the splits
// of one subject, which is enough because most loops read many values of a subject in a row.
type splitCache struct {
	reader *Reader

	// If resolved is true, source locates the ratios for the table in valueSlot. hasSource is false
	// if the catalog has no such indicator.
	resolved, hasSource bool
	valueSlot           int
	source              SplitSource

	// list holds the splits of one subject, newest first, and key says which subject and limits
	// they belong to. The list has all splits that are dated after completeAfterDay. Older splits
	// are added on demand.
	key              splitKey
	completeAfterDay int64
	list             []split
	// ratios is the buffer of scan.
	ratios  [64]float64
	unsplit unsplitRows
}

// unsplitRows caches the subjects of one chunk that have no splits.
type unsplitRows struct {
	valid  bool
	source SplitSource
	chunk  int
	rows   expr.Bits
}

// splitKey identifies the splits of a subject that a query sees. The zero value identifies nothing.
type splitKey struct {
	valid  bool
	source SplitSource
	number uint32
	limits asof.Splits
}

// split is one split of a subject. day is the first day of the new shares, and factor is the
// product of its ratio and the ratios of all later splits.
type split struct {
	day    int64
	factor float64
}

// end empties the cache, because the next query may read another root.
func (s *splitCache) end() { s.resolved, s.key, s.unsplit = false, splitKey{}, unsplitRows{} }

// splitsAfter returns a subject's splits after the given day and up to the day of the query, newest
// first. The result may also include earlier splits that are already cached. It scans no further
// back than the given day.
func (s *splitCache) splitsAfter(source SplitSource, number uint32, day int64) []split {
	key := splitKey{valid: true, source: source, number: number, limits: s.reader.SplitsIn(s.reader.Root, source.Slot)}
	if key != s.key {
		s.key = key
		s.completeAfterDay = key.limits.Day
		s.list = s.list[:0]
	}
	if day >= s.completeAfterDay || s.reader.err != nil {
		return s.list
	}
	var cursor series.Cursor
	if !s.isUnsplit(source, number) {
		cursor = s.reader.openSeries(source.Slot, number)
	}
	if cursor.Exists() && hasColumn(cursor, source.Column) {
		s.scan(cursor, cursor.Search(EndOfDay(s.completeAfterDay)), cursor.Search(EndOfDay(day)))
		s.completeAfterDay = day
	} else {
		// The subject has no ratios, so the empty list is complete for all days.
		s.completeAfterDay = math.MinInt64
	}
	cursor.Release()
	return s.list
}

// isUnsplit reports whether the time index knows that a subject has never had a split.
func (s *splitCache) isUnsplit(source SplitSource, number uint32) bool {
	u := &s.unsplit
	if chunk := int(number >> model.ChunkBits); !u.valid || u.source != source || u.chunk != chunk {
		*u = unsplitRows{true, source, chunk, s.reader.index.Unsplit(&timeindex.Splits{Slot: source.Slot, Column: source.Column}, chunk)}
	}
	return u.rows.Has(int(number & model.ChunkMask))
}

// hasColumn reports whether any report of a series can have a value in a column.
func hasColumn(cursor series.Cursor, column int) bool { return cursor.Shape().Index(column) >= 0 }

// scan appends to s.list the splits at the positions [first, end) of a series, at most one for each
// day.
func (s *splitCache) scan(cursor series.Cursor, first, end int) {
	filter := series.Filter{Knowledge: series.KnownBy(s.key.limits.Known)}
	// Each iteration reads one buffer of ratios. SkipUnsplit skips compressed blocks that have no
	// split, and SkipVersions skips declarations that are hidden or superseded.
	for ; first < end; first = cursor.SkipVersions(first+len(s.ratios), &filter) {
		first = cursor.SkipUnsplit(s.key.source.Column, first, end)
		if first == end {
			return
		}
		ratios := s.ratios[:min(len(s.ratios), end-first)]
		cursor.Column(ratios, s.key.source.Column, first)
		for i, ratio := range ratios {
			position := first + i
			isSplit := ratio > 0 && ratio != 1
			if isSplit && s.isRatioOfDay(cursor, position, &filter) {
				s.add(DayOf(cursor.Date(position)), ratio)
			}
		}
	}
}

// isRatioOfDay reports whether the report at a position has the latest visible positive ratio of
// its day. A day may have several reports, of different types or times, and only that ratio counts.
func (s *splitCache) isRatioOfDay(cursor series.Cursor, position int, filter *series.Filter) bool {
	newestOfDay := cursor.Search(EndOfDay(DayOf(cursor.Date(position))))
	at := cursor.NextVisible(newestOfDay, position+1, filter)
	// Skip the newer reports without a positive ratio. The negation also covers a missing value.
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
		origins := s.reader.Root.Origins(int(adjustment.valueSlot), number)
		if at, inherited := origins.Of(r).Filed(int(adjustment.valueColumn)); inherited {
			return at
		}
	}
	return r.KnownFrom()
}

// firstCopyTime returns the time whose shares a subject's report at model.FirstCopyDate refers to.
// For a backdated first copy, that is the day of the copy, which is the date of the second oldest
// report. For any other series, the result is FirstCopyDate itself.
func (s *splitCache) firstCopyTime(adjustment *Adjustment, number uint32) int64 {
	at := int64(model.FirstCopyDate)
	if !s.reader.Root.Catalog().AdjustsFirstCopy(int(adjustment.valueSlot)) || s.reader.err != nil {
		return at
	}
	cursor := s.reader.openSeries(int(adjustment.valueSlot), number)
	if cursor.Exists() && cursor.Len() > 1 && cursor.Date(cursor.Len()-1) == at {
		at = cursor.Date(cursor.Len() - 2)
	}
	cursor.Release()
	return at
}

// adjust converts the value x from the shares at the time of its filing to the shares of the
// query's day. A missing value (NaN) stays missing.
func (s *splitCache) adjust(adjustment *Adjustment, number uint32, filedTime int64, x float64) float64 {
	if x != x {
		return x
	}
	// First undo any splits between the query's day and a later filing. These splits are already
	// part of a first copy, whether or not the query knows of them, so no declare date limits them.
	// With Moment.Shares, only the splits that Shares.Known admits are undone.
	if filedTime == model.FirstCopyDate {
		filedTime = s.firstCopyTime(adjustment, number)
		x = s.undoLaterSplits(adjustment, number, filedTime, anyDeclareDate, x)
	} else if shares := s.reader.Shares(); shares.Given {
		x = s.undoLaterSplits(adjustment, number, filedTime, shares.Known, x)
	}
	// Then apply the splits between the filing and the query's day. The factor of the oldest of
	// these splits includes the ratios of all the others.
	day := DayOf(filedTime)
	factor := 1.0
	for _, later := range s.splitsAfter(adjustment.SplitSource, number, day) {
		if later.day <= day {
			break
		}
		factor = later.factor
	}
	return scaled(x, factor, adjustment.countsShares)
}

// anyDeclareDate is the limit on declare dates that hides no split.
var anyDeclareDate protocol.Instant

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
	if !ok || s.isUnsplit(adjustment.SplitSource, number) {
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

// filedInOrder reports whether each report at the positions [first, end) is known from its own day,
// and none is dated after Shares.Day. The oldest report may still be a first copy or inherit a
// value, which adjustRegular handles separately.
func (s *splitCache) filedInOrder(cursor series.Cursor, first, end int) bool {
	shares := s.reader.Shares()
	return cursor.Regular(first, end) && (!shares.Given || DayOf(cursor.Date(first)) <= shares.Day)
}

// adjustRegular implements adjustRange for reports that satisfy filedInOrder. All values between
// two splits have the same factor, so it scales them range by range, from the oldest split on.
func (s *splitCache) adjustRegular(
	adjustment *Adjustment, cursor series.Cursor, number uint32, first int, values []float64,
) {
	// values[:end] are the values that remain to be adjusted. The values are ordered newest first.
	end := len(values)
	oldest := cursor.Date(first + end - 1)
	// Only the oldest report can be a first copy or inherit a value, because the other reports have
	// no earlier declaration. It takes the general path.
	if adjustment.merges || oldest == model.FirstCopyDate {
		end--
		filed := s.filedAt(adjustment, number, cursor.Report(first+end))
		values[end] = s.adjust(adjustment, number, filed, values[end])
	}
	for _, later := range slices.Backward(s.splitsAfter(adjustment.SplitSource, number, DayOf(oldest))) {
		// The cache may also hold splits from before the oldest report.
		if later.day <= DayOf(oldest) || end == 0 {
			continue
		}
		// values[start:end] are the remaining values that are dated before this split.
		start := min(max(cursor.Search(EndOfDay(later.day-1))-first, 0), end)
		for i, x := range values[start:end] {
			if x == x {
				values[start+i] = scaled(x, later.factor, adjustment.countsShares)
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
	filedDay := DayOf(filed)
	queryDay := s.reader.SplitsIn(s.reader.Root, adjustment.Slot).Day
	if filedDay <= queryDay || x != x {
		return x
	}
	later := s.reader.splitsBetween(adjustment.SplitSource, number, queryDay, filedDay, known)
	if n := len(later); n > 0 {
		// Undoing is the inverse of adjusting: it multiplies a per-share value, and divides a
		// number of shares.
		return scaled(x, later[n-1].factor, !adjustment.countsShares)
	}
	return x
}

// splitsBetween returns a subject's splits after one day and up to another, newest first. They may
// lie after the query's day, so they are collected apart from the cached splits.
func (r *Reader) splitsBetween(source SplitSource, number uint32, after, through int64, known protocol.Instant) []split {
	found := splitCache{key: splitKey{source: source, limits: asof.Splits{Day: through, Known: known}}}
	r.Table(source.Slot).WithSeries(number, func(cursor series.Cursor) {
		if hasColumn(cursor, source.Column) {
			found.scan(cursor, cursor.Search(EndOfDay(through)), cursor.Search(EndOfDay(after)))
		}
	})
	return found.list
}
