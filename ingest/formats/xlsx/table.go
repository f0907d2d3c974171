package xlsx

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// Table is a dataset.Table over a sheet. Its lines are the row numbers.
type Table struct {
	book   *book
	sheet  *sheet
	o      Options
	input  io.Closer
	parser *parser
	data   element // sheetData, the parent of the rows
	merged mergedRanges
	arrays []area // results of uncomputed array formulas that have not ended yet
	line   int64
	total  atomic.Int64
	done   atomic.Int64
	fields []field
	text   []byte // the fields of the current row
}

// field is a cell of the current row.
type field struct {
	from, to int // in text
	kind     cells.Type
}

var errLongRow = fmt.Errorf("its cells have more than %d bytes", maxRowText)

// open returns a table positioned before the first row of a sheet.
func (b *book) open(s *sheet, o Options) (_ *Table, err error) {
	f := b.part(s.part)
	if f == nil {
		return nil, fmt.Errorf("its part %q is missing", s.part)
	}
	t := &Table{book: b, sheet: s, o: o}
	if t.merged.ahead, err = b.readMerged(s); err != nil {
		return nil, err
	}
	r, err := b.unpack(f)
	if err != nil {
		return nil, err
	}
	p, root := newParser(r)
	for e := range p.children(root) {
		switch e.name {
		case "dimension": // only for progress: some writers get it wrong
			if a, ok := parseArea(e.attr("ref")); ok && a.bottom > 1 {
				t.total.Store(a.bottom)
			}
		case "sheetData":
			t.input, t.parser, t.data = r, p, e
			return t, nil
		}
	}
	return nil, errors.Join(cmp.Or(p.err, errors.New("it has no sheetData element")), r.Close())
}

// Close closes the sheet.
func (t *Table) Close() error { return t.input.Close() }

// Progress counts rows.
func (t *Table) Progress() (done, total int64) { return t.done.Load(), t.total.Load() }

// Next returns the next stored row after those that the options skip.
func (t *Table) Next(row *dataset.Row) error {
	for {
		if err := t.read(); err != nil {
			return err
		}
		if t.line > int64(t.o.Skip) {
			break
		}
	}
	row.Line = t.line
	if err := t.fillMerged(); err != nil {
		return err
	}
	row.Fields, row.Types = row.Fields[:0], row.Types[:0]
	for _, f := range t.fields {
		row.Fields = append(row.Fields, t.text[f.from:f.to:f.to])
		row.Types = append(row.Types, f.kind)
	}
	return nil
}

// read reads the next row into fields.
func (t *Table) read() error {
	p := t.parser
	for e := range p.named(t.data, "row") {
		t.line++
		if n, err := strconv.ParseInt(e.attr("r"), 10, 32); err == nil && n > t.line {
			t.line = n
		}
		t.done.Store(t.line)
		t.fields, t.text = t.fields[:0], t.text[:0]
		for c := range p.named(e, "c") {
			p.fail(t.readCell(c))
		}
		p.fail(t.markArrays())
		p.fail(t.trackMerged())
		if p.err != nil {
			return fmt.Errorf("%w: sheet %q, row %d: %w", ErrDamaged, t.sheet.name, t.line, p.err)
		}
		return nil
	}
	if p.err != nil {
		return fmt.Errorf("%w: sheet %q, after row %d: %w", ErrDamaged, t.sheet.name, t.line, p.err)
	}
	return io.EOF
}

// readCell appends a cell to the row. One without a reference follows the previous cell.
func (t *Table) readCell(e element) error {
	column := len(t.fields)
	if name := e.attr("r"); name != "" {
		var ok bool
		if column, _, ok = parseCellName(name); !ok {
			return fmt.Errorf("invalid cell reference %.20q", name)
		}
		if column < len(t.fields) {
			return fmt.Errorf("cell %s is repeated or out of order", name)
		}
	}
	if column >= maxColumns {
		return fmt.Errorf("it has more than %d columns", maxColumns)
	}
	t.extend(column)
	c := parseCell(t.parser, e)
	text, kind, err := t.appendCell(t.text, &c, column)
	if err != nil {
		return fmt.Errorf("cell %s: %w", cellName(column, t.line), err)
	}
	if len(text) > maxRowText {
		return errLongRow
	}
	t.fields, t.text = append(t.fields, field{len(t.text), len(text), kind}), text
	return nil
}

// extend adds empty fields until the row has n.
func (t *Table) extend(n int) {
	for len(t.fields) < n {
		t.fields = append(t.fields, field{})
	}
}
