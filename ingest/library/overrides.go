package library

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// allAmounts stands in -role for all roles that are amounts of money in a statement.
const allAmounts = "amounts"

// isAmount reports whether the role is an amount of money in a statement, and not a share count, a
// figure per share or a rate.
func (r *role) isAmount() bool { return r.In == inReports && (r.Flow || r.Stock) && r.Flag == "" }

// parseOverrides reads the values of -role into the layout.
func (l *layout) parseOverrides(texts []string) error {
	names := []string{allAmounts}
	for _, r := range load().roles {
		names = append(names, r.Role)
	}
	l.overrides, l.units = map[*role]*column{}, map[*protocol.Table]float64{}
	for _, text := range texts {
		name, value, ok := strings.Cut(text, "=")
		r := findRole(name)
		_, repeated := l.overrides[r]
		var err error
		switch {
		case !ok:
			err = errors.New("expected ROLE=TABLE.COLUMN or ROLE=none")
		case name == allAmounts:
			err = l.parseUnit(value)
		case r == nil:
			err = fmt.Errorf("unknown role; the roles are %s%s", strings.Join(names, ", "), suggest.Hint(name, slices.Values(names)))
		case repeated:
			err = errors.New("the role is given twice")
		case value == protocol.NoSetting:
			l.overrides[r] = nil
		default:
			l.overrides[r], err = r.parseColumn(l.catalog, value)
		}
		if err != nil {
			return fmt.Errorf("-role %q: %w", text, err)
		}
	}
	return nil
}

// parseUnit reads TABLE*FACTOR, the unit of all amounts of a table of statements.
func (l *layout) parseUnit(text string) error {
	name, scale, err := cutFactor(text)
	if err != nil {
		return err
	}
	if scale == 0 {
		return errors.New("expected " + allAmounts + "=TABLE*FACTOR")
	}
	at, err := destination.FindTable(l.catalog, name)
	if err != nil {
		return err
	}
	t := l.catalog[at]
	switch {
	case cadenceOf(t) != protocol.CadenceQuarter:
		return fmt.Errorf("table %s has no statements, since its cadence is %s", t.Name, t.Cadence)
	case l.units[t] != 0:
		return errors.New("the table is given twice")
	}
	l.units[t] = scale
	return nil
}

// cutFactor separates a trailing *FACTOR from a name. The factor is 0 if there is none.
func cutFactor(text string) (name string, scale float64, _ error) {
	if at := strings.LastIndexByte(text, '*'); at >= 0 {
		if factor, err := strconv.ParseFloat(text[at+1:], 64); err == nil {
			if math.IsNaN(factor) || factor <= 0 || math.IsInf(factor, 0) {
				return "", 0, errors.New("a factor must be a positive number")
			}
			return text[:at], factor, nil
		}
	}
	return text, 0, nil
}

// parseColumn reads TABLE.COLUMN or TABLE.COLUMN*FACTOR.
func (r *role) parseColumn(catalog []*protocol.Table, text string) (*column, error) {
	text, scale, err := cutFactor(text)
	if err != nil {
		return nil, err
	}
	var known []string
	for _, t := range catalog {
		for in := range destination.Indicators(t) {
			c := &column{table: t, indicator: in}
			if known = append(known, c.String()); c.String() != text {
				continue
			}
			for _, match := range r.matches(t) { // what is known of the vendor's column still holds
				if match.indicator == in {
					c = match
				}
			}
			if scale != 0 {
				c.name.Scale = scale
			}
			if why := r.unfit(c); why != "" {
				return nil, errors.New(why)
			}
			return c, nil
		}
	}
	return nil, fmt.Errorf("expected an indicator as TABLE.COLUMN%s", suggest.Hint(text, slices.Values(known)))
}
