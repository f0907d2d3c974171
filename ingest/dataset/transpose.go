package dataset

import (
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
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

// transpose reads a whole table. It drops copies of the rows with the subjects and the dates, and
// fails at a row that gives the columns other subjects or dates.
func transpose(t Table, m *Mapping) (*transposed, error) {
	var all transposed
	var row Row
	count, last := 0, int64(0)
	keys, keyRows := m.keyColumns(), map[string][]string{}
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
		at := firstFilled(&row)
		label := folded(row.text(at))
		first, isRepeated := keyRows[label]
		isSetApart := last > 0 && row.Line > last+1 && reservedFor(label) == "" && !m.mentions(row.text(at))
		last = row.Line
		switch {
		case isRepeated && slices.Equal(first, row.texts()):
			continue
		case isRepeated, isSetApart && hasOtherYears(row.texts()[at+1:], all.rows[0][min(at+1, len(all.rows[0])):]):
			return nil, secondTable(row.Line)
		case slices.ContainsFunc(keys, func(key string) bool { return folded(key) == label }):
			keyRows[label] = row.texts()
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

// hasOtherYears reports whether some cells are consecutive years, and differ from those of the
// first row.
func hasOtherYears(texts []string, first [][]byte) bool {
	var years []int
	differ := false
	for i, text := range texts {
		if text == "" {
			continue
		}
		if !colkind.IsYear(text) {
			return false
		}
		year, _ := strconv.Atoi(text) // IsYear has parsed it.
		years, differ = append(years, year), differ || text != fieldText(first, i)
	}
	return differ && areConsecutive(years)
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
