package benchfmt

import (
	"math"
	"strconv"
	"strings"
)

// significant is the least number of digits of a printed figure.
const significant = 3

// Number returns a figure with three digits, or all digits before the point: 0.123, 12.3, 1,230.
func Number(v float64) string {
	if v == 0 || math.IsInf(v, 0) || math.IsNaN(v) {
		return strconv.FormatFloat(v, 'g', -1, 64)
	}
	before := int(math.Floor(math.Log10(math.Abs(v)))) + 1
	text := strconv.FormatFloat(v, 'f', max(0, significant-max(before, 1)), 64)
	if before <= 0 {
		text = strconv.FormatFloat(v, 'f', min(significant-before, 6), 64)
	}
	whole, part, _ := strings.Cut(text, ".")
	for at := len(whole) - 3; at > 0 && whole[at-1] != '-'; at -= 3 {
		whole = whole[:at] + "," + whole[at:]
	}
	if part != "" {
		return whole + "." + part
	}
	return whole
}

// Rounded formats a number with three significant digits: 5.20, 212,000.
func Rounded(v float64) string { return Number(Round(v)) }

// Round returns the number that Rounded shows.
func Round(v float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', significant, 64), 64) // the syntax is valid
	return rounded
}

// Rate formats a number of operations per second. It returns "" for 0, which means unknown.
func Rate(v float64) string {
	switch {
	case v == 0:
		return ""
	case v < 1:
		return "1 in " + Micros(1e6/v)
	}
	return Rounded(v) + "/s"
}

// Millis formats a time in milliseconds with a suitable unit.
func Millis(v float64) string { return Micros(1e3 * v) }

// Micros formats a time in microseconds with a suitable unit.
func Micros(v float64) string {
	switch v = Round(v); {
	case v >= 1e6:
		return Number(v/1e6) + " s"
	case v >= 1e3:
		return Number(v/1e3) + " ms"
	}
	return Number(v) + " µs"
}

// Bytes formats a size in bytes, or a difference of sizes, with a suitable unit.
func Bytes(v float64) string {
	if math.Abs(Round(v)) >= 1e6 {
		return Rounded(v/1e6) + " MB"
	}
	return Rounded(v) + " B"
}
