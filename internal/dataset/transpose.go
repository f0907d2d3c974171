package dataset

import (
	"fmt"
	"io"
)

// MaxTransposed is the number of cells of a file that is transposed, which is read into memory.
const MaxTransposed = 1 << 24

// transposed is a table whose columns became rows. Its lines are the numbers of the columns.
type transposed struct {
	rows  [][][]byte
	exact [][]bool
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
		all.exact = append(all.exact, append([]bool(nil), row.Exact...))
		all.width = max(all.width, len(own))
	}
}

// Next returns the next column of the file.
func (t *transposed) Next(row *Row) error {
	if t.next == t.width {
		return io.EOF
	}
	row.Fields, row.Exact = row.Fields[:0], row.Exact[:0]
	for i, cells := range t.rows {
		var cell []byte
		if t.next < len(cells) {
			cell = cells[t.next]
		}
		row.Fields = append(row.Fields, cell)
		row.Exact = append(row.Exact, t.next < len(t.exact[i]) && t.exact[i][t.next])
	}
	t.next++
	row.Line = int64(t.next)
	return nil
}

// Progress counts columns.
func (t *transposed) Progress() (done, total int64) { return int64(t.next), int64(t.width) }
