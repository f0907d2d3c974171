package cells

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// manners are the ways in which numbers are written, with the options that read them.
var manners = []Manner{
	{"-decimal .", Numbers{Decimal: '.'}},
	{"-thousands ,", Numbers{Decimal: '.', Thousands: ','}},
	{"-decimal ,", Numbers{Decimal: ','}},
	{"-thousands .", Numbers{Decimal: ',', Thousands: '.'}},
	{"-thousands space", Numbers{Decimal: '.', Thousands: ' '}},
	{"-decimal , -thousands space", Numbers{Decimal: ',', Thousands: ' '}},
	{"-thousands \"'\"", Numbers{Decimal: '.', Thousands: '\''}},
}

// readings says which options read a text, and as what; "" = none does.
func (n *Numbers) readings(text string) string {
	var list []string
	seen := map[string]bool{}
	for _, m := range manners {
		m.Numbers.Percent = n.Percent
		digits, ok := m.Numbers.digits(text)
		if !ok {
			continue
		}
		v, ok := plain(digits)
		if as := strconv.FormatFloat(v, 'f', -1, 64); ok && !seen[as] {
			seen[as] = true
			list = append(list, fmt.Sprintf("%s reads %s", m.Options, as))
		}
	}
	return strings.Join(list, ", ")
}

// advise returns why a text is no number, with what the user can do.
func (n *Numbers) advise(text string) error {
	if err := reason(text); !errors.Is(err, ErrNumber) {
		return err
	}
	if options := n.readings(text); options != "" {
		return fmt.Errorf("%w: %s", ErrNumber, options)
	}
	if !strings.ContainsAny(text, "0123456789") {
		return fmt.Errorf("%w: correct it, or declare that it means no value (-missing); a text column cannot be an indicator: ignore "+
			"it (-ignore)", ErrNumber)
	}
	return ErrNumber
}
