package dataset

import (
	"fmt"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// MaxTransposed is the number of cells of a file that is transposed, which is read into memory.
const MaxTransposed = 1 << 24

// transposed is a table whose columns became rows. Its lines are the numbers of the columns.
type transposed struct {
	rows  [][][]byte
	types [][]cells.Type
	width int // columns of the file
	next  int
}

// transpose reads a whole table.
func transpose(t Table) (*transposed, error) {
	var all transposed
	var row Row
	count := 0
	for {
		err := t.Next(&row)
		if err == io.EOF {
			return &all, nil
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", row.Line, err)
		}
		if blank(row.Fields) {
			continue
		}
		if count += len(row.Fields); count > MaxTransposed {
			return nil, fmt.Errorf("%w: it has more than %d cells, and a transposed file is read into "+
				"memory whole", ErrFormat, MaxTransposed)
		}
		own := make([][]byte, len(row.Fields))
		for i, f := range row.Fields {
			own[i] = append([]byte(nil), f...)
		}
		all.rows = append(all.rows, own)
		all.types = append(all.types, slices.Clone(row.Types))
		all.width = max(all.width, len(own))
	}
}

// Next returns the next column of the file.
func (t *transposed) Next(row *Row) error {
	if t.next == t.width {
		return io.EOF
	}
	row.Fields, row.Types = row.Fields[:0], row.Types[:0]
	for i, fields := range t.rows {
		var cell []byte
		if t.next < len(fields) {
			cell = fields[t.next]
		}
		row.Fields = append(row.Fields, cell)
		row.Types = append(row.Types, cells.TypeAt(t.types[i], t.next))
	}
	t.next++
	row.Line = int64(t.next)
	return nil
}

// Progress counts columns.
func (t *transposed) Progress() (done, total int64) { return int64(t.next), int64(t.width) }
