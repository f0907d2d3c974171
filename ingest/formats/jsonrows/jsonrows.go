// Package jsonrows reads JSON documents as tables: a list of objects or of lists anywhere in a
// document, an object with a row under each key, one document after the other, and the facts of a
// company as the SEC publishes them.
// Members of objects within a row are columns named by their path: "indicator.id".
package jsonrows

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// Errors of this package. They come wrapped with the line.
var (
	ErrPath = errors.New("cannot find the rows")
	ErrRow  = errors.New("invalid row")
	ErrJSON = errors.New("invalid JSON")
	ErrSize = errors.New("too large")
)

// Limits of documents.
const (
	maxDepth = 32
	maxToken = 16 << 20 // bytes that are read for one text, name or number
)

// Table is a dataset.Table over the rows of a document. Its first row names the columns, for which
// the document is read twice.
type Table struct {
	in       io.ReaderAt
	size     int64
	encoding textfile.Encoding
	path     []string
	r        *reader
	columns  map[string]int
	names    []string
	lists    bool // The rows are lists.
	headed   bool // The names of such rows stand elsewhere in the document, not in the first row.
	named    bool
	many     bool // The rows are in a list, and are not one document after the other.
	keyed    bool // The list of rows is an object, with a row under each key.
	texts    []text
	buf      []byte
	done     atomic.Int64
}

// text is a value of a row.
type text struct {
	column, from, to int
	typ              cells.Type
}

// Open finds the rows of a document. Without a path they are the one list of objects or lists that
// it has, or else the documents themselves.
func Open(in io.ReaderAt, size int64, encoding textfile.Encoding, path string) (*Table, error) {
	t := &Table{in: in, size: size, encoding: encoding, columns: map[string]int{}}
	if path == RootPath {
		t.path = []string{""}
	} else if path != "" {
		t.path = strings.Split(path, ".")
	} else if err := t.find(); err != nil {
		return nil, err
	}
	if err := t.begin(); err != nil {
		return nil, err
	}
	for {
		err := t.row()
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, t.r.withLine(err)
		}
		if t.lists {
			break // the first one names the columns, or what stands before it
		}
	}
	if t.lists && !t.headed {
		for _, v := range t.texts {
			name, err := v.typ.Text(string(t.buf[v.from:v.to]))
			if err != nil {
				return nil, fmt.Errorf("the name of column %d: %w", v.column+1, err)
			}
			t.names = append(t.names, name)
		}
	}
	return t, t.begin()
}

// rewind goes to the start of the document.
func (t *Table) rewind() {
	t.done.Store(0)
	raw := &progress{io.NewSectionReader(t.in, 0, t.size), &t.done}
	t.r = newReader(textfile.NewReader(raw, t.encoding))
}

// begin goes to the first row.
func (t *Table) begin() error {
	t.rewind()
	t.many = false
	if len(t.path) == 0 {
		return nil
	}
	if err := t.descend(); err != nil {
		return t.r.withLine(err)
	}
	t.many = true
	return nil
}

// descend goes into the list at the path. Names of columns may stand beside it.
func (t *Table) descend() error {
	for i, step := range t.path {
		if step == "" && len(t.path) == 1 { // the document is the list
			break
		}
		open, err := t.r.inside()
		if err != nil {
			return err
		}
		if err := t.step(open, step, i == len(t.path)-1); err != nil {
			return err
		}
	}
	open, err := t.r.inside()
	t.keyed = open == json.Delim('{')
	if t.keyed && t.headed { // names beside the rows apply only to arrays
		t.names, t.headed = t.names[:len(t.columns)], false
	}
	if err == nil && open != json.Delim('[') && !t.keyed {
		err = fmt.Errorf("%w: %s is not an array or an object", ErrPath, strings.Join(t.path, "."))
	}
	return err
}

