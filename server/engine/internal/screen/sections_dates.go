package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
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
