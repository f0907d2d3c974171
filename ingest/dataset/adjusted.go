package dataset

import (
	"errors"
	"fmt"
)

// Adjusted describes a source that has adjusted its history for all splits until the day of the
// download. Such values get no flag from the mapping, since a table would adjust them again. An
// import that undoes the adjustment sets the flags itself.
type Adjusted struct {
	Splits string          // the indicator with the ratio of a split on its ex-date
	Flags  map[string]Flag // of the adjusted indicators

	// A file without the column DividendsUnless has prices that are adjusted for the cash in the
	// indicator Dividends too. Both are "" if the source never does that.
	Dividends, DividendsUnless string
}

// Adjusted returns what the mapping says of adjusted values; nil = they are as published. m may be
// nil. Callers must not change the result.
func (m *Mapping) Adjusted() *Adjusted {
	if m == nil {
		return nil
	}
	return m.adjusted
}

// readAdjusted reads the section [adjusted].
func (m *mappingParser) readAdjusted(s section) error {
	if len(s.order) == 0 {
		return nil
	}
	a := &Adjusted{Splits: s.values["splits"], Flags: map[string]Flag{}, Dividends: s.values["dividends"], DividendsUnless: s.values["dividends_unless"]}
	switch {
	case a.Splits == "":
		return errors.New("splits is missing")
	case !m.hasValueColumns():
		return errors.New("it needs a column for each indicator")
	case !m.yields(a.Splits):
		return fmt.Errorf("splits = %s: [indicators] has no such indicator", a.Splits)
	case (a.Dividends == "") != (a.DividendsUnless == ""):
		return errors.New("dividends and dividends_unless need each other")
	case a.Dividends != "" && !m.yields(a.Dividends):
		return fmt.Errorf("dividends = %s: [indicators] has no such indicator", a.Dividends)
	}
	for _, flag := range []Flag{FlagPerShare, FlagShares} {
		for _, id := range list(s.values[string(flag)]) {
			switch {
			case !m.yields(id):
				return fmt.Errorf("%s = %s: [indicators] has no such indicator", flag, id)
			case id == a.Splits || a.Flags[id] != "":
				return fmt.Errorf("%s is given twice", id)
			case FlagOf(m.Indicator(id)) != "":
				return fmt.Errorf("%s has a flag in [kinds], which is for values that are not adjusted", id)
			}
			a.Flags[id] = flag
		}
	}
	m.adjusted = a
	return nil
}

// prepareRestoring tells the caller of an adjusted source its header, and adds the columns that the
// caller fills itself.
func (m *Mapping) prepareRestoring(header []string, a *Assembler, o *SourceOptions) error {
	if m.adjusted == nil {
		return nil
	}
	if o.OnHeader != nil {
		o.OnHeader(header)
	}
	for _, id := range o.Columns {
		if _, _, err := a.Reserve(id); err != nil {
			return err
		}
	}
	return nil
}

// yields reports whether a file may give values to an indicator.
func (m *Mapping) yields(indicator string) bool {
	for _, id := range m.indicators {
		if id == indicator {
			return true
		}
	}
	return m.ownNames || m.canonical || m.hasAlternatives(indicator)
}
