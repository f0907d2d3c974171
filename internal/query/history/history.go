// Package history reads the past values of a saved screen's columns for one subject that the screen
// returns (docs/reference/end-users.md#history). The screen decides what a caller may see, so
// nothing here reads beyond its subjects, columns, report types and dates.
package history

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// MaxRows is the maximum number of rows of a result, and the default.
const MaxRows = 5_000

// Request selects the newest reports of a subject in a range.
type Request struct {
	Subject  string
	Select   []string // columns of the screen; none = all with a history in the screen's table
	Range    protocol.Range
	Limit    int // 0 and protocol.All = MaxRows
	Adjusted bool
}

// Result has a row for each report date, newest first. It reuses its memory for each read.
type Result struct {
	Applied uint64
	Dates   []int64 // UTC seconds
	Columns []protocol.ScreenValues
	More    bool // the range has older reports
	// Renamed has the current key if the request has named the subject by a former key.
	Renamed []protocol.Renamed

	// row is the subject's row of the screen. The columns share their memory with reports.
	row     protocol.ScreenResult
	reports protocol.Result
}

// Reset empties the result.
func (r *Result) Reset() {
	r.row.Reset()
	r.reports.Reset()
	clear(r.Columns)
	r.Applied, r.Dates, r.Columns, r.More, r.Renamed = 0, r.Dates[:0], r.Columns[:0], false, nil
}

// Capacity returns how many values the result has room for, counting each report as one more.
func (r *Result) Capacity() int { return cap(r.reports.Values) + cap(r.reports.Heads) }

// errNoSubject is the same for unknown, hidden and excluded subjects.
var errNoSubject = publicError(protocol.CodeNotFound, "subject: the screen does not return this subject")

// publicError returns an error that reveals no definition, so that an end user may read it.
func publicError(code protocol.Code, format string, args ...any) error {
	err := protocol.Errorf(code, format, args...)
	err.Detail = protocol.ForEndUser
	return err
}

func (r *Request) validate() error {
	switch from, to := r.Range.From, r.Range.To; {
	case r.Limit < protocol.All || r.Limit > MaxRows:
		return publicError(protocol.CodeBadRequest, "limit: found %d, expected 1 to %d", r.Limit, MaxRows)
	case from.Given && to.Given && from.Seconds > to.Seconds:
		return publicError(protocol.CodeBadRequest, "from: the range ends before it begins")
	}
	return nil
}

// Read runs a request on the saved screen that named names.
func (r *Result) Read(ctx context.Context, backend operation.Handler, named *protocol.Screen, q Request) error {
	r.Reset()
	screen, catalog, err := r.findSubject(ctx, backend, named, q.Subject)
	if err != nil {
		return err
	}
	if err := q.validate(); err != nil {
		return err
	}
	columns, err := choose(columnsOf(screen, catalog.Tables), q.Select, screen.Table)
	if err != nil {
		return err
	}
	r.Applied, r.Renamed, q.Subject = r.row.Applied, r.row.Renamed, r.row.Rows[0].Subject
	for _, c := range columns {
		r.Columns = append(r.Columns, protocol.ScreenValues{Name: c.name})
	}
	if screen.At.Given && q.Range.From.Given && q.Range.From.Seconds > screen.At.Seconds {
		return nil
	}
	period, limit := periodOf(screen, &q, columns), protocol.PageLimit(q.Limit, MaxRows, MaxRows)
	if err := r.readReports(ctx, backend, period, columns, limit); err != nil {
		return err
	}
	r.fill(period.IDs, columns, limit)
	return nil
}

// findSubject stores the screen's row of a subject in r.row. It returns the definition that has
// given this row, and the catalog.
func (r *Result) findSubject(ctx context.Context, backend operation.Handler, named *protocol.Screen,
	subject string) (*protocol.Screen, *protocol.Catalog, error) {
	run := func(screen protocol.Screen) error {
		screen.Only, screen.Offset, screen.Limit, screen.Notices = []string{subject}, protocol.All, 1, false
		return backend.Screen(ctx, &screen, &r.row)
	}
	// A node has a sheet only for a screen that is run by its name. That comes first, because an
	// event loop must not even resolve a large screen. Resolving explains a rejection better.
	rejection := run(*named)
	if rejection != nil && !errors.Is(rejection, protocol.ErrBadRequest) {
		return nil, nil, rejection
	}
	var resolved protocol.Resolution
	err := backend.Read(ctx, protocol.OpResolve, &protocol.Resolve{Request: protocol.Backtest{Screen: *named}}, &resolved)
	if err == nil && len(resolved.Request.Dates) > 0 {
		err = publicError(protocol.CodeBadRequest, "saved: a screen at many dates has no history")
	}
	if err = cmp.Or(err, rejection); err != nil {
		return nil, nil, err
	}
	screen, catalog := &resolved.Request.Screen, new(protocol.Catalog)
	if err := backend.Catalog(ctx, catalog); err != nil {
		return nil, nil, err
	}
	// The subject and the columns must come from one definition, which another may have replaced.
	if catalog.Version > min(resolved.Applied, r.row.Applied) || catalog.Applied < max(resolved.Applied, r.row.Applied) {
		err = run(*screen)
	}
	if err == nil && len(r.row.Rows) == 0 {
		err = errNoSubject
	}
	return screen, catalog, err
}

