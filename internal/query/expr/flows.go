package expr

import "math"

// Companies report a flow, such as revenue, in different ways: for the year to date, for a single
// quarter, for a half year, or for a whole year. This file derives two comparable values from such
// reports: the single quarter (sq) and the trailing twelve months (ttm). For example, year-to-date
// values of 10 in the first quarter and 25 in the second give an sq of 15.
//
// The compiler only records the wanted Reading in a Place. The Source finds the reports, and calls
// Reading.Of. A result is missing if any report that it needs is absent: the NaN propagates through
// the sums.

// Reading selects how the value of an indicator is derived from a subject's reports.
type Reading uint8

// These are the readings. All except AsFiled need an indicator of kind YTD or Flow.
const (
	// AsFiled is the value in the report itself.
	AsFiled Reading = iota
	// SingleQuarter is the reading of the function sq.
	SingleQuarter
	// TrailingYear is the reading of the function ttm.
	TrailingYear
	// YearEnd is the reading of a Flow inside fy. The Source treats it as TrailingYear in the
	// second half of a fiscal year, and otherwise as AsFiled.
	YearEnd
	// Disjoint is the reading inside a function that combines the reports of one year
	// (quarters.go). The Source treats it as AsFiled if the visible reports do not overlap, and
	// otherwise as SingleQuarter.
	Disjoint
)

// Filing is a report together with its value of one indicator. A missing value is NaN.
type Filing struct {
	Report
	Value float64
}

const (
	yearQuarters = 4
	halfMonths   = 2 * quarterMonths
	yearMonths   = yearQuarters * quarterMonths
	// maxQuartersBack is the distance to the earliest report that a reading uses. In the third
	// quarter of a year, a reading may need the first quarter of the previous year.
	maxQuartersBack = 6
	// A result below this fraction of its largest term is rounding noise, and becomes 0.
	negligible = 1e-12
)

// Of computes a reading of an indicator, as docs/reference/expressions.md specifies it. The
// callback load returns the report that lies the given number of quarters before the current
// report. It is called at most once for each report.
func (r Reading) Of(kind Kind, load func(quarters int) Filing) float64 {
	f := filingHistory{kind: kind, load: load}
	a := f.value(0)
	switch {
	case !a.isPresent():
		// Every reading needs the value of the current report.
	case r == SingleQuarter:
		a = f.quarter(0)
	case r == TrailingYear && kind == YTD:
		a = f.yearOfYTD()
	case r == TrailingYear:
		a = f.yearOfFlow()
	}
	if math.Abs(a.value) < negligible*a.largest {
		return 0
	}
	return finite(a.value)
}

// reach returns how many quarters back a reading may look.
func (r Reading) reach(kind Kind) int {
	switch {
	case r == SingleQuarter && kind == YTD:
		return 1
	case r == SingleQuarter:
		return yearQuarters - 1
	case kind == YTD:
		return yearQuarters
	}
	return maxQuartersBack
}

// amount is a sum of reported values, together with the largest magnitude among its terms. That
// magnitude distinguishes a small true result from rounding noise, such as the 6e-17 that
// 0.1 + 0.2 - 0.3 leaves.
type amount struct{ value, largest float64 }

var noAmount = amount{value: missing}

// isPresent reports whether the amount is not missing.
func (a amount) isPresent() bool { return !math.IsNaN(a.value) }

func (a amount) plus(b amount) amount  { return amount{a.value + b.value, max(a.largest, b.largest)} }
func (a amount) minus(b amount) amount { return amount{a.value - b.value, max(a.largest, b.largest)} }

// filingHistory loads the reports of a subject on demand. Its methods address a report by the
// parameter back, which is the number of quarters before the current report.
//
// A calculation that relies on the fiscal year checks the quarter of each report that it uses,
// because the subject may have changed its fiscal year between the reports.
type filingHistory struct {
	kind Kind
	load func(quarters int) Filing
	// all[back] holds a report once loaded[back] is true.
	loaded [maxQuartersBack + 1]bool
	all    [maxQuartersBack + 1]Filing
}

// at returns a report, and loads it on first use. An absent report has a missing value.
func (f *filingHistory) at(back int) Filing {
	if !f.loaded[back] {
		f.loaded[back] = true
		f.all[back] = Filing{Value: missing}
		filing := f.load(back)
		if filing.Exists {
			f.all[back] = filing
		}
	}
	return f.all[back]
}

// value returns the value of a report as it was filed.
func (f *filingHistory) value(back int) amount {
	x := f.at(back).Value
	return amount{x, math.Abs(x)}
}

// quarter returns the flow of a single quarter.
func (f *filingHistory) quarter(back int) amount {
	report, filed := f.at(back), f.value(back)
	switch {
	case f.kind == YTD && report.Quarter == 1, f.kind == Flow && report.Months == quarterMonths:
		// The report covers exactly one quarter.
		return filed
	case f.kind == YTD && report.Quarter > 1 && f.at(back+1).Quarter == report.Quarter-1:
		// Subtract the year to date of the previous quarter.
		return filed.minus(f.value(back + 1))
	case f.kind == YTD || report.Months != yearMonths:
		return noAmount
	}
	// The report spans a whole year, so subtract the three quarters before it.
	for i := back + 1; i < back+yearQuarters; i++ {
		if f.at(i).Months != quarterMonths {
			return noAmount
		}
		filed = filed.minus(f.value(i))
	}
	return filed
}

