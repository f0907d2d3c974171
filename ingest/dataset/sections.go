package dataset

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ErrSecondHeader is the reason for a header that ends a table, and for each row below it.
var ErrSecondHeader = errors.New("a second header ends the table")

const splitTables = "save each table as a file or sheet of its own"

// errNoRecord means that a row has been used up as a header. It does not leave this package.
var errNoRecord = errors.New("the row is a header")

// sections follows the headers of a file in which people may put several tables below each other.
// A header is never just one bad row, since the rows below it would be read with the wrong names.
// It repeats the current header, or begins a table with other dates or subjects in its columns, or
// ends the table. In that case, all rows below it are bad rows.
type sections struct {
	// names is the current header as the file spells it.
	names []string
	// keys are the fields with the subject, the report date and the name of the indicator.
	keys []int
	// dates are the fields of the report date, and values are those of the indicators.
	dates, values []int
	// isCSV says that all rows of a table have as many fields as its header.
	isCSV bool
	// firstData is the first line with a number below the current header, or 0. The rows before it
	// may be titles and units of the columns.
	firstData int64
	// lastData is the latest line that was data. It is known only if everyRow holds.
	lastData int64
	// ended is the line of the header that has ended the table, or 0.
	ended int64
	// unitsLine is the line that -skip units would leave out, or 0.
	unitsLine int64
	style     keyStyle
}

// watchSections prepares for further headers. rows is the preview below the header.
func (t *tableSource) watchSections(header []string, rows []Row) {
	if !t.laidOut {
		return
	}
	s := &sections{names: t.spelled, isCSV: t.csv != nil, lastData: t.row.Line}
	if s.names == nil {
		s.names = slices.Clone(header)
	}
	if !t.mapping.Form().Skip.Units {
		s.unitsLine = t.row.Line + 1
	}
	s.locate(t.Assembler)
	for i := 0; i < len(rows) && s.firstData == 0; i++ {
		if s.hasNumber(t.Assembler, &rows[i]) {
			s.firstData = rows[i].Line
		}
	}
	t.sections = s
}

// locate finds the fields by which headers are recognized.
func (s *sections) locate(a *Assembler) {
	s.keys, s.dates, s.values = a.fieldsOf(kindSubject, kindReportDate, kindIndicator), a.fieldsOf(kindReportDate), a.valueFields()
}

// everyRow reports whether good rows must be examined too, in the order of the file. Otherwise a
// header shows itself by a name in place of a date, and blocks of rows can be read in parallel.
func (s *sections) everyRow() bool { return s != nil && (len(s.dates) == 0 || s.ended != 0) }

// followsGap reports whether a blank line or a title separates a row from the data above it.
func (s *sections) followsGap(row *Row) bool { return row.Line > s.lastData+1 }

func (s *sections) hasNumber(a *Assembler, row *Row) bool {
	return slices.ContainsFunc(s.values, func(i int) bool { return a.isNumberAt(row, i) })
}

// examine returns the outcome of the current row, given the error with which it was read, if any.
// It returns errNoRecord for a header after which reading continues.
func (t *tableSource) examine(failure error) error {
	s := t.sections
	bad, isBad := errors.AsType[*RowError](failure)
	if s == nil || failure != nil && !isBad {
		return failure
	}
	switch s.classify(t.Assembler, &t.row) {
	case repeatedHeader:
		s.ended, s.lastData = 0, t.row.Line
		return errNoRecord
	case ignoredRow:
		return errNoRecord
	case newHeader:
		if t.spread != nil && t.beginTable() {
			return errNoRecord
		}
		s.ended = t.row.Line
	case likelyHeader:
		s.ended = t.row.Line
	case noHeader:
		if failure == nil && s.ended == 0 {
			return t.examineData()
		}
	}
	if s.ended == 0 || isBad && bad.Skip {
		return failure
	}
	return &RowError{File: t.file, Line: t.row.Line, Reason: t.endedReason()}
}

