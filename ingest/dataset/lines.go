package dataset

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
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
	sample    lineSample // of the rows that Next has decoded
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
	lines := l.upcoming(&scanner{buf: sample, end: len(sample), err: io.EOF, longLines: true})
	for rows, err := range lines {
		all, invalid = append(all, rows...), cmp.Or(invalid, err)
	}
	if len(all) == 0 && invalid != nil {
		return fmt.Errorf("%s: %w", l.o.name(), invalid)
	}
	whole := l.widen(new(lineSample).take(all, l.decoder.Names()))
	if whole == nil || Incomplete(whole) {
		return whole
	}
	l.decoder.Forget(0)
	var counted lineSample
	known := 0
	for rows := range lines {
		rows = counted.take(rows, l.decoder.Names())
		if len(l.decoder.Names()) > known {
			if err := l.widen(rows); err != nil && (l.widest != nil || !Incomplete(err)) {
				l.decoder.Forget(known)
			}
		}
		known = len(l.decoder.Names())
	}
	if l.widest == nil {
		return whole
	}
	return nil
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
		sampled := l.sample.take(l.rows, l.decoder.Names())
		if err == nil && len(l.decoder.Names()) > l.widest.width {
			if err = l.widen(l.awaitMeaning(sampled)); err != nil {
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
	rows, truncated := l.decoder.Decode(line)
	if !errors.Is(truncated, io.ErrUnexpectedEOF) {
		return rows, truncated
	}
	s := l.scan
	s.live.Hold(fmt.Errorf("line %d ends within an object; jq -c writes one object per line", s.line))
	defer s.live.Hold(nil)
	rows, end, err := l.complete(s, append(slices.Clone(line), lineFeed), 0)
	if err != nil {
		return nil, truncated // the next read returns an error of the input
	}
	s.lines += int64(bytes.Count(s.buf[s.start:s.start+end], []byte{lineFeed}))
	s.start += end
	return rows, nil
}

// complete decodes a text together with as many lines as its last row needs. These begin at an
// offset in the unconsumed input of s, and complete returns the offset of their end.
func (l *lineTable) complete(s *scanner, text []byte, from int) ([]Row, int, error) {
	for {
		rows, err := l.decoder.Decode(text)
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			return rows, from, err
		}
		end, readErr := s.fill(from)
		if readErr != nil {
			return nil, from, err
		}
		text, from = append(text, s.buf[s.start+from:s.start+end]...), end
	}
}

// upcoming decodes the next lines of s without consuming them.
func (l *lineTable) upcoming(s *scanner) iter.Seq2[[]Row, error] {
	return func(yield func([]Row, error) bool) {
		for from := 0; ; {
			lineEnd, err := s.fill(from)
			if err != nil {
				return // the scanner keeps it for Next
			}
			rows, end, err := l.complete(s, slices.Clone(s.buf[s.start+from:s.start+lineEnd]), lineEnd)
			if !yield(rows, err) {
				return
			}
			from = end
			if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
				from = lineEnd
			}
		}
	}
}

// wouldWait reports whether Next needs further input.
func (l *lineTable) wouldWait() bool { return len(l.rows) == 0 && l.scan.wouldWait() }

// widen sets widest for new columns, unless the mapping or the table rejects these. rows are those
// of the sample that have the columns.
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
