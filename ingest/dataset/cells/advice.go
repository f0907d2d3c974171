package cells

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// manners are the ways in which numbers are written, with the options that read them.
var manners = []Manner{
	{"-decimal .", Numbers{Decimal: '.', strict: true}},
	{"-thousands ,", Numbers{Decimal: '.', Thousands: ',', strict: true}},
	{"-decimal ,", Numbers{Decimal: ',', strict: true}},
	{"-thousands .", Numbers{Decimal: ',', Thousands: '.', strict: true}},
	{"-thousands space", Numbers{Decimal: '.', Thousands: ' ', strict: true}},
	{"-decimal , -thousands space", Numbers{Decimal: ',', Thousands: ' ', strict: true}},
	{"-thousands \"'\"", Numbers{Decimal: '.', Thousands: '\'', strict: true}},
}

// readBy returns the value of a number under the separators of n.
func (s *spelling) readBy(n *Numbers) (float64, bool) {
	digits, ok := n.digits(s.number)
	if !ok {
		return 0, false
	}
	return s.value(digits)
}

// soleReading returns the value on which all manners that read a number agree, and the first of
// them that is allowed (nil allows all).
func (s *spelling) soleReading(allowed func(*Numbers) bool) (by *Numbers, value float64, ok bool) {
	read := false
	for i := range manners {
		m := &manners[i].Numbers
		v, ok := s.readBy(m)
		if !ok {
			continue
		}
		if read && v != value {
			return nil, 0, false
		}
		if value, read = v, true; by == nil && (allowed == nil || allowed(m)) {
			by = m
		}
	}
	return by, value, by != nil
}

// readings lists the options that read a number, each with its result; "" = none does.
func (s *spelling) readings() string {
	var list []string
	seen := map[string]bool{}
	for _, m := range manners {
		v, ok := s.readBy(&m.Numbers)
		if as := strconv.FormatFloat(v, 'f', -1, 64); ok && !seen[as] {
			seen[as] = true
			list = append(list, fmt.Sprintf("%s reads %s", m.Options, as))
		}
	}
	return strings.Join(list, ", ")
}

// advise returns why a text is not a number, with what the user can do.
func (s *spelling) advise(text string) error {
	if err := reason(text); !errors.Is(err, ErrNumber) {
		return err
	}
	if options := s.readings(); options != "" {
		return fmt.Errorf("%w: %s", ErrNumber, options)
	}
	if strings.HasPrefix(text, "#") {
		return fmt.Errorf("%w: it is a spreadsheet error; fix the formula, or declare that it means no value (-missing)", ErrNumber)
	}
	if strings.EqualFold(text, "true") || strings.EqualFold(text, "false") {
		return fmt.Errorf("%w: a boolean column cannot be an indicator: convert it to 0 and 1, or ignore it (-ignore)", ErrNumber)
	}
	if !strings.ContainsAny(text, "0123456789") {
		return fmt.Errorf("%w: correct it, or declare that it means no value (-missing); a text column cannot be an indicator: ignore "+
			"it (-ignore)", ErrNumber)
	}
	return ErrNumber
}