// examineData notes where the data is, and returns an error for a footnote that looks like a row.
func (t *tableSource) examineData() error {
	s := t.sections
	if t.spread == nil && !t.valued {
		if reason := s.whyNoSubject(t.Assembler, &t.row); reason != nil {
			return &RowError{File: t.file, Line: t.row.Line, Value: shown(t.row.text(firstFilled(&t.row))), Reason: reason, Skip: t.skipNoSubject}
		}
	}
	if len(s.keys) > 0 {
		s.style.add(t.row.text(s.keys[0]))
	}
	if t.spread == nil || s.hasNumber(t.Assembler, &t.row) {
		s.lastData = t.row.Line
		if s.firstData == 0 && len(s.values) > 0 {
			s.firstData = t.row.Line
		}
	}
	return nil
}

// endedReason explains why the current row, which is the last header or lies below it, is bad.
func (t *tableSource) endedReason() error {
	s := t.sections
	remedy := splitTables + ", or import the first with -max-errors -1"
	if s.ended-1 <= maxSkipped {
		remedy += fmt.Sprintf(" and the second with -skip %d", s.ended-1)
	}
	if label := t.indicatorIn(&t.row); label != "" && t.row.Line == s.ended && t.spread != nil && !s.repeatsLabels(&t.row) {
		remedy += fmt.Sprintf("; if the line is no header, list %q in -ignore", shown(label))
	}
	return fmt.Errorf("%w on line %d; %s", ErrSecondHeader, s.ended, remedy)
}

// secondTable returns the final error about a second header, where rows are not reports.
func secondTable(line int64) error {
	return fmt.Errorf("%w on line %d; %s", ErrSecondHeader, line, splitTables)
}

// beginTable makes the current row the header of a table whose columns are other dates or subjects.
// The columns that have another use must stay in their places. It reports whether the row fits.
func (t *tableSource) beginTable() bool {
	if t.late != nil && t.late.repeat > 0 {
		return true // The earlier rows are about to be read again, and then this row is too.
	}
	row := t.row.Clone()
	if row.asNames(t.mapping) != nil {
		return false
	}
	header, err := headerOf(row.Fields, t.mapping)
	if err != nil {
		return false
	}
	a, ok := t.respread(header)
	if !ok {
		return false
	}
	t.Assembler, t.cell = a, len(a.spread)
	*t.sections = sections{names: row.texts(), isCSV: t.csv != nil, lastData: row.Line}
	t.sections.locate(a)
	if t.csv != nil && !t.skipCommas {
		t.csv.scan.maxFields = a.width
	}
	if t.late != nil {
		t.late.returned = nil // These rows must not be read again with the new header.
	}
	return true
}

// respread returns a copy of the assembler for a header with other dates or subjects.
func (t *tableSource) respread(header []string) (_ *Assembler, ok bool) {
	a := *t.Assembler
	a.width, a.spread, a.actions, a.used = len(header), nil, nil, nil
	var labels []int
	for k := kindIgnore + 1; k < kindEmpty; k++ {
		labels = append(labels, t.fieldsOf(k)...)
	}
	if len(labels) > 0 && slices.Max(labels) >= len(header) {
		return nil, false
	}
	c := compilation{Mapping: a.mapping, a: &a, header: header, seen: map[string]bool{}}
	if c.learnDates() != nil {
		return nil, false
	}
	for i, name := range header {
		var actions []*action
		if slices.Contains(labels, i) {
			if name != "" && name != placeOf(i) && !sameName(name, t.sections.names[i]) {
				return nil, false
			}
			actions = t.actions[i]
		} else {
			var err error
			actions, err = c.column(i, name)
			if err != nil || name != "" && actions != nil {
				return nil, false
			}
		}
		a.actions = append(a.actions, actions)
		if len(actions) > 0 {
			a.used = append(a.used, i)
		}
	}
	a.actions = append(a.actions, t.actions[t.width:]...)
	return &a, len(c.noUse) == 0 && len(a.spread) > 0
}

// byteOrderMark begins the header of each file in a concatenation of Excel's "CSV UTF-8".
const byteOrderMark = "\ufeff"

// sameName reports whether a cell repeats the name of a column.
func sameName(cell, name string) bool {
	return strings.EqualFold(strings.TrimPrefix(cell, byteOrderMark), name)
}
