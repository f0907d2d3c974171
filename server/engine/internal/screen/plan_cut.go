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

// HoldRows declares that the rows of the following Backtest become the holdings of a portfolio,
// which changes its notices.
func (p Plan) HoldRows() { p.Session.audit.memo = new(notices.Memo) }

// cutNotice returns a notice if subject keys, and not sort keys, decide which candidates become
// holdings. It ranks the candidates with each limit raised by one, to see the first candidate that
// is cut off. It must run before the page is ranked.
func (p Plan) cutNotice(q *protocol.Screen, group *expr.GroupKey) (_ protocol.Notice, err error) {
	page := &p.Session.page
	cut := page.cut
	top := q.TopPer
	if p.Session.audit.memo == nil || !q.Notices {
		return protocol.Notice{}, nil
	}
	localFirstPage := p.Shards == nil && group == nil && cut.Offset == 0
	if localFirstPage && page.contenders() <= cut.Limit {
		// No candidate ties with the last holding.
		return protocol.Notice{}, nil
	}
	defer func() { page.cut = cut }()
	asked := notices.Cut{Offset: cut.Offset, Limit: cut.Limit, Sorted: len(page.sortKeys) > 0}
	page.cut = rank.Page{Limit: min(cut.Offset, len(p.Session.universe.Root.AllSubjects())) + cut.Limit + 1}
	if group != nil {
		asked.PerGroup = top.Limit
		page.cut.Limit = math.MaxInt32
		top.Limit = min(top.Limit, len(p.Session.universe.Root.AllSubjects())) + 1
	}
	merged := page.shardCandidates(&top, group, new(protocol.ScreenResult))
	if p.Shards == nil {
		err = merged.Merge([][]byte{merged.Encode()})
	} else {
		err = p.Shards.MergePage(&merged)
	}
	unranked := func(r partial.Row) bool { return asked.Sorted && r.LacksFirstKey(page.sortKeys[0].typ == expr.Text) }
	return asked.Notice(slices.DeleteFunc(merged.Rows, unranked)), err
}
