package jsonrows

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// IsDocument reports whether a text cannot be read line by line: its first value continues on the
// next line, or contains the rows. A first line that is invalid is only a bad row.
func IsDocument(text []byte) bool {
	text = bytes.TrimLeft(text, " \t\r\n")
	t := Table{in: bytes.NewReader(text), size: int64(len(text))}
	err := t.find()
	return errors.Is(err, io.ErrUnexpectedEOF) || !errors.Is(err, ErrJSON) && (err != nil || t.path != nil || t.r.line() > 1)
}

// Lines is a dataset.LineDecoder of JSON objects. Its columns and cells are those of a Table.
type Lines struct{ table Table }

// NewLines returns a decoder without columns.
func NewLines() *Lines { return &Lines{Table{columns: map[string]int{}, named: true}} }

// Decode returns a row for each object of a line.
func (l *Lines) Decode(line []byte) (rows []dataset.Row, err error) {
	t := &l.table
	known := len(t.names)
	t.r = newReader(bytes.NewReader(line))
	for {
		var row dataset.Row
		t.buf, t.lists = make([]byte, 0, len(t.buf)), false // the row keeps the buffer
		err := t.Next(&row)
		if t.lists {
			err = fmt.Errorf("%w: expected an object, got an array", ErrRow)
		}
		if err == io.EOF {
			return rows, nil
		}
		if err != nil {
			l.Forget(known)
			return nil, err
		}
		rows = append(rows, row)
	}
}

// Names returns the columns in the order of their appearance.
func (l *Lines) Names() []string { return l.table.names }

// Forget drops all but the first n columns.
func (l *Lines) Forget(n int) {
	for _, name := range l.table.names[n:] {
		delete(l.table.columns, name)
	}
	l.table.names = l.table.names[:n]
}
