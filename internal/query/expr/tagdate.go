package expr

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// tagDate compiles date(tag("kind")).
func (c *compiler) tagDate(n *node, at context) (value, error) {
	v, err := c.operand(n.args[0], at, Set)
	if err == nil {
		v.typ, v.id = Date, c.emit(at, codeDate, Date, v.id)
	}
	return v, err
}

// earliestDays fills dst with the earliest day that each set has, or with missing.
func (s *Sets) earliestDays(dst []float64) []float64 {
	for i := range dst {
		dst[i] = missing
		for _, text := range s.Of(i) {
			if day := dayOfTag(text); day < dst[i] || dst[i] != dst[i] {
				dst[i] = day
			}
		}
	}
	return dst
}

// dayOfTag is ParseDay, but ignores the time in a text such as 2024-01-31T16:30:00-05:00.
func dayOfTag(text string) float64 {
	if n := len(time.DateOnly); len(text) > n && (text[n] == 'T' || text[n] == ' ') {
		text = text[:n]
	}
	return ParseDay(text)
}

// ParseDay returns a date as days since 1970-01-01, or NaN unless the text denotes a single day.
func ParseDay(text string) float64 {
	span, err := times.Parse(text)
	if err != nil || span.Upper()-span.Lower() != secondsPerDay-1 {
		return missing
	}
	return float64(floorDay(span.Lower()))
}
