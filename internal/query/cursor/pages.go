package cursor

import (
	"context"
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// pager runs a query for all its pages.
type pager struct {
	read func(response protocol.Message) error // the query as it is now
	emit func(page protocol.Message) error
}

func newPager(ctx context.Context, read operation.Handler, op protocol.Op, query protocol.Message, emit func(protocol.Message) error) pager {
	return pager{emit: emit, read: func(response protocol.Message) error {
		if err := running.From(ctx).Check(); err != nil {
			return err
		}
		return read.Read(ctx, op, query, response)
	}}
}

// firstPages calls emit with the first page of a screen, or with each page of any other query, and
// so at least once. It returns the later pages of a screen, or nil if no page remains.
func firstPages(ctx context.Context, read operation.Handler, request *protocol.Page, emit func(protocol.Message) error) (*laterPages, error) {
	query, err := request.Open()
	if err != nil {
		return nil, err
	}
	p := newPager(ctx, read, request.Op, query, emit)
	q, isScreen := query.(*protocol.Screen)
	if !isScreen {
		return nil, p.allPages(request.Op, query)
	}
	if err := read.ResolveSaved(ctx, q); err != nil {
		return nil, err
	}
	q.Limit = protocol.PageRows(q.Limit, q.Named())
	var first protocol.ScreenResult
	if err := p.read(&first); err != nil {
		return nil, err
	}
	q.Offset = max(q.Offset, 0) + len(first.Rows)
	if err := emit(&first); err != nil || first.Kept <= q.Offset {
		return nil, err
	}
	delays := slices.DeleteFunc(first.Notices, func(n protocol.Notice) bool { return !isDelay(n) })
	return &laterPages{query: *q, count: (first.Kept - q.Offset + q.Limit - 1) / q.Limit, delays: delays}, nil
}

// laterPages describes the pages of a screen that follow its first page. It is immutable.
type laterPages struct {
	// query is the request for the second page, in which a saved screen is filled in.
	query protocol.Screen
	count int
	// delays holds the first page's notices about delayed data. They apply to all pages, whatever
	// has arrived since.
	delays []protocol.Notice
}

func isDelay(n protocol.Notice) bool {
	return n.Code == protocol.NoticeFeedStopped || n.Code == protocol.NoticeDataLate || n.Code == protocol.NoticeNodeBehind
}

// each calls emit with each of the pages. read must show the data of the first page.
func (l *laterPages) each(ctx context.Context, read operation.Handler, emit func(protocol.Message) error) error {
	q := l.query
	cut := func(r *protocol.ScreenResult, from, to int) *protocol.ScreenResult {
		page := screenPage(r, from, to)
		page.Notices = append(slices.DeleteFunc(slices.Clone(r.Notices), isDelay), l.delays...)
		return page
	}
	count := func(r *protocol.ScreenResult) (rows int, more bool) {
		return len(r.Rows), r.Kept-q.Offset > len(r.Rows)
	}
	return inChunks(newPager(ctx, read, protocol.OpScreen, &q, emit), &q.Offset, &q.Limit, cut, count)
}

// allPages emits each page of a query other than a screen. The limit becomes the length of a page,
// so that a query for all rows is not rejected.
func (p pager) allPages(op protocol.Op, query protocol.Message) error {
	switch q := query.(type) {
	case *protocol.Groups:
		q.Limit = protocol.PageRows(q.Limit, 0)
		if len(q.Dates) > 0 {
			return oneByOne(p, func(r *protocol.GroupList) bool {
				q.Offset = offsetAfter(q.Offset, q.Limit)
				return slices.ContainsFunc(r.Dates, func(d protocol.GroupDate) bool { return d.Groups > q.Offset })
			})
		}
		return inChunks(p, &q.Offset, &q.Limit, groupPage, func(r *protocol.GroupList) (int, bool) { return len(r.Names), r.Groups-max(q.Offset, 0) > len(r.Names) })
	case *protocol.Snapshot:
		q.Limit = protocol.PageRows(q.Limit, q.Listed(q.Subjects))
		return p.ranking(&q.View, &q.Ranking)
	case *protocol.SelectSnapshot:
		q.Limit = protocol.PageRows(q.Limit, 0)
		return p.ranking(&q.View, &q.Ranking)
	case *protocol.SelectPeriod:
		q.With, q.Limit = q.With|protocol.WithMore, protocol.PageRows(q.Limit, 0)
		return oneByOne(p, func(r *protocol.Result) bool {
			q.Offset, r.With = offsetAfter(q.Offset, q.Limit), r.With|protocol.WithIDs
			return r.With&protocol.WithMore != 0
		})
	case *protocol.ListSubjects:
		return oneByOne(p, func(r *protocol.SubjectList) bool {
			return q.Query == "" && continueAfter(&q.After, q.Limit, r.Subjects, func(s *protocol.Subject) string { return s.Key })
		})
	case *protocol.ListValues:
		return oneByOne(p, func(r *protocol.ValueList) bool {
			return continueAfter(&q.After, q.Limit, r.Values, func(v protocol.ValueCount) string { return v.Value })
		})
	}
	return operation.Unsupported(op)
}

// offsetAfter returns the offset of the next page, without an overflow.
func offsetAfter(offset, limit int) int {
	return max(offset, max(offset, 0)+limit)
}

// continueAfter moves a list behind a page, and reports whether that was full.
func continueAfter[T any](after *string, limit int, page []T, key func(T) string) bool {
	if len(page) < protocol.PageLimit(limit, protocol.DefaultSearchLimit, protocol.MaxLimit) {
		return false
	}
	*after = key(page[len(page)-1])
	return true
}

type response[T any] interface {
	*T
	protocol.Message
}

// oneByOne runs the query for each page. advance moves it on, and reports whether a page follows.
func oneByOne[T any, R response[T]](p pager, advance func(R) bool) (err error) {
	for more := true; more && err == nil; {
		r := R(new(T))
		if err = p.read(r); err == nil {
			more = advance(r)
			err = p.emit(r)
		}
	}
	return err
}

// inChunks runs the query for as many pages at a time as a response may have, and cuts them apart.
// offset and limit point into the query.
func inChunks[T any, R response[T]](p pager, offset, limit *int, cut func(r R, from, to int) R, count func(R) (rows int, more bool)) error {
	size := *limit
	for pages := max(protocol.MaxLimit/size, 1); ; {
		r := R(new(T))
		*limit = pages * size
		err := p.read(r)
		if errors.Is(err, protocol.ErrTooLarge) && pages > 1 {
			pages /= 2
			continue
		}
		rows, more := count(r)
		for from := 0; err == nil && from < max(rows, 1); from += size {
			err = p.emit(cut(r, from, min(from+size, rows)))
		}
		if err != nil || !more {
			return err
		}
		*offset = max(*offset, 0) + rows
	}
}

func (p pager) ranking(v *protocol.View, k *protocol.Ranking) error {
	v.With = v.With&^protocol.WithNumbers | protocol.WithMore
	return inChunks(p, &k.Offset, &k.Limit, rankingPage, func(r *protocol.Result) (int, bool) { return r.Rows(), r.With&protocol.WithMore != 0 })
}

// part returns some rows of a column, which is empty if the result does not use it.
func part[T any](column []T, from, to int) []T {
	return column[min(from, len(column)):min(to, len(column))]
}

func columnsPart(all []protocol.ScreenValues, from, to int) (columns []protocol.ScreenValues) {
	for _, c := range all {
		c.Numbers, c.Texts, c.Sets = part(c.Numbers, from, to), part(c.Texts, from, to), part(c.Sets, from, to)
		columns = append(columns, c)
	}
	return columns
}

func screenPage(r *protocol.ScreenResult, from, to int) *protocol.ScreenResult {
	page := *r
	page.Rows, page.Columns = r.Rows[from:to], columnsPart(r.Columns, from, to)
	page.SetRenamed(r.Renamed)
	return &page
}

func groupPage(r *protocol.GroupList, from, to int) *protocol.GroupList {
	page := *r
	page.Names, page.Columns = r.Names[from:to], columnsPart(r.Columns, from, to)
	return &page
}

func rankingPage(r *protocol.Result, from, to int) *protocol.Result {
	page := &protocol.Result{Applied: r.Applied, With: r.With | protocol.WithIDs, IDs: r.IDs, Subjects: r.Subjects[from:to],
		Heads: part(r.Heads, from, to), Notices: r.Notices}
	page.SetRenamed(r.Renamed)
	if to < r.Rows() {
		page.With |= protocol.WithMore
	}
	for c := range r.IDs {
		page.Values = append(page.Values, r.Column(c)[from:to]...)
	}
	return page
}
