package times

import (
	"fmt"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Parse reads a text in one of Forms. Surrounding space is not part of a form. It allocates nothing
// for what it accepts.
func Parse(text string) (Span, error) {
	if span, ok := parseDate(text); ok {
		return span, nil
	}
	if allDigits(text) {
		return parseDigits(text)
	}
	return parseClock(text)
}

// Lower reads a text as a lower bound; see Span.Lower.
func Lower(text string) (int64, error) {
	span, err := Parse(text)
	return span.Lower(), err
}

// Upper reads a text as an upper bound; see Span.Upper.
func Upper(text string) (int64, error) {
	span, err := Parse(text)
	return span.Upper(), err
}

// Date reads a text as a report_date or declare_date; see Span.Date.
func Date(text string) (int64, error) {
	span, err := Parse(text)
	return span.Date(), err
}

// IsUnix reports whether a text that Parse accepts is a Unix time, and not a year or a day.
func IsUnix(text string) bool {
	if !allDigits(text) {
		return false
	}
	span, err := parseDigits(text)
	return err == nil && span.first == span.last
}

// parseDate reads the forms that have a separator and no time of day.
func parseDate(text string) (_ Span, ok bool) {
	switch len(text) {
	case len("2023-12-31"):
		if sep := text[4]; sep != '-' && sep != '/' || text[7] != sep {
			return Span{}, false
		}
		return dayIn(text)
	case len("2023-12"):
		year, okYear := digitsAt(text, 0, 4)
		month, okMonth := digitsAt(text, 5, 7)
		if text[4] != '-' || !okYear || !okMonth {
			return Span{}, false
		}
		return Months(year, month, month)
	case len("2023Q4"):
		year, okYear := digitsAt(text, 0, 4)
		quarter, okQuarter := digitsAt(text, 5, 6)
		if text[4] != 'Q' && text[4] != 'q' || !okYear || !okQuarter {
			return Span{}, false
		}
		return Quarter(year, quarter)
	}
	return Span{}, false
}

// dayIn reads the day that the first ten bytes of a text are, whatever separates its parts.
func dayIn(text string) (_ Span, ok bool) {
	year, okYear := digitsAt(text, 0, 4)
	month, okMonth := digitsAt(text, 5, 7)
	day, okDay := digitsAt(text, 8, 10)
	if !okYear || !okMonth || !okDay {
		return Span{}, false
	}
	return Day(year, month, day)
}

// allDigits reports whether a text is digits with an optional minus.
func allDigits(text string) bool {
	if text != "" && text[0] == '-' {
		text = text[1:]
	}
	_, ok := digitsAt(text, 0, len(text))
	return ok && text != ""
}

// parseDigits reads digits with an optional minus.
func parseDigits(text string) (Span, error) {
	switch len(text) {
	case len("2023"):
		if year, ok := digitsAt(text, 0, 4); ok && text[0] != '0' {
			span, _ := Months(year, 1, 12)
			return span, nil
		}
	case len("20231231"):
		if n, ok := digitsAt(text, 0, 8); ok {
			if span, ok := compactDay(n); ok {
				return span, nil
			}
		}
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || text[0] == '0' && len(text) > 1 || text[0] == '-' && text[1] == '0' {
		return Span{}, fmt.Errorf("%w: use %s", ErrForm, Forms)
	}
	seconds, err := checkSeconds(n)
	if err != nil {
		return Span{}, err
	}
	return Moment(seconds), nil
}

// compactDay reads the number YYYYMMDD in the years 1900 to 2099.
func compactDay(n int) (_ Span, ok bool) {
	year := n / 10_000
	if year < 1900 || year > 2099 {
		return Span{}, false
	}
	return Day(year, n/100%100, n%100)
}

// Number reads a number that is not text, as JSON has them: UTC seconds. A number that would be a
// day or a year as text is refused, as is what Parse refuses.
func Number(n int64) (int64, error) {
	if n >= minSeconds && n < maxSeconds { // nearly all
		return n, nil
	}
	if n >= 1_000 && n <= 9_999 {
		return 0, fmt.Errorf("%w: write a year as text: %q", ErrForm, strconv.FormatInt(n, 10))
	}
	if n >= 19000101 && n <= 20991231 {
		if span, ok := compactDay(int(n)); ok {
			return 0, fmt.Errorf("%w: write a day as text: %q", ErrForm, Format(span.Date()))
		}
	}
	return checkSeconds(n)
}

// Numbers of nine to eleven digits are UTC seconds.
const (
	minSeconds = 100_000_000
	maxSeconds = 100_000_000_000
)

// checkSeconds returns a number that can only be meant as UTC seconds, or says what else it may be.
func checkSeconds(n int64) (int64, error) {
	const day, milli = protocol.SecondsPerDay, 1_000
	size := max(n, -n)                                                  // the least of all numbers has none, and is refused below
	midnight := n%day == 0 && (size < maxSeconds || n%(day*milli) != 0) // the latter is a midnight in milliseconds too
	switch {
	case size >= minSeconds && size < maxSeconds || midnight:
		if n < protocol.MinTime || n > protocol.MaxTime {
			return 0, ErrRange
		}
		return n, nil
	}
	return 0, refuse(n, size)
}

// refuse returns why a number is not taken for UTC seconds, with the form to use where it can be
// told.
func refuse(n, size int64) error {
	const firstDay, lastDay, epoch = 10_000, 100_000, 25_569 // spreadsheets count days, and 1970-01-01 is number 25,569
	switch {
	case n >= firstDay && n < lastDay:
		return fmt.Errorf("%w: if it is a spreadsheet day number, write %s", ErrForm,
			Format((n-epoch)*protocol.SecondsPerDay))
	case size >= maxSeconds && size < 1_000*maxSeconds && n/1_000 >= protocol.MinTime:
		return fmt.Errorf("%w: if it is milliseconds, write %s, or %d seconds", ErrForm, Format(n/1_000), n/1_000)
	}
	return fmt.Errorf("%w: use %s", ErrForm, Forms)
}
