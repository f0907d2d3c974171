package expr

import "math"

// Reading selects how the value of an indicator is derived from a subject's reports.
type Reading uint8

// The readings. All but AsFiled need an indicator of kind YTD or Flow.
const (
	AsFiled       Reading = iota
	SingleQuarter         // sq
	TrailingYear          // ttm
	// YearEnd is a Flow inside fy. The Source reads it as TrailingYear in the second half of a
	// fiscal year, and otherwise as AsFiled.
	YearEnd
)

// Filing is a report with its value of one indicator; NaN = missing.
type Filing struct {
	Report
	Value float64
}

const (
	yearQuarters = 4
	halfMonths   = 2 * quarterMonths
	yearMonths   = yearQuarters * quarterMonths
	// maxQuartersBack is the earliest report that a reading uses: the first quarter of last year,
	// in the third of this one.
	maxQuartersBack = 6
	// negligible is the share of the largest term below which a result is rounding noise, and so 0.
	negligible = 1e-12
)

// Of computes a reading of an indicator (docs/reference/expressions.md). filing returns the report
// so many quarters before the current one, and is called at most once for each.
func (r Reading) Of(kind Kind, filing func(quarters int) Filing) float64 {
	f := filings{kind: kind, load: filing}
	a := f.value(0)
	switch {
	case a.value != a.value:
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

// amount is a sum of reported values, with the largest magnitude among them.
type amount struct{ value, largest float64 }

var noAmount = amount{value: missing}

func (a amount) plus(b amount) amount  { return amount{a.value + b.value, max(a.largest, b.largest)} }
func (a amount) minus(b amount) amount { return amount{a.value - b.value, max(a.largest, b.largest)} }

// filings are the reports of a subject, by the number of quarters before the current one.
//
// A formula that relies on the fiscal year checks the quarter of each report that it uses, because
// the subject may have changed its fiscal year between them.
type filings struct {
	kind   Kind
	load   func(quarters int) Filing
	loaded [maxQuartersBack + 1]bool
	all    [maxQuartersBack + 1]Filing
}

func (f *filings) at(back int) Filing {
	if !f.loaded[back] {
		f.loaded[back], f.all[back] = true, Filing{Value: missing}
		if filing := f.load(back); filing.Exists {
			f.all[back] = filing
		}
	}
	return f.all[back]
}

func (f *filings) value(back int) amount {
	x := f.at(back).Value
	return amount{x, math.Abs(x)}
}

// quarter returns the flow of a single quarter.
func (f *filings) quarter(back int) amount {
	r, x := f.at(back), f.value(back)
	switch {
	case f.kind == YTD && r.Quarter == 1, f.kind == Flow && r.Months == quarterMonths:
		return x
	case f.kind == YTD && r.Quarter > 1 && f.at(back+1).Quarter == r.Quarter-1:
		return x.minus(f.value(back + 1))
	case f.kind == YTD || r.Months != yearMonths:
		return noAmount
	}
	for i := back + 1; i < back+yearQuarters; i++ {
		if f.at(i).Months != quarterMonths {
			return noAmount
		}
		x = x.minus(f.value(i))
	}
	return x
}

// toDate returns the flow since the fiscal year began.
func (f *filings) toDate(back int) amount {
	r, x := f.at(back), f.value(back)
	switch {
	case f.kind == YTD || r.Months == r.Quarter*quarterMonths:
		return x
	case r.Months == quarterMonths && r.Quarter > 1 && f.at(back+1).Quarter == r.Quarter-1:
		return x.plus(f.toDate(back + 1))
	}
	return noAmount
}

// fourQuarters returns the sum of the last four single quarters.
func (f *filings) fourQuarters() amount {
	total := f.quarter(0)
	for back := 1; back < yearQuarters && total.value == total.value; back++ {
		total = total.plus(f.quarter(back))
	}
	return total
}

// rolled returns this year to date + last year - last year to date.
func (f *filings) rolled() amount {
	quarter := int(f.at(0).Quarter)
	if quarter == yearQuarters {
		return f.toDate(0)
	}
	last := f.at(quarter)
	if last.Quarter != yearQuarters || f.kind == Flow && last.Months != yearMonths || int(f.at(yearQuarters).Quarter) != quarter {
		return noAmount
	}
	return f.toDate(0).plus(f.value(quarter)).minus(f.toDate(yearQuarters))
}

func (f *filings) yearOfYTD() amount {
	if a := f.rolled(); a.value == a.value {
		return a
	}
	return f.fourQuarters()
}

func (f *filings) yearOfFlow() amount {
	if f.at(0).Months == yearMonths {
		return f.value(0)
	}
	if a := f.fourQuarters(); a.value == a.value {
		return a
	}
	if a := f.rolled(); a.value == a.value {
		return a
	}
	return f.withHalves()
}

// withHalves returns the trailing year of a subject that reports half years. It adds consecutive
// reports back from the current report, and subtracts consecutive reports back from a year earlier,
// until both sums begin in the same quarter.
func (f *filings) withHalves() amount {
	total, halves := amount{}, false
	for added, subtracted := 0, yearQuarters; added != subtracted; {
		back := min(added, subtracted)
		if back > maxQuartersBack {
			return noAmount
		}
		months := int(f.at(back).Months)
		if months == 0 || months%quarterMonths != 0 {
			return noAmount
		}
		if back == added {
			total, added = total.plus(f.value(back)), back+months/quarterMonths
		} else {
			total, subtracted = total.minus(f.value(back)), back+months/quarterMonths
		}
		halves = halves || months == halfMonths
	}
	if !halves {
		return noAmount
	}
	return total
}

// readsYearEnds reports whether the flows in the arguments of a call are read as YearEnd: inside
// fy, and from there on through steps of whole years.
func readsYearEnds(n *node, at context) bool {
	months := n.step().Months()
	return n.fn.id == fnFY || at.steps.yearEnds && (n.fn.id == fnOf || months > 0 && months%yearMonths == 0)
}

// readingOf returns the reading of sq or ttm.
func readingOf(n *node) Reading {
	if n.fn.id == fnSQ {
		return SingleQuarter
	}
	return TrailingYear
}

// ofFlow compiles sq and ttm. The Source computes them, so they read like a column.
func (c *compiler) ofFlow(n *node, at context) (value, error) {
	x := n.args[0]
	_, isAttribute := attributeOf(x.name)
	if x.op != opName || isAttribute && !x.quoted && x.table == "" || c.named(x) >= 0 || c.isAt(x) {
		return value{}, c.fail(x, ErrType, "found an expression, expected the name of an indicator: %s accepts nothing else", n.fn.Name)
	}
	place, in, err := c.indicator(x)
	if err != nil {
		return value{}, err
	}
	if table, _ := c.catalog.Table(x.table); table.Monthly {
		return value{}, c.fail(x, ErrType, "found an indicator of a table without fiscal quarters, which %s needs", n.fn.Name)
	}
	if in.Kind != YTD && in.Kind != Flow {
		found := map[Kind]string{NoKind: "an indicator without a kind", Stock: "a stock (a balance at the " +
			"report date)", Ratio: "a ratio"}[in.Kind]
		return value{}, c.fail(x, ErrType, "found %q, %s, expected one of kind ytd or flow; POST /api/v1/tables or \"kamaitachi catalog set\" sets the kind", x.name, found)
	}
	place.Flow = readingOf(n)
	return value{typ: Number, varies: true, id: c.column(place, in, at)}, nil
}