// step goes to a member of an object, or to an element of a list by its number.
func (t *Table) step(open json.Token, name string, last bool) error {
	for i := 0; t.r.more(); i++ {
		key := strconv.Itoa(i)
		if open == json.Delim('{') {
			token, err := t.r.inside()
			if err != nil {
				return err
			}
			key, _ = token.(string)
		}
		if key == name {
			return nil
		}
		value, err := t.r.inside()
		if err != nil {
			return err
		}
		if last && (key == "fields" || key == "columns") && value == json.Delim('[') && !t.headed {
			if err := t.header(); err != nil {
				return err
			}
			continue
		}
		if err := t.r.skip(value); err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: there is no %s", ErrPath, strings.Join(t.path, "."))
}

// header reads the names of columns that stand beside the rows.
func (t *Table) header() error {
	for t.r.more() {
		token, err := t.r.inside()
		if err != nil {
			return err
		}
		if name, ok := token.(string); ok {
			t.names = append(t.names, name)
		} else if err := t.r.skip(token); err != nil {
			return err
		}
	}
	t.headed = len(t.names) > 0
	_, err := t.r.inside()
	return err
}

// Progress counts bytes.
func (t *Table) Progress() (done, total int64) { return t.done.Load(), t.size }

// Next returns the names of the columns first, and then the rows.
func (t *Table) Next(row *dataset.Row) error {
	row.Fields, row.Types = row.Fields[:0], row.Types[:0]
	if !t.named {
		t.named = true
		for _, name := range t.names {
			row.Fields = append(row.Fields, []byte(name))
		}
		if t.lists && !t.headed {
			return t.row()
		}
		return nil
	}
	err := t.row()
	row.Line = t.r.line()
	if err != nil {
		return err
	}
	row.Fields = append(row.Fields, make([][]byte, len(t.names))...)
	lacking := cells.Absent
	if t.lists {
		lacking = cells.Text
	}
	for range t.names {
		row.Types = append(row.Types, lacking)
	}
	for _, v := range t.texts {
		if v.column >= len(row.Fields) {
			return fmt.Errorf("%w: it has more than the %d values that the first array names", ErrRow, len(row.Fields))
		}
		row.Fields[v.column], row.Types[v.column] = t.buf[v.from:v.to:v.to], v.typ
	}
	return nil
}

// row reads the values of the next row.
func (t *Table) row() error {
	t.texts, t.buf = t.texts[:0], t.buf[:0]
	if t.many && !t.r.more() {
		if _, err := t.r.inside(); err != nil {
			return err
		}
		return io.EOF
	}
	if t.keyed {
		return t.keyedRow()
	}
	open, err := t.r.token()
	if err != nil {
		return err
	}
	switch open {
	case json.Delim('{'):
		return t.object("", 0)
	case json.Delim('['):
		t.lists = true
		for i := 0; t.r.more(); i++ {
			if err := t.value(i, "", 0); err != nil {
				return err
			}
		}
		_, err := t.r.inside()
		return err
	}
	return fmt.Errorf("%w: expected an object or an array, got %v", ErrRow, open)
}

// object reads the members of an object. Their names begin with a prefix.
func (t *Table) object(prefix string, depth int) error {
	if depth == maxDepth {
		return fmt.Errorf("%w: objects are nested %d deep", ErrRow, depth)
	}
	for t.r.more() {
		token, err := t.r.inside()
		if err != nil {
			return err
		}
		name, _ := token.(string)
		if err := t.value(-1, prefix+name, depth); err != nil {
			return err
		}
	}
	_, err := t.r.inside()
	return err
}

// value reads a value of a column, which is known by its number or else by its name.
func (t *Table) value(column int, name string, depth int) error {
	token, err := t.r.inside()
	if err != nil {
		return err
	}
	from, typ := len(t.buf), cells.Text
	switch v := token.(type) {
	case json.Delim:
		if v == '{' && column < 0 {
			return t.object(name+".", depth+1)
		}
		if v == '{' {
			return fmt.Errorf("%w: it is an array that contains an object; if that object is a row, select the array with -path, such "+
				"as -path 1 or -path data.items", ErrRow)
		}
		if err := t.list(name); err != nil {
			return err
		}
	case string:
		t.buf = append(t.buf, v...)
	case json.Number:
		t.buf, typ = append(t.buf, v...), cells.Number
	case bool:
		t.buf = strconv.AppendBool(t.buf, v)
	}
	if column < 0 {
		if column, err = t.column(name); err != nil {
			return err
		}
	}
	t.texts = append(t.texts, text{column, from, len(t.buf), typ})
	return nil
}

// list reads a list of texts, which become one with semicolons between.
func (t *Table) list(name string) error {
	for first := true; t.r.more(); first = false {
		token, err := t.r.inside()
		if err != nil {
			return err
		}
		if !first {
			t.buf = append(t.buf, ';')
		}
		switch v := token.(type) {
		case json.Delim:
			return fmt.Errorf("%w: column %s is an array of arrays or objects; if it holds the rows, select it with -path", ErrRow, name)
		case string:
			t.buf = append(t.buf, v...)
		default:
			t.buf = fmt.Append(t.buf, v)
		}
	}
	_, err := t.r.inside()
	return err
}

// column returns the number of a column. While the names are read there may be new ones.
func (t *Table) column(name string) (int, error) {
	if i, ok := t.columns[name]; ok {
		return i, nil
	}
	if len(t.names) == dataset.MaxSpread {
		return 0, fmt.Errorf("%w: more than %d columns", ErrSize, len(t.names))
	}
	i := len(t.names)
	name = strings.Clone(name)
	t.columns[name] = i
	t.names = append(t.names, name)
	return i, nil
}
