package client

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrStruct matches the errors of a struct that does not fit the rows that it is scanned from or
// written as. The text names the field and the column.
var ErrStruct = errors.New("struct mismatch")

// structTag is the key of the tag that names a field's column.
const structTag = "kama"

// structField is a field of a struct that stands for a column.
type structField struct {
	label    string // Type.Field, for errors
	index    []int
	offset   uintptr // It counts bytes from the start of the outermost struct.
	column   string  // as tagged, or else the field's name in snake case
	tagged   bool
	readOnly bool
	pointer  bool
	typ      reflect.Type // behind the pointer, if it is one
	kind     protocol.ValueType
}

func (s *structField) errorf(format string, args ...any) error {
	return fmt.Errorf("%w: field %s: %s", ErrStruct, s.label, fmt.Sprintf(format, args...))
}

// matches reports whether the field stands for a column. A field without a tag ignores case and
// underscores.
func (s *structField) matches(column string) bool {
	return s.column == column || !s.tagged && sameName(s.column, column)
}

// sameName reports whether two names are equal apart from case and underscores.
func sameName(a, b string) bool {
	for {
		a, b = strings.TrimLeft(a, "_"), strings.TrimLeft(b, "_")
		if a == "" || b == "" {
			return a == b
		}
		_, sizeA := utf8.DecodeRuneInString(a)
		_, sizeB := utf8.DecodeRuneInString(b)
		if !strings.EqualFold(a[:sizeA], b[:sizeB]) {
			return false
		}
		a, b = a[sizeA:], b[sizeB:]
	}
}

// fieldsOf returns the fields of a struct, including those of embedded structs.
func fieldsOf(t reflect.Type) ([]structField, error) {
	if t.Kind() != reflect.Struct {
		return nil, fmt.Errorf("%w: %s is not a struct", ErrStruct, t)
	}
	fields, err := appendFields(nil, t, nil, 0)
	if err != nil {
		return nil, err
	}
	for i := range fields {
		if at := slices.IndexFunc(fields[:i], func(f structField) bool { return f.column == fields[i].column }); at >= 0 {
			return nil, fields[i].errorf("column %q belongs to %s already", fields[i].column, fields[at].label)
		}
	}
	return fields, nil
}

// appendFields appends the fields of a struct, which lies at the given index and offset in the
// outermost struct.
func appendFields(fields []structField, t reflect.Type, parent []int, offset uintptr) (_ []structField, err error) {
	for i := range t.NumField() {
		sf := t.Field(i)
		tag, hasTag := sf.Tag.Lookup(structTag)
		name, option, _ := strings.Cut(tag, ",")
		f := structField{label: strings.TrimPrefix(t.Name()+"."+sf.Name, "."), index: append(slices.Clone(parent), i), column: name,
			offset: offset + sf.Offset, tagged: name != "", readOnly: option == "readonly", pointer: sf.Type.Kind() == reflect.Pointer, typ: sf.Type}
		if f.pointer {
			f.typ = f.typ.Elem()
		}
		var supported bool
		switch f.kind, supported = valueTypeOf(f.typ); {
		case tag == "-":
		case sf.Anonymous && !hasTag && !supported && sf.Type.Kind() == reflect.Struct:
			if fields, err = appendFields(fields, sf.Type, f.index, f.offset); err != nil {
				return nil, err
			}
		case !sf.IsExported() && hasTag:
			return nil, f.errorf("it has a tag, but is not exported")
		case !sf.IsExported():
		case option != "" && !f.readOnly:
			return nil, f.errorf("unknown tag option %q; the only one is readonly", option)
		case !supported:
			return nil, f.errorf("type %s is not supported; use a number, bool, string, []string or time.Time, a pointer to one, "+
				"or the tag `kama:\"-\"`", sf.Type)
		default:
			if !f.tagged {
				f.column = snakeCase(sf.Name)
			}
			fields = append(fields, f)
		}
	}
	return fields, nil
}

// valueTypeOf returns the type of column that a Go type holds.
func valueTypeOf(t reflect.Type) (_ protocol.ValueType, supported bool) {
	switch zero := reflect.Zero(t); {
	case t == reflect.TypeFor[time.Time]():
		return protocol.ValueDate, true
	case t == reflect.TypeFor[[]string]():
		return protocol.ValueSet, true
	case t.Kind() == reflect.String:
		return protocol.ValueText, true
	case t.Kind() == reflect.Bool:
		return protocol.ValueCondition, true
	default:
		return protocol.ValueNumber, zero.CanFloat() || zero.CanInt() || zero.CanUint()
	}
}

// snakeCase returns net_profit for NetProfit, and eps_basic for EPSBasic.
func snakeCase(name string) string {
	var out []rune
	runes := []rune(name)
	for i, r := range runes {
		if i > 0 && unicode.IsUpper(r) && runes[i-1] != '_' &&
			(!unicode.IsUpper(runes[i-1]) || i+1 < len(runes) && unicode.IsLower(runes[i+1])) {
			out = append(out, '_')
		}
		out = append(out, unicode.ToLower(r))
	}
	return string(out)
}

// Names of the columns that every row has besides its values.
const (
	statusField      = "status"
	listingDateField = "listing_date"
	categoryField    = "category"
	groupField       = "group"
)

// withOf returns what a query must request for its result to have the column; ok is false for a
// column of values.
func withOf(column string) (with protocol.With, ok bool) {
	switch column {
	case protocol.SubjectKeyField:
		return 0, true
	case statusField, listingDateField, categoryField:
		return protocol.WithSubjects, true
	}
	return protocol.RowField(column)
}
