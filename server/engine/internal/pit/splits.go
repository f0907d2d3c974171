package pit

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A per-share value counts the shares of the day on which it was filed, also in a later declaration
// that inherits it. Dividing it by the ratios of all later splits, up to the day of the query,
// makes it comparable with the values of that day. A number of shares is multiplied instead.

// SplitSource is the indicator that holds split ratios.
type SplitSource struct{ Slot, Column int }

// Adjustment is how splits change the values of a column.
type Adjustment struct {
	SplitSource
	shares           bool  // they are numbers of shares, and not per share
	merges           bool  // their table merges amendments
	table, indicator int32 // the slot and the column of the values
}

// SplitsOf returns how a column is adjusted; ok is false if it is not.
func (r *Reader) SplitsOf(slot, column int) (from Adjustment, ok bool) {
	catalog := r.Root.Catalog()
	t := catalog.Table(slot)
	if t.Splits == "" || !catalog.FollowsSplits(slot, column) {
		return from, false
	}
	if c := &r.splits; !c.resolved || c.table != slot {
		c.resolved, c.table = true, slot
		c.source.Slot, c.source.Column, c.exists = catalog.Splits(slot)
	}
	from = Adjustment{r.splits.source, t.Indicators[column].Shares, t.Amendments == protocol.AmendmentsMerge, int32(slot), int32(column)}
	// The ratios themselves are never adjusted.
	return from, r.splits.exists && r.splits.source != SplitSource{slot, column}
}

