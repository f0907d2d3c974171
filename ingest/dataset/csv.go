package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Assembler makes records out of rows of fields. The header names the fields: canonically, or as a
// mapping says. Sources with a reader of their own are built around it.
type Assembler struct {
	assembler
	width   int         // fields of a row
	actions [][]*action // per field; those behind the fields of a row are of joined
	used    []int       // the fields of a row that have any
	joined  []joined
	spread  []spread // the columns that are named by dates or subjects
	// spreadDates is the layout of the dates that name columns.
	spreadDates cells.Layout
	skipCommas  bool
	asText      [][]byte // see joinable
	firstBad    int      // See Converter.BadField.
}

// joined is a column that a mapping makes of several, with a space between their texts.
type joined struct {
	name    string
	fields  []int
	text    []byte
	lasting bool // text is not used again
}

// NewAssembler returns the assembler for a header. It uses Name, Table, Create, Mapping and Names
// of o.
func NewAssembler(header []string, o SourceOptions) (*Assembler, error) {
	a := &Assembler{assembler: assembler{file: o.name(), columns: newColumns(&o.Table, o.Create), uses: map[kind]bool{}, onRead: o.OnRead},
		width: len(header)}
	a.assumeUTC, a.skipEmpty, a.edit = o.AssumeUTC, o.Mapping.Form().SkipEmpty, o.Edit
	var err error
	if a.dates, err = newDating(&o); err != nil {
		return nil, fmt.Errorf("%s: %w", a.file, err)
	}
	if !o.Mapping.Empty() {
		err = o.Mapping.compile(header, a, &o)
	} else {
		a.attributesOnly = true
		a.actions, err = a.compile(header)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", a.file, err)
	}
	for i := range a.width {
		if len(a.actions[i]) > 0 {
			a.used = append(a.used, i)
		}
	}
	return a, nil
}

// Columns is that of Source.
func (a *assembler) Columns() []string { return a.columns.ids }

// Created is that of Source.
func (a *assembler) Created() []string { return a.columns.created }

// OnlyAttributes reports whether the columns so far describe subjects and cannot make a report.
func (a *assembler) OnlyAttributes() bool { return a.uses[kindSubject] && !a.uses[kindReportDate] }

// Keep is that of Source.
func (a *assembler) Keep() protocol.Keep {
	keep := protocol.Merge
	if a.marksAbsent { // A row may lack the keys of these labels too.
		return keep
	}
	if a.uses[kindPeriod] || a.period != "" {
		keep &^= protocol.KeepPeriod
	}
	if a.uses[kindYear] {
		keep &^= protocol.KeepYear
	}
	return keep
}

// Assemble fills rec with the row of these fields. It borrows them: rec is valid until they change
// or Assemble is called again. The error is a *RowError of the line.
func (a *Assembler) Assemble(line int64, fields [][]byte, rec *Record) error {
	a.begin()
	if err := a.fill(line, fields); err != nil {
		return err
	}
	return a.end(line, rec)
}

// fill uses the fields of a row. It goes on after a bad field that does not identify the row, so
// that the error can have the row's identity.
func (a *Assembler) fill(line int64, fields [][]byte) error {
	if len(fields) != a.width {
		return a.otherWidth(line, fields)
	}
	var first error
	for _, i := range a.used {
		field := fields[i]
		for _, act := range a.actions[i] {
			var err error
			switch {
			case len(field) == 0 && act.ignoresEmpty():
			case i < len(a.cellTypes):
				err = a.setCell(act, a.cellTypes[i], borrow(field))
			default:
				err = a.set(act, borrow(field))
			}
			if err == nil {
				continue
			}
			if first == nil {
				first, a.firstBad = a.badField(line, fields, field, act, err), i
			}
			if act.kind.identifies() {
				return first
			}
		}
	}
	for i := range a.joined {
		parts, err := a.joinable(line, &a.joined[i], fields)
		if err != nil {
			return cmp.Or(first, err)
		}
		text := a.joined[i].of(parts)
		for _, act := range a.actions[a.width+i] {
			if err := a.set(act, borrow(text)); err != nil {
				return cmp.Or(first, a.badField(line, fields, text, act, err))
			}
		}
	}
	if first != nil {
		return a.identified(first)
	}
	return nil
}

