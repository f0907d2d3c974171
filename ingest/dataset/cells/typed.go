package cells

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Type is the type that a file format gives a cell. A reader reports the type and writes the
// content in the one form that the type defines. What the cell then means as a value, a date or a
// key is decided here, for all formats alike: see Numbers.Value, Layout.Time and Type.Text.
type Type uint8

// The types of cells. An empty cell is no value, whatever its type is.
const (
	// Text is text as a person or another program wrote it.
	Text Type = iota
	// Number is a decimal number with a point and an optional exponent. Leading zeros, which the
	// number format of a workbook may add, stay in a key.
	Number
	// Rounded is a Number too large for its binary type to hold every integer of that size. It is a
	// valid value, but neither a key nor a date. See AppendFloat.
	Rounded
	// Instant is a point in time with the UTC offset of its own zone. See AppendInstant.
	Instant
	// Local is a calendar day or a wall-clock time without a zone. See AppendLocal.
	Local
	// Error is an error value of a spreadsheet, such as #REF!.
	Error
	// Unusable is a cell without a readable value. Its content is the cause, as a phrase for the
	// user: "D2 is a formula without a computed value". It is an error only if its column is used.
	Unusable
	// Money is a Number that a workbook displays with a currency. See AppendMoney.
	Money
	// Absent is the empty cell of a key that a JSON object lacks.
	Absent
)

// Reasons for which a typed cell is rejected.
var (
	ErrUnusable  = errors.New("unusable cell")
	ErrErrorCell = errors.New("the cell holds a spreadsheet error")
	ErrRounded   = errors.New("the number is stored as a float that may have lost its last digits; store it as text or as an integer")
)

// TypeAt returns the type of a field of a row. Fields beyond the end of types are Text.
func TypeAt(types []Type, field int) Type {
	if field < len(types) {
		return types[field]
	}
	return Text
}

// IsTime reports whether the type is Instant or Local.
func (t Type) IsTime() bool { return t == Instant || t == Local }

// AppendFloat appends a float of 32 or 64 bits and returns its type. NaN, which pandas writes for
// no value, is an empty cell.
func AppendFloat(dst []byte, v float64, bits int) ([]byte, Type) {
	if v != v {
		return dst, Text
	}
	dst = strconv.AppendFloat(dst, v, 'g', -1, bits)
	if size := max(v, -v); size > maxExact || bits == 32 && size > 1<<24 {
		return dst, Rounded
	}
	return dst, Number
}

// AppendLocal appends a wall-clock time, given in seconds since 1970-01-01 00:00 on the same clock,
// and returns its type: Local, or Unusable if it is out of range.
func AppendLocal(dst []byte, seconds int64) ([]byte, Type) {
	if seconds < protocol.MinTime || seconds > protocol.MaxTime {
		return append(dst, "the time is outside the years 1 to 9999"...), Unusable
	}
	dst = times.Append(dst, seconds)
	if dst[len(dst)-1] == 'Z' {
		dst = dst[:len(dst)-1]
	}
	return dst, Local
}

// Text returns a cell as a key, a name or other text. A whole number has neither a fraction nor an
// exponent, and a time at midnight is its day.
func (t Type) Text(content string) (string, error) {
	if content == "" {
		return "", nil
	}
	switch t {
	case Number:
		return positional(content)
	case Money:
		number, _ := cutMoney(content)
		return positional(number)
	case Rounded:
		return "", ErrRounded
	case Instant:
		if day, ok := ownMidnight(content); ok {
			return day, nil
		}
		if utc, ok := strings.CutSuffix(content, unknownOffset); ok {
			return utc + "Z", nil
		}
	case Error:
		return "", ErrErrorCell
	case Unusable:
		return "", fmt.Errorf("%w: %s", ErrUnusable, content)
	}
	return content, nil
}

// Value returns a cell as the value of an indicator. Options for the spelling of numbers apply to
// text only; Missing applies to every type.
func (n *Numbers) Value(t Type, content string) (float64, error) {
	switch t {
	case Text:
		return n.Parse(content)
	case Number, Rounded:
		v, err := Plain(content)
		if err != nil {
			return 0, err
		}
		return n.present(v), nil
	case Money:
		number, currency := cutMoney(content)
		n.Currency = strings.Clone(currency)
		return n.Value(Number, number)
	case Error:
		if n.IsMissing(content) {
			return protocol.Missing, nil
		}
		return 0, fmt.Errorf("%w: correct it, or declare that it means no value (-missing)", ErrErrorCell)
	case Unusable:
		_, err := t.Text(content)
		return 0, err
	}
	return 0, fmt.Errorf("%w: it is a date; a date column cannot be an indicator: ignore it (-ignore)", ErrNumber)
}

// Date returns a cell as a report or declare date.
func (l *Layout) Date(t Type, content string) (Date, error) {
	switch t {
	case Text:
		return l.parse(content)
	case Instant, Local:
		// The layout describes text, so it does not apply. But text in a layout with a time of day
		// is UTC by default, and a typed time in its place must be read the same way.
		own := Layout{Clock: l.Clock}
		if own.wallZone() == nil && (l.days || l.has('h')) {
			own.Zone = time.UTC
		}
		d, err := own.any(content)
		if t == Instant && strings.HasSuffix(content, "T00:00:00"+unknownOffset) && (l.Zone == nil || offsetAt(d.Seconds, l.Zone) != 0) {
			d.Kind = UTCMidnight
		}
		return d, err
	}
	text, err := t.Text(content)
	if err != nil {
		return Date{}, err
	}
	if l.parts == nil {
		return l.parse(text)
	}
	// The layout may describe the digits (YYYYMM), or the text cells of a mixed column.
	if !strings.Contains(text, ".") {
		if d, err := l.parse(text); err == nil {
			return d, nil
		}
	}
	return (&Layout{Clock: l.Clock}).any(text)
}

// errorValues are the error values of spreadsheets, as they appear in exported text.
var errorValues = []string{"#N/A", "#REF!", "#VALUE!", "#DIV/0!", "#NAME?", "#NUM!", "#NULL!", "#SPILL!", "#CALC!"}

// IsErrorValue reports whether text is an error value of a spreadsheet, which a CSV export keeps
// without its type.
func IsErrorValue(text string) bool {
	return text != "" && text[0] == '#' && slices.Contains(errorValues, text)
}
