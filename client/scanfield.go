package client

import (
	"math"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A result is scanned column by column. A field is set through its address, because reflection
// would cost more than the rest of a call. fieldsOf has checked the type behind each address.

// structSlice is the memory of a slice of structs.
type structSlice struct {
	first unsafe.Pointer
	size  uintptr // The size of one struct is in bytes.
}

// fieldSlots has the places for the values of one field in a slice of structs.
type fieldSlots struct {
	structs structSlice
	offset  uintptr
	// targets is set if the field is a pointer. It is an array with a value for each struct to
	// point to, which saves an allocation for each row.
	targets    unsafe.Pointer
	targetSize uintptr
}

// slotsOf returns the places of a field in n structs.
func slotsOf(f *structField, structs structSlice, n int) fieldSlots {
	slots := fieldSlots{structs: structs, offset: f.offset}
	if f.pointer {
		slots.targetSize = f.typ.Size()
		if f.typ.Kind() == reflect.Float64 {
			slots.targets = unsafe.Pointer(unsafe.SliceData(make([]float64, n)))
		} else {
			slots.targets = reflect.MakeSlice(reflect.SliceOf(f.typ), n, n).UnsafePointer()
		}
	}
	return slots
}

// take returns the address for the value of row i. If the field is a pointer, take sets it.
func (f *fieldSlots) take(i int) unsafe.Pointer {
	field := unsafe.Add(f.structs.first, uintptr(i)*f.structs.size+f.offset)
	if f.targets == nil {
		return field
	}
	target := unsafe.Add(f.targets, uintptr(i)*f.targetSize)
	*(*unsafe.Pointer)(field) = target
	return target
}

// scan sets the field in the first n structs, where it has its zero value. It returns the number of
// rows that it has scanned, which is less than n only with an error.
func (s *structField) scan(from *scanColumn, structs structSlice, n int) (scanned int, err error) {
	slots := slotsOf(s, structs, n)
	switch s.kind {
	case protocol.ValueText:
		for i := range n {
			if text := from.text(i); text != "" {
				*(*string)(slots.take(i)) = text
			}
		}
	case protocol.ValueSet:
		for i := range n {
			if set := from.set(i); len(set) > 0 {
				*(*[]string)(slots.take(i)) = slices.Clone(set)
			}
		}
	default:
		return s.scanNumbers(from, &slots, n)
	}
	return n, nil
}

// scanNumbers implements scan for numbers, bools and times.
func (s *structField) scanNumbers(from *scanColumn, slots *fieldSlots, n int) (scanned int, err error) {
	kind := s.typ.Kind()
	for i := range n {
		switch v := from.numberAt(i); {
		case math.IsNaN(v) && !s.pointer:
			return i, s.errorf("column %q has no value; use *%s for values that may be missing", from.name, s.typ)
		case math.IsNaN(v):
		case kind == reflect.Float64:
			*(*float64)(slots.take(i)) = v
		case kind == reflect.Struct:
			*(*time.Time)(slots.take(i)) = Time(int64(v))
		case !setNumber(reflect.NewAt(s.typ, slots.take(i)).Elem(), v):
			return i, s.errorf("column %q is %v, which %s cannot hold", from.name, v, s.typ)
		}
	}
	return n, nil
}

// setNumber sets a number or a bool, and reports whether it can hold v.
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
	}
	dst.SetBool(v != 0)
	return v == 0 || v == 1
}
