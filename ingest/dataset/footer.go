package dataset

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// fieldText returns a field without the space around it; "" if the row ends before it.
func fieldText(fields [][]byte, i int) string {
	if i >= len(fields) {
		return ""
	}
	return trim(borrow(fields[i]))
}

// countFilled returns the number of fields that are not blank.
func countFilled(fields [][]byte) (n int) {
	for i := range fields {
		if fieldText(fields, i) != "" {
			n++
		}
	}
	return n
}

// isFooter reports whether notes are skipped, and a row that cannot be read is one.
func (a *Assembler) isFooter(fields [][]byte) bool {
	return a.skipNoSubject && a.skipNoDate && a.isNote(fields)
}

// isNote reports whether a row that cannot be read is a note, although it has text where a subject
// or date belongs. A row with a value is none, unless it is called a total: its date may be
// mistyped.
func (a *Assembler) isNote(fields [][]byte) bool {
	anyOf := func(places []int, is func(string) bool) bool {
		return slices.ContainsFunc(places, func(i int) bool { return fieldText(fields, i) != "" && is(fieldText(fields, i)) })
	}
	dates := a.fieldsOf(kindReportDate)
	switch {
	case anyOf(dates, IsTotal):
		return true
	case anyOf(a.valueFields(), a.numbers.IsNumber):
		return false
	case len(fields) > a.width && a.numbers.IsNumber(fieldText(fields, len(fields)-1)): // an unquoted separator has moved the values
		return false
	case !anyOf(dates, func(string) bool { return true }):
		return countFilled(fields) == 1 || anyOf(a.fieldsOf(kindSubject), HasNoteLabel)
	}
	return anyOf(dates, func(text string) bool { return strings.ContainsFunc(text, unicode.IsLetter) && !a.isReportDate(text) })
}

// unreadable is that of the assembler, but skips a footer whose prose is not valid CSV.
func (a *Assembler) unreadable(err error, s *scanner) error {
	prose := s.only != nil && (errors.Is(err, ErrQuote) || errors.Is(err, ErrFields))
	err = a.assembler.unreadable(err, s)
	row, ok := errors.AsType[*RowError](err)
	if !ok || !prose {
		return err
	}
	fields := bytes.Split(bytes.ReplaceAll(s.only, []byte{quote}, nil), []byte{s.sep})
	row.Skip = a.isFooter(fields)
	if a.isNote(fields) {
		row.Reason = fmt.Errorf("%w; %w", row.Reason, errSkipNotes)
	}
	return err
}

// isReportDate reports whether the column of report dates can have a text.
func (a *Assembler) isReportDate(text string) bool {
	return slices.ContainsFunc(slices.Concat(a.actions...), func(act *action) bool {
		if act.kind != kindReportDate {
			return false
		}
		_, err := a.dates.read(&act.layout, cells.Text, a.textOf(act, text))
		return err == nil
	})
}
