package client

import (
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Scannable is a result whose rows can be scanned into structs: that of a ranking or of a period,
// recent, get or search query; of a screen or a watch; or of groups.
type Scannable interface {
	*protocol.Result | *protocol.ScreenResult | *protocol.GroupList
}

// Scan returns the rows of a result as structs, which stay valid when the result is reused. An
// error matches ErrStruct, and ends the rows.
//
// A field takes the column that its tag names, as in `kama:"net_profit"`, or else the one of its
// name, ignoring case and underscores. Unexported fields and those tagged "-" are skipped, and the
// fields of embedded structs count. Every field needs a column, and every column that the query
// names needs a field. These columns are optional:
//
//   - subject, name, status, listing_date and category; a protocol.Result has all but the first
//     only with protocol.WithSubjects;
//   - report_date, end_date, declare_date, report_type, period and year of a protocol.Result with
//     reports;
//   - group, of a screen and of groups.
//
// Numbers scan into floats, into integers if they are whole and fit, and into bools if they are 0
// or 1. Conditions scan into bools, dates into time.Time (in UTC), text into strings and sets into
// []string. A missing value makes a pointer nil, a string or a slice empty, and is an error for any
// other field.
func Scan[T any, R Scannable](result R) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var rows []T
		row, err := rowTypeOf(reflect.TypeFor[T]())
		if err == nil {
			rows, err = scanRows[T](row, result)
		}
		for i := range rows {
			if !yield(rows[i], nil) {
				return
			}
		}
		if err != nil {
			var zero T
			yield(zero, err)
		}
	}
}

// Collect returns all rows of a result as structs, as Scan does.
func Collect[T any, R Scannable](result R) ([]T, error) {
	row, err := rowTypeOf(reflect.TypeFor[T]())
	if err != nil {
		return nil, err
	}
	return collect[T](row, result)
}

// collect is Collect for a caller that has the description of T.
func collect[T any, R Scannable](row *rowType, result R) ([]T, error) {
	rows, err := scanRows[T](row, result)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return rows, nil
}

// usualColumns is the number of columns for which scanRows needs no memory on the heap.
const usualColumns = 24

// scanRows returns the rows of a result as structs. With an error, it returns the rows before the
// first one that does not fit. row must describe T.
func scanRows[T any, R Scannable](row *rowType, result R) ([]T, error) {
	columns, n := appendColumns(make([]scanColumn, 0, usualColumns), result)
	sources, err := row.bind(make([]int, 0, usualColumns), columns)
	if err != nil {
		return nil, err
	}
	rows := make([]T, n)
	structs := structSlice{first: unsafe.Pointer(unsafe.SliceData(rows)), size: row.typ.Size()}
	for i, source := range sources {
		if scanned, mismatch := row.fields[i].scan(&columns[source], structs, n); mismatch != nil {
			n, err = scanned, fmt.Errorf("%s: %w", rowName(columns, scanned), mismatch)
		}
	}
	return rows[:n], err
}

// bind appends to sources the index of the column of each field. It returns an error unless the
// fields and the columns fit each other.
func (r *rowType) bind(sources []int, columns []scanColumn) ([]int, error) {
	for i := range r.fields {
		f := &r.fields[i]
		at := f.find(columns)
		if at < 0 {
			return nil, noColumn(f, columns)
		}
		c := &columns[at]
		if f.kind != c.typ && (f.kind != protocol.ValueCondition || c.typ != protocol.ValueNumber) && (f.kind != protocol.ValueText || c.text == nil) {
			return nil, f.errorf("column %q has %s, which %s cannot hold", c.name, contentsOf(c.typ), f.typ)
		}
		sources = append(sources, at)
	}
	for i := range columns {
		c := &columns[i]
		if c.requested && !slices.ContainsFunc(sources, func(at int) bool { return columns[at].name == c.name }) {
			return nil, fmt.Errorf("%w: %s has no field for column %q; add one with the tag `kama:%[3]q`", ErrStruct, r.typ, c.name)
		}
	}
	return sources, nil
}

// find returns the index of the field's column, or -1. It prefers the exact name.
func (s *structField) find(columns []scanColumn) int {
	for i := range columns {
		if columns[i].name == s.column {
			return i
		}
	}
	return slices.IndexFunc(columns, func(c scanColumn) bool { return s.matches(c.name) })
}

func noColumn(f *structField, columns []scanColumn) error {
	var names []string
	for _, c := range columns {
		names = append(names, c.name)
	}
	hint := ""
	switch with, _ := withOf(f.column); with {
	case protocol.WithSubjects:
		hint = "; request it with protocol.WithSubjects"
	case protocol.WithReports:
		hint = "; request it with protocol.WithReports, or as a column of a screen"
	}
	return f.errorf("the result has no column %q, only %.400s%s", f.column, strings.Join(names, ", "), hint)
}

func contentsOf(t protocol.ValueType) string {
	switch t {
	case protocol.ValueText:
		return "text (string)"
	case protocol.ValueDate:
		return "dates (time.Time)"
	case protocol.ValueSet:
		return "sets ([]string)"
	case protocol.ValueCondition:
		return "conditions (bool)"
	}
	return "numbers (float64)"
}

// rowName identifies a row in an error.
func rowName(columns []scanColumn, row int) string {
	for _, c := range columns {
		if (c.name == protocol.SubjectKeyField || c.name == groupField) && c.text != nil && !c.requested {
			return fmt.Sprintf("row %d (%q)", row, c.text(row))
		}
	}
	return fmt.Sprintf("row %d", row)
}
