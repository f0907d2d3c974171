package dataset

import (
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// A later row of the sample can change the value of an earlier cell: once "2,55" shows that the
// comma is the decimal separator, "1.234" means 1234. So a pipe learns from each new spelling, and
// reads the rows again from the first one whose value has changed.

// spellings is a set of cells, each without the digits that cannot affect how it is read.
type spellings map[spelledCell]bool

type spelledCell struct {
	field int
	shape string
}

// add adds the text cells of a row, and reports whether any is new.
func (s spellings) add(a *Assembler, row *Row) bool {
	known, values, numbers := len(s), a.valueFields(), a.numbers
	slices.Sort(values)
	for i := range row.Fields {
		text := row.text(i)
		if text == "" || cells.TypeAt(row.Types, i) != cells.Text {
			continue
		}
		if _, isValue := slices.BinarySearch(values, i); isValue {
			s[spelledCell{-1, shapeOf(text)}] = true // all values share their spelling
		} else if numbers.IsNumber(text) {
			s[spelledCell{i, shapeOf(text)}] = true
		} else if !numbers.IsMissing(text) {
			s[spelledCell{i, ""}] = true
		}
	}
	return len(s) > known
}

// shapeOf replaces each digit with 1, except for leading zeros.
func shapeOf(text string) string {
	shape := []byte(text)
	for i, c := range shape {
		if c >= '1' && c <= '9' || c == '0' && i > 0 && shape[i-1] == '1' {
			shape[i] = '1'
		}
	}
	return string(shape)
}

// relearn learns from all rows of the sample so far, and finds the returned rows that this changes.
func (l *lateSample) relearn(t *tableSource) error {
	before := t.numbers
	t.numbers = l.numbers
	if err := t.learn(l.rows); err != nil {
		return err
	}
	after, values := t.numbers, t.valueFields()
	for n := range len(l.returned) - 1 { // the last is the current row
		for _, text := range t.textsIn(l.returned[n:n+1], values) {
			old, oldErr := before.Parse(text)
			v, err := after.Parse(text)
			if oldErr != nil || err == nil && math.Float64bits(v) == math.Float64bits(old) {
				continue
			}
			l.repeat = max(l.repeat, len(l.returned)-n)
			if l.onWarning != nil {
				l.onWarning(fmt.Sprintf("%q in line %d was taken as %v, but later lines spell numbers otherwise, so the rows from there are "+
					"read again; give the spelling with -decimal or -suffix", text, l.returned[n].Line, old))
			}
			return nil
		}
	}
	return nil
}

// rewind puts the rows that relearn has found before all others.
func (l *lateSample) rewind() {
	keep := len(l.returned) - l.repeat
	var again []heldRow
	for _, row := range l.returned[keep:] {
		if row.Fields != nil {
			again = append(again, heldRow{Row: row})
		}
	}
	l.ahead, l.returned, l.repeat = append(again, l.ahead...), l.returned[:keep], 0
}