// splitCache adjusts values. It remembers the source of one table and the splits of one subject.
// Most loops read many values of a subject in a row.
type splitCache struct {
	reader *Reader

	resolved, exists bool
	table            int
	source           SplitSource

	of     splitKey
	since  int64   // the list has all splits after this day
	list   []split // newest first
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

// split is an ex-date, with the product of its ratio and all later ones.
type split struct {
	day    int64
	factor float64
}

// end forgets what was found in a root.
func (s *splitCache) end() { s.resolved, s.of = false, splitKey{} }

// splitsAfter returns a subject's splits up to the day of the query, newest first: all that are
// dated after a day, and perhaps earlier ones. It reads no further back than it must.
func (s *splitCache) splitsAfter(from SplitSource, number uint32, day int64) []split {
	last, known := s.reader.sharesIn(from.Slot)
	if key := (splitKey{true, from, number, last, known}); key != s.of {
		s.of, s.since, s.list = key, last, s.list[:0]
	}
	if day >= s.since || s.reader.err != nil {
		return s.list
	}
	of := s.reader.seriesIn(from.Slot, number)
	if of.Exists() && of.Shape().Index(from.Column) >= 0 {
		s.scan(of, of.Search(EndOfDay(s.since)), of.Search(EndOfDay(day)))
		s.since = day
	} else {
		s.since = math.MinInt64
	}
	of.Release()
	return s.list
}

// scan appends the splits at the positions [first, end) of a series, one for each day.
func (s *splitCache) scan(of series.Cursor, first, end int) {
	filter := series.Filter{HasKnown: s.of.known.Given, Known: s.of.known.Seconds}
	for ; first < end; first = of.SkipVersions(first+len(s.ratios), &filter) {
		if first = of.SkipUnsplit(s.of.source.Column, first, end); first == end {
			return
		}
		ratios := s.ratios[:min(len(s.ratios), end-first)]
		of.Column(ratios, s.of.source.Column, first)
		for i, ratio := range ratios {
			if row := first + i; ratio > 0 && ratio != 1 && s.counts(of, row, &filter) {
				s.add(DayOf(of.Date(row)), ratio)
			}
		}
	}
}

// counts reports whether a position has the latest visible positive ratio of its day, which may
// have reports of several types and times.
func (s *splitCache) counts(of series.Cursor, row int, filter *series.Filter) bool {
	at := of.NextVisible(of.Search(EndOfDay(DayOf(of.Date(row)))), row+1, filter)
	for at < row && !(of.Value(at, s.of.source.Column) > 0) {
		at = of.NextVisible(at+1, row+1, filter)
	}
	return at == row
}

func (s *splitCache) add(day int64, ratio float64) {
	if n := len(s.list); n > 0 {
		ratio *= s.list[n-1].factor
	}
	s.list = append(s.list, split{day, ratio})
}

// filed returns the time at which a report's value was filed.
func (s *splitCache) filed(from *Adjustment, number uint32, r series.Report) int64 {
	if from.merges {
		if at, inherited := s.reader.Root.Origins(int(from.table), number).Of(r).Filed(int(from.indicator)); inherited {
			return at
		}
	}
	return r.KnownFrom()
}

// copiedAt returns the day whose shares a subject's report at model.FirstCopyDate counts: that of
// the next report, which has the same copy. In any other series, the date means what it says.
func (s *splitCache) copiedAt(from *Adjustment, number uint32) int64 {
	at := int64(model.FirstCopyDate)
	if !s.reader.Root.Catalog().AdjustsFirstCopy(int(from.table)) || s.reader.err != nil {
		return at
	}
	of := s.reader.seriesIn(int(from.table), number)
	if of.Exists() && of.Len() > 1 && of.Date(of.Len()-1) == at {
		at = of.Date(of.Len() - 2)
	}
	of.Release()
	return at
}

// adjusted returns a value that was filed at some time in the shares of the query's day.
func (s *splitCache) adjusted(from *Adjustment, number uint32, filed int64, x float64) float64 {
	if x != x {
		return x
	}
	if filed == model.FirstCopyDate {
		filed = s.copiedAt(from, number)
		x = s.beforeLaterSplits(from, number, filed, protocol.Instant{}, x)
	} else if shares := &s.reader.Shares; shares.Given {
		x = s.beforeLaterSplits(from, number, filed, shares.Known, x)
	}
	day, factor := DayOf(filed), 1.0
	for _, later := range s.splitsAfter(from.SplitSource, number, day) {
		if later.day <= day {
			break
		}
		factor = later.factor
	}
	return scaled(x, factor, from.shares)
}

// scaled returns x multiplied or divided by a product of ratios. It is missing if that is out of
// range.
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

// adjustRange adjusts the values of a column at the positions from first on, if splits apply.
func (s *splitCache) adjustRange(slot, column int, of series.Cursor, number uint32, first int, values []float64) {
	from, ok := s.reader.SplitsOf(slot, column)
	if !ok {
		return
	}
	if len(values) > 1 && s.filedInOrder(of, first, first+len(values)) {
		s.adjustRegular(&from, of, number, first, values)
		return
	}
	// From the oldest on, so that one scan finds the splits for all.
	for i := len(values) - 1; i >= 0; i-- {
		values[i] = s.adjusted(&from, number, s.filed(&from, number, of.Report(first+i)), values[i])
	}
}

// filedInOrder reports whether the reports at the positions [first, end) were each filed on their
// own day, and no split is to be undone for them.
func (s *splitCache) filedInOrder(of series.Cursor, first, end int) bool {
	shares := &s.reader.Shares
	return of.Regular(first, end) && (!shares.Given || DayOf(of.Date(first)) <= shares.Day)
}

// adjustRegular is adjustRange for reports that were filed in order. All values between two splits
// have one factor.
func (s *splitCache) adjustRegular(from *Adjustment, of series.Cursor, number uint32, first int, values []float64) {
	end := len(values)
	oldest := of.Date(first + end - 1)
	// Only the oldest can be a first copy, or inherit: the others have no earlier declaration.
	if from.merges || oldest == model.FirstCopyDate {
		end--
		values[end] = s.adjusted(from, number, s.filed(from, number, of.Report(first+end)), values[end])
	}
	for _, next := range slices.Backward(s.splitsAfter(from.SplitSource, number, DayOf(oldest))) {
		if next.day <= DayOf(oldest) || end == 0 {
			continue
		}
		start := min(max(of.Search(EndOfDay(next.day-1))-first, 0), end)
		for i, x := range values[start:end] {
			if x == x {
				values[start+i] = scaled(x, next.factor, from.shares)
			}
		}
		end = start
	}
}

// beforeLaterSplits returns a value that was filed after the query's day in the shares of that day,
// so that it compares with the values of the query. known limits the declare dates of the splits.
func (s *splitCache) beforeLaterSplits(from *Adjustment, number uint32, filed int64, known protocol.Instant, x float64) float64 {
	declared := DayOf(filed)
	last, _ := s.reader.sharesIn(from.Slot)
	if declared <= last || x != x {
		return x
	}
	later := splitCache{of: splitKey{source: from.SplitSource, known: known}}
	s.reader.Table(from.Slot).WithSeries(number, func(of series.Cursor) {
		if of.Shape().Index(from.Column) >= 0 {
			later.scan(of, of.Search(EndOfDay(declared)), of.Search(EndOfDay(last)))
		}
	})
	if n := len(later.list); n > 0 {
		return scaled(x, later.list[n-1].factor, !from.shares)
	}
	return x
}
