package roles

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var withYear = regexp.MustCompile(`(19|20)\d\d`)

// ReportType returns the column with the report types, or nil.
func (t *Table) ReportType() *Column {
	spans := func(c *Column) bool {
		series, unknown := Series(c.Values)
		return len(series) > len(unknown)
	}
	// A label such as 2024Q1 would make each report a series of its own.
	isUnfit := func(text string) bool { return withYear.MatchString(text) || protocol.CheckName(text) != nil }
	types := t.Matching(func(c *Column) bool {
		named := colkind.Names("period-type").Has(c.Name)
		if colkind.Names("report-type").Has(c.Name) {
			return c.Kind != colkind.Empty && c.Kind != colkind.Date && c.Kind != colkind.Year
		} else if c.Kind != colkind.Text || slices.ContainsFunc(c.Values, isUnfit) {
			return false
		}
		if spans(c) { // Beside days, Q1 only says in which quarter they are.
			hinted := named || colkind.Words("calendar").In(c.Name) || colkind.Words("kind").In(c.Name)
			return c.Keyed || hinted && (!t.isDaily() || t.repeatsDates())
		}
		// Bars of several lengths must not be mixed.
		return named && !t.hasPrices() && t.mayTellReportsApart(c)
	})
	return t.first(Prefer(types, isKeyed, spans), colkind.Names("period-type"))
}

// mayTellReportsApart reports whether more than its name suggests that a column has report types.
func (t *Table) mayTellReportsApart(c *Column) bool {
	return c.Keyed || len(c.Values) == 0 || t.isDatedByPeriods() || t.repeatsDates()
}

// Span returns the column with the months that each report spans, or with a flag for annual
// reports, or nil. It gives the report type if there is no ReportType.
func (t *Table) Span() *Column {
	return cmp.Or(Keep(t.Of(colkind.Number, colkind.Code, colkind.Label, colkind.Text), func(c *Column) bool {
		if !c.IsAnnualFlag() && (c.Kind == colkind.Text || !colkind.Words("span").Has(colkind.Fold(c.Name))) {
			return false
		}
		o := t.order(t.Date, t.Date)
		return o.rows > 0 && o.monthEnds == o.rows || t.mayTellReportsApart(c)
	})...)
}

// IsAnnualFlag reports whether a column says which reports span a year.
func (c *Column) IsAnnualFlag() bool {
	return colkind.Fold(c.Name) == "isannual" || colkind.Fold(c.Name) == "annual" && c.Kind == colkind.Label
}

// Quarter returns the column that numbers the periods from 1 to 4, or nil. Other numbers often
// stand for a year. It gives the report type if there is no Span either.
func (t *Table) Quarter() *Column {
	c := t.Named(colkind.Names("quarter"), colkind.Number, colkind.Year)
	if c == nil || !t.isDatedByPeriods() || !colkind.AllWithin(c.Values, "", 1, 4) {
		return nil
	}
	return c
}

// QuarterSeries returns the series of the types that consist of a prefix and the number of a
// quarter, and adds the question about the fourth.
func (t *Table) QuarterSeries(quarter *Column, prefix string) (series protocol.Series) {
	for _, number := range "1234" {
		series = append(series, protocol.Span{Type: prefix + string(number), Months: 3})
	}
	t.ask("", "each %s counts as three months. If the fourth has the totals of the year, write %s4:12m.", quarter.Name, prefix)
	return series
}

// HasPartsOfYears reports whether some report types, such as Q1, span less than a year. A year is
// then only a part of a period's name, and cannot be its date.
func (t *Table) HasPartsOfYears() bool {
	types := t.ReportType()
	return types != nil && Distinct(types.Values) > 1 && !colkind.Names("report-type").Has(types.Name) && !AreAnnual(types.Values)
}

// AreAnnual reports whether there are report types, and each spans a year.
func AreAnnual(types []string) bool {
	return len(types) > 0 && !slices.ContainsFunc(types, func(name string) bool { return spanname.Months(name) != 12 })
}

// Series returns the report types whose names state their spans, and some of the others. It adds
// the types that are bound to follow those of the present rows.
func Series(types []string) (series protocol.Series, unknown []string) {
	has := func(name string) bool { return slices.Contains(types, name) }
	cumulative := slices.ContainsFunc(types, func(name string) bool { return spanname.Months(name) == 6 || spanname.Months(name) == 9 })
	if quarters := strings.Fields("Q1 Q2 Q3 Q4"); slices.ContainsFunc(quarters, has) && !cumulative {
		types = slices.Concat(types, quarters, []string{"FY"})
	}
	if has("10-K") || has("10-Q") {
		types = slices.Concat(types, []string{"10-K", "10-Q"})
	}
	types = slices.Compact(slices.Sorted(slices.Values(types)))
	for _, name := range types {
		months := spanname.Among(name, types)
		if (name == "A" || name == "Y") && (has("Q") || has("Q1")) {
			months = 12
		}
		if months > 0 && len(series) < protocol.MaxSpans {
			series = append(series, protocol.Span{Type: name, Months: months})
		} else if months == 0 && len(unknown) < protocol.MaxSpans {
			unknown = append(unknown, name)
		}
	}
	slices.SortStableFunc(series, func(a, b protocol.Span) int { return a.Months - b.Months })
	return series, unknown
}

// Long returns the column that names the indicator of each row, and the column with its value.
// Either is nil if the table has none.
func (t *Table) Long() (indicator, value *Column) {
	numbers := t.Of(colkind.Number)
	value = t.best(numbers, colkind.Names("value"))
	onlyValue := value != nil && len(numbers) == 1
	named := func(c *Column) bool {
		return colkind.Names("line-label").Has(c.Name) || colkind.Names("line-label").Has(colkind.Stem(c.Name))
	}
	labels := Keep(t.Of(colkind.Text), func(c *Column) bool {
		switch {
		case !named(c):
			return c.Keyed && !c.Shared && onlyValue && !colkind.Words("lookup").In(c.Name) && !colkind.Words("calendar").In(c.Name)
		case c.Keyed, len(c.Values) == 0, (value != nil || t.Date == nil) && colkind.Names("indicator").Has(c.Name):
			return true
		case onlyValue && colkind.Names("line-label").Has(c.Name) && colkind.Plain(value.Name) != "amount":
			return true // An amount, in contrast, may be an indicator itself.
		}
		// With vaguer names, only several rows for a subject and a date show the long format.
		return t.repeatsDates() && !t.hasPrices()
	})
	if len(numbers) == 1 {
		value = numbers[0]
	}
	return t.first(Prefer(labels, named, isKeyed), colkind.Names("line-label")), value
}
