package notices

import (
	"bytes"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// Cut is how a backtest picks its holdings from the sorted matches.
type Cut struct {
	Offset, Limit int
	PerGroup      int // the limit of top_per; 0 = none
	Sorted        bool
}

// Notice finds a cut between two matches that the sort keys do not tell apart. rows are the sorted
// matches that have the first sort key, up to the first row after each limit.
func (c Cut) Notice(rows []partial.Row) protocol.Notice {
	held, left := c.tie(rows)
	switch {
	case held == nil:
		return protocol.Notice{}
	case c.Sorted:
		return notice(protocol.NoticeArbitraryCut, 1, "the limit cuts among ties: %.80q is held and %.80q is not, only because of their keys; "+
			"add a sort key that tells them apart, or select with a condition such as rank(x) <= 10 and set limit to -1", held.Subject, left.Subject)
	case c.PerGroup > 0 || c.Offset > 0:
		return notice(protocol.NoticeArbitraryCut, 1, "without a sort, %.80q is held and %.80q is not, only because of their keys; add a sort key",
			held.Subject, left.Subject)
	}
	return notice(protocol.NoticeArbitraryCut, 1, "without a sort, the limit holds the first %d matches by key, and leaves out others such as %.80q; "+
		"add a sort key, or set limit to -1 to hold all", c.Limit, left.Subject)
}

// tie returns a row that is held, and a row with equal sort keys that could take its place.
func (c Cut) tie(rows []partial.Row) (held, left *partial.Row) {
	type group struct {
		size int
		held *partial.Row // its last row, if that is held
	}
	var previous *partial.Row // that top_per keeps
	groups, kept := map[string]group{}, 0
	for i := range rows {
		row, g := &rows[i], groups[string(rows[i].Group)]
		equals := func(other *partial.Row) bool { return other != nil && bytes.Equal(other.Key, row.Key) }
		if c.PerGroup > 0 && g.size == c.PerGroup {
			if equals(g.held) {
				return g.held, row
			}
			continue
		}
		switch place := kept - c.Offset; {
		case place == 0 && equals(previous):
			return row, previous
		case place == c.Limit && equals(previous):
			return previous, row
		case place >= 0 && place < c.Limit:
			g.held = row
		default:
			g.held = nil
		}
		g.size++
		groups[string(row.Group)], previous, kept = g, row, kept+1
	}
	return nil, nil
}
