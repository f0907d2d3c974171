package client

import (
	"context"
	"errors"
	"iter"
	"reflect"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Page fills r with one page of a result, and returns the cursor of the next page, or "" after the
// last. cursor is "" for the first page, and q is the same for all. All pages show the applied
// index of the first (docs/guides/applications.md). A cursor that is gone is protocol.ErrExpired.
//
// q is a screen, groups, a ranking, or a list of subjects or values, and r is its usual response.
// [Collect] turns the page of a screen, of groups or of a ranking into structs.
func (c *Client) Page(ctx context.Context, q protocol.Message, cursor string, r protocol.Message, opts ...CallOption) (next string, err error) {
	op := protocol.PreparedOp(q)
	switch q.(type) {
	case *protocol.Groups:
		op = protocol.OpGroups
	case *protocol.ListSubjects:
		op = protocol.OpSubjects
	case *protocol.ListValues:
		op = protocol.OpValues
	}
	if op == 0 || reflect.TypeOf(r) != reflect.TypeOf(op.Operation().Reply()) {
		return "", protocol.Errorf(protocol.CodeBadRequest, "a %T has no pages of the type %T", q, r)
	}
	return c.handler(opts).ReadPage(ctx, op, spell(q), cursor, r)
}

// ScreenPages is a loop over Page. It returns the pages of a screen from its Offset on, each as
// long as its Limit. The result is used again for the next page. An error ends the pages.
func (c *Client) ScreenPages(ctx context.Context, q *protocol.Screen, opts ...CallOption) iter.Seq2[*protocol.ScreenResult, error] {
	return func(yield func(*protocol.ScreenResult, error) bool) {
		var r protocol.ScreenResult
		next, err := c.Page(ctx, q, "", &r, opts...)
		for yield(&r, err) && next != "" {
			next, err = c.Page(ctx, q, next, &r, opts...)
		}
	}
}

// Pages asks a ranking or a search page after page, from its Offset on, each as long as its Limit.
// A query of another kind has one page. The result is used again for the next page. An error ends
// the pages.
//
// The pages of a ranking come from a cursor, and have one Applied. If the result is too large or
// the cursor expires, they continue by offset, as those of a search do: writes may then move rows
// between pages whose Applied differs. Page reports an error instead.
func (c *Client) Pages(ctx context.Context, q protocol.Query, opts ...CallOption) iter.Seq2[*protocol.Result, error] {
	return func(yield func(*protocol.Result, error) bool) {
		byOffset, advance := paged(q)
		first, _ := paged(q)
		stable, cursor := ranks(q) && q.Asked().With&protocol.WithNumbers == 0, ""
		var r protocol.Result
		for more := true; more; more = advance(&r) {
			var err error
			if stable {
				cursor, err = c.Page(ctx, first, cursor, &r, opts...)
				stable = !operation.LacksCursor(err)
			}
			if !stable {
				err = c.Query(ctx, byOffset, &r, opts...)
			}
			if !yield(&r, err) || err != nil {
				return
			}
		}
	}
}

func ranks(q protocol.Query) bool {
	switch q.(type) {
	case *protocol.Snapshot, *protocol.SelectSnapshot, *protocol.SelectPeriod:
		return true
	}
	return false
}

// paged returns a copy of a query that can be turned to its next page. next does that, and reports
// whether there is one behind the answer r.
func paged(q protocol.Query) (_ protocol.Query, next func(r *protocol.Result) bool) {
	ranked := func(v *protocol.View, rank *protocol.Ranking) func(*protocol.Result) bool {
		_, subjects := q.Scope()
		v.With, rank.Limit = v.With|protocol.WithMore, protocol.PageRows(rank.Limit, v.Listed(subjects))
		return func(r *protocol.Result) bool {
			rank.Offset = max(rank.Offset, 0) + rank.Limit
			return r.With&protocol.WithMore != 0
		}
	}
	switch q := q.(type) {
	case *protocol.Snapshot:
		own := *q
		return &own, ranked(&own.View, &own.Ranking)
	case *protocol.SelectSnapshot:
		own := *q
		return &own, ranked(&own.View, &own.Ranking)
	case *protocol.SelectPeriod:
		own := *q
		return &own, ranked(&own.View, &own.Ranking)
	case *protocol.Search:
		own := *q
		own.Limit = protocol.PageLimit(q.Limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
		if protocol.AsksForAll(q.Limit, len(q.Subjects)) {
			own.Limit = protocol.MaxLimit
		}
		return &own, func(r *protocol.Result) bool {
			own.Offset = max(own.Offset, 0) + own.Limit
			return own.Offset < r.Total
		}
	}
	return q, func(*protocol.Result) bool { return false }
}

// ScreenAtDates runs a screen at many dates, and returns the results in the order of the dates. The
// result is used again for the next date. An error ends them; a loop that ends earlier lets the
// nodes finish in vain. A saved screen that is named without dates runs at its saved ones.
func (c *Client) ScreenAtDates(ctx context.Context, q *protocol.Backtest, opts ...CallOption) iter.Seq2[*protocol.ScreenResult, error] {
	return eachDate(func(r *protocol.ScreenResult, each func(applied uint64) error) error {
		q := spellEmptyLists(q)
		if q.Saved != "" && len(q.Dates) == 0 { // the dates determine the number of responses
			q = new(*q)
			if err := c.ResolveSaved(ctx, q, opts...); err != nil {
				return err
			}
		}
		return c.t.CallMany(ctx, protocol.OpBacktest, q, r, merge(opts), each)
	})
}

// eachDate returns the answers that ask fills a result with, one after the other.
func eachDate(ask func(r *protocol.ScreenResult, each func(applied uint64) error) error) iter.Seq2[*protocol.ScreenResult, error] {
	return func(yield func(*protocol.ScreenResult, error) bool) {
		var r protocol.ScreenResult
		ended := false
		err := ask(&r, func(applied uint64) error {
			r.Applied = applied
			if ended = !yield(&r, nil); ended {
				return errEnough
			}
			return nil
		})
		if err != nil && !ended {
			yield(&protocol.ScreenResult{}, failed(err))
		}
	}
}

// errEnough ends a call whose caller wants no more of its answer.
var errEnough = errors.New("the caller stopped iterating")

// SubjectPages lists subjects page after page, from q.After on, each as long as q.Limit. The list
// is used again for the next page. An error ends the pages. A search has one page.
func (c *Client) SubjectPages(ctx context.Context, q *protocol.ListSubjects, opts ...CallOption) iter.Seq2[*protocol.SubjectList, error] {
	return func(yield func(*protocol.SubjectList, error) bool) {
		own := *q
		limit := protocol.PageLimit(own.Limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
		if own.Query == "" {
			own.Limit = limit
		}
		var l protocol.SubjectList
		for {
			err := c.Subjects(ctx, &own, &l, opts...)
			last := err != nil || own.Query != "" || len(l.Subjects) < limit
			if !last {
				own.After = l.Subjects[len(l.Subjects)-1].Key
			}
			if !yield(&l, err) || last {
				return
			}
		}
	}
}
