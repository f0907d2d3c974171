package dataset

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
)

// rowClass says whether a row below the header is a header too.
type rowClass uint8

const (
	noHeader rowClass = iota
	// repeatedHeader has the names of the current header.
	repeatedHeader
	// newHeader is certainly a header, and has other names.
	newHeader
	// likelyHeader may also be a row of other texts or dates, so its names must not be used.
	likelyHeader
	// ignoredRow would be a likelyHeader, but the user has ignored its label.
	ignoredRow
)

// classify judges a row by its cells. A row of data is recognized after a few comparisons.
func (s *sections) classify(a *Assembler, row *Row) rowClass {
	switch {
	case s.repeatsNames(row):
		return repeatedHeader
	case s.namesKeys(row):
		return newHeader
	case a.spread == nil || a.spread[0].subject != "":
		if s.hasOnlyWords(a, row) {
			return likelyHeader
		}
		return noHeader
	}
	unlabelled := !slices.ContainsFunc(s.keys, func(i int) bool { return row.text(i) != "" })
	switch label := a.indicatorIn(row); {
	case s.firstData == 0 || row.Line <= s.firstData || !s.hasPeriods(a, row, unlabelled):
		return noHeader
	case !slices.ContainsFunc(s.values, func(i int) bool { return !sameName(row.name(i), s.names[i]) }):
		return repeatedHeader
	case unlabelled && s.followsGap(row):
		return newHeader
	case label != "" && a.mapping.ignores(label):
		return ignoredRow
	}
	return likelyHeader
}

// repeatsNames reports whether a row is a copy of the header. A single name must also have its
// letter case, since CODE can be a ticker.
func (s *sections) repeatsNames(row *Row) bool {
	named, exact := 0, false
	for i := range max(len(s.names), len(row.Fields)) {
		name := ""
		if i < len(s.names) {
			name = s.names[i]
		}
		cell := row.name(i)
		if !sameName(cell, name) {
			return false
		}
		if name != "" {
			named, exact = named+1, strings.HasSuffix(cell, name)
		}
	}
	return named > 1 || exact
}

// repeatsLabels reports whether a row has the names of the key columns in their places.
func (s *sections) repeatsLabels(row *Row) bool {
	return !slices.ContainsFunc(s.keys, func(i int) bool { return strings.TrimPrefix(row.text(i), byteOrderMark) != s.names[i] }) &&
		slices.ContainsFunc(s.keys, func(i int) bool { return s.names[i] != "" })
}

// namesKeys reports whether a row has the names of all key columns. In other places or in another
// letter case, one name alone proves nothing.
func (s *sections) namesKeys(row *Row) bool {
	if s.repeatsLabels(row) {
		return true
	}
	isInRow := func(name string) bool {
		return name != "" && slices.ContainsFunc(row.Fields, func(f []byte) bool { return sameName(trim(borrow(f)), name) })
	}
	if len(s.keys) == 0 || slices.ContainsFunc(s.keys, func(i int) bool { return !isInRow(s.names[i]) }) {
		return false
	}
	return len(slices.DeleteFunc(slices.Clone(s.names), func(name string) bool { return !isInRow(name) })) > 1
}

// shortTicker matches tickers such as CODE and ID, which must not be taken for names of columns.
var shortTicker = regexp.MustCompile(`^[A-Z]{1,5}$`)

// IsShortTicker reports whether a word may be a ticker, such as SUM or MAX.
func IsShortTicker(text string) bool { return shortTicker.MatchString(text) }

