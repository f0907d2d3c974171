package screen

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// A portfolio holds the rows that a backtest returns at each date. If a limit falls between two
// matches with equal sort keys, their subject keys decide which match is held, and the portfolio is
// partly arbitrary. For example, a limit of 10 cuts arbitrarily if the 10th and the 11th match have
// the same score. This file detects such a cut, for the limit of the page and the limit of top_per.

// HoldRows declares that the rows of the following Backtest become the holdings of a portfolio,
// which changes the notices of the backtest. It gives the audit a memo, in which the dates share
// their findings. The audit has no separate flag for a portfolio: other code tests whether the memo
// exists.
func (p Plan) HoldRows() { p.Session.audit.memo = new(notices.Memo) }

// cutNotice returns the notice arbitrary_cut if a limit cuts between tied matches, and otherwise
// the zero Notice. group is the key by which top_per groups the matches, or nil without top_per.
//
// It ranks the candidates with each limit raised by one, to see the first candidate that is cut
// off. That overwrites page.onPage, so cutNotice must run before the page itself is ranked.
func (p Plan) cutNotice(q *protocol.Screen, group *expr.GroupKey) (_ protocol.Notice, err error) {
	s := p.Session
	rowsAreHoldings := s.audit.memo != nil // See HoldRows.
	if !rowsAreHoldings || !q.Notices {
		return protocol.Notice{}, nil
	}
	page := &s.page
	requestedPage := page.cut
	localFirstPage := p.Shards == nil && group == nil && requestedPage.Offset == 0
	if localFirstPage && page.contenders() <= requestedPage.Limit {
		// All candidates that are at least as good as the last holding fit on the page, so no tie
		// is cut.
		return protocol.Notice{}, nil
	}
	limits := notices.Cut{Offset: requestedPage.Offset, Limit: requestedPage.Limit, Sorted: len(page.sortKeys) > 0}

	// Widen the page to run from the first match to one match beyond the limit. Capping the
	// request's numbers at the number of subjects keeps the sums from overflowing.
	defer func() { page.cut = requestedPage }()
	subjects := len(s.universe.Root.AllSubjects())
	page.cut = rank.Page{Limit: min(requestedPage.Offset, subjects) + requestedPage.Limit + 1}
	widenedTopPer := q.TopPer
	if group != nil {
		limits.PerGroup = q.TopPer.Limit
		// Each group gains a row, and these rows must not push others off the widened page.
		page.cut.Limit = math.MaxInt32
		widenedTopPer.Limit = min(q.TopPer.Limit, subjects) + 1
	}

	ranked := page.shardCandidates(&widenedTopPer, group, new(protocol.ScreenResult))
	err = p.mergeCandidates(&ranked)
	// Matches that lack the first sort key all sort last, and do not count as ties.
	lacksSortKey := func(r partial.Row) bool {
		return limits.Sorted && r.LacksFirstKey(page.sortKeys[0].typ == expr.Text)
	}
	return limits.Notice(slices.DeleteFunc(ranked.Rows, lacksSortKey)), err
}
