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
	// stepEnd is the model.Visibility.StepEnd of the cross-section.
	stepEnd protocol.Instant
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
	s.timed, s.stepEnd, s.openDay = r.Timed && isTimeOfDay(s.at), r.StepEnd, series.Latest
	if r.Timed && isTimeOfDay(s.known) {
		s.openDay = r.FirstOpenDay(r.Root, s.known)
	}
}

// dateOfStep returns the date of a step whose day or period has the last second end. until is a
// further limit on report dates, and known is the step's limit on declare dates.
func (s *sectionUse) dateOfStep(end, until, known int64) sectionDate {
	date := sectionDate{at: min(s.at, until, end), known: known, lagged: s.lagged}
	if s.timed && date.at == s.at {
		date.stepEnd = protocol.At(min(end, limitOf(s.stepEnd)))
	}
	return date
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
		cmp.Compare(s.stepEnd.Seconds, o.stepEnd.Seconds),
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
	w.Bool(s.stepEnd.Given)
	if s.stepEnd.Given {
		w.Int64(s.stepEnd.Seconds)
	}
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
	if in.Bool() {
		s.stepEnd = protocol.At(in.Int64())
	}
	if in.More() {
		s.period = model.Period{Given: true, Monthly: in.Bool(), First: in.Int64(), Until: in.Int64()}
	}
	return s
}
