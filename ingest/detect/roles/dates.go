package roles

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
)

// ChooseDate sets Date, unless no column may have the report date.
func (t *Table) ChooseDate() {
	dates := t.reportDates()
	if len(dates) == 0 {
		return
	}
	t.Date = dates[0]
	if period := t.periodBefore(t.Date); period != nil {
		t.Date, t.displaced = period, t.Date
		dates = Keep(dates, func(c *Column) bool { return c != period })
	}
	if len(dates) > 1 {
		t.ask("date", "which column has the date of a report: %s?", Join(dates, " or ", NameOf))
	} else if rivals := t.Matching(t.isRival); len(rivals) > 0 {
		t.ask("", "%s is read as the date of a report. If %s says when it was published, make that the declare-date. "+
			"If it ends the period, make it the date.", t.Date.Name, rivals[0].Name)
	} else if t.Date.Kind == colkind.Year {
		t.joinDateParts()
	}
}

// joinDateParts completes a column of years with the quarters, or with the months and days.
func (t *Table) joinDateParts() {
	part := func(role colkind.Role, letters string, most int) *Column {
		c := t.Named(role, colkind.Number, colkind.Text, colkind.Year, colkind.Code)
		if c == nil || !colkind.AllWithin(c.Values, letters, 1, most) {
			return nil
		}
		return c
	}
	month, day := part(colkind.Names("month"), "", 12), part(colkind.Names("day"), "", 31)
	quarter, period := part(colkind.Names("quarter-of-year"), "Qq", 4), part(colkind.Names("period-of-year"), "Qq", 4)
	switch {
	case month != nil && day != nil:
		t.DateParts, t.Date.Layouts = []*Column{t.Date, month, day}, []string{"YYYY M D"}
	case month != nil:
		t.DateParts, t.Date.Layouts = []*Column{t.Date, month}, []string{"YYYY M"}
	case quarter != nil || period != nil && period.Kind == colkind.Text: // Period 1 may be a month.
		t.DateParts, t.Date.Layouts = []*Column{t.Date, cmp.Or(quarter, period)}, []string{"YYYY Q"}
	default:
		return
	}
	t.Date.Kind = colkind.Date
	for _, c := range t.DateParts {
		c.Used = true
	}
	if name := Join(t.DateParts, " + ", NameOf); strings.Contains(colkind.Plain(name), "fiscal") {
		t.ask("", "%s is correct only if fiscal years end in December.", name)
	}
}

func (t *Table) ask(option, layout string, args ...any) {
	t.Questions = append(t.Questions, Question{option, fmt.Sprintf(layout, args...)})
}

// reportDates returns the columns that are equally likely to have the report date.
func (t *Table) reportDates() []*Column {
	dates := t.Matching((*Column).IsEventDate)
	if !slices.ContainsFunc(dates, func(c *Column) bool { return !c.IsDeclared() && c.MayDisplace() }) {
		dates = append(dates, t.Matching((*Column).labelsPeriods)...)
	}
	if len(dates) == 0 { // The only date of a file may be that of a cancellation.
		dates = Keep(t.Of(colkind.Date), func(c *Column) bool {
			return !c.Typed && colkind.Words("no-report").In(c.Name) && !colkind.Words("audit").In(c.Name)
		})
	}
	dates = Prefer(dates, func(c *Column) bool { return c.Keyed || c.Kind != colkind.Empty },
		func(c *Column) bool { return !c.IsDeclared() },
		func(c *Column) bool { return c.Kind != colkind.Text || !colkind.Names("period-type").Has(c.Name) },
		func(c *Column) bool { return !colkind.Words("secondary-date").In(c.Name) })
	if slices.ContainsFunc(dates, (*Column).NamesItsDay) {
		dates = slices.DeleteFunc(dates, (*Column).MayBeLoadTime)
	}
	if slices.ContainsFunc(dates, isTyped) {
		dates = Keep(dates, (*Column).MayDisplace)
	}
	// Beside the end of a period, report_date is often the day of publication.
	plain := slices.ContainsFunc(dates, func(c *Column) bool { return c.NamesItsDay() && !colkind.Words("report").In(c.Name) })
	dates = Prefer(dates, isKeyed, t.datesActions,
		func(c *Column) bool { return c.namesPeriodEnd() || c.EndsPeriod() && !plain }, (*Column).NamesItsDay, (*Column).isExDate)
	if named := t.best(dates, colkind.Names("report-date")); named != nil {
		return []*Column{named}
	}
	return Prefer(dates, isTyped)
}

