package screen

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file implements a screen's field "select", which chooses the columns of the result and their
// order. A screen with the columns "a = close", "b = a * 2" and the selection ["b"], for example,
// returns only b. The column a remains defined, so that b and the condition can refer to it.

// resultWidth returns the number of columns in the result of a screen: the selected columns, or all
// columns if the screen has no selection.
func resultWidth(q *protocol.Screen) int { return cmp.Or(len(q.Select), len(q.Columns)) }

// resultName returns the name of column i in the result of a screen.
func resultName(q *protocol.Screen, i int) string {
	if len(q.Select) > 0 {
		return q.Select[i]
	}
	return columnName(&q.Columns[i])
}

// findColumn returns a reference to the screen's column with a name. A reference identifies the
// column by its distance from the end of q.Columns, so the last column has FromEnd 1. The parameter
// field is the part of the request that contains the name, for the error message.
func findColumn(q *protocol.Screen, field, name string) (expr.ColumnRef, error) {
	for i := range q.Columns {
		if columnName(&q.Columns[i]) == name {
			return expr.ColumnRef{Name: name, FromEnd: len(q.Columns) - i}, nil
		}
	}
	names := make([]string, len(q.Columns))
	for i := range names {
		names[i] = columnName(&q.Columns[i])
	}
	hint := suggest.Hint(name, slices.Values(names))
	rejection := protocol.Errorf(protocol.CodeBadRequest, "%s: %.80q is not a column of the screen%s", field, name, hint)
	rejection.Detail = protocol.UnknownColumnOfScreen
	return expr.ColumnRef{}, rejection
}

// selectColumns applies the field "select" to e.shows, which holds one item for each column. It
// inserts a reference to each selected column at the front, and only these references produce
// results. The columns' own items follow as mere definitions of names. They keep their original
// order, because that order decides what the names refer to.
func (e *expressions) selectColumns(q *protocol.Screen) error {
	var results []expr.Item
	for _, name := range q.Select {
		column, err := findColumn(q, "select", name)
		if err != nil {
			return err
		}
		i := len(q.Columns) - column.FromEnd
		if slices.Contains(e.selected, i) {
			return publicError("select: %.80q appears twice", name)
		}
		e.selected = append(e.selected, i)
		// The flag Future allows the result to read reports after the query's date, as any output
		// column may.
		results = append(results, expr.Item{Tree: column.Tree(), Future: true})
	}
	for i := range e.shows {
		e.shows[i].Named = true
	}
	e.shows = slices.Insert(e.shows, 0, results...)
	return nil
}

// resultFormats returns the display formats of the columns in the result, or nil if none of them
// has a format.
func (e *expressions) resultFormats(names screenCatalog) (formats []string) {
	// Skip the references that selectColumns has inserted, to get the formats of all columns.
	all := formatsOf(e.shows[len(e.selected):], names)
	if len(e.selected) == 0 || all == nil {
		return all
	}
	for _, i := range e.selected {
		formats = append(formats, all[i])
	}
	hasFormat := func(format string) bool { return format != "" }
	if !slices.ContainsFunc(formats, hasFormat) {
		return nil
	}
	return formats
}
