package protocol

import (
	"reflect"
	"slices"
	"unsafe"
)

// A list of numbers with the tag option raw is one bin of its elements, each little-endian.

// memoryOf returns the bytes of a slice of numbers, and the size of one.
func memoryOf(v reflect.Value) (memory []byte, size int) {
	size = int(v.Type().Elem().Size())
	return unsafe.Slice((*byte)(v.UnsafePointer()), size*v.Len()), size
}

// swapIfBigEndian converts numbers of a size between the machine's byte order and little-endian.
func swapIfBigEndian(numbers []byte, size int) {
	if !littleEndian() {
		for number := range slices.Chunk(numbers, size) {
			slices.Reverse(number)
		}
	}
}

func (e *encoder) raw(v reflect.Value) {
	if v.Len() == 0 {
		e.out = appendNil(e.out)
		return
	}
	memory, size := memoryOf(v)
	e.out = appendBin(e.out, memory)
	swapIfBigEndian(e.out[len(e.out)-len(memory):], size)
}

func (d *decoder) raw(f *field, v reflect.Value) *Error {
	size := int(f.elem.typ.Size())
	b, err := d.bytes("bytes", f.limit*size)
	if len(b)%size != 0 {
		return Errorf(CodeProtocol, "%d bytes are not a multiple of %d", len(b), size)
	}
	v.SetLen(0)
	v.Grow(len(b) / size)
	v.SetLen(len(b) / size)
	memory, _ := memoryOf(v)
	copy(memory, b)
	swapIfBigEndian(memory, size)
	return err
}