// datesActions reports whether a column has the ex-dates in a table of corporate actions. A daily
// table may also have a dividend, but its ex-date precedes the day of the row.
func (t *Table) datesActions(c *Column) bool {
	isOtherNumber := func(number *Column) bool { return !colkind.Words("action-number").In(number.Name) }
	isLaterDay := func(day *Column) bool { return day.NamesItsDay() && !day.EndsPeriod() && t.order(day, c).isReversed() }
	return c.isExDate() && (colkind.Words("event").In(t.Noun) ||
		!slices.ContainsFunc(t.Of(colkind.Number), isOtherNumber) && len(t.Matching(isLaterDay)) == 0)
}

// periodBefore returns the column with the period that a row describes, if the supposed report date
// is the day on which that period was published. Otherwise it returns nil.
func (t *Table) periodBefore(date *Column) *Column {
	if date.EndsPeriod() || t.hasPrices() || colkind.Words("daily").In(date.Name) || date.isExDate() || colkind.Words("event").Ends(t.Noun) {
		return nil
	}
	periods := t.Matching(func(c *Column) bool {
		if !c.IsEventDate() || c == date || c.IsDeclared() || colkind.Words("no-period").In(c.Name) {
			return false
		}
		o, own := t.order(c, date), t.order(date, date)
		looksLikePeriods := c.EndsPeriod() || o.monthEnds == o.rows && 2*own.monthEnds <= own.rows
		// A snapshot has one period for each subject. A daily or monthly table that repeats the
		// latest quarter has many rows for each period.
		isHistory := (o.periods > o.subjects || date.Keyed && c.EndsPeriod()) && 2*o.periods >= o.rows
		return looksLikePeriods && isHistory && o.alwaysHolds() && o.rows == own.rows
	})
	if len(periods) == 0 {
		return nil
	}
	return Prefer(periods, (*Column).EndsPeriod)[0]
}

// isRival reports whether a column has a similar claim to be the report date, and no key decides.
// Beside a year, any day may be the end of that year.
func (t *Table) isRival(c *Column) bool {
	usual := func(c *Column) bool { return colkind.Names("date").Has(c.Name) || c.namesPeriodEnd() }
	return !t.Date.Keyed && c != t.Date && c.Kind == colkind.Date && c.IsEventDate() && !t.isPublication(c) &&
		(t.Date.Kind == colkind.Year || usual(t.Date) && usual(c))
}

// isPublication reports whether a column has the day of publication. A name such as report_date can
// also mean the end of the period, so such a column must be later than that in every sampled row.
func (t *Table) isPublication(c *Column) bool {
	return c.IsEventDate() && (c.IsDeclared() || c == t.displaced || t.isDatedByPeriods() && !c.EndsPeriod() &&
		colkind.Words("report").In(c.Name) && !colkind.Words("future").In(c.Name) && t.order(t.Date, c).alwaysHolds())
}

// ChooseDeclared sets Declared, or asks about a date that may have been misread. Date may be nil.
func (t *Table) ChooseDeclared() {
	others := t.Matching(func(c *Column) bool { return c != t.Date && c.IsEventDate() })
	rest := Keep(others, func(c *Column) bool { return t.isPublication(c) && !t.order(t.Date, c).isReversed() })
	for len(rest) > 0 {
		best := t.first(Prefer(rest, (*Column).IsDeclared, isKeyed, isTyped), colkind.Names("declare-date"))
		t.Declared = append(t.Declared, best)
		rest = Keep(rest, func(c *Column) bool { return c != best && (c.hasDeclaredName() || best.Kind == colkind.Empty) })
	}
	if slices.Contains(t.Declared, t.displaced) {
		t.ask("", "%s follows %s in every sampled row, so it is read as the day of publication.", t.displaced.Name, t.Date.Name)
	}
	for _, c := range Keep(others, func(c *Column) bool { return c.hasDeclaredName() || slices.Contains(t.Declared, c) }) {
		if o := t.order(t.Date, c); o.isReversed() && len(t.Declared) == 0 {
			t.ask("declare-date", "%s precedes %s in %d of %d rows of the sample, so it is not the declare-date. Is %[2]s the end of the period?",
				c.Name, t.Date.Name, o.before, o.rows)
		} else if o.before > 0 && !o.isReversed() {
			t.ask("", "%s precedes %s in %d of %d sampled rows. Correct those, or leave them out.", c.Name, t.Date.Name, o.before, o.rows)
		}
	}
	for _, c := range others {
		switch {
		case len(t.Declared) > 0 || c.Kind != colkind.Date:
		case c.EndsPeriod() && t.Date != nil && !t.Date.EndsPeriod() && t.MayFollow(c, t.Date):
			t.ask("", "if a row describes the period up to %s, make that the date, and %s the declare-date.", c.Name, t.Date.Name)
		case !colkind.Words("bound").In(c.Name) && t.MayFollow(t.Date, c):
			t.ask("declare-date", "a report counts as known on its date. If %s says when it was published, make that the declare-date.", c.Name)
		}
	}
}

