package screen

import (
	"encoding/binary"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file tests the current reports of a block for their age (pit/overdue.go). Two comparisons of
// dates decide nearly all rows. Only the reports between these dates are judged one by one.

// memberAge returns the limit for the reports of the members, if the universe drops overdue ones.
func (u *universe) memberAge() expr.Age {
	own := u.reader.Own()
	if !u.scope.drops.overdue || !u.Root.Catalog().Expires(own) {
		return expr.Age{}
	}
	return expr.Age{Limited: true, Table: own, Own: own}
}

// firstMemberDay returns the earliest day of a current report with which a subject stays in the
// universe, and whether the subject's report is older.
func (u *universe) firstMemberDay(number uint32) (first int64, overdue bool) {
	age := u.memberAge()
	if !age.Limited {
		return 0, false
	}
	day, first := u.reader.Timeliness(age, number)
	if period := u.reader.Period(); period.Given {
		first = min(first, period.First)
	}
	return first, day < first
}

// dropOverdue removes the members whose current report is overdue, if the universe drops them.
// Every member must have a current report.
func (s *subjectBlock) dropOverdue() {
	r := &s.universe.reader
	age := s.universe.memberAge()
	if !age.Limited {
		return
	}
	table, period := r.OwnTable(), r.Period()
	if table.Shown != nil && s.readsChunk() && !period.Given && !s.tryDirectRead(table) {
		s.Keep(s.timelyRowsOfChunk(table, age))
		return
	}
	first := r.FirstSafeDay(age)
	if period.Given {
		first = min(first, period.First)
	}
	kept := s.reportedSince(table, first)
	if kept != s.Members {
		kept = kept.Or(s.timelyAmong(s.Members.AndNot(kept), table, age))
	}
	s.Members = kept
}

// timelyPositions implements Positions for a place that accepts no overdue report. The position of
// an accepted report is given as 0.
func (s *subjectBlock) timelyPositions(table *pit.Table, age expr.Age, dst []float64) []float64 {
	rows := s.reportedSince(table, s.universe.reader.FirstSafeDay(age))
	older := s.Members.AndNot(rows)
	for i := range older.Rows {
		// A subject without any report in the table needs no newest day.
		if c, row := table.Base.ChunkOf(s.Number(i)); c != nil && c.Reported().Has(row) {
			rows = rows.Or(s.timelyAmong(older, table, age))
			break
		}
	}
	clear(dst)
	absent := new(expr.FirstBits(len(dst))).AndNot(rows)
	for i := range absent.Rows {
		dst[i] = protocol.Missing
	}
	return dst
}

// timelyAmong returns those of some members whose current report in a table is not overdue.
func (s *subjectBlock) timelyAmong(rows expr.Bits, table *pit.Table, age expr.Age) (timely expr.Bits) {
	r := &s.universe.reader
	first := r.Root.Catalog().AgeLimit(age.Table).FirstDay(r.AgesFrom(age), 0)
	if s.readsChunk() {
		rows = rows.AndNot(stoppedRows(table.Base.Chunk(s.Chunk), rows, min(first, table.FirstUnsureDay())))
	}
	if rows == (expr.Bits{}) {
		return timely
	}
	rows = rows.And(s.reportedSince(table, r.FirstPossibleDay(age)))
	if age.Table == age.Own && rows != (expr.Bits{}) && first < r.FirstSafeDay(age) {
		// A few subjects are newer than the others, so most of the rows may be recent enough.
		timely = rows.And(s.reportedSince(table, first))
		rows = rows.AndNot(timely)
	}
	for i := range rows.Rows {
		if !r.IsOverdue(age, s.Number(i)) {
			timely.Set(i)
		}
	}
	return timely
}

// stoppedRows returns those of some rows of a chunk that had weekly reports, and none from a day
// on. The chunk may be nil.
func stoppedRows(c *model.Chunk, rows expr.Bits, day int64) (stopped expr.Bits) {
	if c == nil {
		return stopped
	}
	days := &chunkDatesOf(c).days
	rows = rows.And(*c.Weekly())
	for row := range rows.Rows {
		if int64(days[row]) < day {
			stopped.Set(row)
		}
	}
	return stopped
}

// reportedSince returns the members whose current report in a table is not dated before a day.
func (s *subjectBlock) reportedSince(table *pit.Table, day int64) expr.Bits {
	if s.tryDirectRead(table) {
		return s.ReportedSince(table.Slot, day)
	}
	return s.Members.And(expr.AtLeast(s.headsOf(table, expr.ReportDate, s.days()), float64(day)))
}

// timelyRows are the rows of a chunk whose reports are not overdue.
type timelyRows struct {
	timelyKey
	rows expr.Bits
}

// timelyKey holds what timelyRows depend on, besides the dates of their chunk.
type timelyKey struct {
	from  int64
	limit model.AgeLimit
	// history is the version of the subjects' earlier reports.
	history uint64
}

// timelyRowsOfChunk returns the rows that are not overdue in the block's chunk of table.Shown,
// which must exist. The result stays attached to that chunk.
func (s *subjectBlock) timelyRowsOfChunk(table *pit.Table, age expr.Age) *expr.Bits {
	r, c := &s.universe.reader, table.Shown.Chunk(s.Chunk)
	key := timelyKey{r.AgesFrom(age), r.Root.Catalog().AgeLimit(table.Slot), table.Base.Chunk(s.Chunk).HistoryVersion()}
	dates := chunkDatesOf(c)
	if cached := dates.timely.Load(); cached != nil && cached.timelyKey == key {
		return &cached.rows
	}
	timely := &timelyRows{timelyKey: key}
	safe, possible := key.limit.FirstDay(key.from, 0), key.limit.FirstDay(key.from, model.MaxInterval)
	for row := range c.Reported().Rows {
		day := pit.DayOf(c.Date(row))
		if day >= safe || day >= possible && !r.IsOverdue(age, s.Number(row)) {
			timely.rows.Set(row)
		}
	}
	if r.Failure() == nil {
		dates.timely.Store(timely)
	}
	return &timely.rows
}

// appendAges extends a cache key by the limits of some reads, and the days from which they count. A
// write to any subject can move these days.
func appendAges(cacheKey []byte, r *pit.Reader, ages ...expr.Age) []byte {
	for _, age := range ages {
		if !age.Limited {
			continue
		}
		from, limit := r.AgesFrom(age), r.Root.Catalog().AgeLimit(age.Table)
		for _, day := range [...]int64{from, int64(limit.Least.N), int64(limit.Least.Unit), boolToInt(limit.Fixed)} {
			cacheKey = binary.AppendVarint(cacheKey, day)
		}
	}
	return cacheKey
}
