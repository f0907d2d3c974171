// Package colkind says what a column is, from its name, its type and a sample of its values. It
// serves import -detect, feed init and the checks. The package roles chooses among the columns of
// a table.
//
// A name only suggests a use: Names, Words and Pattern return the entries of words.ini. A Column
// judges the values, and DatesOf finds the dates that a database stores as text or numbers.
package colkind

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// Kind is what the values of a column are.
type Kind uint8

// The kinds of columns.
const (
	Empty Kind = iota
	Number
	Date
	Year // numbers that may be years
	Text
	Code  // digits that identify something
	Label // digits that number or classify rows
)

// SampleRows is the number of rows by which a column is judged.
const SampleRows = 1_000

// Column is a sample of a column. Set Header, call Add for each row, and then call Classify.
type Column struct {
	Header string   // its name at the source
	Values []string // every field that has a value
	Texts  []string // the values that are not typed as numbers or times
	Marked bool     // a field says that its value is missing

	Kind    Kind
	Layouts []string       // of dates that need one; several = the dates are ambiguous
	Local   bool           // dates have a time of day but no zone
	Words   map[string]int // how often each text occurs that is no number

	times int // The number of values that are typed as times.
}

// Add adds a field, with the type that its source gives it.
func (c *Column) Add(text string, t cells.Type) {
	if IsMissing(text) {
		c.Marked = c.Marked || text != ""
		return
	}
	c.Values = append(c.Values, text)
	switch {
	case t == cells.Text || t == cells.Error:
		c.Texts = append(c.Texts, text)
	case t.IsTime():
		c.Kind = Date
		c.times++
	default:
		c.Kind = max(c.Kind, Number)
	}
}

// IsMissing reports whether a field is empty, or has a marker that every import knows, such as N/A.
func IsMissing(text string) bool {
	var n cells.Numbers
	return text == "" || n.IsMissing(text)
}

// Classify sets Kind and its details, after the last Add.
func (c *Column) Classify() {
	if len(c.Values) == 0 || c.classifyNumbers() || len(c.Texts) == 0 || c.dates() {
		return
	}
	others, marks := 0, 0
	c.Words = map[string]int{}
	for _, text := range c.Texts {
		if !looksNumeric(text) {
			c.Words[text]++
			if Plain(text) == "" || Names("missing-value").Has(text) {
				marks++
			} else {
				others++
			}
		}
	}
	const rare = 10 // of so many fields in a column of numbers one may be a word
	switch kind := c.kindOfDigits(); {
	case 2*c.times >= len(c.Values):
		c.Kind = Date
	case kind == Code || kind == Label:
		c.Kind = kind
	case others*rare <= len(c.Values)-marks && (marks < len(c.Values) || !c.HasTextName()):
		c.Kind = Number
	default:
		c.Kind = Text
	}
}

// looksNumeric reports whether a text is a number in one of the manners.
func looksNumeric(text string) bool {
	return slices.ContainsFunc(cells.Manners(), func(m cells.Manner) bool {
		m.Numbers.Percent = cells.PercentNumber
		_, err := m.Numbers.Parse(text)
		return err == nil || errors.Is(err, cells.ErrTwoNumbers)
	})
}

// dates reports whether the texts of a column are dates.
func (c *Column) dates() bool {
	zoned := cells.Layout{Clock: cells.Clock{Zone: time.UTC}}
	switch {
	case cells.ReadsAll("", c.Texts):
	case every(c.Texts, func(text string) bool { _, err := zoned.Parse(text); return err == nil }):
		c.Local = true
	default:
		if c.Layouts = cells.DateLayouts(c.Texts); c.Layouts == nil {
			return false
		}
	}
	c.Kind = Date
	return true
}

// IsDay reports whether digits are a day: 20231231.
func IsDay(text string) bool {
	_, err := times.Date(text)
	return len(text) == len("20231231") && err == nil
}

// IsYear reports whether digits are a year of this time.
func IsYear(text string) bool {
	year, err := strconv.Atoi(text)
	return err == nil && len(text) == 4 && year >= 1900 && year <= 2100
}

// HasTextName reports whether the name of a column suggests something other than figures.
func (c *Column) HasTextName() bool {
	return Names("subject").Has(c.Header) ||
		Pattern("text").MatchString(Plain(c.Header)) || Pattern("class").MatchString(Plain(c.Header)) || isDateName(c.Header) ||
		Pattern("code").MatchString(c.Header) || Pattern("flag").MatchString(c.Header) || Pattern("restated").MatchString(Plain(c.Header))
}

// IsDates reports whether a column has dates, possibly in a form that cannot be read.
func (c *Column) IsDates() bool {
	return c.Kind == Date || c.Kind != Empty && isDateName(c.Header)
}

// All reports whether every value passes a test.
func (c *Column) All(test func(string) bool) bool { return every(c.Values, test) }
