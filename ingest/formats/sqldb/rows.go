package sqldb

import (
	"cmp"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// errNoColumns is the error about a statement that is not a query.
var errNoColumns = fmt.Errorf("%w: the query returns no columns", dataset.ErrHeader)

// Rows is the result of a query. Its lines are the numbers of the rows.
type Rows struct {
	Columns []Column

	fetch   func() ([][]byte, error) // the next row as the server prints it, or io.EOF
	close   func() error
	decoder Decoder
	named   bool // Next has returned the names
	count   atomic.Int64
}

// Next returns the names of the columns first, and then the rows.
func (r *Rows) Next(row *dataset.Row) error {
	if r.named {
		return r.NextRow(row)
	}
	r.named, *row = true, dataset.Row{}
	for _, c := range r.Columns {
		row.Fields = append(row.Fields, []byte(c.Name))
	}
	return nil
}

// NextRow returns the next row, or io.EOF. It is valid until the next call.
func (r *Rows) NextRow(row *dataset.Row) error {
	values, err := r.fetch()
	if err != nil {
		if err == io.EOF { // release the source's locks now: the caller may have much left to write
			r.fetch = func() ([][]byte, error) { return nil, io.EOF }
			return cmp.Or(r.close(), err)
		}
		return err
	}
	r.decoder.Decode(r.Columns, values, row)
	row.Line = r.count.Add(1)
	return nil
}

// Progress counts rows; their total is not known.
func (r *Rows) Progress() (done, total int64) { return r.count.Load(), 0 }

// Close closes the connection without reading the remaining rows.
func (r *Rows) Close() error { return r.close() }
