package client

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Reads fill a result or listing that the caller owns and may use again; it is empty after an
// error. A query is not kept, but the strings of its IDs are, as the names of the result's columns.
// A nil list of subjects, report types or periods is absent, and an empty list selects none.

// Query sends any query, and fills r with its rows. [Fetch] returns them as structs instead.
func (c *Client) Query(ctx context.Context, q protocol.Query, r *protocol.Result, opts ...CallOption) error {
	var how transport.CallOptions
	if len(opts) > 0 {
		how = merge(opts)
	}
	guesses := guessesOf(opts)
	if guesses == nil || q.Asked() == nil {
		return failed(c.t.Query(ctx, spell(q), r, how))
	}
	return c.withSpellings(ctx, q.Asked().Table, guesses, opts, func(s spellings) error {
		return failed(c.t.Query(ctx, spell(s.inQuery(q, guesses)), r, how))
	})
}

// Snapshot is Query for one report per subject, ranked and paged. The ranking of a topic leaves out
// overdue and delisted subjects, unless q.Fresh is protocol.FreshNone.
func (c *Client) Snapshot(ctx context.Context, q *protocol.Snapshot, r *protocol.Result, opts ...CallOption) error {
	return c.Query(ctx, q, r, opts...)
}

// Period is Query for all reports of subjects within a range, newest first.
func (c *Client) Period(ctx context.Context, q *protocol.Period, r *protocol.Result, opts ...CallOption) error {
	return c.Query(ctx, q, r, opts...)
}

// Recent is Query for the newest reports of each subject.
func (c *Client) Recent(ctx context.Context, q *protocol.Recent, r *protocol.Result, opts ...CallOption) error {
	return c.Query(ctx, q, r, opts...)
}

// SelectSnapshot is Query for a ranking of the subjects that a criterion selects.
func (c *Client) SelectSnapshot(ctx context.Context, q *protocol.SelectSnapshot, r *protocol.Result, opts ...CallOption) error {
	return c.Query(ctx, q, r, opts...)
}

// SelectPeriod is Query for a ranking, day by day, of the subjects that a criterion selects.
func (c *Client) SelectPeriod(ctx context.Context, q *protocol.SelectPeriod, r *protocol.Result, opts ...CallOption) error {
	return c.Query(ctx, q, r, opts...)
}

// Get is Query for all reports of one subject in a table, with all columns.
func (c *Client) Get(ctx context.Context, q *protocol.Get, r *protocol.Result, opts ...CallOption) error {
	return c.Query(ctx, q, r, opts...)
}

// Search is Query for the reports of several subjects, or of all, in key order.
func (c *Client) Search(ctx context.Context, q *protocol.Search, r *protocol.Result, opts ...CallOption) error {
	return c.Query(ctx, q, r, opts...)
}

// Subjects asks for subjects with their attributes. With q.Query it searches their codes, names and
// pinyin initials.
func (c *Client) Subjects(ctx context.Context, q *protocol.ListSubjects, l *protocol.SubjectList, opts ...CallOption) error {
	if q.Limit == protocol.All {
		_, err := c.handler(opts).ListSubjects(ctx, *q, l)
		return err
	}
	_, err := c.call(ctx, protocol.OpSubjects, q, l, opts)
	return err
}

// Values asks for topics or texts of tags, with how many subjects carry each.
func (c *Client) Values(ctx context.Context, q *protocol.ListValues, l *protocol.ValueList, opts ...CallOption) error {
	if q.Limit == protocol.All {
		_, err := c.handler(opts).ListValues(ctx, *q, l)
		return err
	}
	_, err := c.call(ctx, protocol.OpValues, q, l, opts)
	return err
}

// Screen asks which subjects satisfy a condition, ranked, with computed columns. [Fetch] and
// [FetchResult] return them as structs instead.
func (c *Client) Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult, opts ...CallOption) error {
	guesses := guessesOf(opts)
	return c.withSpellings(ctx, q.Table, guesses, opts, func(s spellings) error {
		_, err := c.call(ctx, protocol.OpScreen, s.inScreen(q, guesses), r, opts)
		return err
	})
}

// Explain asks why a screen has a subject, or has not: what each part of its expressions is for
// that subject, and from which report.
func (c *Client) Explain(ctx context.Context, q *protocol.Explain, e *protocol.Explanation, opts ...CallOption) error {
	_, err := c.call(ctx, protocol.OpExplain, q, e, opts)
	return err
}

// Groups asks for figures of groups of the subjects that satisfy a condition.
func (c *Client) Groups(ctx context.Context, q *protocol.Groups, l *protocol.GroupList, opts ...CallOption) error {
	_, err := c.call(ctx, protocol.OpGroups, q, l, opts)
	return err
}

// Backtest computes what a screen would have earned (docs/reference/queries.md#backtests).
func (c *Client) Backtest(ctx context.Context, q *protocol.Returns, p *protocol.Performance, opts ...CallOption) error {
	_, err := c.call(ctx, protocol.OpReturns, q, p, opts)
	return err
}

// Imports asks for the imports that the cluster remembers.
func (c *Client) Imports(ctx context.Context, l *protocol.ImportList, opts ...CallOption) error {
	_, err := c.call(ctx, protocol.OpImports, &empty, l, opts)
	return err
}

// Catalog asks for all tables with their indicators.
func (c *Client) Catalog(ctx context.Context, t *protocol.Catalog, opts ...CallOption) error {
	_, err := c.call(ctx, protocol.OpTables, &empty, t, opts)
	clearAbsentLists(t)
	return err
}

// ResolveSaved replaces the saved screen that a request names by its fields, as a node would run
// it. Without Saved it does nothing.
func (c *Client) ResolveSaved(ctx context.Context, q protocol.Screening, opts ...CallOption) error {
	if q.Question().Saved == "" {
		return nil
	}
	*q.Question() = *spellEmptyLists(q.Question())
	return c.handler(opts).ResolveSaved(ctx, q)
}

func (c *Client) handler(opts []CallOption) operation.Handler {
	return func(ctx context.Context, o operation.Call) (uint64, error) {
		return c.call(ctx, o.Op, o.Request, o.Response, opts)
	}
}
