package watch

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// memo is what a node keeps of the last result of a feed's own query, so that the next result costs
// only what has changed. The zero value has nothing.
type memo struct {
	impact.Memo
	rows []*Row // These are the rows to which Reused refers. Mostly the feed's page has them too.
}

// ownPage runs the query of one feed, and returns its page and the index of that page.
func (r *runner) ownPage(ctx context.Context, f *followed) (*page, uint64, error) {
	result, err := r.query(ctx, f.query, &f.memo.Memo)
	if err != nil {
		f.memo = memo{}
		f.countMemo(0)
		return nil, 0, err
	}
	hideLeftOut(f.query, result)
	var p *page
	if f.memo.Reused == nil {
		p = f.pageOf(result)
	} else {
		p = f.plan.pageReusing(result, f.memo.rows, f.memo.Reused)
	}
	f.memo.rows = p.rows
	if bytes := f.memo.Bytes(); !f.countMemo(bytes) || bytes == 0 {
		f.memo = memo{}
	}
	return p, result.Applied, nil
}

// hideLeftOut removes the count of overdue and delisted subjects from the result of an end user,
// who must learn nothing of the subjects outside the screen's universe.
func hideLeftOut(query protocol.Message, result *protocol.ScreenResult) {
	if q, isScreen := query.(*protocol.Screen); isScreen && q.EndUserRows > 0 {
		result.LeftOut = 0
	}
}

// countMemo sets the memory of the feed's memo. It reports false if there is no room for it.
func (f *Feed) countMemo(bytes int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return false
	}
	fits := bytes <= f.memoBytes || f.hub.room(bytes-f.memoBytes) == nil
	if !fits {
		bytes = 0
	}
	f.hub.count(bytes - f.memoBytes)
	f.memoBytes = bytes
	return fits
}
