package series

import (
	"iter"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// SplitReports yields the positions of all reports of those days on which a column of ratios has a
// split. Any of these reports may correct the ratio. The search begins at a position.
func (c Cursor) SplitReports(column, first int) iter.Seq[int] {
	return func(yield func(int) bool) {
		var buffer [2 * maxBlockRows]float64
		next := 0 // the first position that has not been yielded
		for from := first; from < c.Len() && c.Shape().Index(column) >= 0; from += len(buffer) {
			ratios := buffer[:min(len(buffer), c.Len()-from)]
			c.Column(ratios, column, from)
			for i, ratio := range ratios {
				if !(ratio > 0) || ratio == 1 || from+i < next {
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
