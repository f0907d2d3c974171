package xlsx

import (
	"strconv"
	"strings"
)

// area is a rectangle of cells. All bounds are inclusive.
type area struct {
	left, right int   // columns, from 0
	top, bottom int64 // rows, from 1
}

// parseArea parses a reference such as A5:B8 or A5.
func parseArea(ref string) (a area, ok bool) {
	first, last, isRange := strings.Cut(strings.ReplaceAll(ref, "$", ""), ":")
	if !isRange {
		last = first
	}
	var okLast bool
	a.left, a.top, ok = parseCellName(first)
	a.right, a.bottom, okLast = parseCellName(last)
	return a, ok && okLast && a.left <= a.right && a.top <= a.bottom
}

func (a area) String() string { return cellName(a.left, a.top) + ":" + cellName(a.right, a.bottom) }

// parseCellName returns the column, from 0, and the row of a cell such as B7.
func parseCellName(name string) (column int, row int64, ok bool) {
	i := 0
	for ; i < len(name) && name[i] >= 'A' && name[i] <= 'Z' && column <= maxColumns; i++ {
		column = column*26 + int(name[i]-'A') + 1
	}
	row, err := strconv.ParseInt(name[i:], 10, 64)
	return column - 1, row, i > 0 && err == nil && row > 0 && column <= maxColumns
}

// cellName is the inverse of parseCellName.
func cellName(column int, row int64) string {
	name := strconv.FormatInt(row, 10)
	for ; column >= 0; column = column/26 - 1 {
		name = string(rune('A'+column%26)) + name
	}
	return name
}
