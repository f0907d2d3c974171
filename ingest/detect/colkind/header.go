package colkind

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// HeaderSample is the number of rows by which a header is judged.
const HeaderSample = 100

// DataInHeader returns a cell which suggests that the first of some rows is data, and not a header;
// "" = there is none. keys are the columns of subjects and dates, as far as they are known. Only a
// day above other days is certain, since a column may be named 0.25 or CODE.
func DataInHeader(rows [][]string, keys []int) (cell string, certain bool) {
	day, isNamed := "", false
	for i, top := range rows[0] {
		below, isKey := valuesBelow(rows, i), slices.Contains(keys, i)
		if IsMissing(top) {
			isNamed = isNamed || isKey
			continue
		}
		kind := kindOf(top)
		unlike := len(slices.DeleteFunc(slices.Clone(below), func(text string) bool { return kindOf(text) == kind }))
		switch {
		case len(below) > 0 && unlike == len(below):
			return "", false
		case kind == Date && 2*unlike > len(below): // The few dates below are those of further headers.
			return "", false
		case kind == Date:
			day = cmp.Or(day, top)
		case len(below) == 0:
		case kind == Number && (isKey || strings.ContainsAny(top, ".,-")):
			cell = cmp.Or(cell, top)
		case kind == Number:
		case Names("table-id").Has(top) || Names("list-name").Has(top) || Names("report-date").Has(top):
			isNamed = true
		case slices.Contains(below, top), isKey && isCodeAmong(top, below):
			cell = cmp.Or(cell, top)
		default:
			isNamed = isNamed || isKey
		}
	}
	if day != "" || isNamed {
		return day, day != ""
	}
	return cell, false
}

// valuesBelow returns the values of a column after the first row. Files that were concatenated
// repeat their header, so copies of that row do not count.
func valuesBelow(rows [][]string, column int) (values []string) {
	for _, row := range rows[1:] {
		if column < len(row) && !IsMissing(row[column]) && !slices.Equal(row, rows[0]) {
			values = append(values, row[column])
		}
	}
	return values
}

// kindOf returns Date, Number or Text for one cell.
func kindOf(text string) Kind {
	switch {
	case !strings.ContainsAny(text, "0123456789"):
		return Text
	case IsDay(text), spelledDay.MatchString(text) && !new(cells.Numbers).IsNumber(text):
		return Date
	case new(cells.Numbers).IsNumber(text):
		return Number
	}
	return Text
}

var runs = regexp.MustCompile(`[A-Z]+|[a-z]+|\d+`)

// shapeOf reduces a code to its pattern: 0.A for 600519.SH.
func shapeOf(text string) string {
	return runs.ReplaceAllStringFunc(text, func(run string) string {
		switch {
		case run[0] >= 'a':
			return "a"
		case run[0] >= 'A':
			return "A"
		}
		return "0"
	})
}

// isCodeAmong reports whether a text is a code with the pattern of one of some others: it has
// digits, or is in capitals and no longer than a ticker.
func isCodeAmong(text string, codes []string) bool {
	shape := shapeOf(text)
	isTicker := strings.Contains(shape, "A") && !strings.Contains(shape, "a") && (len(text) <= len("GOOGL") || shape != "A")
	return (isTicker || strings.Contains(shape, "0")) && slices.ContainsFunc(codes, func(code string) bool { return shapeOf(code) == shape })
}
