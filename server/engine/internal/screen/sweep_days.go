package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// sweptDays implements notices.Sweep with the column of report dates that a universe of chunks has
// read to find its members.
type sweptDays struct{ universe *universe }

// AppendOlder implements notices.Sweep.
func (s sweptDays) AppendOlder(dst []notices.ReportDay, d *pit.Table, numbers []uint32, day int64) []notices.ReportDay {
	u, b := s.universe, &s.universe.block
	u.members.chunked = true
	u.members.paged = false // the page has been dealt as a list since
	for len(numbers) > 0 && u.reader.Err() == nil {
		chunk, n := numbers[0]>>model.ChunkBits, 0
		b.begin(u, int(chunk), nil)
		for b.Members = (expr.Bits{}); n < len(numbers) && numbers[n]>>model.ChunkBits == chunk; n++ {
			b.Members.Set(int(numbers[n] & model.ChunkMask))
		}
		days := b.headsOf(d, expr.ReportDate, b.days())
		for _, number := range numbers[:n] {
			if reported := days[number&model.ChunkMask]; reported < float64(day) {
				dst = append(dst, notices.ReportDay{Number: number, Day: int64(reported)})
			}
		}
		numbers = numbers[n:]
	}
	return dst
}
