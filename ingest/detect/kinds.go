package detect

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
)

// findDates finds the dates that Classify takes for text or numbers: those beside placeholders such
// as 0 or a few invalid values, and those that only the column's name reveals.
func findDates(c *column) {
	isBlank := colkind.Pattern("no-date").MatchString
	if c.Kind == colkind.Empty || c.Kind == colkind.Year || c.Kind == colkind.Label || c.Kind == colkind.Date && !slices.ContainsFunc(c.Values, isBlank) {
		return
	}
	values := slices.Clone(c.Values)
	for i, text := range values {
		if whole, ok := cells.Whole(text); ok {
			values[i] = whole
		}
	}
	d := colkind.DatesOf(c.Header, c.Kind == colkind.Number, values)
	values = slices.DeleteFunc(values, isBlank)
	isDate := colkind.Pattern("date").MatchString(c.Header) && c.IsDates()
	switch {
	case d != nil:
		c.Layouts, c.Local = d.Layouts, d.Local
	case c.Kind != colkind.Number:
		return
	case areDays(c, values):
		values = slices.DeleteFunc(values, func(text string) bool { return c.Words[text] > 0 })
	case (isDate || colkind.Names("month-of-year").Has(c.Header)) && colkind.AllWithin(values, "", 1900_01, 2100_12) && cells.ReadsAll("YYYYMM", values):
		c.Layouts = []string{"YYYYMM"}
	case isDate && colkind.AllWithin(values, "", 10_000, 80_000): // a spreadsheet's day numbers from 1927 to 2119
		c.Layouts = []string{"days"}
	default:
		return
	}
	if c.Kind, c.Values, c.Texts, c.Words = colkind.Date, values, values, nil; len(values) == 0 {
		c.Kind = colkind.Empty
	}
}

// areDays reports whether the numbers among some values of a column are several days such as
// 20240131, which amounts hardly ever all are.
func areDays(c *column, values []string) bool {
	numbers := roles.Keep(values, func(text string) bool { return c.Words[text] == 0 })
	return roles.Distinct(numbers) > 1 && len(roles.Keep(numbers, colkind.IsDay)) == len(numbers)
}

// keepMarkedNumbers finds the columns of numbers in which markers for missing values are too
// frequent for Classify. A marker of one column, or of the user, counts in all others.
func (g *guess) keepMarkedNumbers() {
	const maxMarkers = 3
	markers := map[string]bool{}
	for word := range strings.SplitSeq(g.Words["missing"], ",") {
		markers[strings.TrimSpace(word)] = true
	}
	for _, c := range g.Columns {
		if mayBeFigures(c) && len(c.Words) <= maxMarkers && hasAmounts(c) && allWords(c, isMarker) {
			c.Kind = colkind.Number
		}
		for word := range c.Words {
			markers[word] = markers[word] || c.Kind == colkind.Number
		}
	}
	for _, c := range g.Of(colkind.Text) {
		if mayBeFigures(c) && allWords(c, func(word string) bool { return markers[word] }) {
			c.Kind = colkind.Number
		}
	}
}

// isMarker reports whether a word can stand for a missing value. One with digits, such as <0.01,
// has information.
func isMarker(word string) bool {
	return !strings.ContainsAny(word, "0123456789,") && !strings.EqualFold(word, "true")
}

// mayBeFigures reports whether the name of a column of text allows figures. The word of a class
// does, since it also occurs in exchange_rate.
func mayBeFigures(c *column) bool {
	return c.Kind == colkind.Text && (!c.HasTextName() || c.IsClass() && !colkind.Names("subject").Has(c.Header)) &&
		!colkind.Words("predicate").In(c.Header) && !c.NamesSubjects()
}

func allWords(c *column, test func(string) bool) bool {
	return c.All(func(text string) bool { return c.Words[text] == 0 || test(text) })
}

// hasAmounts reports whether the numbers in a column of text are measurements. Labels, such as the
// quarters beside FY, are small integers, and codes repeat or have leading zeros.
func hasAmounts(c *column) bool {
	numbers := slices.DeleteFunc(slices.Clone(c.Values), func(text string) bool { return c.Words[text] > 0 })
	if slices.ContainsFunc(numbers, func(text string) bool { return strings.Trim(text, "0123456789") != "" }) {
		return true
	}
	labelDigits := 1
	if c.IsClass() {
		labelDigits = len("45102010") // of an industry
	}
	return 2*roles.Distinct(numbers) > len(numbers) && slices.ContainsFunc(numbers, func(text string) bool { return len(text) > labelDigits }) &&
		!slices.ContainsFunc(numbers, func(text string) bool { return len(text) > 1 && text[0] == '0' })
}

// mixedWarnings names the unused columns that have amounts among their text.
func (g *guess) mixedWarnings() (warnings []string) {
	for _, c := range g.Of(colkind.Text) {
		if mayBeFigures(c) && hasAmounts(c) && len(c.Words) > 0 {
			warnings = append(warnings, fmt.Sprintf("column %q is ignored, because it has text such as %.40q among its numbers; if such "+
				"texts mean no value, repeat -detect and list them in -missing", c.Name, slices.Min(slices.Collect(maps.Keys(c.Words)))))
		}
	}
	return warnings
}

// blanksIn returns the distinct texts of some columns that pass a test, in order.
func (g *guess) blanksIn(columns []*column, isBlank func(string) bool) []string {
	found := map[string]bool{}
	for _, r := range g.rows {
		for _, c := range columns {
			if text := r.field(c.Index); text != "" && isBlank(text) {
				found[text] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}
