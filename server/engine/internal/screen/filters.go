package screen

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// A filter is a simple test on an output column, such as a minimum or a list of texts. An
// application can let its end users set filters without letting them write expressions. Errors
// about filters may therefore reach end users, and must not reveal how the columns are defined.
//
// The filters of a request become part of its condition, and their values become constants. A
// filter with the minimum 10 on the column pe acts like "and pe >= 10". Later steps, such as
// notices and the stages of shards, therefore need not know about filters.

// These limits apply to each filter.
const (
	maxFilterTexts = 1_000
	maxFilterBytes = 32 << 10
)

// publicError returns an error that an end user may read. It may quote the request and the names
// and types of columns, but nothing else of the screen.
func publicError(format string, args ...any) error {
	err := protocol.Errorf(protocol.CodeBadRequest, format, args...)
	err.Detail = protocol.ForEndUser
	return err
}

// filterError returns a public error about one filter.
func filterError(f *protocol.ScreenFilter, problem any) error {
	return publicError("filters: column %.80q: %v", f.Column, problem)
}

// CheckFilters rejects the fields "filters" and "select" in the kinds of request that do not
// support them.
func CheckFilters(request protocol.Screening) error {
	q := request.Question()
	switch request.(type) {
	case *protocol.Screen, *protocol.Backtest:
		return nil
	case *protocol.Explain:
		// An explanation supports "filters", but not "select".
	default:
		if len(q.Filters) > 0 {
			return validate.BadRequest("filters: allowed only in a screen, a watch or an explanation; write the condition in where")
		}
	}
	if len(q.Select) > 0 {
		return validate.BadRequest("select: allowed only in a screen or a watch")
	}
	return nil
}

// hasCondition reports whether a screen has a condition, in the field "where" or in its filters.
func hasCondition(q *protocol.Screen) bool { return q.Where != "" || len(q.Filters) > 0 }

// filterTest validates the values of a filter, and returns the test that the filter applies to its
// column.
func filterTest(f *protocol.ScreenFilter) (expr.Filter, error) {
	hasNumbers := f.Min.Given || f.Max.Given
	hasDates := f.From != "" || f.To != ""
	bytes := len(f.Contains)
	for _, text := range f.In {
		bytes += len(text)
	}
	// A filter must have exactly one of the four kinds of test.
	kinds := boolToInt(hasNumbers) + boolToInt(hasDates) + boolToInt(len(f.In) > 0) + boolToInt(f.Contains != "")
	switch {
	case kinds == 0:
		return expr.Filter{}, errors.New("expected a value in min, max, from, to, in or contains; omit a filter that is empty")
	case kinds > 1:
		return expr.Filter{}, errors.New("expected only one kind of test: min and max, from and to, in, or contains")
	case !protocol.Storable(f.Min.Or(0)) || !protocol.Storable(f.Max.Or(0)):
		return expr.Filter{}, errors.New("expected finite numbers in min and max")
	case hasNumbers:
		// NaN leaves that end of the range open.
		return expr.RangeFilter(expr.Number, f.Min.Or(math.NaN()), f.Max.Or(math.NaN())), nil
	case hasDates:
		from, badFrom := boundingDay("from", f.From)
		to, badTo := boundingDay("to", f.To)
		return expr.RangeFilter(expr.Date, from, to), cmp.Or(badFrom, badTo)
	case bytes > maxFilterBytes:
		return expr.Filter{}, fmt.Errorf("found %d bytes of text, expected at most %d", bytes, maxFilterBytes)
	case f.Contains != "":
		return expr.SubstringFilter(f.Contains), nil
	case len(f.In) > maxFilterTexts:
		return expr.Filter{}, fmt.Errorf("in: found %d texts, expected at most %d", len(f.In), maxFilterTexts)
	case slices.Contains(f.In, ""):
		return expr.Filter{}, errors.New("in: found an empty text, but a missing value passes no filter")
	}
	return expr.SetFilter(f.In), nil
}

