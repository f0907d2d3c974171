package colkind

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// classifyNumbers finds out what a column of plain numbers is; false = it has other text. Amounts
// of nine digits are valid Unix times, and codes are valid amounts, so the name has to decide.
func (c *Column) classifyNumbers() bool {
	digits := make([]string, 0, len(c.Values))
	for _, text := range c.Values {
		if _, err := cells.Plain(text); err != nil {
			return false
		}
		if whole, ok := cells.Whole(text); ok {
			text = whole
		}
		digits = append(digits, text)
	}
	c.Kind = Number
	if !every(digits, func(text string) bool { return strings.Trim(text, "0123456789") == "" }) {
		return true
	}
	padded := slices.ContainsFunc(digits, func(text string) bool { return len(text) > 2 && text[0] == '0' })
	switch {
	case Pattern("code").MatchString(c.Header):
		c.Kind = Code
	case every(digits, IsDay):
		c.Kind = Date
	case Pattern("index").MatchString(c.Header) && !padded && isRowNumbers(c.Header, digits), Pattern("flag").MatchString(c.Header):
		c.Kind = Label
	case every(digits, IsYear):
		c.Kind = Year
	case isDateName(c.Header) && cells.ReadsAll("", digits):
		c.Kind = Date
	case isDateName(c.Header) && len(digits[0]) == len("202312") && cells.ReadsAll("YYYYMM", digits):
		c.Kind, c.Layouts = Date, []string{"YYYYMM"}
	case padded || c.Header == "" || strings.HasPrefix(c.Header, "Unnamed: 0"):
		c.Kind = Code
	}
	return true
}

// letteredCode matches a code of digits and capitals, such as 2881A or 130A.
var letteredCode = regexp.MustCompile(`^[0-9A-Z]*[0-9][0-9A-Z]*$`)

// kindOfDigits returns the kind of a column in which most values are digits, and the others are
// words or codes with letters. It returns Text for any other column. Words must be set.
func (c *Column) kindOfDigits() Kind {
	digits := Column{Header: c.Header}
	lettered := false
	for _, text := range c.Values {
		switch {
		case strings.Trim(text, "0123456789") == "":
			digits.Values = append(digits.Values, text)
		case letteredCode.MatchString(text):
			lettered = lettered || c.Words[text] > 0
		case c.Words[text] == 0:
			return Text
		}
	}
	if 2*len(digits.Values) <= len(c.Values) || !digits.classifyNumbers() {
		return Text
	}
	const shortestCode = 4
	width := len(digits.Values[0])
	if digits.Kind == Number && lettered && width >= shortestCode && digits.All(func(text string) bool { return len(text) == width }) {
		return Code
	}
	return digits.Kind
}

// isRowNumbers reports whether the integers of an index column number the rows. Filtering and
// sorting leave gaps in them, but a column named index must start at 0: it may be a price index.
func isRowNumbers(name string, digits []string) bool {
	if name == "index" {
		return slices.Contains(digits, "0")
	}
	return slices.ContainsFunc(digits, func(text string) bool {
		n, err := strconv.Atoi(text)
		return err == nil && n < SampleRows
	})
}

// AllWithin reports whether there are texts, and all are integers in a range after some letters.
func AllWithin(texts []string, letters string, least, most int) bool {
	return len(texts) > 0 && every(texts, func(text string) bool {
		n, err := strconv.Atoi(strings.TrimLeft(text, letters))
		return err == nil && n >= least && n <= most
	})
}

func every(texts []string, test func(string) bool) bool {
	return !slices.ContainsFunc(texts, func(text string) bool { return !test(text) })
}
