package protocol

import (
	"reflect"
	"slices"
	"unsafe"
)

// This file implements the tag option raw, which encodes a list of numbers as one msgpack bin. The
// bin holds the numbers back to back in little-endian order, so that encoding and decoding are
// copies of memory.

// memoryOf returns the memory of a slice of numbers as bytes, and the size of one number.
func memoryOf(v reflect.Value) (memory []byte, size int) {
	size = int(v.Type().Elem().Size())
	return unsafe.Slice((*byte)(v.UnsafePointer()), size*v.Len()), size
}

// swapIfBigEndian converts numbers of size bytes each, in place, between the machine's byte order
// and little-endian.
func swapIfBigEndian(numbers []byte, size int) {
	if !littleEndian() {
		for number := range slices.Chunk(numbers, size) {
			slices.Reverse(number)
		}
	}
}

// raw encodes a slice of numbers. An empty slice is encoded as nil.
func (e *encoder) raw(v reflect.Value) {
	if v.Len() == 0 {
		e.out = appendNil(e.out)
		return
	}
	memory, size := memoryOf(v)
	e.out = appendBin(e.out, memory)
	swapIfBigEndian(e.out[len(e.out)-len(memory):], size)
}

// raw decodes a bin into the slice of numbers v, and reuses the memory of v.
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
