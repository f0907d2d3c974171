package pit

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file derives from the catalog how the reports of a table form periods. In these names,
// "series" means the table's setting of that name, not the reports of a subject. The setting joins
// several report types into one sequence, and gives each type its span in months. With quarterly
// and annual reports in one sequence, for example, the step before a first quarter is the annual
// report.

// These constants are the number of the month December, and the lengths of periods in months.
const (
	December      = 12
	YearMonths    = 12
	HalfMonths    = 6
	QuarterMonths = 3
)

// Fiscal quarters are numbered from 1 to lastQuarter.
const (
	quartersPerYear = 4
	lastQuarter     = quartersPerYear
)

// Rules describes how the reports of a table map to periods.
type Rules struct {
	// Monthly is true if the periods are months rather than quarters. It is true for daily tables
	// too.
	Monthly bool
	// Daily is true if the table's cadence is a day.
	Daily bool
	// Halves is true if the periods are quarters and a type in Series spans 6 months.
	Halves bool
	// Series lists the report types that the table's setting "series" joins into one sequence, such
	// as quarterly and annual reports. A function over time steps from one of these types to
	// another.
	Series []TypeSpan

	// loaded is true once loadRules has set the other fields.
	loaded bool
	// annual is true if a type in Series spans 12 months.
	annual bool
	// oneSpan is true if all types of the setting "series" that the table shows have the same span.
	oneSpan bool
	// overlaps is true if oneSpan is false, and a type in Series is not a quarter.
	overlaps bool
	// labeled is true if the periods are quarters and a period label in any table names a quarter.
	labeled bool
	// odd lists the odd types (model.Root.OddTypes) once oddLoaded is true. Few queries need them.
	odd       []TypeSpan
	oddLoaded bool
}

// TypeSpan is a report type with the number of months that its flows, such as sales, cover.
type TypeSpan struct {
	Type   uint32
	Months uint8
}

// Rules returns the table's rules, which it loads at the first call.
func (t *Table) Rules() *Rules {
	if !t.rules.loaded {
		t.loadRules()
	}
	return &t.rules
}

func (t *Table) loadRules() {
	rules, root := &t.rules, t.reader.Root
	info := root.Catalog().Table(t.Slot)
	*rules = Rules{loaded: true, Monthly: info.Cadence.Monthly(), Daily: info.Cadence == protocol.CadenceDay}
	rules.labeled = !rules.Monthly && slices.ContainsFunc(root.Periods(), func(label string) bool {
		return spanname.Quarter(label) != 0
	})
	spans, err := protocol.ParseSeries(info.Series)
	if err != nil {
		t.reader.Fail(err)
	}
	rules.oneSpan = true
	shownMonths := 0
	for _, span := range spans {
		typ, ok := root.FindType(span.Type)
		if t.Filter.Types == nil || ok && slices.Contains(t.Filter.Types, typ) {
			shownMonths = cmp.Or(shownMonths, span.Months)
			rules.oneSpan = rules.oneSpan && span.Months == shownMonths
		}
		if ok {
			rules.Series = append(rules.Series, TypeSpan{typ, uint8(span.Months)})
			rules.annual = rules.annual || span.Months == YearMonths
			rules.Halves = rules.Halves || span.Months == HalfMonths && !rules.Monthly
		}
	}
	rules.overlaps = !rules.oneSpan && slices.ContainsFunc(rules.Series, func(s TypeSpan) bool { return s.Months != QuarterMonths })
}

// oddTypes returns the table's odd types, unless the query names its report types.
func (t *Table) oddTypes() []TypeSpan {
	rules, root := t.Rules(), t.reader.Root
	if !rules.oddLoaded && t.Filter.Types == nil {
		for _, odd := range root.OddTypes(t.Slot) {
			typ, _ := root.FindType(odd.Name)
			rules.odd = append(rules.odd, TypeSpan{typ, uint8(odd.Months)})
		}
	}
	rules.oddLoaded = true
	return rules.odd
}

// differInOddSpan reports whether the names of two report types state different spans, and the
// catalog does not keep the types apart.
func (t *Table) differInOddSpan(a, b uint32) bool {
	if a == b {
		return false
	}
	var monthsOfA, monthsOfB uint8
	for _, odd := range t.oddTypes() {
		switch odd.Type {
		case a:
			monthsOfA = odd.Months
		case b:
			monthsOfB = odd.Months
		}
	}
	return monthsOfA != monthsOfB
}

// Months returns the span of a report type, and whether the type is in r.Series. Other types have
// the default span.
func (r *Rules) Months(typ uint32) (months uint8, ok bool) {
	for _, span := range r.Series {
		if span.Type == typ {
			return span.Months, true
		}
	}
	return protocol.DefaultSpan, false
}

// OneSeries reports whether two report types belong to one sequence: they are equal, or both are in
// r.Series.
func (r *Rules) OneSeries(a, b uint32) bool {
	_, aListed := r.Months(a)
	_, bListed := r.Months(b)
	return a == b || aListed && bListed
}

// Longest returns the type in r.Series with the longest span, and the first in case of a tie. It
// returns the zero value if r.Series is empty.
func (r *Rules) Longest() TypeSpan {
	if len(r.Series) == 0 {
		return TypeSpan{}
	}
	return slices.MaxFunc(r.Series, func(a, b TypeSpan) int { return cmp.Compare(a.Months, b.Months) })
}

// SeriesOf returns all report types that belong to one sequence with typ, including typ.
func (r *Rules) SeriesOf(typ uint32) (types []uint32) {
	if _, ok := r.Months(typ); !ok {
		return []uint32{typ}
	}
	for _, span := range r.Series {
		types = append(types, span.Type)
	}
	return types
}
