// Package parquetfile reads the flat columns of a Parquet file as a dataset.Table. Only the import
// command links it.
//
// It uses the Thrift decoder, the codecs and the encodings of parquet-go, but walks the pages
// itself, because that library's page reader (v0.32.0) is unsafe on valid files:
//
//   - Column.decompress ignores the slice that a codec returns if it has the expected length. The
//     LZ4 codec returns a new slice whenever the page buffer is smaller than three times the
//     compressed size, so such a page is decoded from stale pool memory without an error.
//   - It applies the codec of a column's first row group to all of them.
//   - It fails on an empty page of version 2, and prints a warning for padding after strings.
//
// The decoders panic on some damaged files: no panic leaves this package.
package parquetfile

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/parquet-go/parquet-go/format"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/tablejson"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Errors of Open and Next.
var (
	ErrDamaged     = errors.New("the Parquet file is damaged")
	ErrNested      = errors.New("columns with lists or groups are not supported")
	ErrUnsupported = errors.New("the Parquet file is not supported")
)

// maxColumns bounds the columns of a file.
const maxColumns = dataset.MaxSpread

// Table is a dataset.Table over a file. Its lines are the numbers of the rows, from 1.
type Table struct {
	r       io.ReaderAt
	size    int64
	footer  *footer
	columns []column
	scratch scratch
	group   int   // row groups that were opened
	unread  int64 // rows of the current group
	named   bool
	row     int64
	done    atomic.Int64
	text    []byte // the fields of the current row
	ends    []int
	types   []cells.Type
}

// Open reads the footer of a file. The columns that the mapping leaves out are not read, and are
// empty; nested ones must be left out. The mapping may be nil.
func Open(r io.ReaderAt, size int64, m *dataset.Mapping) (t *Table, err error) {
	defer noPanic(&err)
	t = &Table{r: r, size: size}
	if t.footer, err = readFooter(r, size); err != nil {
		return nil, err
	}
	fields, err := t.footer.fields()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if len(fields) > maxColumns {
		return nil, fmt.Errorf("%w: it has more than %d columns", ErrUnsupported, maxColumns)
	}
	hints, err := t.footer.hints()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	for _, f := range fields {
		h := hints[f.Name]
		if skipsIndex(f, h, fields, m) {
			continue
		}
		c := column{name: f.Name}
		if !m.LeavesOut(f.Name, f.nested) {
			if err := t.prepare(&c, f, h); err != nil {
				return nil, err
			}
		}
		t.columns = append(t.columns, c)
	}
	if err := t.footer.checkRows(size); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return t, nil
}

// skipsIndex reports whether a column is an unnamed pandas index that the import has no use for. An
// index of dates or text stays visible while the user has yet to say what the columns are, since it
// may hold the report dates or the subjects.
func skipsIndex(f field, h hint, fields []field, m *dataset.Mapping) bool {
	if !unnamedIndex.MatchString(f.Name) || m.Mentions(f.Name) {
		return false
	}
	has := func(name string) bool {
		return slices.ContainsFunc(fields, func(f field) bool { return f.Name == name })
	}
	_, isTime := logicalType(f.SchemaElement).(*format.TimestampType)
	rowNumbers := f.Type.V == format.Int64 && !isTime && h.period == ""
	return rowNumbers || !m.Empty() || has("subject") && has(protocol.ReportDateField)
}

// prepare makes c read a field of the schema.
func (t *Table) prepare(c *column, f field, h hint) (err error) {
	if f.nested {
		return fmt.Errorf("%w: column %s; ignore it (-ignore %s), or flatten it first (pandas: explode, json_normalize)", ErrNested, f.Name, shellword.Quote(f.Name))
	}
	for i := range t.footer.Groups {
		chunk := &t.footer.Groups[i].Chunks[f.chunk]
		if chunk.File != "" {
			return fmt.Errorf("%w: it only describes other files, such as %q; import those", ErrUnsupported, chunk.File)
		}
		if err := checkCodec(chunk.Meta.Codec); err != nil {
			return err
		}
	}
	if c.physical, c.page.width, err = physical(f.SchemaElement); err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if strings.HasPrefix(t.footer.CreatedBy, "kamaitachi ") {
		h.zone = "UTC" // exports hold UTC in timestamps without a zone
	}
	c.dict.width, c.chunk, c.optional = c.page.width, f.chunk, f.RepetitionType.V == format.Optional
	c.write = writerOf(f.SchemaElement, h)
	return nil
}

// noPanic turns a panic of the library into an error.
func noPanic(err *error) {
	if fault := recover(); fault != nil {
		*err = fmt.Errorf("%w: %v", ErrDamaged, fault)
	}
}

// About returns what the file says of the table that it was exported from; nil = nothing.
func (t *Table) About() (*protocol.Table, error) {
	text, ok := t.footer.lookup(dataframe.TableKey)
	if !ok {
		return nil, nil
	}
	about, err := tablejson.ReadDescription([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return about, nil
}

// Progress counts rows.
func (t *Table) Progress() (done, total int64) { return t.done.Load(), t.footer.Rows }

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
	} else if err := t.readRow(); err != nil {
		return err
	}
	row.Line, row.Fields, row.Types = t.row, row.Fields[:0], t.types
	from := 0
	for _, end := range t.ends {
		row.Fields = append(row.Fields, t.text[from:end:end])
		from = end
	}
	return nil
}

func (t *Table) readRow() error {
	for t.unread == 0 {
		if err := t.nextGroup(); err != nil {
			return err
		}
	}
	for i := range t.columns {
		c, typ := &t.columns[i], cells.Text
		if c.write != nil {
			value, ok, err := c.next(&t.scratch)
			if err != nil {
				return c.damaged(err)
			}
			if ok {
				t.text, typ = c.write(t.text, value)
			}
		}
		t.ends, t.types = append(t.ends, len(t.text)), append(t.types, typ)
	}
	t.unread--
	t.row++
	t.done.Store(t.row)
	return nil
}

// nextGroup finishes the current row group and opens the next one, or returns io.EOF.
func (t *Table) nextGroup() error {
	for i := range t.columns {
		if err := t.columns[i].finish(); err != nil {
			return t.columns[i].damaged(err)
		}
	}
	if t.group == len(t.footer.Groups) {
		return io.EOF
	}
	g := &t.footer.Groups[t.group]
	t.group++
	for i := range t.columns {
		if c := &t.columns[i]; c.write != nil {
			if err := c.open(t.r, t.size, g); err != nil {
				return c.damaged(err)
			}
		}
	}
	t.unread = g.Rows
	return nil
}

func (c *column) damaged(err error) error {
	return fmt.Errorf("%w: column %s: %w", ErrDamaged, c.name, err)
}
