package cells

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Percent says what a percent sign does.
type Percent uint8

// The meanings of 12 %.
const (
	PercentUnsaid   Percent = iota // an error
	PercentFraction                // 0.12
	PercentNumber                  // 12
)

// Numbers says how a file writes numbers. The zero value reads a decimal point, unambiguous
// thousands separators, and Common as no value.
type Numbers struct {
	// Decimal is '.' or ','; 0 = not said, which is a point unless Foreign makes that doubtful.
	Decimal byte
	// Thousands separates groups of three digits; 0 = nothing does. A space stands for every kind
	// of space, an apostrophe for both kinds.
	Thousands byte
	Percent   Percent
	Suffix    Suffix
	// Missing are texts that mean "no value", beside Common. A number among them means so however
	// it is written: -200 is also -200,0.
	Missing []string
	// Foreign says that the text may come from where people write decimal commas, so that 1.234
	// may be a thousand.
	Foreign bool
	// NeedsSuffix rejects letters after a number, unless Suffix says what they are.
	NeedsSuffix bool
	// Flagged receives the first text whose letters were dropped as flags without SuffixFlags.
	Flagged string
	// Currency receives the sign or code of each number that has one. The caller clears it.
	Currency string

	sentinels []float64 // the numbers in Missing
	strict    bool      // only Decimal and Thousands apply, even to a text with a single reading
	learned   bool      // Decimal comes from a sample, not from the user
	doubleM   bool      // the sample has MM for a million, so M may be a thousand
}

// Common are the texts that always mean "no value", in any case.
var Common = []string{"NA", "N/A", "NULL", "None", "nan", "-", "--", ".", "..", "...", "n.a.", "#N/A", "—", "――", ":"}

// Validate returns why the options cannot be used, and prepares them.
func (n *Numbers) Validate() error {
	if n.Decimal != 0 && n.Decimal == n.Thousands {
		return fmt.Errorf("%w: decimal and thousands are both %q", ErrOption, n.Decimal)
	}
	if n.Decimal == 0 && n.Thousands == '.' {
		n.Decimal = ','
	}
	n.sentinels = nil
	for _, word := range n.Missing {
		if v, err := strconv.ParseFloat(word, 64); err == nil && !math.IsNaN(v) {
			n.sentinels = append(n.sentinels, v)
		}
	}
	return nil
}

// IsMissing reports whether a text means "no value".
func (n *Numbers) IsMissing(text string) bool {
	if len(text) <= len("――") {
		for _, word := range Common {
			if strings.EqualFold(text, word) {
				return true
			}
		}
	}
	return slices.Contains(n.Missing, text)
}

// Parse reads a text without space around it. It returns protocol.Missing for one that means "no
// value".
func (n *Numbers) Parse(text string) (float64, error) {
	if n.Decimal == '.' || n.Decimal == 0 && n.Thousands == 0 && !n.Foreign {
		if v, ok := plain(text); ok {
			return n.present(v), nil
		}
	}
	if n.IsMissing(text) {
		return protocol.Missing, nil
	}
	v, err := n.local(text)
	if err != nil {
		return 0, err
	}
	return n.present(v), nil
}

// present returns v, or protocol.Missing where v is a sentinel.
func (n *Numbers) present(v float64) float64 {
	if n.sentinels != nil && slices.Contains(n.sentinels, v) {
		return protocol.Missing
	}
	return v
}

// Plain reads a number with a decimal point, as programs write it.
func Plain(text string) (float64, error) {
	if v, ok := plain(text); ok {
		return v, nil
	}
	return 0, reason(text)
}

// plain is Plain without a reason.
func plain(text string) (float64, bool) {
	if v, ok := decimal(text); ok {
		return v, true
	}
	v, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		return 0, false
	}
	if len(text) > 2 && (text[1]|0x20 == 'x' || text[2]|0x20 == 'x') || strings.IndexByte(text, '_') >= 0 {
		return 0, false // ParseFloat also reads Go's -0x1p-2 and 1_000
	}
	return v, true
}

// reason returns why plain refuses a text.
func reason(text string) error {
	v, err := strconv.ParseFloat(text, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return ErrNumberRange
	case err == nil && (math.IsNaN(v) || math.IsInf(v, 0)):
		return ErrNotFinite
	}
	return ErrNumber
}

// grouped reports whether a text with a decimal point could be a whole number whose thousands are
// separated by points: 1.234 and -12.345.678, but not 0.123.
func grouped(text string) bool {
	text = strings.TrimLeft(text, "+-")
	return strings.IndexByte(text, '.') > 0 && groups(text, '.')
}

// groups reports whether a text is digits in groups of three.
func groups(text string, separator byte) bool {
	for first := true; ; first = false {
		group, rest, more := strings.Cut(text, string(separator))
		if len(group) != 3 && (!first || len(group) == 0 || len(group) > 3) || strings.Trim(group, "0123456789") != "" {
			return false
		}
		if !more {
			return true
		}
		if first && group[0] == '0' {
			return false
		}
		text = rest
	}
}

// indianGroups matches digits grouped in lakhs and crores: 1,23,45,678.
var indianGroups = regexp.MustCompile(`^[1-9]\d?(,\d\d)+,\d{3}$`)

// local reads a number as the file writes it.
func (n *Numbers) local(text string) (float64, error) {
	s, err := n.peel(text)
	if err != nil {
		return 0, err
	}
	if (s.flagged || s.currency != "") && n.IsMissing(s.number) {
		return protocol.Missing, nil
	}
	if s.percent && n.Percent == PercentFraction {
		s.power -= 2
	}
	if s.power += s.unit; s.unit != 0 && n.Percent == PercentNumber {
		s.power += 2 // in percent, like the cells beside it
	}
	v, ok := s.readBy(n)
	if ok && n.Decimal == 0 && n.Thousands == 0 && s.pointMayGroup(n.Foreign) {
		return 0, fmt.Errorf("%w, and no option resolves it: %s", ErrTwoNumbers, s.readings())
	}
	if !ok && !n.strict && n.Thousands == 0 {
		// A decimal comma is safe only where 1.234 in another cell would not be read as a fraction.
		_, v, ok = s.soleReading(func(m *Numbers) bool {
			return m.Decimal == cmpByte(n.Decimal, '.') || n.Decimal == 0 && n.Foreign
		})
	}
	if !ok && !n.strict && n.Thousands == 0 && n.Decimal != 0 && !n.learned {
		// The user chose the decimal separator, so the other one can only separate thousands.
		other := byte(',')
		if n.Decimal == ',' {
			other = '.'
		}
		v, ok = s.readBy(&Numbers{Decimal: n.Decimal, Thousands: other})
	}
	switch {
	case !ok:
		return 0, s.advise(text)
	case s.percent && n.Percent == PercentUnsaid:
		return 0, fmt.Errorf("%w: -percent fraction divides it by 100, -percent number keeps it unchanged", ErrPercent)
	}
	if err := n.checkScale(&s); err != nil {
		return 0, err
	}
	if s.flagged && n.Suffix != SuffixFlags && n.NeedsSuffix {
		return 0, fmt.Errorf("%w: its letters can be a unit, which needs converted values, or an observation flag, which -suffix flags "+
			"drops", ErrTwoNumbers)
	}
	if s.flagged && n.Suffix != SuffixFlags && n.Flagged == "" {
		n.Flagged = strings.Clone(text)
	}
	n.Currency = s.currency
	return v, nil
}

// spaces are the characters that stand for a space, or an apostrophe, between thousands.
var spaces = map[byte][]string{' ': {" ", "\u00a0", "\u202f", "\u2009"}, '\'': {"'", "’"}}

// digits turns a number of the file into one with a decimal point and nothing between thousands.
func (n *Numbers) digits(text string) (string, bool) {
	point := string(cmpByte(n.Decimal, '.'))
	whole, fraction, hasFraction := strings.Cut(text, point)
	if n.Thousands != 0 {
		separator := n.Thousands
		for _, other := range spaces[separator] {
			whole = strings.ReplaceAll(whole, other, string(separator))
		}
		if strings.IndexByte(whole, separator) >= 0 {
			if !groups(whole, separator) && (separator != ',' || !indianGroups.MatchString(whole)) {
				return "", false
			}
			whole = strings.ReplaceAll(whole, string(separator), "")
		}
	}
	if strings.ContainsAny(whole, ".,") || strings.ContainsAny(fraction, ".,") {
		return "", false
	}
	if hasFraction {
		whole += "." + fraction
	}
	return whole, whole != ""
}

// cmpByte returns the first byte that is not 0.
func cmpByte(a, b byte) byte {
	if a != 0 {
		return a
	}
	return b
}
