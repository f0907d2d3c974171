package cells

import (
	"regexp"
	"slices"
	"strings"
)

// Learn sets the options that the user left open and that a sample of the file's numbers decides:
// beside 2,500.50, the text 1,234 has one reading. A sample with both decimal separators decides
// nothing. A later number that contradicts the sample is an error.
func (n *Numbers) Learn(texts []string) {
	var point, comma, grouping bool
	for _, text := range texts {
		s, err := n.peel(text)
		if err != nil {
			continue
		}
		// Only Eurostat writes ": c". A flag after a number may be a unit, as in "45 bp".
		if n.Suffix == "" && s.flagged && s.number == ":" {
			n.Suffix = SuffixFlags
		}
		n.doubleM = n.doubleM || strings.EqualFold(s.scale, "mm")
		if !strings.ContainsAny(s.number, ".,") || n.IsMissing(text) {
			continue
		}
		switch m, _, sole := s.soleReading(nil); {
		case sole:
			point, comma = point || m.Decimal == '.', comma || m.Decimal == ','
			grouping = grouping || m.Thousands == '.' || m.Thousands == ','
		case grouped(s.number) && !s.pointMayGroup(n.Foreign):
			point = true
		}
	}
	decimal, thousands := byte('.'), byte(',')
	if comma {
		decimal, thousands = thousands, decimal
	}
	if point == comma || n.Thousands != 0 || n.Decimal == thousands {
		return
	}
	n.Decimal, n.learned = decimal, n.learned || n.Decimal == 0
	if grouping {
		n.Thousands = thousands
	}
}

// notAmount matches what is as likely a list (1,2), a version (1.2) or a month (03.2022).
var notAmount = regexp.MustCompile(`^([1-9]\d*[.,]\d|\d\d?\.\d{4}|\d{4}\.\d\d)$`)

// LearnFromIgnored takes the decimal separator from the numeric ones of some ignored columns, if
// they agree, and neither the user nor the values decide. It must precede Learn. If that changes
// how a value is read, it returns a cell that shows the separator. If the cells may be no amounts,
// it only returns one, and taken is false.
func (n *Numbers) LearnFromIgnored(values []string, ignored [][]string) (evidence string, taken bool) {
	if n.Decimal != 0 || n.Thousands != 0 || slices.ContainsFunc(values, func(text string) bool { return n.decimalOf(text) != 0 }) {
		return "", false
	}
	var decimal byte
	for _, column := range ignored {
		if slices.ContainsFunc(column, func(text string) bool { return !n.IsMissing(text) && !n.IsNumber(text) }) {
			continue
		}
		for _, text := range column {
			switch shown := n.decimalOf(text); {
			case shown == 0 || shown == decimal && taken:
			case decimal != 0 && shown != decimal:
				return "", false
			default:
				decimal, evidence, taken = shown, text, !notAmount.MatchString(text) || n.Foreign && shown == ','
			}
		}
	}
	before, after := *n, *n
	before.Learn(values)
	after.Decimal, after.Thousands, after.learned = decimal, map[byte]byte{'.': ',', ',': '.'}[decimal], true
	if decimal == 0 || !slices.ContainsFunc(values, func(text string) bool {
		old, oldErr := before.Parse(text)
		v, err := after.Parse(text)
		return err == nil && v == v && (oldErr != nil || v != old)
	}) {
		return "", false
	}
	if taken {
		n.Decimal, n.Thousands, n.learned = after.Decimal, after.Thousands, true
	}
	return evidence, taken
}

// decimalOf returns the decimal separator that the only reading of a text has, or 0.
func (n *Numbers) decimalOf(text string) byte {
	if s, err := n.peel(text); err == nil && strings.ContainsAny(s.number, ".,") {
		if m, _, sole := s.soleReading(nil); sole {
			return m.Decimal
		}
	}
	return 0
}

// IsNumber reports whether a text is a number in any notation.
func (n *Numbers) IsNumber(text string) bool {
	s, err := n.peel(text)
	return err == nil && slices.ContainsFunc(manners, func(m Manner) bool {
		_, ok := s.readBy(&m.Numbers)
		return ok
	})
}

// LearnHeader reads suffixes as flags if a header is Eurostat's, whose first column names the
// dimensions of the rows and then that of the columns: geo\TIME_PERIOD.
func (n *Numbers) LearnHeader(first string) {
	first = strings.ToLower(strings.TrimSpace(first))
	if n.Suffix == "" && (strings.HasSuffix(first, `\time_period`) || strings.HasSuffix(first, `\time`)) {
		n.Suffix = SuffixFlags
	}
}

// LearnLayout finds the order of day and month in a sample of dates that need a layout: beside
// 31/12/2023, the text 03/04/2023 has one reading. Two-digit years always need a layout. ok is
// false if the sample does not decide.
func LearnLayout(texts []string) (layout string, ok bool) {
	texts = slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return len(Layouts(text)) == 0 })
	if layouts := DateLayouts(texts); len(layouts) == 1 && strings.Contains(layouts[0], "YYYY") {
		return layouts[0], true
	}
	return "", false
}
