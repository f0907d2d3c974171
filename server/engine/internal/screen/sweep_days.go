package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// sweptDays implements notices.Sweep, through which the audit of a query at many dates finds the
// subjects with outdated reports. It reads the report days from the sweep (sweep.go) instead of
// from the series. A universe of chunks has already swept these days, in order to find its members.
type sweptDays struct{ universe *universe }

// AppendOlder implements notices.Sweep. It appends those of the given subjects whose current report
// in a table is older than the given day, together with the days of those reports. It overwrites
// the universe's current block.
func (s sweptDays) AppendOlder(dst []notices.ReportDay, table *pit.Table, numbers []uint32,
	day int64) []notices.ReportDay {
	u := s.universe
	block := &u.block
	// Computing the page's columns has turned the universe into a list. Turn it back into a
	// universe of chunks, because that is how the report days were swept.
	u.members.chunked = true
	u.members.paged = false
	for len(numbers) > 0 && u.reader.Err() == nil {
		// Make a block of the first n subjects, which lie in the same chunk.
		chunk := numbers[0] >> model.ChunkBits
		n := 0
		block.begin(u, int(chunk), nil)
		block.Members = expr.Bits{}
		for ; n < len(numbers) && numbers[n]>>model.ChunkBits == chunk; n++ {
			block.Members.Set(int(numbers[n] & model.ChunkMask))
		}
		days := block.headsOf(table, expr.ReportDate, block.days())
		for _, number := range numbers[:n] {
			if reportDay := days[number&model.ChunkMask]; reportDay < float64(day) {
				dst = append(dst, notices.ReportDay{Number: number, Day: int64(reportDay)})
			}
		}
		numbers = numbers[n:]
	}
	return dst
}
