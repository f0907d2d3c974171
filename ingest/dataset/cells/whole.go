package cells

import (
	"strconv"
	"strings"
)

// maxExact is the number up to which a 64-bit float holds every integer.
const maxExact = 1 << 53

// positional returns a Number without an exponent, and a whole one without a fraction.
func positional(number string) (string, error) {
	if !strings.ContainsAny(number, "eE") {
		if whole, fraction, ok := strings.Cut(number, "."); ok && whole != "" && strings.Trim(fraction, "0") == "" {
			return whole, nil
		}
		return number, nil
	}
	v, err := Plain(number)
	if err != nil {
		return "", err
	}
	if max(v, -v) > maxExact {
		return "", ErrRounded
	}
	return strconv.FormatFloat(v, 'f', -1, 64), nil
}

// Whole returns the digits of text that is a whole number printed as a float, such as 20240329.0 or
// 1.234567e+06. Programs write that for an integer column with gaps. An exponent is accepted only
// if no digit is left out: 1.23457E+11 is what remains of a longer code.
func Whole(text string) (digits string, ok bool) {
	whole, fraction, _ := strings.Cut(text, ".")
	if !isDigits(whole) || fraction == "" {
		return "", false
	}
	if strings.Trim(fraction, "0") == "" {
		return whole, true
	}
	e := strings.IndexAny(fraction, "eE")
	if e < 0 || len(whole) != 1 || whole == "0" || !isDigits(fraction[:e]) || !strings.HasPrefix(fraction[e+1:], "+") {
		return "", false
	}
	power, err := strconv.Atoi(fraction[e+2:])
	const exactDigits = 15
	if err != nil || power < 0 || power >= exactDigits || power > e || strings.Trim(fraction[power:e], "0") != "" {
		return "", false
	}
	return whole + fraction[:power], true
}

// minCodeDigits is the length from which NNNN.0 can only be a code printed as a float. Shorter keys
// such as 1.0 or 250.0 are also used for versions, sections and classifications.
const minCodeDigits = 4

// Key returns text as a subject key: a code that was printed as a float becomes its digits, and all
// other text is unchanged.
func Key(text string) string {
	n := len(text)
	if n < minCodeDigits+len(".0") || text[0] == '0' || text[1] != '.' && text[n-2] != '.' {
		return text
	}
	if digits, ok := Whole(text); ok && len(digits) >= minCodeDigits {
		return digits
	}
	return text
}

func isDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }
