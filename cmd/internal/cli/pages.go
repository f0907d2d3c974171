package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A response has at most protocol.MaxLimit rows, so a longer result takes several requests, which a
// cursor keeps at one applied index. If the nodes give none, pages are fetched by offset, and the
// fetch starts over when their indexes differ: a write could have moved rows between them.

// maxRestarts is how often a fetch starts over before it fails.
const maxRestarts = 3

var errDataChanged = errors.New("the data changed while the pages of the result were fetched")

// pager fetches the pages of one result.
type pager struct {
	index  uint64 // the newest applied index of any page
	pinned bool   // this attempt has a page, at index
}

// atOneIndex calls fetch until all its pages have one applied index.
func atOneIndex[T any](fetch func(*pager) (T, error)) (T, error) {
	var p pager
	for restarts := 0; ; restarts++ {
		p.pinned = false
		result, err := fetch(&p)
		if !errors.Is(err, errDataChanged) {
			return result, err
		}
		if restarts == maxRestarts {
			return result, fmt.Errorf("%w, in each of %d attempts without a cursor; retry when writes pause, or request at most %d rows with -limit",
				err, maxRestarts+1, protocol.MaxLimit)
		}
	}
}

// atLeast keeps a node that lags behind the previous page from answering with older data.
func (p *pager) atLeast() client.CallOption {
	if p.index == 0 {
		return client.CallOption{}
	}
	return client.AtLeast(p.index)
}

// check records the applied index of a page.
func (p *pager) check(applied uint64) error {
	changed := p.pinned && applied != p.index
	p.index, p.pinned = max(p.index, applied), true
	if changed {
		return errDataChanged
	}
	return nil
}

// paging says how a query q with responses of the type R is paged.
type paging[R any] struct {
	q     protocol.Message
	limit int
	seek  func(done, size int, previous *R) // makes q request size rows after the first done ones
	more  func(page *R) bool                // reports whether rows may follow
}

// fetchPages returns the pages of all requested rows. read runs the query without a cursor.
func fetchPages[R any](ctx context.Context, c *client.Client, of paging[R], read func(*R, client.CallOption) error) (pages []*R, err error) {
	if of.limit == protocol.All {
		// Most results fit into one response, and need no cursor.
		of.seek(0, protocol.MaxLimit, nil)
		first := new(R)
		if err := read(first, client.CallOption{}); err != nil || !of.more(first) {
			return []*R{first}, err
		}
		if pages, err = of.byCursor(ctx, c); !operation.LacksCursor(err) {
			return pages, err
		}
	}
	return atOneIndex(func(p *pager) ([]*R, error) { return of.byOffset(p, read) })
}

func (p paging[R]) byCursor(ctx context.Context, c *client.Client) (pages []*R, err error) {
	p.seek(0, protocol.MaxLimit, nil)
	for next := ""; next != "" || len(pages) == 0; {
		pages = append(pages, new(R))
		next, err = c.Page(ctx, p.q, next, any(pages[len(pages)-1]).(protocol.Message))
	}
	return pages, err
}

// byOffset passes a limit that fits into one response, or is invalid, to the server unchanged.
func (p paging[R]) byOffset(at *pager, read func(*R, client.CallOption) error) (pages []*R, err error) {
	for done, r := 0, new(R); ; done += protocol.MaxLimit {
		size, last := protocol.MaxLimit, false
		if p.limit != protocol.All && p.limit-done <= protocol.MaxLimit {
			size, last = p.limit-done, true
		}
		p.seek(done, size, r)
		r = new(R)
		if err = read(r, at.atLeast()); err == nil {
			err = at.check(*operation.Applied(any(r).(protocol.Message)))
		}
		if pages = append(pages, r); err != nil || last || !p.more(r) {
			return pages, err
		}
	}
}

// offsetAfter returns the offset of the page that follows done rows. That of the first page stays
// unchanged, so that the server rejects an invalid one.
func offsetAfter(offset, done int) int {
	if done == 0 {
		return offset
	}
	return max(offset, 0) + done
}

// seekOffset returns the seek of a query that has an offset.
func seekOffset[R any](offset, limit *int) func(int, int, *R) {
	first := *offset
	return func(done, size int, _ *R) { *offset, *limit = offsetAfter(first, done), size }
}

// seekAfter returns the seek of a list. last returns the last key of a full page.
func seekAfter[R any](after *string, limit *int, last func(*R) string) func(int, int, *R) {
	first := *after
	return func(done, size int, previous *R) {
		if *after, *limit = first, size; done > 0 {
			*after = last(previous)
		}
	}
}

