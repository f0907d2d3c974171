package dataset

import (
	"errors"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// Sizes of what is read of a table ahead.
const (
	rowsBatches = 4
	rowsInBatch = 256
	rowsBytes   = 256 << 10 // a batch ends behind the row that reaches so many
)

// rowsAhead reads a table by a goroutine of its own, while the caller makes reports of the rows
// before. What unpacks and decodes a file takes about as long as that.
type rowsAhead struct {
	Table
	free    chan *rowsBatch
	queue   chan *rowsBatch
	quit    chan struct{}
	running sync.WaitGroup

	current *rowsBatch
	at      int // the next row of current
}

// rowsBatch is what some calls of Table.Next returned.
type rowsBatch struct {
	rows  []rowAhead
	text  []byte // the fields, one after another
	ends  []int  // where each ends in text
	types []cells.Type
}

// rowAhead is what one call returned.
type rowAhead struct {
	line   int64
	fields int // up to here the ends are those of its fields
	types  int // likewise
	err    error
}

// newRowsAhead reads the rows of t behind a line.
func newRowsAhead(t Table, line int64) *rowsAhead {
	r := &rowsAhead{Table: t, free: make(chan *rowsBatch, rowsBatches), queue: make(chan *rowsBatch, rowsBatches), quit: make(chan struct{})}
	for range rowsBatches {
		r.free <- &rowsBatch{}
	}
	r.running.Go(func() {
		row := Row{Line: line}
		for more := true; more; {
			select {
			case <-r.quit:
				return
			case b := <-r.free:
				more = b.read(t, &row)
				r.queue <- b
			}
		}
	})
	return r
}

// halt ends the goroutine. Next must not be called any more.
func (r *rowsAhead) halt() {
	close(r.quit)
	r.running.Wait()
}

// read reads the next rows, and reports whether there may be more.
func (r *rowsBatch) read(t Table, row *Row) (more bool) {
	r.rows, r.text, r.ends, r.types = r.rows[:0], r.text[:0], r.ends[:0], r.types[:0]
	for len(r.rows) < rowsInBatch && len(r.text) < rowsBytes {
		err := t.Next(row)
		if err == nil {
			for _, f := range row.Fields {
				r.text = append(r.text, f...)
				r.ends = append(r.ends, len(r.text))
			}
			r.types = append(r.types, row.Types...)
		}
		r.rows = append(r.rows, rowAhead{row.Line, len(r.ends), len(r.types), err})
		if err != nil && !isRowError(err) {
			return false
		}
	}
	return true
}

func isRowError(err error) bool {
	_, ok := errors.AsType[*RowError](err)
	return ok
}

// Next is that of the table. The last error stays.
func (r *rowsAhead) Next(row *Row) error {
	for r.current == nil || r.at == len(r.current.rows) {
		if r.current != nil {
			r.free <- r.current
		}
		r.current, r.at = <-r.queue, 0
	}
	b, now, before := r.current, &r.current.rows[r.at], rowAhead{}
	if r.at > 0 {
		before = b.rows[r.at-1]
	}
	row.Line = now.line
	if now.err != nil {
		if isRowError(now.err) {
			r.at++
		}
		return now.err
	}
	r.at++
	row.Fields, row.Types = row.Fields[:0], nil
	from := 0
	if before.fields > 0 {
		from = b.ends[before.fields-1]
	}
	for _, end := range b.ends[before.fields:now.fields] {
		row.Fields = append(row.Fields, b.text[from:end:end])
		from = end
	}
	if now.types > before.types {
		row.Types = b.types[before.types:now.types:now.types]
	}
	return nil
}
