package client

import (
	"fmt"
	"iter"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Scannable is a result whose rows can be scanned into structs: that of a ranking or of a period,
// recent, get or search query; of a screen, a back-test's date or a watch; or of groups.
type Scannable interface {
	*protocol.Result | *protocol.ScreenResult | *protocol.GroupList
}

// Scan returns the rows of a result as structs, which share no memory with it. An error matches
// ErrStruct, and ends the rows.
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
		var zero T
		columns, rows := columnsOf(result)
		bound, err := bind(reflect.TypeFor[T](), columns)
		if err != nil {
			yield(zero, err)
			return
		}
		value := new(T)
		for row := range rows {
			*value = zero
			for i := range bound {
				if err := bound[i].scan(reflect.ValueOf(value).Elem(), row); err != nil {
					yield(zero, fmt.Errorf("%s: %w", rowName(columns, row), err))
					return
				}
			}
			if !yield(*value, nil) {
				return
			}
		}
	}
}

// Collect returns all rows of a result as structs, as Scan does.
func Collect[T any, R Scannable](result R) ([]T, error) {
	var all []T
	for row, err := range Scan[T](result) {
		if err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, nil
}

// binding is a field with the column that it is scanned from.
type binding struct {
	structField
	from *scanColumn
}

// bind returns the column of each field of a struct.
func bind(t reflect.Type, columns []scanColumn) ([]binding, error) {
	fields, err := fieldsOf(t)
	if err != nil {
		return nil, err
	}
	bound := make([]binding, len(fields))
	for i, f := range fields {
		at := slices.IndexFunc(columns, func(c scanColumn) bool { return c.name == f.column })
		if at < 0 {
			at = slices.IndexFunc(columns, func(c scanColumn) bool { return f.matches(c.name) })
		}
		if at < 0 {
			return nil, noColumn(&f, columns)
		}
		c := &columns[at]
		if f.kind != c.typ && (f.kind != protocol.ValueCondition || c.typ != protocol.ValueNumber) && (f.kind != protocol.ValueText || c.text == nil) {
			return nil, f.errorf("column %q has %s, which %s cannot hold", c.name, contentsOf(c.typ), f.typ)
		}
		bound[i] = binding{f, c}
	}
	for _, c := range columns {
		if c.requested && !slices.ContainsFunc(bound, func(b binding) bool { return b.from.name == c.name }) {
			return nil, fmt.Errorf("%w: %s has no field for column %q; add one with the tag `kama:%[3]q`", ErrStruct, t, c.name)
		}
	}
	return bound, nil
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

// scan sets the field of a struct, which has its zero value.
func (b *binding) scan(into reflect.Value, row int) error {
	target := func() reflect.Value {
		v := into.FieldByIndex(b.index)
		if b.pointer {
			v.Set(reflect.New(b.typ))
		}
		return reflect.Indirect(v)
	}
	switch b.kind {
	case protocol.ValueText:
		if text := b.from.text(row); text != "" {
			target().SetString(strings.Clone(text))
		}
	case protocol.ValueSet:
		if set := slices.Clone(b.from.set(row)); len(set) > 0 {
			for i := range set {
				set[i] = strings.Clone(set[i])
			}
			target().Set(reflect.ValueOf(set))
		}
	default:
		switch v := b.from.number(row); {
		case math.IsNaN(v) && !b.pointer:
			return b.errorf("column %q has no value; use *%s for values that may be missing", b.from.name, b.typ)
		case !math.IsNaN(v) && !setNumber(target(), v):
			return b.errorf("column %q is %v, which %s cannot hold", b.from.name, v, b.typ)
		}
	}
	return nil
}

// setNumber sets a number, bool or time, and reports whether it can hold v.
func setNumber(dst reflect.Value, v float64) bool {
	whole := v == math.Trunc(v)
	switch {
	case dst.CanFloat():
		dst.SetFloat(v)
		return !dst.OverflowFloat(v)
	case dst.CanInt():
		dst.SetInt(int64(v))
		return whole && v >= -(1<<63) && v < 1<<63 && !dst.OverflowInt(int64(v))
	case dst.CanUint():
		dst.SetUint(uint64(v))
		return whole && v >= 0 && v < 1<<64 && !dst.OverflowUint(uint64(v))
	case dst.Kind() == reflect.Bool:
		dst.SetBool(v != 0)
		return v == 0 || v == 1
	}
	dst.Set(reflect.ValueOf(Time(int64(v))))
	return true
}
