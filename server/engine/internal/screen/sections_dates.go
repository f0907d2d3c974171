package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A cross-section is a function of the universe inside a function over time (sections.go). It must
// be computed for each step of the enclosing window. This file defines the dates of these
// computations, and the kinds by which cross-sections are grouped. All shards must do the same
// computations in the same order, so dates and kinds have a fixed order, and dates have an
// encoding.

// sectionKind classifies cross-sections. Cross-sections of the same kind are computed together, in
// one screen at many dates.
type sectionKind struct {
	// formulas is set if the cross-sections are formulas. These do not use the universe of the
	// query, and are not narrowed by its options.
	formulas bool
	// periods is set if the steps of the enclosing function over time are monthly or quarterly
	// reports instead of daily reports.
	periods bool
}

// sectionKinds lists all kinds, in the order in which every shard computes them.
var sectionKinds = [...]sectionKind{{}, {periods: true}, {formulas: true}, {formulas: true, periods: true}}

// sectionDate is the point in time at which a cross-section is computed for one step of a function
// over time.
type sectionDate struct {
	// at is the latest report date, and known is the latest declare date, that the cross-section
	// sees. Both are UTC seconds, and series.Latest means no limit.
	at, known int64
	// lagged is the model.Visibility.Lagged of the query that needs the cross-section.
	lagged bool
	// period is the range of report dates that count as the same month or quarter. It is not given
	// for a daily step.
	period model.Period
}

// isTimeOfDay reports whether a limit, which may be series.Latest, lies within a day.
func isTimeOfDay(limit int64) bool {
	return limit != series.Latest && model.IsTimeOfDay(protocol.At(limit))
}

// readTimesOfDay completes the use of a query that may have a time of day. The order of two times
// does not tell which of them sees more, because a market's day is not that of UTC.
func (s *sectionUse) readTimesOfDay(r *pit.Reader) {
	s.timedDay, s.openDay = series.Earliest, series.Latest
	if r.Timed && isTimeOfDay(s.at) {
		s.timedDay = r.Day * protocol.SecondsPerDay
	}
	if r.Timed && isTimeOfDay(s.known) {
		s.openDay = r.FirstOpenDay(r.Root, s.known)
	}
}

// atOfStep returns the limit on report dates of a step whose day or period has the last second end.
// until is a further limit.
func (s *sectionUse) atOfStep(end, until int64) int64 {
	limit := min(s.at, until)
	// East of UTC, the query's time may precede that second, and still stand for the next day.
	if limit == s.at && end < s.timedDay {
		return end
	}
	return min(limit, end)
}

// knownOfStep returns the limit on declare dates of a daily step whose day has the last second end.
// The step sees what was known then, but never more than the query sees. West of UTC, the day may
// not be over at a time after that second.
func (s *sectionUse) knownOfStep(end int64) int64 {
	if end >= s.openDay {
		return s.known
	}
	return min(s.known, end)
}

// compare defines an order of dates that is the same on all shards.
func (s sectionDate) compare(o sectionDate) int {
	return cmp.Or(
		cmp.Compare(s.at, o.at),
		cmp.Compare(s.known, o.known),
		cmp.Compare(boolToInt(s.lagged), boolToInt(o.lagged)),
		cmp.Compare(s.period.Until, o.period.Until),
		cmp.Compare(s.period.First, o.period.First),
		cmp.Compare(boolToInt(s.period.Monthly), boolToInt(o.period.Monthly)),
	)
}

// encode returns the form in which shards exchange a date. decodeSectionDate reverses it.
func (s sectionDate) encode() string {
	var w partial.Writer
	w.Int64(s.at)
	w.Int64(s.known)
	w.Bool(s.lagged)
	if s.period.Given {
		w.Bool(s.period.Monthly)
		w.Int64(s.period.First)
		w.Int64(s.period.Until)
	}
	return string(w)
}

// decodeSectionDate reads the result of sectionDate.encode. It records any error in the reader.
func decodeSectionDate(in *partial.Reader) sectionDate {
	s := sectionDate{at: in.Int64(), known: in.Int64(), lagged: in.Bool()}
	if in.More() {
		s.period = model.Period{Given: true, Monthly: in.Bool(), First: in.Int64(), Until: in.Int64()}
	}
	return s
}