// fetchRanking returns all requested rows of a ranking. ranking points into q, which is modified.
func fetchRanking(ctx context.Context, c *client.Client, q protocol.Query, ranking *protocol.Ranking) (*protocol.Result, error) {
	q.Asked().With |= protocol.WithMore
	pages, err := fetchPages(ctx, c, paging[protocol.Result]{q, ranking.Limit, seekOffset[protocol.Result](&ranking.Offset, &ranking.Limit),
		func(r *protocol.Result) bool { return r.With&protocol.WithMore != 0 },
	}, func(r *protocol.Result, o client.CallOption) error { return c.Query(ctx, q, r, o) })
	if err != nil {
		return nil, err
	}
	return joinResults(pages, q.Op() == protocol.OpSelectPeriod), nil
}

// spellLimit sets the limit of a command that has none to all rows, if the command names its
// subjects or if its output format has no place for a total.
func spellLimit(limit *int, named int, format string) {
	if *limit == 0 && (named > 0 || format != "table") {
		*limit = protocol.All
	}
}

// fetchScreen returns all requested rows of a screen.
func fetchScreen(ctx context.Context, c *client.Client, q protocol.Screen) (*protocol.ScreenResult, error) {
	pages, err := fetchPages(ctx, c, paging[protocol.ScreenResult]{&q, q.Limit, seekOffset[protocol.ScreenResult](&q.Offset, &q.Limit),
		func(r *protocol.ScreenResult) bool { return r.Kept-max(q.Offset, 0) > protocol.MaxLimit },
	}, func(r *protocol.ScreenResult, o client.CallOption) error { return c.Screen(ctx, &q, r, o) })
	all := &protocol.ScreenResult{}
	for _, page := range pages {
		appendScreen(all, page)
	}
	return all, err
}

// fetchBacktest returns all requested rows of each date. One request fetches the first page of
// every date; a date with more rows is fetched again as a single screen.
func fetchBacktest(ctx context.Context, c *client.Client, q protocol.Backtest) ([]*protocol.ScreenResult, error) {
	first := q
	paged := q.Limit == protocol.All || q.Limit > protocol.MaxLimit
	if paged {
		first.Limit = protocol.MaxLimit
	}
	var dates []*protocol.ScreenResult
	for r, err := range c.ScreenAtDates(ctx, &first) {
		if err != nil {
			return nil, err
		}
		dates = append(dates, &protocol.ScreenResult{})
		appendScreen(dates[len(dates)-1], r)
	}
	for i, r := range dates {
		if !paged || r.Kept-max(q.Offset, 0) <= protocol.MaxLimit {
			continue
		}
		whole, err := fetchScreen(ctx, c, q.Single(i))
		if err != nil {
			return nil, err
		}
		dates[i], whole.Notices = whole, addNotices(r.Notices, whole.Notices)
	}
	return dates, nil
}

// fetchGroups returns all requested groups.
func fetchGroups(ctx context.Context, c *client.Client, q protocol.Groups) (*protocol.GroupList, error) {
	pages, err := fetchPages(ctx, c, paging[protocol.GroupList]{&q, q.Limit, seekOffset[protocol.GroupList](&q.Offset, &q.Limit),
		func(l *protocol.GroupList) bool { return l.Groups-max(q.Offset, 0) > protocol.MaxLimit },
	}, func(l *protocol.GroupList, o client.CallOption) error { return c.Groups(ctx, &q, l, o) })
	all := &protocol.GroupList{}
	for _, l := range pages {
		l.Names, l.Columns = append(all.Names, l.Names...), appendColumns(all.Columns, l.Columns)
		all = l
	}
	return all, err
}

// fetchSubjects returns all requested subjects.
func fetchSubjects(ctx context.Context, c *client.Client, q protocol.ListSubjects) ([]*protocol.Subject, error) {
	if q.Query != "" { // matches have no further pages
		var l protocol.SubjectList
		err := c.Subjects(ctx, &q, &l)
		return l.Subjects, err
	}
	pages, err := fetchPages(ctx, c, paging[protocol.SubjectList]{&q, q.Limit,
		seekAfter(&q.After, &q.Limit, func(l *protocol.SubjectList) string { return l.Subjects[len(l.Subjects)-1].Key }),
		func(l *protocol.SubjectList) bool { return len(l.Subjects) == q.Limit },
	}, func(l *protocol.SubjectList, o client.CallOption) error { return c.Subjects(ctx, &q, l, o) })
	var all []*protocol.Subject
	for _, l := range pages {
		all = append(all, l.Subjects...)
	}
	return all, err
}

// fetchValues returns all requested topics or tags.
func fetchValues(ctx context.Context, c *client.Client, q protocol.ListValues) ([]protocol.ValueCount, error) {
	pages, err := fetchPages(ctx, c, paging[protocol.ValueList]{&q, q.Limit,
		seekAfter(&q.After, &q.Limit, func(l *protocol.ValueList) string { return l.Values[len(l.Values)-1].Value }),
		func(l *protocol.ValueList) bool { return len(l.Values) == q.Limit },
	}, func(l *protocol.ValueList, o client.CallOption) error { return c.Values(ctx, &q, l, o) })
	var all []protocol.ValueCount
	for _, l := range pages {
		all = append(all, l.Values...)
	}
	return all, err
}
