package protocol

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
)

// Format describes how a number is displayed to people. It never changes the values in a response.
type Format struct {
	// given is false for the zero Format.
	given bool
	// grouped is true if commas separate the thousands.
	grouped  bool
	decimals int
	// suffix is "", "%", "K", "M" or "B".
	suffix string
}

var (
	formatPattern = regexp.MustCompile(`^(#,##)?0(?:\.(0{1,12}))?([%KMB]?)$`)
	formatScales  = map[string]float64{"": 1, "K": 1e3, "M": 1e6, "B": 1e9}
	errFormat     = errors.New("expected a display format such as 0, 0.00, #,##0, 0.0% or #,##0.0M")
)

// ParseFormat parses a display format such as 0.00 or #,##0.0M. A format has up to three parts:
//
//   - It begins with 0, or with #,##0 to group the thousands.
//   - A point may follow, with a 0 for each of up to 12 decimals.
//   - It may end with % for a percentage, or with K, M or B for thousands, millions or billions.
//
// The empty text gives the zero Format, which shows all digits.
func ParseFormat(text string) (Format, error) {
	if text == "" {
		return Format{}, nil
	}
	parts := formatPattern.FindStringSubmatch(text)
	if parts == nil {
		return Format{}, errFormat
	}
	return Format{given: true, grouped: parts[1] != "", decimals: len(parts[2]), suffix: parts[3]}, nil
}

// Text formats v, which must be finite.
func (f Format) Text(v float64) string {
	if !f.given {
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	if f.suffix == "%" {
		v *= 100
	} else {
		v /= formatScales[f.suffix]
	}
	text, negative := strings.CutPrefix(strconv.FormatFloat(v, 'f', f.decimals, 64), "-")
	if f.grouped {
		whole, _, _ := strings.Cut(text, ".")
		for at := len(whole) - 3; at > 0; at -= 3 {
			text = text[:at] + "," + text[at:]
		}
	}
	// A negative value that rounds to zero gets no sign.
	if negative && strings.Trim(text, "0.") != "" {
		text = "-" + text
	}
	return text + f.suffix
}
