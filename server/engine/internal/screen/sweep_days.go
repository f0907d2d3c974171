package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// sweptDays implements notices.Sweep. It reuses the swept column of report days, which a universe
// of chunks has already read to find its members.
type sweptDays struct{ universe *universe }

// AppendOlder implements notices.Sweep. It appends the subjects in numbers whose current report in
// a table is older than day.
func (s sweptDays) AppendOlder(dst []notices.ReportDay, table *pit.Table, numbers []uint32,
	day int64) []notices.ReportDay {
	u, b := s.universe, &s.universe.block
	// Computing the page has turned the universe into a list, but the swept column was read by
	// chunks.
	u.members.chunked = true
	u.members.paged = false
	for len(numbers) > 0 && u.reader.Err() == nil {
		chunk, n := numbers[0]>>model.ChunkBits, 0
		b.begin(u, int(chunk), nil)
		b.Members = expr.Bits{}
		for ; n < len(numbers) && numbers[n]>>model.ChunkBits == chunk; n++ {
			b.Members.Set(int(numbers[n] & model.ChunkMask))
		}
		days := b.headsOf(table, expr.ReportDate, b.days())
		for _, number := range numbers[:n] {
			if reported := days[number&model.ChunkMask]; reported < float64(day) {
				dst = append(dst, notices.ReportDay{Number: number, Day: int64(reported)})
			}
		}
		numbers = numbers[n:]
	}
	return dst
}
