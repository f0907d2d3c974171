package screen

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// HoldRows says that the rows of the following Backtest become holdings, which changes its notices.
func (p Plan) HoldRows() { p.Session.audit.memo = new(notices.Memo) }

// cutNotice finds out whether the keys of subjects decide which candidates become holdings. It
// ranks the candidates with each limit raised by one, and must precede the ranking of the page.
func (p Plan) cutNotice(q *protocol.Screen, group *expr.GroupKey) (_ protocol.Notice, err error) {
	s := &p.Session.page
	cut := p.Session.page.cut
	top := q.TopPer
	if p.Session.audit.memo == nil || !q.Notices || p.Shards == nil && group == nil && cut.Offset == 0 && s.contenders() <= cut.Limit {
		return protocol.Notice{}, nil
	}
	defer func() { s.cut = cut }()
	asked := notices.Cut{Offset: cut.Offset, Limit: cut.Limit, Sorted: len(s.sortKeys) > 0}
	s.cut = rank.Page{Limit: min(cut.Offset, len(p.Session.universe.Root.AllSubjects())) + cut.Limit + 1}
	if group != nil {
		asked.PerGroup = top.Limit
		s.cut.Limit = math.MaxInt32
		top.Limit = min(top.Limit, len(p.Session.universe.Root.AllSubjects())) + 1
	}
	page := s.shardCandidates(&top, group, new(protocol.ScreenResult))
	if p.Shards == nil {
		err = page.Merge([][]byte{page.Encode()})
	} else {
		err = p.Shards.MergePage(&page)
	}
	unranked := func(r partial.Row) bool { return asked.Sorted && r.LacksFirstKey(s.sortKeys[0].typ == expr.Text) }
	return asked.Notice(slices.DeleteFunc(page.Rows, unranked)), err
}