// periodOf returns the query for some columns, which sees no report that the screen cannot see.
func periodOf(screen *protocol.Screen, r *Request, columns []column) *protocol.Period {
	q := &protocol.Period{Subjects: []string{r.Subject}, Range: r.Range, Adjusted: r.Adjusted}
	q.Table, q.KnownAt, q.With = columns[0].table, screen.Knowledge(), protocol.WithReports
	if q.Table == screen.Table {
		q.ReportTypes = screen.ReportTypes
	}
	if screen.At.Given && (!q.Range.To.Given || q.Range.To.Seconds > screen.At.Seconds) {
		q.Range.To = screen.At
	}
	for _, c := range columns {
		if !slices.Contains(q.IDs, c.id) {
			q.IDs = append(q.IDs, c.id)
		}
	}
	return q
}

// readReports reads at least the newest rows of a query into r.reports, and one further row if
// there is one. It sets r.More instead of reading that row of a formula.
func (r *Result) readReports(ctx context.Context, backend operation.Handler, q *protocol.Period, columns []column, limit int) error {
	if q.Range == (protocol.Range{}) && limit < protocol.MaxRecentLimit {
		// A chart shows the end of a series that may be far longer.
		recent := &protocol.Recent{View: q.View, Subjects: q.Subjects, Limit: limit + 1, Adjusted: q.Adjusted}
		err := backend.Query(ctx, recent, &r.reports)
		// Its limit counts reports, of which a date may have several.
		if err != nil || len(r.reports.Heads) <= limit || rowsUpTo(r.reports.Heads, limit) < len(r.reports.Heads) {
			return err
		}
	}
	// A formula is computed for every report in the range, so first find where the rows begin.
	if slices.ContainsFunc(columns, func(c column) bool { return c.isFormula }) {
		dates := *q
		dates.IDs, dates.Adjusted = []string{protocol.ReportDateField}, false
		if err := backend.Query(ctx, &dates, &r.reports); err != nil {
			return err
		}
		if end := rowsUpTo(r.reports.Heads, limit); end < len(r.reports.Heads) {
			q.Range.From, r.More = protocol.At(r.reports.Heads[end-1].ReportDate), true
		}
	}
	return backend.Query(ctx, q, &r.reports)
}

// fill sets the rows from the newest reports. ids names the columns of r.reports.
func (r *Result) fill(ids []string, columns []column, limit int) {
	heads := r.reports.Heads[:rowsUpTo(r.reports.Heads, limit)]
	r.Applied, r.More = r.reports.Applied, r.More || len(heads) < len(r.reports.Heads)
	for row := range heads {
		if !beginsDate(heads, row) {
			continue
		}
		// The values stay in place unless an earlier date had several reports.
		if kept := len(r.Dates); kept < row {
			for c := range ids {
				values := r.reports.Column(c)
				values[kept] = values[row]
			}
		}
		r.Dates = append(r.Dates, heads[row].ReportDate)
	}
	for i, c := range columns {
		r.Columns[i].Numbers = r.reports.Column(slices.Index(ids, c.id))[:len(r.Dates)]
	}
}

// beginsDate reports whether a row is the first of its report date. That is the report which a
// screen uses. The others have other report types (docs/internals/spec/semantics.md, rules 4, 17).
func beginsDate(heads []protocol.Head, row int) bool {
	return row == 0 || heads[row].ReportDate != heads[row-1].ReportDate
}

// rowsUpTo returns how many rows belong to the first so many report dates.
func rowsUpTo(heads []protocol.Head, dates int) int {
	if len(heads) <= dates {
		return len(heads)
	}
	for row := range heads {
		if beginsDate(heads, row) {
			if dates--; dates < 0 {
				return row
			}
		}
	}
	return len(heads)
}
