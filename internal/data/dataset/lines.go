package dataset

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// LineDecoder decodes lines that name their own columns.
type LineDecoder interface {
	// Decode returns the rows of a line, and appends its new columns to Names unless it fails.
	Decode(line []byte) ([]Row, error)
	Names() []string
	// Forget drops all but the first n columns.
	Forget(n int)
}

// lineTable is a stream of such lines as a table. Its header has the columns of the sample, and
// later rows may be wider.
type lineTable struct {
	input   Input
	scan    *scanner
	decoder LineDecoder
	o       SourceOptions
	rows    []Row // decoded and not yet returned
}

// NewLines returns a source of the lines of a Sampled input, whose columns are as o.Mapping says.
func NewLines(in Input, decoder LineDecoder, o SourceOptions) (Source, error) {
	s, err := newTextScanner(in)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.name(), err)
	}
	o.Plain = true
	l := &lineTable{input: in, scan: s, decoder: decoder, o: o}
	for line := range bytes.Lines(s.buffered()) {
		_, _ = l.decode(line) // Next reports a bad line
	}
	l.rows = []Row{{Fields: l.names()}}
	return NewTable(l, o)
}

func (l *lineTable) decode(line []byte) ([]Row, error) {
	if !utf8.Valid(line) {
		return nil, fmt.Errorf("%w; %s", protocol.ErrNotUTF8, toUTF8)
	}
	return l.decoder.Decode(line)
}

func (l *lineTable) names() (fields [][]byte) {
	for _, name := range l.decoder.Names() {
		fields = append(fields, []byte(name))
	}
	return fields
}

// Progress counts the bytes that were read.
func (l *lineTable) Progress() (done, total int64) { return l.input.Position(), 0 }

// Next returns the header, and then the rows.
func (l *lineTable) Next(row *Row) error {
	for len(l.rows) == 0 {
		line, err := l.scan.readLine()
		if err == nil {
			l.rows, err = l.decode(line)
		} else if !errors.Is(err, ErrRowLength) {
			return err
		}
		if err != nil {
			row.Line = l.scan.line
			return &RowError{Line: l.scan.line, Reason: err}
		}
	}
	*row, l.rows = l.rows[0], l.rows[1:]
	row.Line = l.scan.line
	return nil
}

// wouldWait reports whether Next needs further input.
func (l *lineTable) wouldWait() bool {
	return len(l.rows) == 0 && len(bytes.TrimSpace(l.scan.buffered())) == 0
}

// widen returns the assembler that replaces old for a row with new columns. If the mapping or the
// table rejects them, the row is bad, and so is the rest of its line.
func (l *lineTable) widen(old *Assembler, row *Row) (*Assembler, error) {
	var a *Assembler
	header, err := headerOf(l.names(), l.o.Mapping)
	if err == nil {
		recase(header, []Row{*row}, &l.o)
		a, err = NewAssembler(header, l.o)
	}
	if err == nil && !slices.Equal(old.Columns(), a.Columns()[:min(len(old.Columns()), len(a.Columns()))]) {
		err = fmt.Errorf("%w: a new column changes the meaning of an earlier one", ErrHeader)
	}
	if err != nil {
		l.decoder.Forget(old.width)
		l.rows = nil
		return nil, old.bad(row.Line, "", "", err)
	}
	a.numbers, a.guesses = old.numbers, old.guesses
	return a, nil
}
