package screen

import (
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A per-share value counts the shares of the day on which it was declared. Dividing it by the
// ratios of all later splits, up to the day of the query, makes it comparable with the values of
// that day. A number of shares is multiplied by them instead.

// splitSource is the indicator that holds split ratios.
type splitSource struct{ slot, column int }

// adjustment is how splits change the values of a column.
type adjustment struct {
	splitSource
	shares bool // they are numbers of shares, and not per share
}

// splitsOf returns how a column is adjusted; ok is false if it is not.
func (u *universe) splitsOf(slot, column int) (from adjustment, ok bool) {
	catalog := u.Root.Catalog()
	t := catalog.Table(slot)
	if t.Splits == "" || !catalog.FollowsSplits(slot, column) {
		return from, false
	}
	if c := &u.splits; !c.resolved || c.table != slot {
		c.resolved, c.table = true, slot
		c.source.slot, c.source.column, c.exists = catalog.Splits(slot)
	}
	// The ratios themselves are never adjusted.
	return adjustment{u.splits.source, t.Indicators[column].Shares}, u.splits.exists && u.splits.source != splitSource{slot, column}
}

// splitCache remembers the source of one table and the splits of one subject. Most loops read many
// values of a subject in a row.
type splitCache struct {
	resolved, exists bool
	table            int
	source           splitSource

	of     splitKey
	since  int64   // the list has all splits after this day
	list   []split // newest first
	ratios [64]float64
}

// splitKey identifies the splits of a subject that a query sees.
type splitKey struct {
	valid  bool
	source splitSource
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
func (u *universe) splitsAfter(from splitSource, number uint32, day int64) []split {
	c := &u.splits
	if key := (splitKey{true, from, number, u.day, u.knownIn(from.slot)}); key != c.of {
		c.of, c.since, c.list = key, u.day, c.list[:0]
	}
	if day >= c.since || u.err != nil {
		return c.list
	}
	of := u.seriesIn(from.slot, number)
	if of.Exists() && of.Shape().Index(from.column) >= 0 {
		c.scan(of, of.Search(endOfDay(c.since)), of.Search(endOfDay(day)))
		c.since = day
	} else {
		c.since = math.MinInt64
	}
	of.Release()
	return c.list
}

// scan appends the splits at the positions [first, end) of a series, one for each day.
func (s *splitCache) scan(of series.Cursor, first, end int) {
	filter := series.Filter{HasKnown: s.of.known.Given, Known: s.of.known.Seconds}
	for ; first < end; first += len(s.ratios) {
		ratios := s.ratios[:min(len(s.ratios), end-first)]
		of.Column(ratios, s.of.source.column, first)
		for i, ratio := range ratios {
			if row := first + i; ratio > 0 && ratio != 1 && s.counts(of, row, &filter) {
				s.add(dayOf(of.Date(row)), ratio)
			}
		}
	}
}

// counts reports whether a position has the latest visible positive ratio of its day, which may
// have reports of several types and times.
func (s *splitCache) counts(of series.Cursor, row int, filter *series.Filter) bool {
	at := of.NextVisible(of.Search(endOfDay(dayOf(of.Date(row)))), row+1, filter)
	for at < row && !(of.Value(at, s.of.source.column) > 0) {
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

// adjusted returns a value of a report in the shares of the query's day.
func (u *universe) adjusted(from adjustment, number uint32, r series.Report, x float64) float64 {
	if x != x {
		return x
	}
	day, factor := dayOf(r.KnownFrom()), 1.0
	for _, s := range u.splitsAfter(from.splitSource, number, day) {
		if s.day <= day {
			break
		}
		factor = s.factor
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
func (u *universe) adjustRange(slot, column int, of series.Cursor, number uint32, first int, values []float64) {
	from, ok := u.splitsOf(slot, column)
	if end := first + len(values); ok && len(values) > 1 && of.Regular(first, end) { // the oldest was declared first
		day := dayOf(of.Date(end - 1))
		splits := u.splitsAfter(from.splitSource, number, day)
		ok = len(splits) > 0 && splits[0].day > day
	}
	// From the oldest on, so that one scan finds the splits for all.
	for i := len(values) - 1; ok && i >= 0; i-- {
		values[i] = u.adjusted(from, number, of.Report(first+i), values[i])
	}
}

// adjustedID is the id of the derived columns that hold the adjusted values of current reports.
const adjustedID = "per share"

// adjustedNumbers returns a column that is adjusted for splits. That of the current reports is
// cached, because finding the splits takes a scan for each subject.
func (s *subjectBlock) adjustedNumbers(at expr.Place, column int, dst []float64) []float64 {
	if at.Earlier != 0 || s.deriving && !s.live {
		return s.computed(at, column, dst)
	}
	u := s.universe
	d, id := u.table(at.Table), derivedID{id: adjustedID, column: column}
	inputs := expr.Inputs{Tables: []int{at.Table}, Newest: []int{at.Table}, Columns: []expr.Column{{Table: at.Table, Column: column}}}
	values, from := s.derived(d, id, &inputs, dst)
	if from != nil {
		values = s.StoreDerived(from.adjustedCurrent(d, column, s.derivation.values[:s.len]))
	}
	if values == nil {
		return s.computed(at, column, dst)
	}
	copy(dst, values)
	if at.Within.N > 0 {
		s.dropAbsent(s.place(at), at, dst)
	}
	return dst
}

// adjustedCurrent computes an adjusted column of the current reports. If chunks have those, it
// opens a series only for a subject that has a later report in the table of the ratios.
func (s *subjectBlock) adjustedCurrent(d *datedTable, column int, dst []float64) []float64 {
	if d.shown == nil {
		return s.computed(expr.Place{Table: d.slot}, column, dst)
	}
	u := s.universe
	from, _ := u.splitsOf(d.slot, column)
	ratios := u.Root.Table(from.slot)
	for i := range allMissing(dst) {
		if !s.members.Has(i) {
			continue
		}
		n := s.number(i)
		c, row := d.shown.ChunkOf(n)
		if c == nil || c.Date(row) == series.NoDate {
			continue
		}
		dst[i] = c.Value(row, column)
		if r, last := c.Summary(row).Newest, ratios.Summary(n); last.Reports == 0 || last.Newest.Date > r.KnownFrom() {
			dst[i] = u.adjusted(from, n, r, dst[i])
		}
	}
	return dst
}