// toDate returns the flow since the fiscal year began.
func (f *filingHistory) toDate(back int) amount {
	report, filed := f.at(back), f.value(back)
	switch {
	case f.kind == YTD || report.Months == report.Quarter*quarterMonths:
		return filed
	case report.Months == quarterMonths && report.Quarter > 1 && f.at(back+1).Quarter == report.Quarter-1:
		// The report covers one quarter, so add the earlier quarters of its fiscal year.
		return filed.plus(f.toDate(back + 1))
	}
	return noAmount
}

// fourQuarters returns the sum of the last four single quarters.
func (f *filingHistory) fourQuarters() amount {
	total := f.quarter(0)
	for back := 1; back < yearQuarters && total.isPresent(); back++ {
		total = total.plus(f.quarter(back))
	}
	return total
}

// rolledYear returns the trailing year as this year to date, plus the previous year, minus the
// previous year to date.
func (f *filingHistory) rolledYear() amount {
	quarter := int(f.at(0).Quarter)
	if quarter == yearQuarters {
		return f.toDate(0)
	}
	// In quarter n of a fiscal year, the previous year ended n quarters ago.
	yearEnd := f.at(quarter)
	endsYear := yearEnd.Quarter == yearQuarters && (f.kind != Flow || yearEnd.Months == yearMonths)
	if !endsYear || int(f.at(yearQuarters).Quarter) != quarter {
		return noAmount
	}
	return f.toDate(0).plus(f.value(quarter)).minus(f.toDate(yearQuarters))
}

// yearOfYTD returns the trailing year of a YTD indicator, by the first method that gives a value.
func (f *filingHistory) yearOfYTD() amount {
	if a := f.rolledYear(); a.isPresent() {
		return a
	}
	return f.fourQuarters()
}

// yearOfFlow returns the trailing year of a Flow indicator, by the first method that gives a value.
func (f *filingHistory) yearOfFlow() amount {
	if f.at(0).Months == yearMonths {
		return f.value(0)
	}
	if a := f.fourQuarters(); a.isPresent() {
		return a
	}
	if a := f.rolledYear(); a.isPresent() {
		return a
	}
	return f.withHalves()
}

// withHalves returns the trailing year of a subject that reports half years. It adds consecutive
// reports back from the current report, and subtracts consecutive reports back from a year earlier,
// until both sums begin in the same quarter.
//
// For example, take a half year of 40, an annual report of 100 and then a half year of 55. The last
// two reports cover six quarters. Subtracting the 40 removes the two oldest of them, which leaves
// 115.
func (f *filingHistory) withHalves() amount {
	var total amount
	usesHalf := false
	// Each sum continues with the report that lies this many quarters back.
	nextToAdd, nextToSubtract := 0, yearQuarters
	for nextToAdd != nextToSubtract {
		back := min(nextToAdd, nextToSubtract)
		if back > maxQuartersBack {
			return noAmount
		}
		months := int(f.at(back).Months)
		if months == 0 || months%quarterMonths != 0 {
			return noAmount
		}
		if back == nextToAdd {
			total = total.plus(f.value(back))
			nextToAdd = back + months/quarterMonths
		} else {
			total = total.minus(f.value(back))
			nextToSubtract = back + months/quarterMonths
		}
		usesHalf = usesHalf || months == halfMonths
	}
	// This method is only for histories with a half-year report. The other methods decide all other
	// histories.
	if !usesHalf {
		return noAmount
	}
	return total
}

// readsYearEnds reports whether the flows in the arguments of a call are read as YearEnd, so that
// fy(revenue) is a whole year even if the year ends with a half-year report. This reading starts
// inside fy, and carries on through calls to of() and through steps of whole years.
func readsYearEnds(n *node, ctx evalContext) bool {
	months := n.step().Months()
	wholeYears := months > 0 && months%yearMonths == 0
	return n.fn.id == fnFY || ctx.steps.yearEnds && (n.fn.id == fnOf || wholeYears)
}

// readingOf returns the reading of sq or ttm.
func readingOf(n *node) Reading {
	if n.fn.id == fnSQ {
		return SingleQuarter
	}
	return TrailingYear
}

// compileFlow compiles sq and ttm. The Source computes them, so they compile to a read of a column.
func (c *compiler) compileFlow(n *node, ctx evalContext) (compiledValue, error) {
	x := n.args[0]
	if x.op != opName || isAttribute(x) || c.namedItem(x) >= 0 || c.isQueryDate(x) {
		return compiledValue{}, c.fail(x, ErrType,
			"found an expression, expected the name of an indicator: %s accepts nothing else", n.fn.Name)
	}
	place, indicator, err := c.resolveIndicator(x)
	if err != nil {
		return compiledValue{}, err
	}
	if table, _ := c.catalog.Table(x.table); table.Monthly {
		return compiledValue{}, c.fail(x, ErrType, "found an indicator of a table without fiscal quarters, which %s needs", n.fn.Name)
	}
	if indicator.Kind != YTD && indicator.Kind != Flow {
		found := map[Kind]string{
			NoKind: "an indicator without a kind",
			Stock:  "a stock (a balance at the report date)",
			Ratio:  "a ratio",
		}[indicator.Kind]
		return compiledValue{}, c.fail(x, ErrType, "found %q, %s, expected one of kind ytd or flow; "+
			"POST /api/v2/tables or \"kamaitachi catalog set\" sets the kind", x.name, found)
	}
	place.Flow = readingOf(n)
	return c.compileColumn(x, place, indicator, ctx), nil
}
