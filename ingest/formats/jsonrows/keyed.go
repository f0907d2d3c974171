package jsonrows

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// An object may have a row under each key.
const (
	RootPath  = "."    // the path of the document itself
	KeyColumn = "_key" // the column with the key of each row
)

// IsKeyed reports whether a document is an object with a row under each key. Such an object can
// also be one row with columns such as bid.price, so the mapping must name a column that only the
// rows have. Without a mapping, all rows must share a column.
func IsKeyed(in io.Reader, m *dataset.Mapping) bool {
	r := newReader(in)
	if open, err := r.token(); err != nil || open != json.Delim('{') {
		return false
	}
	t := &Table{r: r, many: true, keyed: true, columns: map[string]int{}}
	rows, filled := 0, map[int]int{}
	for err := t.row(); err != io.EOF; err = t.row() {
		if err != nil {
			return false
		}
		rows++
		for _, v := range t.texts {
			filled[v.column]++
		}
	}
	if _, err := r.token(); err != io.EOF { // each document is a row
		return false
	}
	for i, name := range t.names {
		if m.Mentions(name) || m.Empty() && name != KeyColumn && rows > 1 && filled[i] == rows {
			return true
		}
	}
	return false
}

// keyedRow reads a key, as the first value, and the row under it.
func (t *Table) keyedRow() error {
	token, err := t.r.inside()
	if err != nil {
		return err
	}
	key, _ := token.(string)
	column, err := t.column(KeyColumn)
	if err != nil {
		return err
	}
	t.buf = append(t.buf, key...)
	t.texts = append(t.texts, text{column, 0, len(key), cells.Text})
	if token, err = t.r.inside(); err != nil {
		return err
	}
	if token != json.Delim('{') {
		return fmt.Errorf("%w: %s is not an array, and its member %.40q is not an object", ErrPath,
			cmp.Or(strings.Join(t.path, "."), "the document"), key)
	}
	return t.object("", 0)
}
