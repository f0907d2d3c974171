package client

import (
	"context"
	"reflect"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Fetch sends a *protocol.Screen or a protocol.Query, and returns its rows as structs (see [Scan]).
// It requests the attributes that T has fields for. If the query names no ids or columns, it also
// requests T's values, so net_profit for NetProfit and sma_200 for SMA200. It does not change the
// query.
//
// With the option [StaleInto] it reports whether the rows are delayed. [FetchResult] also returns
// the total and the notices.
func Fetch[T any](ctx context.Context, c Reader, query protocol.Fetchable, opts ...CallOption) ([]T, error) {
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
	// LeftOut is the number of subjects that a screen has left out as overdue or delisted.
	LeftOut int
	// Renamed has the former keys by which the query has listed the subjects of some rows. These
	// rows have the current keys; see [protocol.CurrentKey].
	Renamed []protocol.Renamed
}

// FetchResult is Fetch with the total and the notices. It requests the notices itself, which costs
// the node more time than Fetch does.
func FetchResult[T any](ctx context.Context, c Reader, query protocol.Fetchable, opts ...CallOption) (Fetched[T], error) {
	return fetch[T](ctx, c, query, true, opts)
}

// fetch sends a query. Its result has More and Notices only if detailed is set.
func fetch[T any](ctx context.Context, c Reader, query protocol.Fetchable, detailed bool, opts []CallOption) (f Fetched[T], err error) {
	row, err := rowTypeOf(reflect.TypeFor[T]())
	if err != nil {
		return f, err
	}
	switch q := query.(type) {
	case *protocol.Screen:
		f, err = fetchScreen[T](ctx, c, row, *q, detailed, opts)
	case protocol.Query:
		f, err = fetchQuery[T](ctx, c, row, q, detailed, opts)
	default: // The query is nil, or a type that embeds a screen.
		err = badRequest("Fetch takes a *protocol.Screen or a protocol.Query, not a %T", query)
	}
	for i := range opts {
		if opts[i].stale != nil {
			*opts[i].stale = f.Stale
		}
	}
	return f, err
}

// fetchScreen implements fetch for a screen.
func fetchScreen[T any](ctx context.Context, c Reader, row *rowType, q protocol.Screen, detailed bool, opts []CallOption) (f Fetched[T], err error) {
	if q.Saved == "" { // The columns of a saved screen cannot be changed.
		if len(q.Columns) == 0 {
			opts = row.withGuesses(opts)
		}
		q.Columns = columnsFor(q.Columns, row.fields)
	}
	q.Notices = q.Notices || detailed
	var r protocol.ScreenResult
	if err := c.Screen(ctx, &q, &r, opts...); err != nil {
		return f, err
	}
	if detailed && q.Saved != "" && q.Offset == 0 && len(r.Rows) < r.Kept { // It may have a saved offset.
		if err := c.ResolveSaved(ctx, &q, opts...); err != nil {
			return f, err
		}
	}
	more := max(q.Offset, 0)+len(r.Rows) < r.Kept
	f = Fetched[T]{Total: r.Total, Unknown: r.Unknown, LeftOut: r.LeftOut, More: more,
		Notices: r.Notices, Stale: r.Stale, Applied: r.Applied, Renamed: r.Renamed}
	f.Rows, err = collect[T](row, &r)
	return f, err
}

// columnsFor returns the columns that a screen names, followed by those that the fields need.
func columnsFor(named []protocol.ScreenColumn, fields []structField) []protocol.ScreenColumn {
	columns := slices.Clip(named)
	for _, f := range fields {
		with, isAttribute := withOf(f.column)
		has := slices.ContainsFunc(named, func(c protocol.ScreenColumn) bool { return f.matches(c.As) || c.As == "" && f.matches(c.Of) })
		if !has && f.column != groupField && (with == protocol.WithReports || !isAttribute && len(named) == 0) {
			columns = append(columns, protocol.ScreenColumn{Of: f.column})
		}
	}
	return columns
}

// spareResults has results whose memory fetchQuery can reuse. Only a Client gets them, because a
// fake Reader may fill a result with slices that it keeps.
var spareResults = sync.Pool{New: func() any { return new(protocol.Result) }}

// fetchQuery implements fetch for a protocol.Query.
func fetchQuery[T any](ctx context.Context, c Reader, row *rowType, q protocol.Query, detailed bool, opts []CallOption) (f Fetched[T], err error) {
	if q.Asked() != nil {
		q = operation.Copy(q)
		view := q.Asked()
		view.With |= row.with
		if len(view.IDs) == 0 {
			view.IDs, opts = row.values, row.withGuesses(opts)
		}
	}
	ranking := detailed && requestDetails(q)
	var r *protocol.Result
	if _, isClient := c.(*Client); isClient {
		r = spareResults.Get().(*protocol.Result)
		defer spareResults.Put(r)
	} else {
		r = new(protocol.Result)
	}
	if err := c.Query(ctx, q, r, opts...); err != nil {
		return f, err
	}
	f = Fetched[T]{Total: r.Rows(), Notices: r.Notices, Stale: r.Stale, Applied: r.Applied, Renamed: r.Renamed}
	if search, ok := q.(*protocol.Search); ok {
		f.Total, f.More = r.Total, max(search.Offset, 0)+len(r.Groups) < r.Total
	} else if ranking {
		f.Total, f.More = -1, r.With&protocol.WithMore != 0
	}
	f.Rows, err = collect[T](row, r)
	return f, err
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
