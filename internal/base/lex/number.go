package lex

import (
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/timespan"
)

// scales has the power of ten of each suffix of a number. m is a month.
var scales = map[string]int{"%": -2, "k": 3, "K": 3, "M": 6, "b": 9, "B": 9, "T": 12, "万": 4, "亿": 8}

// number reads a number with its suffix, or a span.
func (l *Lexer) number(t *Token) (err error) {
	l.skipDigits()
	whole := l.pos
	if l.digitAt(1) && l.text[l.pos] == '.' {
		l.pos++
		l.skipDigits()
	}
	mantissa := l.text[t.Pos:l.pos]
	exponent := l.exponent()
	literal, suffix := l.text[t.Pos:l.pos], l.text[l.pos:l.pos+NameLength(l.text[l.pos:])]
	if strings.HasPrefix(l.text[l.pos:], "%") {
		suffix = "%"
	}
	if l.pos += len(suffix); l.pos == whole+1 && timespan.Max(l.text[whole]) > 0 {
		return l.span(t, whole)
	}
	found := l.text[t.Pos:l.pos]
	if suffix != "" {
		scale, ok := scales[suffix]
		if !ok {
			return errorAt(t.Pos, "found %q, expected a number such as 1.5B, or a span in d, w, m, q or y; put a name that begins with a digit "+
				"in backquotes", found)
		}
		power, err := strconv.Atoi(exponent)
		if err != nil {
			return errorAt(t.Pos, "found %q, expected a smaller exponent", found)
		}
		literal = mantissa + "e" + strconv.Itoa(max(min(power, 1e9), -1e9)+scale) // the decimal number is rounded once
	}
	t.Kind = Number
	if t.Number, err = strconv.ParseFloat(literal, 64); err != nil {
		return errorAt(t.Pos, "found %q, expected a number below 1.8e308", found)
	}
	return nil
}

// exponent reads an exponent, and returns it without its letter; "0" if there is none.
func (l *Lexer) exponent() string {
	from, rest := l.pos+1, l.text[l.pos:]
	if len(rest) < 2 || rest[0] != 'e' && rest[0] != 'E' || !l.digitAt(1) && (rest[1] != '+' && rest[1] != '-' || !l.digitAt(2)) {
		return "0"
	}
	l.pos += 2
	l.skipDigits()
	return l.text[from:l.pos]
}

func (l *Lexer) skipDigits() {
	for l.digitAt(0) {
		l.pos++
	}
}

// digitAt reports whether there is a digit so many bytes on.
func (l *Lexer) digitAt(on int) bool {
	at := l.pos + on
	return at < len(l.text) && l.text[at] >= '0' && l.text[at] <= '9'
}

// span reads the digits of t as those of a span, whose unit is the byte at unit.
func (l *Lexer) span(t *Token, unit int) error {
	n, err := strconv.Atoi(l.text[t.Pos:unit])
	t.Kind, t.Number, t.Unit = Span, float64(n), l.text[unit]
	if err != nil || n < 1 || n > timespan.Max(t.Unit) {
		return errorAt(t.Pos, "found %q, expected a span from 1 month, quarter, year or day to 100 years", l.text[t.Pos:l.pos])
	}
	return nil
}
