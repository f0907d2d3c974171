package xlsx

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/dataset"
	"github.com/kamaitachi/kamaitachi/internal/dataset/cells"
)

// Table is a dataset.Table over a sheet. Its lines are the numbers of the rows.
type Table struct {
	book   *book
	o      *Options
	sheet  io.ReadCloser
	m      *markup
	merged spans
	line   int64
	total  atomic.Int64
	done   atomic.Int64
	fields []field
	text   []byte // the fields of the current row
}

// field is a cell of the current row.
type field struct {
	from, to int // in text
	typ      cells.Type
}

// open begins to read a sheet.
func (b *book) open(s *sheet, o *Options) (*Table, error) {
	f := b.parts[s.part]
	if f == nil {
		return nil, fmt.Errorf("%w: sheet %q has no rows; it may be a chart", ErrSheet, s.name)
	}
	t := &Table{book: b, o: o}
	r, err := b.unpack(f)
	if err == nil {
		again := newRepacked()
		t.merged.ahead, err = readMerged(io.TeeReader(r, again.w))
		t.sheet = again.reader()
		r.Close()
	}
	if err == nil && t.sheet == nil {
		t.sheet, err = b.unpack(f)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrDamaged, s.part, err)
	}
	t.m = newMarkup(t.sheet)
	return t, nil
}

// Close closes the sheet.
func (t *Table) Close() error { return t.sheet.Close() }

// Progress counts rows.
func (t *Table) Progress() (done, total int64) { return t.done.Load(), t.total.Load() }

// Next returns the next row that the sheet has, behind those that the options leave out.
func (t *Table) Next(row *dataset.Row) error {
	for {
		if err := t.read(); err == io.EOF {
			return err
		} else if err != nil {
			return fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		if t.line <= int64(t.o.Skip) {
			continue
		}
		row.Line = t.line
		if err := t.merge(); err != nil {
			return err
		}
		row.Fields, row.Types = row.Fields[:0], row.Types[:0]
		for _, f := range t.fields {
			row.Fields = append(row.Fields, t.text[f.from:f.to:f.to])
			row.Types = append(row.Types, f.typ)
		}
		return nil
	}
}

// read reads the cells of the next row.
func (t *Table) read() error {
	t.fields, t.text = t.fields[:0], t.text[:0]
	for {
		if err := t.m.next(); err != nil {
			return cut(err)
		}
		switch {
		case t.m.is("dimension"):
			_, last, _ := bytes.Cut(t.m.attr("ref"), []byte(":"))
			if _, rows, ok := position(last); ok {
				t.total.Store(rows)
			}
		case t.m.is("row"):
			t.line++
			if n, err := strconv.ParseInt(string(t.m.attr("r")), 10, 64); err == nil && n >= t.line {
				t.line = n
			}
			t.done.Store(t.line)
			if !t.m.self {
				if err := t.row(); err != nil {
					return fmt.Errorf("row %d: %w", t.line, err)
				}
			}
			return nil
		case t.m.ends("sheetData"):
			return io.EOF
		}
	}
}

// row reads the cells up to the end of the row.
func (t *Table) row() error {
	for {
		if plain, n := t.m.plainCell(); n > 0 {
			if err := t.place(plain.at); err != nil {
				return err
			}
			if err := t.add(plain.value(t)); err != nil {
				return err
			}
			t.m.skipPlain(n)
			continue
		}
		if err := t.m.next(); err != nil {
			return cut(err)
		}
		switch {
		case t.m.ends("row"):
			return nil
		case t.m.is("c"):
			if err := t.place(t.m.attr("r")); err != nil {
				return err
			}
			from := len(t.text)
			typ, err := t.cell()
			if err != nil {
				return err
			}
			if err := t.add(from, typ); err != nil {
				return err
			}
		}
	}
}

// place begins a cell at a position, or behind the one before where it names none.
func (t *Table) place(at []byte) error {
	column := len(t.fields)
	if at != nil {
		var ok bool
		if column, _, ok = position(at); !ok || column < len(t.fields) {
			return fmt.Errorf("%w: cell %q is out of place", errMarkup, at)
		}
	}
	if column >= maxColumns {
		return fmt.Errorf("%w: more than %d columns", errMarkup, maxColumns)
	}
	for len(t.fields) < column {
		t.fields = append(t.fields, field{len(t.text), len(t.text), cells.Text})
	}
	return nil
}

// add ends a cell whose text begins at from.
func (t *Table) add(from int, typ cells.Type) error {
	if len(t.text) > maxRowText {
		return errLongRow
	}
	t.fields = append(t.fields, field{from, len(t.text), typ})
	return nil
}

var errLongRow = fmt.Errorf("its cells have more than %d bytes", maxRowText)

// cell reads a cell behind its first tag and appends its text.
func (t *Table) cell() (typ cells.Type, err error) {
	kind, of := string(t.m.attr("t")), t.book.style(t.m.attr("s"))
	spoken := false
	for !t.m.ends("c") {
		if err := t.m.next(); err != nil {
			return cells.Text, cut(err)
		}
		switch {
		case t.m.is("rPh") && !t.m.self:
			spoken = true
		case t.m.ends("rPh"):
			spoken = false
		case !t.m.end:
		case string(t.m.name) == "t" && !spoken:
			t.text = append(t.text, t.m.text...)
		case string(t.m.name) == "v":
			typ = t.value(kind, of, bytes.TrimSpace(t.m.text))
		}
	}
	return typ, nil
}

// value appends a value of a cell, by its kind and style.
func (t *Table) value(kind string, of style, v []byte) (typ cells.Type) {
	switch kind {
	case "s":
		if n, err := strconv.Atoi(string(v)); err == nil {
			t.text = append(t.text, t.book.texts.of(n)...)
		}
		return cells.Text
	case "str":
		t.text = append(t.text, v...)
		return cells.Text
	case "e":
		t.text = append(t.text, v...)
		return cells.Error
	case "b":
		t.text = strconv.AppendBool(t.text, string(v) == "1")
		return cells.Text
	}
	if of.date {
		if seconds, err := cells.Serial(string(v), t.book.from04); err == nil {
			t.text, typ = cells.AppendLocal(t.text, seconds)
			return typ
		}
	}
	if missing := of.zeros - len(v); missing > 0 && strings.Trim(string(v), "0123456789") == "" {
		t.text = append(t.text, strings.Repeat("0", missing)...)
	}
	t.text = append(t.text, v...)
	return cells.Number
}

// position returns the column, from 0, and the row of a cell such as B7.
func position(cell []byte) (column int, row int64, ok bool) {
	i := 0
	for ; i < len(cell) && cell[i] >= 'A' && cell[i] <= 'Z' && column <= maxColumns; i++ {
		column = column*26 + int(cell[i]-'A') + 1
	}
	row, err := strconv.ParseInt(string(cell[i:]), 10, 64)
	return column - 1, row, i > 0 && err == nil && row > 0 && column <= maxColumns
}