// boundingDay parses one end of a filter's range of dates. It returns the day as days since
// 1970-01-01, or NaN if it is not given.
func boundingDay(field, text string) (float64, error) {
	if text == "" {
		return math.NaN(), nil
	}
	day := expr.ParseDay(text)
	if math.IsNaN(day) {
		return 0, fmt.Errorf("%s: found %.40q, expected a day such as 2024-01-31", field, text)
	}
	return day, nil
}

// scanCondition adds the condition and the filters to the shape, which identifies the screen's
// program in the cache.
func (e *expressions) scanCondition(q *protocol.Screen) error {
	// One number encodes both how many filters there are and, in its lowest bit, whether there is a
	// condition.
	e.shape.AddNumber(len(q.Filters)<<1 | int(boolToInt(q.Where != "")))
	if q.Where != "" {
		if err := e.shape.Add(q.Where); err != nil {
			return expressionError("where", err)
		}
	}
	for i := range q.Filters {
		test, err := filterTest(&q.Filters[i])
		if err != nil {
			return filterError(&q.Filters[i], err)
		}
		e.shape.AddFilter(q.Filters[i].Column, &test)
	}
	return nil
}

// parseCondition parses the condition of a screen, and combines it with the screen's filters.
func parseCondition(q *protocol.Screen, params expr.Params) (where *expr.Tree, err error) {
	if q.Where != "" {
		if where, err = expr.Bind(q.Where, params); err != nil {
			return nil, expressionError("where", err)
		}
	}
	filters, err := parseFilters(q)
	if err != nil || len(filters) == 0 {
		return where, err
	}
	return expr.Filtered(where, filters), nil
}

// parseFilters validates the filters of a screen, and resolves their columns.
func parseFilters(q *protocol.Screen) (filters []expr.ColumnFilter, err error) {
	if len(q.Filters) > protocol.MaxFilters {
		return nil, publicError("filters: found %d, expected at most %d", len(q.Filters), protocol.MaxFilters)
	}
	filters = make([]expr.ColumnFilter, len(q.Filters))
	for i := range filters {
		f := &q.Filters[i]
		if filters[i].Column, err = findColumn(q, "filters", f.Column); err != nil {
			return nil, err
		}
		if filters[i].Filter, err = filterTest(f); err != nil {
			return nil, filterError(f, err)
		}
	}
	return filters, nil
}

// fieldsFor names the fields of a filter that suit each type of column, for error messages.
var fieldsFor = map[expr.Type]string{
	expr.Number: "min or max", expr.Date: "from or to", expr.Text: "in or contains", expr.Set: "in or contains",
	expr.Condition: "min 1 for true or max 0 for false",
}

// checkReferences checks the columns that filters and the field "select" refer to: all columns must
// compile, and each filter must suit its column's type. It does nothing for a screen without
// filters or a selection.
//
// It runs before the whole screen is compiled, because the compiler's error for a filter could
// reveal the column's definition to an end user.
func (e *expressions) checkReferences(q *protocol.Screen, names screenCatalog) error {
	if len(q.Filters)+len(q.Select) == 0 {
		return nil
	}
	// e.shows begins with references to the selected columns. Skip them, to get the definitions of
	// all columns.
	definitions := e.shows[len(e.selected):]
	// An item that is marked Named only serves other items, and has no result. Give every column a
	// result, so that the program knows the column's type.
	columns := slices.Clone(definitions)
	for i := range columns {
		columns[i].Named = false
	}
	p, err := expr.Compile(names, columns)
	if err != nil {
		return e.locateError(definitions, err)
	}
	filters, err := parseFilters(q)
	if err != nil {
		return err
	}
	for i, f := range filters {
		column := len(columns) - f.Column.FromEnd
		switch {
		case !f.Accepts(p.Type(column)):
			return filterError(&q.Filters[i], fmt.Sprintf("it is %s, so use %s", p.Type(column), fieldsFor[p.Type(column)]))
		case expr.ReadsAhead(columns, column):
			return filterError(&q.Filters[i], "it reads the future, so it cannot be filtered")
		}
	}
	return nil
}
