// Package history reads the past values of a saved screen's columns for one subject that the screen
// returns (docs/reference/end-users.md#history). The screen decides what a caller may see, so
// nothing here reads beyond its subjects, columns, report types and dates.
package history

import (
	"context"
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

// Result has a row for each report date, newest first.
type Result struct {
	Applied uint64
	Dates   []int64 // UTC seconds
	Columns []protocol.ScreenValues
	More    bool // the range has older reports
	// Renamed has the current key if the request has named the subject by a former key.
	Renamed []protocol.Renamed
}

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

// Read runs a request on a screen whose saved definition has been filled in.
func Read(ctx context.Context, backend operation.Handler, screen protocol.Screen, r Request) (*Result, error) {
	if err := r.validate(); err != nil {
		return nil, err
	}
	var row protocol.ScreenResult
	screen.Only, screen.Offset, screen.Limit, screen.Notices = []string{r.Subject}, 0, 1, false
	if err := backend.Screen(ctx, &screen, &row); err != nil {
		return nil, err
	}
	if len(row.Rows) == 0 {
		return nil, errNoSubject
	}
	var catalog protocol.Catalog
	if err := backend.Catalog(ctx, &catalog); err != nil {
		return nil, err
	}
	columns, err := choose(columnsOf(&screen, catalog.Tables), r.Select, screen.Table)
	if err != nil {
		return nil, err
	}
	result := &Result{Applied: row.Applied, Renamed: row.Renamed}
	r.Subject = row.Rows[0].Subject
	for _, c := range columns {
		result.Columns = append(result.Columns, protocol.ScreenValues{Name: c.name})
	}
	if screen.At.Given && r.Range.From.Given && r.Range.From.Seconds > screen.At.Seconds {
		return result, nil
	}
	return result, result.fill(ctx, backend, periodOf(&screen, &r, columns), columns, protocol.PageLimit(r.Limit, MaxRows, MaxRows))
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

// fill reads the newest rows of a query.
func (r *Result) fill(ctx context.Context, backend operation.Handler, q *protocol.Period, columns []column, limit int) error {
	var reports protocol.Result
	// A formula is computed for every report in the range, so first find where the rows begin.
	if slices.ContainsFunc(columns, func(c column) bool { return c.isFormula }) {
		dates := *q
		dates.IDs, dates.Adjusted = []string{protocol.ReportDateField}, false
		if err := backend.Query(ctx, &dates, &reports); err != nil {
			return err
		}
		if rows := visibleRows(reports.Heads); len(rows) > limit {
			q.Range.From, r.More = protocol.At(reports.Heads[rows[limit-1]].ReportDate), true
		}
		reports.Reset()
	}
	if err := backend.Query(ctx, q, &reports); err != nil {
		return err
	}
	rows := visibleRows(reports.Heads)
	if r.Applied = reports.Applied; len(rows) > limit {
		rows, r.More = rows[:limit], true
	}
	for _, row := range rows {
		r.Dates = append(r.Dates, reports.Heads[row].ReportDate)
	}
	for i, c := range columns {
		at := slices.Index(q.IDs, c.id)
		for _, row := range rows {
			r.Columns[i].Numbers = append(r.Columns[i].Numbers, reports.Value(row, at))
		}
	}
	return nil
}

// visibleRows returns the first row of each report date. That is the report which a screen uses;
// the others have other report types (docs/internals/spec/semantics.md, rules 4, 17).
func visibleRows(heads []protocol.Head) (rows []int) {
	for i := range heads {
		if i == 0 || heads[i].ReportDate != heads[i-1].ReportDate {
			rows = append(rows, i)
		}
	}
	return rows
}
