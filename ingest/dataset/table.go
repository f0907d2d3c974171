package dataset

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// Table is a file as rows of cells. The first row names the columns.
type Table interface {
	// Next reads the next row, or returns io.EOF. The row is valid until the next call.
	Next(row *Row) error
	// Progress returns how much is read, and the total (0 = unknown), in a unit of the table's own.
	// It may be called at any time.
	Progress() (done, total int64)
}

// Row is a row of a Table. It may leave out empty fields at its end.
type Row struct {
	// Line is the number of the row, as a user finds it.
	Line   int64
	Fields [][]byte
	// Types has the type of each field, which defines the form of its content. It may be shorter
	// than Fields, or nil: the other fields are text.
	Types []cells.Type
}

// tableSource makes reports out of the rows of a table.
type tableSource struct {
	*Assembler
	table Table
	csv   *csvTable // the table, if it is CSV: then each row has all its fields
	row   Row
	cell  int  // of a.spread: the next one of the row
	bare  bool // no cell of the row has had a value, and skip-empty asks for its attributes
	waits bool
	lines *lineTable // the table, if it can gain columns
	late  *lateSample

	// laidOut says that the rows are those of a CSV or a sheet, which may have several headers.
	laidOut bool
	// spelled is the header as the file has it, or nil if the file has none.
	spelled  []string
	sections *sections
}

// NewTable returns a source of the reports of a table, whose columns are canonical or as o.Mapping
// says.
func NewTable(t Table, o SourceOptions) (Source, error) {
	form := o.Mapping.Form()
	filings, isFilings := t.(Filings)
	if isFilings {
		prepareFilings(filings, &o)
	}
	csv, isCSV := t.(*csvTable)
	foreign := isCSV && csv.scan.sep != ',' || !isCSV && !o.Plain
	if form.Names == NamesReports {
		transposed, err := transpose(t, o.Mapping)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", o.name(), err)
		}
		t = transposed
	}
	s := &tableSource{Assembler: &Assembler{assembler: assembler{file: o.name()}}, table: t, waits: o.Waits}
	s.csv, _ = t.(*csvTable)
	s.laidOut = (isCSV || o.Sheet) && form.Names != NamesReports
	s.lines, _ = t.(*lineTable)
	if s.lines != nil {
		s.late = &lateSample{scan: s.lines.scan}
	} else if s.csv != nil && s.csv.scan.live != nil {
		s.late = &lateSample{scan: s.csv.scan}
	}
	rows := s.preview()
	if o.Mapping != nil && o.Mapping.members != nil {
		return newMemberRows(s, rows, o)
	}
	if order := levelsOf(rows, o.Mapping); order != "" {
		unstacked, m, err := stack(s, rows, order, o.Mapping)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", o.name(), err)
		}
		s, o.Mapping = &tableSource{table: unstacked, waits: o.Waits}, m
		rows = s.preview()
	}
	if err := s.start(rows, &o, foreign); err != nil {
		return nil, err
	}
	if s.pivoted {
		p := newPivot(s)
		p.columns.about = o.about
		p.keepsEmpty, p.inherits, p.recases = isFilings, prepareChanges(s.mapping, &o), true
		return p, nil
	}
	return s, nil
}

// start consumes the header rows and builds the assembler. rows is the preview of the table.
func (t *tableSource) start(rows []Row, o *SourceOptions, foreign bool) error {
	skip := o.Mapping.Form().Skip
	top, err := t.skipTitle(rows, o.Mapping)
	if err != nil {
		return fmt.Errorf("%s: %w", o.name(), err)
	}
	data, title := dataInHeader(top, o.Mapping), t.titleHint(top, o.Mapping)
	header, rows, err := t.readNames(top, o.Mapping)
	if errors.Is(err, ErrHeader) {
		err = fmt.Errorf("%w%s", err, twoRowsHint(top))
	}
	corner := "" // the first name as the file has it; a mapping may replace it in header
	if len(top) > 0 {
		corner = strings.Clone(top[0].text(firstFilled(&top[0])))
	}
	if err == nil {
		err = checkUnnamed(header, rows, o.Mapping)
	}
	if err == nil && skip.Units {
		rows, err = t.skipUnits(rows)
	}
	if err != nil {
		return fmt.Errorf("%s: %w%s", o.name(), t.noteHeader(data, err), title)
	}
	recase(header, rows, o)
	t.Assembler, err = NewAssembler(header, *o)
	if err = t.noteHeader(data, err); err != nil {
		return fmt.Errorf("%w%s", err, title)
	}
	t.numbers.Foreign, t.numbers.NeedsSuffix, t.cell = foreign, true, len(t.spread)
	t.marksAbsent = o.MarksAbsent && t.csv == nil && !t.pivoted && t.spread == nil
	t.numbers.LearnHeader(corner)
	if rows, err = t.skipLabels(rows, skip.Units); err != nil {
		return err
	}
	if t.csv != nil && !skip.Commas {
		t.csv.scan.maxFields = len(header)
	}
	t.watchSections(header, rows)
	if t.late != nil {
		t.late.begin(t.numbers, header, rows, o.OnWarning)
		if err := t.undecidedColumn(header, o.Mapping); err != nil {
			return incompleteError{err}
		}
	}
	return t.learn(rows)
}

