// Package parquetfile reads the flat columns of a Parquet file as a dataset.Table. Only the import
// command links it. The library panics on some damaged files: no panic leaves this package.
package parquetfile

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/parquet-go/parquet-go"

	"github.com/kamaitachi/kamaitachi/internal/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/dataset"
	"github.com/kamaitachi/kamaitachi/internal/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Errors of Open and Next.
var (
	ErrDamaged = errors.New("the Parquet file is damaged")
	ErrNested  = errors.New("columns with lists or groups are not supported")
)

// maxColumns bounds the columns of a file.
const maxColumns = dataset.MaxSpread

// fairRows is how many rows a file may have for each of its bytes: equal values take nearly none.
const fairRows = 10_000

// Table is a dataset.Table over a file. Its lines are the numbers of the rows, from 1.
type Table struct {
	file    *parquet.File
	columns []column
	group   int // row groups that were opened
	named   bool
	row     int64
	done    atomic.Int64
	text    []byte // the fields of the current row
	ends    []int
	types   []cells.Type
}

// Open reads the footer of a file. leftOut reports whether a column is not read, which then is
// empty; nested ones can only be left out.
func Open(r io.ReaderAt, size int64, leftOut func(name string, nested bool) bool) (t *Table, err error) {
	defer noPanic(&err)
	f, err := parquet.OpenFile(r, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if rows := f.NumRows(); rows < 0 || rows > fairRows && rows/fairRows > size {
		return nil, fmt.Errorf("%w: it declares %d rows in %d bytes", ErrDamaged, rows, size)
	}
	t = &Table{file: f}
	for _, c := range f.Root().Columns() {
		nested := !c.Leaf() || c.Repeated()
		if leftOut(c.Name(), nested) {
			t.columns = append(t.columns, column{name: c.Name()})
			continue
		}
		if nested {
			return nil, fmt.Errorf("%w: column %s; ignore it (-ignore %s), or flatten it first (pandas: explode, "+
				"json_normalize)", ErrNested,
				c.Name(), c.Name())
		}
		if len(t.columns) == maxColumns {
			return nil, fmt.Errorf("%w: it has more than %d columns", ErrDamaged, maxColumns)
		}
		t.columns = append(t.columns, newColumn(c))
	}
	return t, nil
}

// noPanic turns a panic of the library into an error.
func noPanic(err *error) {
	if fault := recover(); fault != nil {
		*err = fmt.Errorf("%w: %v", ErrDamaged, fault)
	}
}

// About returns what the file says of the table that it was exported from; nil = nothing.
func (t *Table) About() (*protocol.Table, error) {
	text, ok := t.file.Lookup(dataframe.TableKey)
	if !ok {
		return nil, nil
	}
	about, err := dataframe.ReadDescribed([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return about, nil
}

// Progress counts rows.
func (t *Table) Progress() (done, total int64) { return t.done.Load(), t.file.NumRows() }

// Next returns the names of the columns first, and then the rows.
func (t *Table) Next(row *dataset.Row) (err error) {
	defer noPanic(&err)
	t.text, t.ends, t.types = t.text[:0], t.ends[:0], t.types[:0]
	if !t.named {
		t.named = true
		for i := range t.columns {
			t.text = append(t.text, t.columns[i].name...)
			t.ends = append(t.ends, len(t.text))
		}
	} else if err := t.values(); err != nil {
		return err
	}
	row.Line, row.Fields, row.Types = t.row, row.Fields[:0], nil
	from := 0
	for _, end := range t.ends {
		row.Fields = append(row.Fields, t.text[from:end:end])
		from = end
	}
	if len(t.types) > 0 {
		row.Types = t.types
	}
	return nil
}

// values reads a row.
func (t *Table) values() error {
	for {
		ended, read := 0, 0
		for i := range t.columns {
			c := &t.columns[i]
			if c.write == nil {
				t.ends, t.types = append(t.ends, len(t.text)), append(t.types, cells.Text)
				continue
			}
			read++
			v, err := c.next()
			if err == io.EOF {
				ended++
				continue
			}
			if err != nil {
				return fmt.Errorf("%w: column %s: %w", ErrDamaged, c.name, err)
			}
			if !v.IsNull() {
				t.text = c.write(t.text, &v)
			}
			t.ends = append(t.ends, len(t.text))
			t.types = append(t.types, c.typ)
		}
		if ended == 0 && read > 0 {
			if t.row++; t.row > t.file.NumRows() {
				return fmt.Errorf("%w: it has more rows than it declares", ErrDamaged)
			}
			t.done.Store(t.row)
			return nil
		}
		if ended < read {
			return fmt.Errorf("%w: its columns have different lengths", ErrDamaged)
		}
		groups := t.file.RowGroups()
		if t.group == len(groups) {
			return io.EOF
		}
		chunks := groups[t.group].ColumnChunks()
		t.group++
		t.text, t.ends, t.types = t.text[:0], t.ends[:0], t.types[:0]
		for i := range t.columns {
			if c := &t.columns[i]; c.write == nil {
				continue
			} else if err := c.open(chunks, groups[t.group-1].NumRows()); err != nil {
				return err
			}
		}
	}
}

// Close releases the pages that are open.
func (t *Table) Close() (err error) {
	defer noPanic(&err)
	for i := range t.columns {
		t.columns[i].close()
	}
	return nil
}
