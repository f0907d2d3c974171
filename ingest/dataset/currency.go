package dataset

import "slices"

// Currency is the sign or code that a value was written with.
type Currency struct {
	Column int    // of Report.Values
	Sign   string // may be kept
}

// noteCurrency records the currency of the value that was just read, if it has one.
func (a *assembler) noteCurrency(column int, value float64) {
	if a.numbers.Currency == "" {
		return
	}
	if value == value {
		a.currencies = append(a.currencies, Currency{column, a.numbers.Currency})
	}
	a.numbers.Currency = ""
}

// subjectCurrencies collects the currencies of each subject of a file in long format.
type subjectCurrencies map[string][]Currency

// add adds the currency of a row's value, if it has one. It keeps subject.
func (s subjectCurrencies) add(subject string, column int, rec *Record) {
	for _, c := range rec.Currencies {
		c.Column = column
		if !slices.Contains(s[subject], c) {
			s[subject] = append(s[subject], c)
		}
	}
}

// take returns the currencies of a subject once, for its first report.
func (s subjectCurrencies) take(subject string) []Currency {
	all := s[subject]
	delete(s, subject)
	return all
}
