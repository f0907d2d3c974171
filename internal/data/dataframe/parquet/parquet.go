// Package parquet writes frames as Parquet files. Types are those of the frame: doubles, whole
// numbers, truth values, texts, and timestamps in milliseconds, UTC, without a zone. Texts of a
// list are one text with ; between, as in CSV, since many readers take no nested columns. What is
// known of the table is in the metadata of the file, under dataframe.TableKey.
package parquet

import (
	"io"
	"reflect"
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"github.com/kamaitachi/kamaitachi/internal/base/version"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/tablejson"
)

// groupRows is the number of rows from which on a row group is written. Until then its pages are in
// memory.
const groupRows = 1 << 17

// pageValues is how many values a column takes at a time.
const pageValues = 1 << 10

// Writer writes frames that have the same columns into one file.
type Writer struct {
	w      *parquet.GenericWriter[any]
	rows   int // of the current group
	values []parquet.Value
}

// New returns a writer. It looks at the columns of the frame alone.
func New(w io.Writer, f *dataframe.Frame) *Writer {
	root := group{}
	for i := range f.Columns {
		root.fields = append(root.fields, &column{nodeOf(f.Columns[i].Type), f.Columns[i].Name})
	}
	options := []parquet.WriterOption{parquet.NewSchema("reports", root), parquet.Compression(&parquet.Snappy), parquet.CreatedBy("kamaitachi", version.Number(), version.Commit())}
	if f.Table != nil {
		options = append(options, parquet.KeyValueMetadata(dataframe.TableKey, string(tablejson.Describe(f.Table))))
	}
	return &Writer{w: parquet.NewGenericWriter[any](w, options...)}
}

// group is the root of a schema. That of the library sorts its columns by name, and refuses names
// with a comma.
type group struct {
	parquet.Group
	fields []parquet.Field
}

func (g group) Fields() []parquet.Field { return g.fields }

func (g group) GoType() reflect.Type { return reflect.TypeFor[struct{}]() }

// column is a column of a schema.
type column struct {
	parquet.Node
	name string
}

func (c *column) Name() string { return c.name }

// Value is for rows that are Go values, of which there are none here.
func (c *column) Value(reflect.Value) reflect.Value { return reflect.Value{} }

// nodeOf returns the type of a column. Each may lack values.
func nodeOf(t dataframe.Type) parquet.Node {
	switch t {
	case dataframe.Condition:
		return parquet.Optional(parquet.Leaf(parquet.BooleanType))
	case dataframe.Integer:
		return parquet.Optional(parquet.Int(64))
	case dataframe.Time:
		return parquet.Optional(parquet.TimestampAdjusted(parquet.Millisecond, false))
	case dataframe.Text, dataframe.List:
		return parquet.Optional(parquet.Encoded(parquet.String(), &parquet.RLEDictionary))
	}
	return parquet.Optional(parquet.Leaf(parquet.DoubleType))
}

// Write writes the rows of a frame.
func (w *Writer) Write(f *dataframe.Frame) error {
	columns := w.w.ColumnWriters()
	for i := range f.Columns {
		for from := 0; from < f.Rows; from += pageValues {
			w.values = w.values[:0]
			for row := from; row < min(from+pageValues, f.Rows); row++ {
				v, present := valueOf(&f.Columns[i], row)
				level := 0
				if present {
					level = 1
				}
				w.values = append(w.values, v.Level(0, level, i))
			}
			if _, err := columns[i].WriteRowValues(w.values); err != nil {
				return err
			}
		}
	}
	if w.rows += f.Rows; w.rows < groupRows {
		return nil
	}
	w.rows = 0
	return w.w.Flush()
}

// valueOf returns the value of a row, and whether there is one. It borrows texts.
func valueOf(c *dataframe.Column, row int) (v parquet.Value, present bool) {
	switch c.Type {
	case dataframe.Condition:
		if n := c.Numbers[row]; n == n {
			return parquet.BooleanValue(n != 0), true
		}
	case dataframe.Integer:
		if n := c.Integers[row]; n != dataframe.None {
			return parquet.Int64Value(n), true
		}
	case dataframe.Time:
		if n := c.Integers[row]; n != dataframe.None {
			return parquet.Int64Value(n * 1000), true
		}
	case dataframe.Text:
		return textOf(c.Texts[row])
	case dataframe.List:
		return textOf(dataframe.Joined(c.Lists[row]))
	default:
		if n := c.Numbers[row]; n == n {
			return parquet.DoubleValue(n), true
		}
	}
	return parquet.NullValue(), false
}

func textOf(text string) (parquet.Value, bool) {
	if text == "" {
		return parquet.NullValue(), false
	}
	return parquet.ByteArrayValue(unsafe.Slice(unsafe.StringData(text), len(text))), true
}

// Close writes the end of the file.
func (w *Writer) Close() error { return w.w.Close() }
