package lex

import (
	"fmt"
	"strconv"
)

// ParseAge parses the setting fresh of a screen or a formula. Unlike the span of a function, it may
// be 0.
func ParseAge(text string) (n int, unit byte, err error) {
	if last := len(text) - 1; last > 0 {
		limit := uint64(MaxSpan(text[last]))
		if n, err := strconv.ParseUint(text[:last], 10, 32); err == nil && limit > 0 && n <= limit {
			return int(n), text[last], nil
		}
	}
	return 0, 0, fmt.Errorf("found %.40q, expected a span of at most 100 years, such as 200d, 6m, 2q or 1y", text)
}
