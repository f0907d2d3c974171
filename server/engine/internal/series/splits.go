package series

import (
	"iter"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// SplitReports yields the positions of all reports of those days on which a column of ratios has a
// split. Any of these reports may correct the ratio. The search covers the positions [first, last).
func (c Cursor) SplitReports(column, first, last int) iter.Seq[int] {
	return func(yield func(int) bool) {
		var buffer [maxBlockRows]float64
		next := 0 // the first position that has not been yielded
		for from, end := first, 0; from < last && c.Shape().Index(column) >= 0; from = end {
			end = c.pieceEnd(from, min(from+len(buffer), last))
			if c.constantInBlock(from, column) && !isSplit(c.Value(from, column)) {
				continue // as most blocks are
			}
			ratios := buffer[:end-from]
			c.Column(ratios, column, from)
			for i, ratio := range ratios {
				if !isSplit(ratio) || from+i < next {
					continue
				}
				day := protocol.DayStart(c.Date(from + i))
				for next = c.Search(day + protocol.SecondsPerDay - 1); next < c.Len() && c.Date(next) >= day; next++ {
					if !yield(next) {
						return
					}
				}
			}
		}
	}
}

// SkipUnsplit returns the first position of [from, end) that is not in a block with one ratio
// throughout that is no split, or else end. It decodes no block.
func (c Cursor) SkipUnsplit(column, from, end int) int {
	for from < end && c.constantInBlock(from, column) && !isSplit(c.Value(from, column)) {
		from = c.pieceEnd(from, end)
	}
	return from
}

func isSplit(ratio float64) bool { return ratio > 0 && ratio != 1 }

// constantInBlock reports whether a position is in a block that has one value in a column.
func (c Cursor) constantInBlock(position, column int) bool {
	if c.inHead(position) {
		return false
	}
	v, _ := c.locate(position)
	var p packed
	c.r.open(&p, v.shape.offset(column))
	return p.width == 0
}
