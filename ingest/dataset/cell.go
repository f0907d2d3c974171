package dataset

import (
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// number reads a value.
func (a *assembler) number(act *action, text string) (v float64, err error) {
	if a.typed != cells.Text {
		v, err = a.numbers.Value(a.typed, text)
	} else {
		v, err = a.numbers.Parse(text)
	}
	a.noteCurrency(act.slot, v)
	return v, err
}

// fiscalYearEnd sets the month in which the fiscal year of the subject ends.
func (a *assembler) fiscalYearEnd(text string) error {
	if text == "" {
		return nil
	}
	month, err := strconv.ParseUint(wholeText(text), 10, 8)
	if err != nil || month < 1 || month > 12 {
		return ErrMonth
	}
	a.update.FiscalYearEnd = uint8(month)
	a.update.Set |= protocol.FieldFiscalYearEnd
	return nil
}

// effective sets the day from which on the attributes of the row count. A month, quarter or year
// means its first day.
func (a *assembler) effective(text string) error {
	if text == "" {
		return nil
	}
	span, err := times.Parse(text)
	if strings.Contains(text, ":") { // a time of day follows the zone rules of dates
		var seconds int64
		seconds, err = a.readTime(&cells.Layout{Clock: a.layout.Clock}, cells.Text, text)
		span = times.Moment(seconds)
	}
	a.update.Effective = protocol.At(span.Lower())
	return err
}

// parseYear reads a year; 0 = not written.
func parseYear(text string) (int32, error) {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		n, err = strconv.ParseUint(wholeText(text), 10, 31)
	}
	if err != nil || n > protocol.MaxYear {
		return 0, ErrYear
	}
	return int32(n), nil
}

// describes reports whether a row without a report date sets an attribute of its subject. Constant
// attributes count only in a file without a date column, which is a list of subjects.
func (a *assembler) describes() bool {
	return a.update.Set != 0 || a.delisted.Given || (a.constants.Set != 0 || a.bareSubjects) && !a.uses[kindReportDate]
}