// hasOnlyWords reports whether a row has distinct names in place of its keys and values. Without a
// date that may be one bad value, so the row must also follow a gap or name a column of subjects.
func (s *sections) hasOnlyWords(a *Assembler, row *Row) bool {
	if s.isCSV && len(row.Fields) != a.width {
		return false // This may be prose with commas. Rows of its width would be bad in any case.
	}
	for _, i := range s.keys {
		text := row.text(i)
		if text == "" && s.names[i] != "" || slices.Contains(s.dates, i) && (strings.ContainsFunc(text, unicode.IsDigit) || IsTotal(text)) {
			return false
		}
	}
	var words []string
	for _, i := range s.values {
		text := row.text(i)
		isCode := a.spread != nil && allDigits(text) && allDigits(s.names[i]) && len(text) == len(s.names[i])
		switch {
		case text == "":
		case !isCode && (a.isNumberAt(row, i) || !a.isWordAt(row, i)), slices.Contains(words, text):
			return false
		default:
			words = append(words, text)
		}
	}
	namesSubjects := func() bool {
		return slices.ContainsFunc(s.keys, func(i int) bool {
			return colkind.Names("subject").Has(row.text(i)) && !shortTicker.MatchString(row.text(i))
		})
	}
	switch {
	case len(s.values) == 0:
		return len(s.dates) == 0 && s.followsGap(row) && namesSubjects()
	case len(words) == 0 || s.firstData == 0 || row.Line <= s.firstData:
		return false
	}
	return len(s.dates) > 0 || s.followsGap(row) || namesSubjects()
}

// periodName matches the names of periods that are not dates in the layout of the file.
var periodName = regexp.MustCompile(`(?i)^(Q[1-4]|[1-4]Q|H[12]|[12]H|[FC]Y ?\d|[1-4一二三四]季度|\d\d?月|\d\d?[./-]\d\d?[./-]\d\d)|` +
	`(^|[^\d.,])(19|20)\d\d($|[^\d.,])|^(jan|feb|mar|apr|may|june?|july?|aug|sept?|oct|nov|dec)(uary|ruary|ch|il|ust|ember|ober)?\b`)

// hasPeriods reports whether a row has distinct periods, and no amounts, below a header of dates.
// Years can be amounts too, so they need further evidence.
func (s *sections) hasPeriods(a *Assembler, row *Row, unlabelled bool) bool {
	var periods []string
	var years []int
	numeric := 0
	for _, i := range s.values {
		text := row.name(i)
		switch {
		case colkind.IsYear(text):
			year, _ := strconv.Atoi(text) // IsYear has parsed it.
			years = append(years, year)
		case colkind.IsDay(text), len(text) == len("202312") && allDigits(s.names[i]) && len(s.names[i]) == len(text) && a.isHeaderDate(text):
			numeric++
		case a.isNumberAt(row, i):
			return false
		case text == "" || !periodName.MatchString(text):
			continue
		}
		if slices.Contains(periods, text) {
			return false
		}
		periods = append(periods, text)
	}
	setApart := s.followsGap(row)
	switch {
	case len(periods) > len(years)+numeric, len(periods) > 0 && unlabelled && setApart:
		return true
	case len(years) > 0:
		return numeric == 0 && areConsecutive(years) && (setApart || unlabelled || len(years) > 2)
	}
	return numeric > 1
}

// areConsecutive reports whether there are several years, and they count up or down by one.
func areConsecutive(years []int) bool {
	for i := 1; i < len(years); i++ {
		if step := years[i] - years[i-1]; step != years[1]-years[0] || step*step != 1 {
			return false
		}
	}
	return len(years) > 1
}

// isHeaderDate reports whether a text is a date in the layout of the file.
func (a *Assembler) isHeaderDate(text string) bool {
	_, err := a.dates.read(new(a.spreadDates), cells.Text, text)
	return err == nil
}

// isNumberAt reports whether a cell is a number in any notation.
func (a *Assembler) isNumberAt(row *Row, field int) bool {
	text, t := row.text(field), cells.TypeAt(row.Types, field)
	return text != "" && (t == cells.Number || t == cells.Money || t == cells.Text && a.numbers.IsNumber(text))
}

// isWordAt reports whether a cell is text with a letter, and does not stand for a missing value.
func (a *Assembler) isWordAt(row *Row, field int) bool {
	text := row.text(field)
	return cells.TypeAt(row.Types, field) == cells.Text && strings.ContainsFunc(text, unicode.IsLetter) && !colkind.IsMissing(text) &&
		!cells.IsErrorValue(text)
}

// indicatorIn returns the indicator that a row names, or "".
func (a *Assembler) indicatorIn(row *Row) string {
	for _, i := range a.used {
		if a.actions[i][0].kind == kindIndicator {
			return row.text(i)
		}
	}
	return ""
}
