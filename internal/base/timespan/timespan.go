// Package timespan has the limits and the parser of spans of time, such as 200d or 2q.
package timespan

import (
	"fmt"
	"strconv"
	"strings"
)

// Max returns how many of a unit make 100 years, or 0 if the letter is not a unit.
func Max(unit byte) int {
	return [...]int{0, 36_525, 5_217, 1_200, 400, 100}[1+strings.IndexByte("dwmqy", unit)]
}

// ParseAge parses the setting fresh of a screen or a formula. Unlike the span of a function, it may
// be 0.
func ParseAge(text string) (n int, unit byte, err error) {
	if last := len(text) - 1; last > 0 {
		limit := uint64(Max(text[last]))
		if n, err := strconv.ParseUint(text[:last], 10, 32); err == nil && limit > 0 && n <= limit {
			return int(n), text[last], nil
		}
	}
	return 0, 0, fmt.Errorf("found %.40q, expected a span of at most 100 years, such as 200d, 6m, 2q or 1y", text)
}
