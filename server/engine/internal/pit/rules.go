package pit

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Months of the calendar.
const (
	December      = 12
	YearMonths    = 12
	HalfMonths    = 6
	QuarterMonths = 3
)

const lastQuarter = 4

// Rules is how the reports of a table lie in periods.
type Rules struct {
	Monthly bool // periods are months; it is set for daily tables too
	Daily   bool
	Halves  bool       // periods are quarters, and some types of the series span 6 months
	Series  []TypeSpan // the report types that are one series

	known   bool // the other fields are set
	annual  bool // some types of the series span 12 months
	labeled bool // some report of any table has a period label that names a quarter
}

// TypeSpan is how many months the flows of a report type span.
type TypeSpan struct {
	Type   uint32
	Months uint8
}

// Rules returns how the reports of the table lie in periods.
func (t *Table) Rules() *Rules {
	if !t.periods.known {
		t.loadRules()
	}
	return &t.periods
}

func (t *Table) loadRules() {
	p, rt := &t.periods, t.reader.Root
	info := rt.Catalog().Table(t.Slot)
	*p = Rules{known: true, Monthly: info.Cadence.Monthly(), Daily: info.Cadence == protocol.CadenceDay}
	p.labeled = !p.Monthly && slices.ContainsFunc(rt.Periods(), func(label string) bool { return quarterOfLabel(label) != 0 })
	spans, err := protocol.ParseSeries(info.Series)
	if err != nil {
		t.reader.Fail(err)
	}
	for _, span := range spans {
		if typ, ok := rt.FindType(span.Type); ok {
			p.Series = append(p.Series, TypeSpan{typ, uint8(span.Months)})
			p.annual = p.annual || span.Months == YearMonths
			p.Halves = p.Halves || span.Months == HalfMonths && !p.Monthly
		}
	}
}

// Months returns the span of a report type, and whether it is one of the table's series.
func (r *Rules) Months(typ uint32) (months uint8, ok bool) {
	for _, span := range r.Series {
		if span.Type == typ {
			return span.Months, true
		}
	}
	return protocol.DefaultSpan, false
}

// OneSeries reports whether reports of two types belong together.
func (r *Rules) OneSeries(a, b uint32) bool {
	_, first := r.Months(a)
	_, second := r.Months(b)
	return a == b || first && second
}

// Longest returns the first type of the series with the longest span, if there is a series.
func (r *Rules) Longest() TypeSpan {
	if len(r.Series) == 0 {
		return TypeSpan{}
	}
	return slices.MaxFunc(r.Series, func(a, b TypeSpan) int { return cmp.Compare(a.Months, b.Months) })
}

// SeriesOf returns the report types that belong together with one.
func (r *Rules) SeriesOf(typ uint32) (types []uint32) {
	if _, ok := r.Months(typ); !ok {
		return []uint32{typ}
	}
	for _, span := range r.Series {
		types = append(types, span.Type)
	}
	return types
}