// of returns the texts of a row.
func (j *joined) of(fields [][]byte) []byte {
	if j.text = j.text[:0]; j.lasting {
		j.text = nil
	}
	for _, i := range j.fields {
		if part := fieldText(fields, i); part != "" {
			if len(j.text) > 0 {
				j.text = append(j.text, ' ')
			}
			j.text = append(j.text, part...)
		}
	}
	return j.text
}

// errSkipNotes is the advice for a line that is not a report.
var errSkipNotes = errors.New("to skip lines with units, totals or notes, use -skip notes")

// otherWidth returns the error about a row that has not the fields of the header. Where notes are
// left out it may be one.
func (a *Assembler) otherWidth(line int64, fields [][]byte) error {
	err := fmt.Errorf("%w: %d instead of %d", ErrFields, len(fields), a.width)
	row := a.bad(line, "", "", err).(*RowError)
	if len(fields) < a.width && a.skipNoSubject && a.skipNoDate {
		row.Skip = a.lacks(kindSubject, fields) || a.lacks(kindReportDate, fields)
	}
	row.Skip = row.Skip || a.isFooter(fields)
	if len(fields) == 1 && !row.Skip {
		row.Reason = fmt.Errorf("%w; %w", err, errSkipNotes)
	}
	return row
}

// badField returns the error about a field. A row that has no subject, or no date where the mapping
// skips such rows, is no report but a line of units, totals or notes: that is its fault, and not
// the text that stands where others have a number.
func (a *Assembler) badField(line int64, fields [][]byte, field []byte, act *action, err error) error {
	switch {
	case a.lacks(kindSubject, fields):
		reason := fmt.Errorf("%w: the line is not a report; %w", ErrEmpty, errSkipNotes)
		return &RowError{File: a.file, Line: line, Column: subjectColumn, Reason: reason, Skip: a.skipNoSubject}
	case a.skipNoDate && a.lacks(kindReportDate, fields), a.isFooter(fields):
		return &RowError{File: a.file, Line: line, Column: protocol.ReportDateField, Reason: ErrEmpty, Skip: true}
	case act.kind == kindReportType && errors.Is(err, ErrUnmapped) && a.mapping.skipUnlisted:
		return &RowError{File: a.file, Line: line, Column: act.column, Value: shown(borrow(field)), Reason: err, Skip: true}
	}
	return a.bad(line, act.column, borrow(field), err)
}

// lacks reports whether the field of a kind is empty.
func (a *Assembler) lacks(k kind, fields [][]byte) bool {
	for i, actions := range a.actions {
		for _, act := range actions {
			if act.kind != k {
				continue
			}
			if i >= a.width {
				return len(a.joined[i-a.width].of(fields)) == 0
			}
			return i >= len(fields) || trim(a.textOf(act, borrow(fields[i]))) == ""
		}
	}
	return false
}

// NewCSV returns a source of the rows of a CSV, and reads its header: canonical, or as o.Mapping
// says. It does not close the input.
func NewCSV(in Input, o SourceOptions) (Source, error) {
	form := o.Mapping.Form()
	t, err := newCSVTable(in, o.Size, &form)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.name(), err)
	}
	if form.Delimiter == 0 && !t.hinted {
		t.scan.sep = t.findSeparator(o.Mapping.keyColumns())
	}
	t.canonical = o.Mapping.Empty()
	return NewTable(t, o)
}

// compile gives each canonical column its action.
func (a *assembler) compile(header []string) ([][]*action, error) {
	var actions [][]*action
	var unknown []string
	for i, name := range header {
		if name == "" {
			actions = append(actions, []*action{unnamed(i)})
			continue
		}
		act, old, err := a.canonicalAction(name)
		if err == nil && old {
			err = fmt.Errorf("%w: column %q maps to the same indicator as another column", ErrHeader, name)
		}
		if errors.Is(err, errNoIndicator) {
			unknown = append(unknown, name)
			continue
		}
		if err != nil {
			return nil, err
		}
		actions = append(actions, []*action{act})
	}
	return actions, a.checkCanonical(header, unknown)
}

