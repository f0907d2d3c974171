package client

import (
	"context"
	"reflect"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Fetch sends a *protocol.Screen or a protocol.Query, and returns its rows as structs (see Scan).
// It requests the attributes that T has fields for. If the query names no ids or columns, it also
// requests T's values: those of untagged fields in snake case, so net_profit for NetProfit. It does
// not change the query. FetchResult also returns the total, the notices, and whether the data is
// delayed.
func Fetch[T any](ctx context.Context, c *Client, query protocol.Message, opts ...CallOption) ([]T, error) {
	fetched, err := fetch[T](ctx, c, query, false, opts)
	return fetched.Rows, err
}

// Fetched is the result of FetchResult.
type Fetched[T any] struct {
	Rows []T
	// Total is the number of subjects that match a screen or a search, before paging and TopPer.
	// For a period, recent or get query it is len(Rows). A ranking does not count its subjects, so
	// its Total is -1: page it with More, or send a screen.
	Total int
	// More reports whether further rows follow this page of a screen, a search or a ranking.
	More bool
	// Notices warn that a screen or a ranking may mislead, for example because a feed has stopped.
	Notices []protocol.Notice
	// Stale says why and since when the rows may be out of date. It is zero while they are current.
	Stale protocol.Staleness
	// Applied is the index of the data that the rows show, for AtLeast.
	Applied uint64
	// Unknown is the number of subjects that lack the data to decide the condition of a screen.
	Unknown int
}

// FetchResult is Fetch with the total and the notices. It requests the notices itself, which costs
// the node more time than Fetch does.
func FetchResult[T any](ctx context.Context, c *Client, query protocol.Message, opts ...CallOption) (Fetched[T], error) {
	return fetch[T](ctx, c, query, true, opts)
}

// fetch sends a query. Only the rows of its result are valid unless detailed is set.
func fetch[T any](ctx context.Context, c *Client, query protocol.Message, detailed bool, opts []CallOption) (f Fetched[T], err error) {
	fields, err := fieldsOf(reflect.TypeFor[T]())
	if err != nil {
		return f, err
	}
	switch q := query.(type) {
	case *protocol.Screen:
		q = screenFor(*q, fields)
		q.Notices = q.Notices || detailed
		var r protocol.ScreenResult
		if err := c.Screen(ctx, q, &r, opts...); err != nil {
			return f, err
		}
		if detailed && q.Saved != "" && q.Offset == 0 && len(r.Rows) < r.Kept { // it may have a saved offset
			if err := c.ResolveSaved(ctx, q, opts...); err != nil {
				return f, err
			}
		}
		more := max(q.Offset, 0)+len(r.Rows) < r.Kept
		f = Fetched[T]{Total: r.Total, Unknown: r.Unknown, More: more, Notices: r.Notices, Stale: r.Stale, Applied: r.Applied}
		f.Rows, err = Collect[T](&r)
		return f, err
	case protocol.Query:
		q = queryFor(q, fields)
		ranking := detailed && requestDetails(q)
		var r protocol.Result
		if err := c.Query(ctx, q, &r, opts...); err != nil {
			return f, err
		}
		f = Fetched[T]{Total: r.Rows(), Notices: r.Notices, Stale: r.Stale, Applied: r.Applied}
		if search, ok := q.(*protocol.Search); ok {
			f.Total, f.More = r.Total, max(search.Offset, 0)+len(r.Groups) < r.Total
		} else if ranking {
			f.Total, f.More = -1, r.With&protocol.WithMore != 0
		}
		f.Rows, err = Collect[T](&r)
		return f, err
	}
	return f, protocol.Errorf(protocol.CodeBadRequest, "Fetch takes a *protocol.Screen or a protocol.Query, not a %T", query)
}

// requestDetails makes a ranking request its notices and whether rows follow. It reports whether q
// is a ranking.
func requestDetails(q protocol.Query) bool {
	switch q := q.(type) {
	case *protocol.Snapshot:
		q.Notices = true
	case *protocol.SelectSnapshot:
		q.Notices = true
	case *protocol.SelectPeriod:
		q.Notices = true
	default:
		return false
	}
	q.Asked().With |= protocol.WithMore
	return true
}

// screenFor returns the screen with the columns that the fields need.
func screenFor(q protocol.Screen, fields []structField) *protocol.Screen {
	if q.Saved != "" { // its columns cannot be changed
		return &q
	}
	named := q.Columns
	q.Columns = slices.Clip(named)
	for _, f := range fields {
		with, isAttribute := withOf(f.column)
		has := slices.ContainsFunc(named, func(c protocol.ScreenColumn) bool { return f.matches(c.As) || c.As == "" && f.matches(c.Of) })
		if !has && f.column != groupField && (with == protocol.WithReports || !isAttribute && len(named) == 0) {
			q.Columns = append(q.Columns, protocol.ScreenColumn{Of: f.column})
		}
	}
	return &q
}

// queryFor returns a copy of the query that requests what the fields need.
func queryFor(q protocol.Query, fields []structField) protocol.Query {
	if q.Asked() == nil {
		return q
	}
	copied := reflect.New(reflect.TypeOf(q).Elem())
	copied.Elem().Set(reflect.ValueOf(q).Elem())
	q = copied.Interface().(protocol.Query)
	view := q.Asked()
	var ids []string
	for _, f := range fields {
		with, isAttribute := withOf(f.column)
		if view.With |= with; !isAttribute {
			ids = append(ids, f.column)
		}
	}
	if len(view.IDs) == 0 {
		view.IDs = ids
	}
	return q
}
