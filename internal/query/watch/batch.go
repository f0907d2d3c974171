package watch

import (
	"context"
	"math/bits"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A batch is some feeds whose queries differ only in their list. One query ranks the union of the
// lists. Each feed then takes its subjects from that result, in their order there, so a value is
// computed, compared and stored once however many lists have it.

// maxBatch bounds the feeds of a batch, and thus the time for which it occupies a worker.
const maxBatch = 8192

type batchKey struct {
	plan   *plan
	params protocol.Params
}

// batchKey returns what the feeds of a batch have in common, if this one may join any. Only one
// whose own query has succeeded may; the mutex of the Evaluator is held.
func (f *followed) batchKey() (key batchKey, ok bool) {
	if scope := f.state.scope; !f.valid || len(f.subjects) == 0 || scope == nil || !scope.Separable {
		return key, false
	}
	if q, isScreen := f.query.(*protocol.Screen); isScreen {
		key.params = q.Params
	}
	key.plan = f.plan
	return key, true
}

// batch is the ranked union of some lists.
type batch struct {
	offset, limit int
	counted       bool // a screen has counts, and a ranking none
	filtered      bool // the last column of the query is the condition
	// members is set for a screen with filters, or with another condition that cannot be a column.
	// It lists the subjects that count towards the universe.
	members *protocol.Screen

	all       *page
	positions []int32 // in all, by the id of a subject; or one of the following
	former    formerMembers
}

const (
	absent   = -1 // it is not in the universe
	rejected = -2 // by the condition
	leftOut  = -3 // as overdue or delisted
)

// conditionColumn is the column of a screen's condition. Subjects that fail it stay in the result
// of the union, because they count towards the universe of their lists.
const conditionColumn = "condition_of_the_watch"

func (r *runner) evaluateBatch(ctx context.Context, feeds []*followed, scope *impact.Scope) error {
	if !scope.Separable {
		return errReplan
	}
	var b batch
	union := b.unite(feeds)
	if len(union) == 0 { // all have ended
		return nil
	}
	if len(union) > protocol.MaxLimit {
		return protocol.ErrTooLarge
	}
	renamed := scope.Renamed(union)
	query := b.widen(scope, b.former.resolve(feeds[0].plan, union, renamed, len(b.positions)))
	result, err := r.query(ctx, query, nil)
	if err != nil {
		return err
	}
	if hideLeftOut(feeds[0].query, result); result.LeftOut > 0 {
		reported, err := r.reported(ctx, query.(*protocol.Screen), result)
		if err != nil {
			return err
		}
		// Those in the universe get their true marks below.
		b.mark(feeds[0].plan, reported, leftOut)
	}
	if b.members != nil && result.Total < result.Universe {
		members, err := r.members(ctx, b.members, result.Universe)
		if err != nil {
			return err
		}
		b.mark(feeds[0].plan, members, rejected)
	}
	if !scope.Valid() || !slices.Equal(renamed, scope.Renamed(union)) {
		return errReplan
	}
	b.locate(feeds[0].plan, result)
	r.round.due = slices.Grow(r.round.due, len(feeds))
	for group := range slices.Chunk(feeds, prefetchedFeeds) {
		prefetchFeeds(group)
		for _, f := range group {
			r.publish(f, b.pageOfList(f.subjects), result.Applied)
		}
	}
	return nil
}

// unite returns the subjects of all lists, and marks them as absent.
func (b *batch) unite(feeds []*followed) (union []string) {
	p := feeds[0].plan
	p.mu.Lock()
	defer p.mu.Unlock()
	b.positions = make([]int32, len(p.members))
	for _, f := range feeds {
		for _, id := range f.subjects {
			b.positions[id] = absent
		}
	}
	for id, position := range b.positions {
		if position == absent && p.members[id].lists > 0 {
			union = append(union, p.members[id].key)
		}
	}
	return union
}

// widen returns a query for all rows of another list, and notes the page of the original.
func (b *batch) widen(scope *impact.Scope, union []string) protocol.Message {
	unpage := func(offset, limit *int) {
		b.offset, b.limit = max(*offset, 0), protocol.PageRows(*limit, len(union))
		*offset, *limit = 0, len(union)
	}
	if ranking, ok := scope.Query.(*protocol.Snapshot); ok {
		q := *ranking
		q.Subjects = union
		unpage(&q.Offset, &q.Limit)
		return &q
	}
	q := *scope.Query.(*protocol.Screen)
	*screenList(&q) = union
	unpage(&q.Offset, &q.Limit)
	if b.counted = true; len(q.Filters) > 0 || q.Where != "" && scope.ComparesSpans {
		b.members = membersOf(q)
	} else if b.filtered = q.Where != ""; b.filtered {
		if len(q.Select) > 0 {
			q.Select = append(slices.Clip(q.Select), conditionColumn)
		}
		q.Where, q.Columns = "", append(slices.Clip(q.Columns), protocol.ScreenColumn{As: conditionColumn, Of: q.Where})
	}
	return &q
}

// membersOf returns a screen of all subjects in the universe of another. It keeps the columns,
// which among may use, but computes only a constant.
func membersOf(q protocol.Screen) *protocol.Screen {
	q.Where, q.Filters, q.Sort = "", nil, nil
	q.Columns, q.Select = append(slices.Clip(q.Columns), protocol.ScreenColumn{As: conditionColumn, Of: "0"}), []string{conditionColumn}
	q.Params = override.UsedParams(&q)
	return &q
}

// members returns the subjects of a screen from membersOf. count is how many the batch has found.
func (r *runner) members(ctx context.Context, q *protocol.Screen, count int) (keys []string, err error) {
	if union := *screenList(q); len(union) == count {
		return union, nil
	}
	var result protocol.ScreenResult // The result of the batch is still in use.
	if _, err := r.data.Call(ctx, operation.Call{Op: protocol.OpScreen, Request: q, Response: &result}); err != nil {
		return nil, err
	}
	if len(result.Rows) != count { // a write came between the two queries
		return nil, errReplan
	}
	for i := range result.Rows {
		keys = append(keys, result.Rows[i].Subject)
	}
	return keys, nil
}

// reported returns the subjects of a batch's result that are in its universe or were left out.
func (r *runner) reported(ctx context.Context, q *protocol.Screen, result *protocol.ScreenResult) ([]string, error) {
	if q.Among != "" {
		// No single screen lists them without the subjects that fail among.
		return nil, errUnbatched
	}
	everyone := membersOf(*q)
	everyone.Fresh = protocol.FreshNone
	return r.members(ctx, everyone, result.Universe+result.LeftOut)
}

// mark gives subjects a mark in place of a position, until locate finds them in the result.
func (b *batch) mark(p *plan, keys []string, mark int32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, key := range keys {
		if id, listed := b.former.standIns[key]; listed {
			b.positions[id] = mark
		} else if id, listed := p.ids[key]; listed && int(id) < len(b.positions) {
			b.positions[id] = mark
		}
	}
}

// locate takes the result of the union.
func (b *batch) locate(p *plan, result *protocol.ScreenResult) {
	var passed []float64
	if last := len(result.Columns) - 1; b.filtered {
		passed, result.Columns = result.Columns[last].Numbers, result.Columns[:last]
	}
	ids := make([]int32, len(result.Rows))
	b.all = p.pageOf(result, nil, ids)
	for i, id := range ids {
		if standIn, ok := b.former.standIns[result.Rows[i].Subject]; ok {
			id = standIn
		}
		switch {
		case id < 0 || int(id) >= len(b.positions): // all feeds of the batch that had it have ended
		case b.filtered && passed[i] != 1:
			b.positions[id] = rejected
		default:
			b.positions[id] = int32(i)
		}
	}
}

// pageOf returns the page of a list. It sorts the positions with a bit set of two levels, which
// needs no comparisons.
func (b *batch) pageOf(subjects []int32) *page {
	const wordCount = protocol.MaxLimit/64 + 1
	var words [wordCount]uint64
	var used [wordCount/64 + 1]uint64
	total, failed, dropped := 0, 0, 0
	for _, id := range subjects {
		if at := b.positions[id]; at >= 0 {
			words[at>>6] |= 1 << (at & 63)
			used[at>>12] |= 1 << (at >> 6 & 63)
			total++
		} else if at == rejected {
			failed++
		} else if at == leftOut {
			dropped++
		}
	}
	rows, row := make([]*Row, min(max(total-b.offset, 0), b.limit)), -b.offset
	for high, left := range used {
		for ; left != 0; left &= left - 1 {
			w := high<<6 | bits.TrailingZeros64(left)
			for word := words[w]; word != 0; word, row = word&(word-1), row+1 {
				if row >= 0 && row < len(rows) {
					rows[row] = b.all.rows[w<<6|bits.TrailingZeros64(word)]
				}
			}
		}
	}
	p := &page{layout: b.all.layout, rows: rows}
	if b.counted {
		p.Counts = Counts{Total: total, Kept: total, Universe: total + failed, LeftOut: dropped}
	}
	return p
}
