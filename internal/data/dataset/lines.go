package dataset

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// LineDecoder decodes lines that name their own columns.
type LineDecoder interface {
	// Decode returns the rows of a line, and appends its new columns to Names unless it fails.
	// The error is io.ErrUnexpectedEOF if the last row may continue on the next line.
	Decode(line []byte) ([]Row, error)
	Names() []string
	// Forget drops all but the first n columns.
	Forget(n int)
}

// lineTable is a stream of such lines as a table. Its header has the columns of the sample, and
// later rows may be wider.
type lineTable struct {
	input     Input
	scan      *scanner
	decoder   LineDecoder
	o         SourceOptions
	rows      []Row      // decoded and not yet returned
	widest    *Assembler // of all columns so far
	witnesses []Row      // from which recase has decided the meaning of those columns
}

// NewLines returns a source of the lines of a Sampled input, whose columns are as o.Mapping says.
func NewLines(in Input, decoder LineDecoder, o SourceOptions) (Source, error) {
	s, err := newTextScanner(in)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.name(), err)
	}
	o.Plain = true
	l := &lineTable{input: in, scan: s, decoder: decoder, o: o}
	s.longLines = true // as in a file, only the decoder limits a row
	if err := l.findColumns(s.buffered()); err != nil {
		return nil, err
	}
	l.rows = []Row{{Fields: l.names()}}
	return NewTable(l, o)
}

// findColumns collects the columns of the sample, except those of lines that Next will reject.
func (l *lineTable) findColumns(sample []byte) error {
	var all []Row
	var invalid error
	for line := range bytes.Lines(sample) {
		rows, err := l.decode(line)
		all, invalid = append(all, rows...), cmp.Or(invalid, err)
	}
	if len(all) == 0 && invalid != nil {
		return fmt.Errorf("%s: %w", l.o.name(), invalid)
	}
	whole := l.widen(all)
	if whole == nil || Incomplete(whole) {
		return whole
	}
	l.decoder.Forget(0)
	for line := range bytes.Lines(sample) {
		known := len(l.decoder.Names())
		if rows, err := l.decode(line); err == nil && len(l.decoder.Names()) > known {
			if err := l.widen(rows); err != nil && (l.widest != nil || !Incomplete(err)) {
				l.decoder.Forget(known)
			}
		}
	}
	if l.widest == nil {
		return whole
	}
	return nil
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
		if err != nil {
			return err
		}
		l.rows, err = l.decodeFrom(line)
		if err == nil && len(l.decoder.Names()) > l.widest.width {
			if err = l.widen(l.rows); err != nil {
				l.decoder.Forget(l.widest.width)
				l.rows = nil
			}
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

// decodeFrom decodes a line, and the following ones if they complete its last row. Otherwise the
// line is truncated, and they are not consumed.
func (l *lineTable) decodeFrom(line []byte) ([]Row, error) {
	rows, truncated := l.decode(line)
	if !errors.Is(truncated, io.ErrUnexpectedEOF) {
		return rows, truncated
	}
	s := l.scan
	s.live.Hold(fmt.Errorf("line %d ends within an object; jq -c writes one object per line", s.line))
	defer s.live.Hold(nil)
	text := append(slices.Clone(line), lineFeed)
	for used, lines := 0, int64(0); ; lines++ {
		rows, err := l.decode(text)
		if err == nil {
			s.start += used
			s.lines += lines
			return rows, nil
		}
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, truncated
		}
		end, err := s.fill(used)
		if err != nil {
			return nil, truncated // the next read returns err
		}
		text, used = append(text, s.buf[s.start+used:s.start+end]...), end
	}
}

// wouldWait reports whether Next needs further input.
func (l *lineTable) wouldWait() bool { return len(l.rows) == 0 && l.scan.wouldWait() }

// widen sets widest for rows with new columns, unless the mapping or the table rejects these.
func (l *lineTable) widen(rows []Row) error {
	header, err := headerOf(l.names(), l.o.Mapping)
	if err != nil {
		return fmt.Errorf("%s: %w", l.o.name(), err)
	}
	recase(header, slices.Concat(l.witnesses, rows), &l.o)
	a, err := NewAssembler(header, l.o)
	if err != nil {
		return err
	}
	if err := a.extends(l.widest); err != nil {
		return err
	}
	l.widest, l.witnesses = a, append(l.witnesses, rows...)
	return nil
}

// extends returns an error unless the values of old, which may be nil, keep their places in a.
func (a *Assembler) extends(old *Assembler) error {
	if old == nil || slices.Equal(old.Columns(), a.Columns()[:min(len(old.Columns()), len(a.Columns()))]) {
		return nil
	}
	return fmt.Errorf("%w: a new column changes the meaning of an earlier one; add -check if the pipe ends", ErrHeader)
}
