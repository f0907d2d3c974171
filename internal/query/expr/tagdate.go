package expr

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// A tag may hold a date as a text, such as the date of the next earnings call. date(tag("kind"))
// converts such tags to a date. A subject may have several tags of one kind, and the earliest date
// then counts.

// compileTagDate compiles date(tag("kind")).
func (c *compiler) compileTagDate(n *node, ctx evalContext) (compiledValue, error) {
	v, err := c.compileOperand(n.args[0], ctx, Set)
	if err == nil {
		v.typ, v.id = Date, c.emit(ctx, codeDate, Date, v.id)
	}
	return v, err
}

// earliestDays fills dst with the earliest day in each set. The result is missing if no text of the
// set is a day.
func (s *Sets) earliestDays(dst []float64) []float64 {
	for i := range dst {
		dst[i] = missing
		for _, text := range s.Of(i) {
			day := dayOfTag(text)
			noDayYet := dst[i] != dst[i]
			if day < dst[i] || noDayYet {
				dst[i] = day
			}
		}
	}
	return dst
}

// dayOfTag is like ParseDay, but ignores the time of day in a text such as
// 2024-01-31T16:30:00-05:00.
func dayOfTag(text string) float64 {
	if n := len(time.DateOnly); len(text) > n && (text[n] == 'T' || text[n] == ' ') {
		text = text[:n]
	}
	return ParseDay(text)
}

// ParseDay returns a date as days since 1970-01-01, or NaN unless the text denotes a single day.
func ParseDay(text string) float64 {
	// A text such as 2024 or 2024-01 also parses, but covers more than one day.
	span, err := times.Parse(text)
	if err != nil || span.Upper()-span.Lower() != secondsPerDay-1 {
		return missing
	}
	return float64(floorDay(span.Lower()))
}
