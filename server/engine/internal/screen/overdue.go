package screen

import (
	"encoding/binary"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// By default, overdue and delisted subjects are not in a universe (docs/reference/as-of.md). Unlike
// the option "fresh", this takes no pass of its own: each block drops them together with the
// subjects that have no report, so one search serves that test and the block's columns.

// exclusions says which subjects the blocks of a universe drop. The zero value drops none.
type exclusions struct{ overdue, delisted bool }

// exclusionsOf returns the exclusions of a screen.
func (u *universe) exclusionsOf(q *protocol.Screen) exclusions {
	// A portfolio must not hold a stock that no longer trades, even if the request lists it.
	named := (len(q.Subjects) > 0 || q.Selection.Subject != "") && !u.Portfolio
	if named || q.Fresh == protocol.FreshNone {
		return exclusions{}
	}
	return exclusions{overdue: q.Fresh == "", delisted: true}
}

// firstMemberDay returns the earliest day of a current report with which a subject stays in the
// universe, if the universe drops overdue subjects.
func (u *universe) firstMemberDay() (day int64, limited bool) {
	own := u.reader.Own()
	if _, expires := u.Root.Catalog().OverdueAfter(own); !expires || !u.scope.drops.overdue {
		return 0, false
	}
	day = u.reader.FirstCurrentDay(expr.Age{Limited: true, Table: own, Own: own})
	if period := u.reader.Period(); period.Given {
		day = min(day, period.First)
	}
	return day, true
}

// dropsAsDelisted reports whether the universe drops a subject for its status.
func (u *universe) dropsAsDelisted(number uint32) bool {
	return u.scope.drops.delisted && u.Root.Delisted(number, pit.EndOfDay(u.reader.Day()), u.reader.IsPresent())
}

// exclusionOf tells why the blocks drop a member. It is the zero value if they keep the member, or
// if the member has no report.
func (u *universe) exclusionOf(number uint32) (e exclusions) {
	for _, current := range u.reader.OwnTable().AppendCurrent(nil, []uint32{number}) {
		firstDay, limited := u.firstMemberDay()
		e = exclusions{overdue: limited && pit.DayOf(current.Date) < firstDay, delisted: u.dropsAsDelisted(number)}
	}
	return e
}

// dropExcluded removes the members that are overdue or delisted, as far as the universe drops them.
func (s *subjectBlock) dropExcluded() {
	u := s.universe
	if s.hasNoMembers() {
		return
	}
	if firstDay, limited := u.firstMemberDay(); limited {
		s.dropReportedBefore(firstDay)
	}
	if !u.scope.drops.delisted {
		return
	}
	suspects := s.Members
	if s.readsChunk() {
		suspects = suspects.And(*u.Root.EverDelisted(s.Chunk))
	}
	for i := range suspects.Rows {
		if u.dropsAsDelisted(s.Number(i)) {
			s.Members[i/64] &^= 1 << (i % 64)
		}
	}
}

// dropReportedBefore removes the members whose current report is dated before a day.
func (s *subjectBlock) dropReportedBefore(day int64) {
	table := s.universe.reader.OwnTable()
	switch {
	case s.tryDirectRead(table):
		s.KeepReportedSince(table.Slot, day)
	case table.Shown != nil && s.readsChunk():
		// The block still has members, so the chunk exists.
		s.Keep(rowsReportedSince(table.Shown.Chunk(s.Chunk), day))
	default:
		s.Keep(new(expr.AtLeast(s.headsOf(table, expr.ReportDate, s.days()), float64(day))))
	}
}

// appendAges extends a cache key by the days from which the reports of some reads are current. A
// write to any subject can move these days.
func appendAges(cacheKey []byte, r *pit.Reader, ages []expr.Age) []byte {
	for _, age := range ages {
		cacheKey = binary.AppendVarint(cacheKey, r.FirstCurrentDay(age))
	}
	return cacheKey
}

// NewestVisibleDay implements pit.NewestDays. The newest day of a split table must come from a
// stage (plan_newest.go).
func (u *universe) NewestVisibleDay(r *pit.Reader, t *pit.Table) int64 {
	if !r.Root.Partial(t.Slot) {
		return u.localNewestDay(r, t)
	}
	day, ok := u.Share.newestDay(r, t)
	if !ok {
		r.Fail(errNoNewestDay)
	}
	return day
}

var errNoNewestDay = protocol.Errorf(protocol.CodeInternal, "the plan of the query lacks a stage for the newest day of a split table")

// localNewestDay returns the newest day of a table among this node's subjects. One subject usually
// proves it. After a delete, or under a filter on report types, all subjects may have to be read,
// so that result is cached until a report is added or removed.
func (u *universe) localNewestDay(r *pit.Reader, t *pit.Table) int64 {
	search := t.DaySearch()
	bound, exact, err := search.Guess()
	if exact || err != nil {
		r.Fail(err)
		return bound
	}
	key := historyOf(r.Root, []int{t.Slot}).appendKey(binary.AppendUvarint(nil, r.Root.Epoch()))
	key = binary.AppendVarint(key, search.To)
	day, err := u.service.newestDays.get(t.AppendKey(key), func() (int64, error) {
		if u.Quick {
			return model.NoDay, ErrExpensive
		}
		return search.Scan(bound)
	})
	r.Fail(err)
	return day
}
