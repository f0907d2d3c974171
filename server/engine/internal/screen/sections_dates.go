package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// sectionKind is what the sections that share a screen at many dates have in common.
type sectionKind struct {
	formulas bool // each has a universe of its own
	periods  bool // their clocks are monthly or quarterly
}

var sectionKinds = [...]sectionKind{{}, {periods: true}, {formulas: true}, {formulas: true, periods: true}}

// sectionDate is at, known_at and the period of the screen of a step.
type sectionDate struct {
	at, known int64
	period    model.Period
}

// compare orders dates alike on all shards.
func (s sectionDate) compare(o sectionDate) int {
	return cmp.Or(cmp.Compare(s.at, o.at), cmp.Compare(s.known, o.known), cmp.Compare(s.period.Until, o.period.Until),
		cmp.Compare(s.period.First, o.period.First), cmp.Compare(boolToInt(s.period.Monthly), boolToInt(o.period.Monthly)))
}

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
