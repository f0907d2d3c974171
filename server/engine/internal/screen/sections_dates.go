package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// sectionKind classifies cross-sections. Cross-sections of the same kind are computed together, in
// one screen at many dates.
type sectionKind struct {
	// formulas is set if the cross-sections belong to formulas, each of which has its own universe.
	formulas bool
	// periods is set if the steps are monthly or quarterly.
	periods bool
}

// sectionKinds lists all kinds, in the order in which every shard computes them.
var sectionKinds = [...]sectionKind{{}, {periods: true}, {formulas: true}, {formulas: true, periods: true}}

// sectionDate is the point in time at which a cross-section is computed for a step: the at, the
// known_at and the period of its screen.
type sectionDate struct {
	at, known int64
	period    model.Period
}

// compare defines an order of dates that is the same on all shards.
func (s sectionDate) compare(o sectionDate) int {
	return cmp.Or(cmp.Compare(s.at, o.at), cmp.Compare(s.known, o.known), cmp.Compare(s.period.Until, o.period.Until),
		cmp.Compare(s.period.First, o.period.First), cmp.Compare(boolToInt(s.period.Monthly), boolToInt(o.period.Monthly)))
}

// encode returns the form in which shards exchange a date. decodeSectionDate reverses it.
func (s sectionDate) encode() string {
	var w partial.Writer
	w.Int64(s.at)
	w.Int64(s.known)
	if s.period.Given {
		w.Bool(s.period.Monthly)
		w.Int64(s.period.First)
		w.Int64(s.period.Until)
	}
	return string(w)
}

func decodeSectionDate(in *partial.Reader) sectionDate {
	s := sectionDate{at: in.Int64(), known: in.Int64()}
	if in.More() {
		s.period = model.Period{Given: true, Monthly: in.Bool(), First: in.Int64(), Until: in.Int64()}
	}
	return s
}
