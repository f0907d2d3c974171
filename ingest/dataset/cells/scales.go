package cells

import (
	"fmt"
	"slices"
	"strings"
)

// germanScales are the scale abbreviations of German, in lower case. Bio is always rejected.
var germanScales = map[string]int{"tsd": 3, "mio": 6, "mrd": 9, "bio": 12}

// isThousandPrefix reports whether a T starts a unit such as T€ or TEUR, which means a thousand.
// T$ is also in use for a trillion dollars.
func (s *spelling) isThousandPrefix() bool {
	return s.detached && s.joined && !strings.Contains(s.currency, "$")
}

// checkScale returns an error if the scale of a number depends on the writer's language or trade.
func (n *Numbers) checkScale(s *spelling) error {
	if s.scale == "" {
		return nil
	}
	const english = "write the number in full, or use -suffix scale for "
	chosen := n.Suffix == SuffixScale
	comma := n.Decimal == ',' || s.hasDecimalComma()
	var why string
	switch word := strings.ToLower(s.scale); {
	case word == "bio":
		why = "10^9 or 10^12: write the number in full"
	case word == "t" && s.german:
	case word == "t" && s.currency != "" && (s.joined || s.detached && !slices.Contains(pointCurrencies, s.currency)):
		why = "a thousand or a trillion: write the number in full"
	case chosen:
	case word == "t" && (comma || !slices.Contains(pointCurrencies, s.currency) && (s.detached || s.currency != "")):
		why = "a thousand, a trillion or tonnes: " + english + "a trillion"
	case comma && slices.Contains([]string{"b", "billion", "trillion"}, word):
		why = "a short or a long scale (a billion is 10^9 or 10^12): " + english + "the short one"
	case word == "m" && n.doubleM:
		why = "a million or, beside MM, a thousand: " + english + "a million"
	}
	if why == "" {
		return nil
	}
	return fmt.Errorf("%w: %q can be %s", ErrTwoNumbers, s.scale, why)
}

// hasDecimalComma reports whether a number can only be read with a decimal comma.
func (s *spelling) hasDecimalComma() bool {
	by, _, sole := s.soleReading(nil)
	return sole && by.Decimal == ','
}

// fractionUnits are the units that are a fraction of one, in lower case, with their powers of ten.
var fractionUnits = map[string]int{"bp": -4, "bps": -4, "‱": -4, "基点": -4, "个基点": -4, "‰": -3}

// cutUnit removes one of fractionUnits.
func (s *spelling) cutUnit() bool {
	end := strings.LastIndexAny(s.number, "0123456789)") + 1
	if s.percent || s.unit != 0 || end == 0 {
		return false
	}
	if s.unit = fractionUnits[strings.ToLower(strings.TrimSpace(s.number[end:]))]; s.unit != 0 {
		s.number = s.number[:end]
	}
	return s.unit != 0
}
