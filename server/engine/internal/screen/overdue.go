package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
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

// dropsAsDelisted reports whether the universe drops a subject for its status.
func (u *universe) dropsAsDelisted(number uint32) bool {
	return u.scope.drops.delisted && u.Root.Delisted(number, pit.EndOfDay(u.reader.Day()), u.reader.IsPresent())
}

// exclusionOf tells why the blocks drop a member. It is the zero value if they keep the member, or
// if the member has no report.
func (u *universe) exclusionOf(number uint32) (e exclusions) {
	if len(u.reader.OwnTable().AppendCurrent(nil, []uint32{number})) > 0 {
		_, e.overdue = u.firstMemberDay(number)
		e.delisted = u.dropsAsDelisted(number)
	}
	return e
}

// dropExcluded removes the members that are overdue or delisted, as far as the universe drops them.
func (s *subjectBlock) dropExcluded() {
	u := s.universe
	if s.hasNoMembers() {
		return
	}
	s.dropOverdue()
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
