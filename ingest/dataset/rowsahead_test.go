package dataset

import (
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"

	"github.com/google/go-cmp/cmp"
)

// numbered is a table of so many rows. Every seventh is bad, and one more ends it.
type numbered struct {
	rows, next int
	last       error
	text       []byte
}

func (n *numbered) Progress() (done, total int64) { return 0, 0 }

func (n *numbered) Next(row *Row) error {
	if n.next == n.rows {
		return n.last
	}
	n.next++
	row.Line = int64(n.next)
	if n.next%7 == 0 {
		return &RowError{Line: row.Line, Reason: ErrNumber}
	}
	n.text = fmt.Appendf(n.text[:0], "%d", n.next) // over that of the row before
	row.Fields, row.Types = append(row.Fields[:0], n.text, nil, n.text[:1])[:n.next%4], nil
	if n.next%3 > 0 {
		row.Types = []cells.Type{cells.Number, cells.Text, cells.Type(n.next % 5)}[:n.next%4]
	}
	return nil
}

// allRows returns what a table yields until its end, as text.
func allRows(t *testing.T, table Table) (lines []string) {
	t.Helper()
	for row := (Row{}); ; {
		err := table.Next(&row)
		if err == nil {
			lines = append(lines, fmt.Sprintf("%d %q %v", row.Line, row.Fields, row.Types))
			continue
		}
		lines = append(lines, fmt.Sprintf("%d %v", row.Line, err))
		if !isRowError(err) {
			if again := table.Next(&row); again != err {
				t.Errorf("behind its end it says %v, and said %v", again, err)
			}
			return lines
		}
	}
}

func TestRowsAheadAreThoseOfTheTable(t *testing.T) {
	for _, rows := range []int{0, 1, 2, rowsInBatch - 1, rowsInBatch, rowsInBatch + 1, 10*rowsInBatch + 7} {
		for _, last := range []error{io.EOF, errors.New("the disk fails")} {
			ahead := newRowsAhead(&numbered{rows: rows, last: last}, 0)
			if diff := cmp.Diff(allRows(t, &numbered{rows: rows, last: last}), allRows(t, ahead)); diff != "" {
				t.Errorf("%d rows, and then %v:\n%s", rows, last, diff)
			}
			ahead.halt()
		}
	}
}

// TestRowsAheadCanBeLeft holds that no goroutine stays behind when an import ends early.
func TestRowsAheadCanBeLeft(t *testing.T) {
	for _, taken := range []int{0, 1, rowsInBatch, 3 * rowsInBatch} {
		ahead, row := newRowsAhead(&numbered{rows: 100 * rowsInBatch, last: io.EOF}, 0), Row{}
		for range taken {
			if err := ahead.Next(&row); err != nil && !isRowError(err) {
				t.Fatal(err)
			}
		}
		ahead.halt() // returns when it has ended
	}
}