// header reads the names of the columns.
func (t *tableSource) header(m *Mapping) ([]string, error) {
	err := t.read()
	switch {
	case err == io.EOF:
		return nil, fmt.Errorf("%w: the file is empty", ErrHeader)
	case errors.Is(err, ErrFields):
		return nil, fmt.Errorf("%w: more than %d columns; if their names are dates or subjects, use -columns dates or -columns subjects",
			ErrHeader, MaxColumns)
	case errors.Is(err, ErrQuote), errors.Is(err, ErrRowLength):
		return nil, fmt.Errorf("%w: %w", ErrHeader, err)
	case err != nil:
		return nil, err
	}
	if t.csv != nil {
		if err := checkSeparator(string(t.row.Fields[0]), len(t.row.Fields)); err != nil {
			return nil, err
		}
	}
	if err := t.row.asNames(m); err != nil {
		return nil, err
	}
	t.spelled = t.row.texts()
	return headerOf(t.row.Fields, m)
}

// read reads the next row that is not blank.
func (t *tableSource) read() error {
	for {
		err := t.table.Next(&t.row)
		if err != nil || !blank(t.row.Fields) {
			return err
		}
	}
}

func blank(fields [][]byte) bool {
	for _, f := range fields {
		if trim(borrow(f)) != "" {
			return false
		}
	}
	return true
}

// Progress is that of the table.
func (t *tableSource) Progress() (done, total int64) { return t.table.Progress() }

// Next returns the next report.
func (t *tableSource) Next(rec *Record) error {
	for {
		var err error
		if t.spread != nil {
			err = t.nextCell(rec)
		} else {
			err = t.nextReport(rec)
		}
		if err == nil {
			return nil
		}
		if err != errNoRecord {
			t.advise(err)
			return err
		}
	}
}

// nextReport returns the report of the next row.
func (t *tableSource) nextReport(rec *Record) error {
	if err := t.nextRow(); err != nil {
		return t.examine(err)
	}
	t.cellTypes = t.row.Types
	err := t.Assemble(t.row.Line, t.row.Fields, rec)
	if err != nil || t.sections.everyRow() {
		if outcome := t.examine(err); outcome != err {
			return outcome
		}
	}
	for err != nil && t.late.teach(t, err) {
		err = t.Assemble(t.row.Line, t.row.Fields, rec)
	}
	if err == nil && t.marksAbsent {
		t.markAbsent(rec.Report.Values)
	}
	return err
}

// nextRow reads a row and gives it as many fields as there are columns.
func (t *tableSource) nextRow() error {
	if t.late != nil {
		if err := t.late.next(t); err != nil {
			return err
		}
	} else if err := t.read(); err != nil {
		return t.unreadable(err)
	}
	t.fitRow()
	return nil
}

// fitRow adds or removes empty fields at the end of the row, where the format allows that. Assemble
// rejects a row of another length.
func (t *tableSource) fitRow() {
	width := t.width
	if len(t.row.Fields) == width {
		return
	}
	if t.csv == nil || t.skipCommas {
		for len(t.row.Fields) > width && len(t.row.Fields[len(t.row.Fields)-1]) == 0 {
			t.row.Fields = t.row.Fields[:len(t.row.Fields)-1]
		}
	}
	if t.csv == nil {
		for len(t.row.Fields) < width {
			t.row.Fields = append(t.row.Fields, nil)
		}
	}
}

// unreadable returns the error of Next for an error of the table.
func (t *tableSource) unreadable(err error) error {
	if t.csv != nil {
		return t.Assembler.unreadable(err, t.csv.scan)
	}
	if row, ok := errors.AsType[*RowError](err); ok {
		row.File = t.file
		return row
	}
	if err == io.EOF {
		return err
	}
	return fmt.Errorf("%s: after line %d: %w", t.file, t.row.Line, err)
}

// csvTable is a CSV as a table.
type csvTable struct {
	input Input
	size  int64
	scan  *scanner

	hinted    bool // the file names its separator
	canonical bool // what keeps spreadsheets from reading formulas is taken away
}

// newCSVTable returns the table of a CSV, behind the lines that the form leaves out.
func newCSVTable(in Input, size int64, f *Form) (*csvTable, error) {
	s, err := newTextScanner(in)
	if err != nil {
		return nil, err
	}
	if f.Names != "" && f.Names != NamesIndicators {
		s.maxFields = MaxSpread
	}
	c := &csvTable{input: in, size: size, scan: s}
	return c, c.open(f)
}

// Next reads the next record that is not an empty line. With an error, the row has the fields of
// that line if it may be the header of another table.
func (c *csvTable) Next(row *Row) (err error) {
	row.Fields, err = c.scan.readRecord()
	row.Line = c.scan.line
	if err != nil && (errors.Is(err, ErrFields) || errors.Is(err, ErrQuote)) {
		row.Fields = c.scan.rejectedFields()
	}
	if c.canonical && err == nil && c.scan.apostrophe {
		plain(row.Fields)
	}
	return err
}

// Progress counts the packed bytes that were read.
func (c *csvTable) Progress() (done, total int64) { return c.input.Position(), c.size }

// NewCSVTable returns the table of a CSV, for those who look at a file before it is imported.
func NewCSVTable(in Input, f Form) (Table, error) { return newCSVTable(in, 0, &f) }
