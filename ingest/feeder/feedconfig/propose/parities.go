package propose

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
)

// direction is the way in which exchange rates are quoted.
type direction uint8

const (
	unknownDirection direction = iota
	perUnit                    // A rate is the value of one unit in the base currency.
	perBase                    // A rate is the units that one unit of the base currency buys.
)

type valueRange struct{ low, high float64 }

// dollarValues has generous bounds of the value of one unit in dollars. They serve only to tell a
// rate from its inverse.
var dollarValues = map[string]valueRange{
	"USD": {1, 1}, "EUR": {0.82, 1.65}, "GBP": {1.02, 2.2}, "CHF": {0.54, 1.5}, "CAD": {0.6, 1.11}, "AUD": {0.47, 1.11}, "NZD": {0.38, 0.9},
	"SGD": {0.52, 0.9}, "JPY": {0.004, 0.015}, "CNY": {0.11, 0.18}, "CNH": {0.11, 0.18}, "HKD": {0.12, 0.135}, "TWD": {0.025, 0.04},
	"KRW": {0.0005, 0.0012}, "INR": {0.007, 0.027}, "SEK": {0.07, 0.18}, "NOK": {0.07, 0.21}, "DKK": {0.1, 0.22}, "PLN": {0.18, 0.5},
	"BRL": {0.1, 0.7}, "MXN": {0.03, 0.12}, "ZAR": {0.04, 0.18}, "THB": {0.02, 0.04}, "ILS": {0.19, 0.4},
}

func sortedCodes(ranges map[string]valueRange) []string { return slices.Sorted(maps.Keys(ranges)) }

// namedCurrency returns the code of a major currency that is a word of a name, or "".
func namedCurrency(name string) string {
	for _, word := range colkind.Split(name) {
		if _, known := dollarValues[strings.ToUpper(word)]; known {
			return strings.ToUpper(word)
		}
	}
	return ""
}

// namedDirection returns the direction that the name of a column of rates states. A name such as
// usd_rate is used for both.
func namedDirection(name, base string) direction {
	name, base = colkind.Fold(name), strings.ToLower(base)
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(name, part) })
	}
	switch {
	case base == "":
		return unknownDirection
	case has("per"+base, "from"+base, base+"to") || base == "usd" && has("perdollar"):
		return perBase
	case name == base || has("to"+base, "in"+base, base+"per", base+"value"):
		return perUnit
	}
	return unknownDirection
}

// directionOf returns the only direction in which the rates of all major currencies are plausible.
func directionOf(ranges map[string]valueRange, base string) direction {
	unit, known := dollarValues[base]
	if !known {
		return unknownDirection
	}
	direct, inverse := true, true
	for code, seen := range ranges {
		if usual, known := dollarValues[code]; known {
			low, high := usual.low/unit.high, usual.high/unit.low
			direct = direct && seen.low >= low && seen.high <= high
			inverse = inverse && 1/seen.high >= low && 1/seen.low <= high
		}
	}
	switch {
	case direct == inverse:
		return unknownDirection
	case direct:
		return perUnit
	}
	return perBase
}
