package screen

import "github.com/kamaitachi/kamaitachi/internal/query/expr"

// A result counts the subjects that its universe leaves out as overdue or delisted. Several passes
// may meet the same subject, such as those of the options and of the functions of the universe.
// The universe therefore collects a set, in universe.leftOut. That set has no chunks until it has a
// subject, so a screen that leaves out nobody pays nothing.

// noteLeftOut records that some rows of the current block are left out.
func (u *universe) noteLeftOut(rows expr.Bits) {
	if rows == (expr.Bits{}) {
		return
	}
	if len(u.leftOut) == 0 {
		u.leftOut = u.leftOut.cleared(u.Root)
	}
	u.leftOut.addRows(&u.block, rows)
}

// countLeftOut returns how many subjects of this node the screen has left out. Like the other
// counts, it covers only the subjects of the screen's field "Only".
func (s *Session) countLeftOut() (n int) {
	for chunk, rows := range s.universe.leftOut {
		if s.filter != nil {
			rows = rows.And(s.filter[chunk])
		}
		n += countBits(&rows)
	}
	return n
}