// checkCanonical returns why a canonical header cannot be used.
func (a *assembler) checkCanonical(header, unknown []string) error {
	if !a.uses[kindSubject] {
		return incompleteError{withoutSubject(header)}
	}
	if err := checkLong(a.columns.created); err != nil {
		return err
	}
	if len(unknown) > 0 {
		return a.columns.unknown(unknown)
	}
	if len(a.columns.ids) > 0 && !a.uses[kindReportDate] {
		err := fmt.Errorf("%w: there is no column %s, which indicators need: each row is the report of one date; specify the date "+
			"column: -date COLUMN, or the date of all rows: -date =2023-12-31%s", ErrHeader, protocol.ReportDateField, datesInNames(header))
		return incompleteError{err}
	}
	return nil
}

// unnamed returns the action of a column without a name, which must be empty.
func unnamed(i int) *action { return &action{kind: kindEmpty, column: placeOf(i)} }

// unnamedValue returns the reason why a column without a name cannot have a value.
func unnamedValue(place string) error {
	return fmt.Errorf("%w; name it, or ignore it: -ignore %s", ErrUnnamed, shellword.Quote(place))
}

// placeOf returns the name by which a mapping can call a column without one, or with that of
// another.
func placeOf(i int) string { return fmt.Sprintf("column %d", i+1) }

// end finishes the record of a line.
func (a *assembler) end(line int64, rec *Record) error {
	rec.Line, rec.Currencies = line, a.currencies
	if f := a.finish(rec); f != nil {
		if errors.Is(f.reason, ErrEmpty) && IsTotal(a.report.Subject) {
			f.reason = fmt.Errorf("%w; %w", f.reason, errSkipNotes)
		}
		return &RowError{File: a.file, Line: line, Column: f.column, Reason: f.reason, Skip: f.skip}
	}
	return nil
}

// bad returns a *RowError.
func (a *assembler) bad(line int64, column, value string, reason error) error {
	switch {
	case errors.Is(reason, cells.ErrUnusable):
		value = "" // the content is the cause, which the reason already has
	case errors.Is(reason, protocol.ErrNotUTF8):
		reason = fmt.Errorf("%w; %s", reason, toUTF8)
	case errors.Is(reason, protocol.ErrNameComma) && (folded(column) == "topics" || folded(column) == "topic"):
		reason = fmt.Errorf("%w; separate topics with semicolons", reason)
	case errors.Is(reason, protocol.ErrNameComma) && !errors.Is(reason, ErrUnknownColumn):
		reason = fmt.Errorf("%w; specify a replacement, which may be empty: -comma ''", reason)
	case errors.Is(reason, ErrNumber), errors.Is(reason, ErrText):
		if meant := LikeColumn(column); meant != "" {
			reason = fmt.Errorf("%w; did you mean the column %s?", reason, meant)
		}
	}
	return &RowError{File: a.file, Line: line, Column: column, Value: shown(value), Reason: reason}
}

// unreadable returns the error of Next for an error of the scanner.
func (a *assembler) unreadable(err error, s *scanner) error {
	switch {
	case err == io.EOF:
		return err
	case errors.Is(err, ErrFields):
		return a.bad(s.line, "", "", fmt.Errorf("%w: more than %d; quote any text that contains a comma, and use -skip commas if lines "+
			"end with a comma, which starts another field", err, s.maxFields))
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%s: the compressed file is truncated after line %d: %w", a.file, s.lines, err)
	case errors.Is(err, ErrQuote):
		return a.bad(s.line, "", "", err)
	case errors.Is(err, ErrRowLength):
		return a.bad(s.line, "", "", fmt.Errorf("%w: more than %d bytes", err, MaxRowBytes))
	}
	return fmt.Errorf("%s: after line %d: %w", a.file, s.lines, err)
}