// FirstDeclared returns the first column of Declared that has values, or else the first, or nil.
func (t *Table) FirstDeclared() *Column {
	return cmp.Or(Prefer(t.Declared, func(c *Column) bool { return c.Kind != colkind.Empty })...)
}

// IsEventDate reports whether a column may date a report. A load time changes with each download,
// and a listing date belongs to the subject. An empty column counts by its name.
func (c *Column) IsEventDate() bool {
	isDate := c.Kind == colkind.Date || c.Kind == colkind.Empty && (colkind.DatesOf(c.Name, false, nil) != nil || c.hasDeclaredName())
	return isDate && !colkind.Words("no-report").In(c.Name) && !colkind.Pattern("load-time").MatchString(c.Name) &&
		!colkind.Names("listed").Has(c.Name) && !colkind.Names("delisted").Has(c.Name)
}

// labelsPeriods reports whether a column has the name of a date, and years or labels such as FY23.
func (c *Column) labelsPeriods() bool {
	named := colkind.Names("report-date").Has(c.Name) ||
		c.Kind != colkind.Year && len(c.Values) > 0 && (colkind.Names("period-part").Has(c.Name) || c.namesPeriodEnd())
	return named && c.Kind != colkind.Date && c.Kind != colkind.Empty && c.Kind != colkind.Label &&
		c.All(func(text string) bool { return len(text) >= len("FY23") && strings.ContainsAny(text, "0123456789") })
}

func (c *Column) hasDeclaredName() bool { return colkind.Names("declare-date").Has(c.Name) }

// IsDeclared reports whether the name of a column suggests the day of publication.
func (c *Column) IsDeclared() bool {
	return c.hasDeclaredName() || colkind.Words("declared").In(c.Name) && !colkind.Words("future").In(c.Name)
}

func (c *Column) isExDate() bool { return colkind.Words("ex-date").In(c.Name) }

func isTyped(c *Column) bool { return c.Typed }

// namesPeriodEnd reports whether a name says outright that its column has the ends of periods.
func (c *Column) namesPeriodEnd() bool {
	return colkind.Names("report-period").Has(c.Name) || colkind.Words("period-end").In(c.Name) &&
		(colkind.Names("report-date").Has(c.Name) || colkind.Words("period").In(c.Name) && !colkind.Words("no-period").In(c.Name))
}

// EndsPeriod reports whether a column is named as the last day of the period that a row describes.
func (c *Column) EndsPeriod() bool {
	return c.namesPeriodEnd() || c.Kind == colkind.Date && colkind.Words("period").Only(c.Name, colkind.Words("date-filler"))
}

// MayDisplace reports whether a column may be the report date although its row has another
// candidate. A date without a time type needs a key, or the name of a period's end.
func (c *Column) MayDisplace() bool {
	return c.Typed || c.Keyed || c.Kind != colkind.Empty && c.EndsPeriod()
}

// NamesItsDay reports whether a column has dates, and a usual name for the day of a row.
func (c *Column) NamesItsDay() bool {
	return c.Kind == colkind.Date && colkind.Names("report-date").Has(c.Name) && !c.isExDate()
}

// MayBeLoadTime reports whether a column may say when its row was loaded, although its name is not
// known for that: neither its name nor a key of days makes it the date of the row.
func (c *Column) MayBeLoadTime() bool {
	return c.IsEventDate() && (c.Timed || !c.Keyed) && !colkind.Names("report-date").Has(c.Name) && !c.EndsPeriod() &&
		!c.IsDeclared() && !c.isExDate() && !colkind.Words("daily").In(c.Name)
}
