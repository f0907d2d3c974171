package series

import (
	"math"
	"unsafe"

	"golang.org/x/sys/cpu"
)

// Limits of unpack: one 8-byte load covers two codes, and step*code is exact as a float64.
const (
	maxVectorWidth = 28
	maxVectorStep  = 1 << 24
)

// unpacking describes a column to unpack.
type unpacking struct {
	bit, mask, width  uint64  // bit is the offset of the first code
	base, step        uint64  // in a decimal column, the bits of a float64
	scale, reciprocal float64 // 0 in a column of integers
}

// unpackLanes holds the constants of unpack. Eight codes take width bytes, so their positions are
// the same in every group of eight.
type unpackLanes struct {
	pairs  [8]uint64 // for each code, the first of its pair
	stored [16]int64 // from k on: the mask that stores all of a group but its last k words
	inByte uint64
	magic  float64 // 2^52, whose low bits are those of an integer that is added to it
}

var lanes = unpackLanes{[8]uint64{0, 0, 2, 2, 4, 4, 6, 6}, [16]int64{-1, -1, -1, -1, -1, -1, -1, -1}, 7, 1 << 52}

// decodeVectors decodes the first words of a column without exceptions with AVX2, and returns how
// many.
func (p *packed) decodeVectors(dst []uint64, from int) int {
	n := len(dst)
	if !p.hasCode(from + ((n - 1) | 7)) { // unpack loads whole groups
		n &^= 7
	}
	if !cpu.X86.HasAVX2 || !cpu.X86.HasFMA || n < 4 || p.width > maxVectorWidth || p.step > maxVectorStep {
		return 0
	}
	var u unpacking
	u.bit, u.mask, u.width, u.base, u.step = uint64(from)*uint64(p.width), p.mask(), uint64(p.width), uint64(p.base), uint64(p.step)
	if p.exponent != notDecimal {
		u.base, u.step = math.Float64bits(float64(p.base)), math.Float64bits(float64(p.step))
		u.scale, u.reciprocal = powers[p.exponent], 1/powers[p.exponent]
	}
	unpack(&dst[0], p.codes(from+n-1), n, &u, &lanes)
	return n
}

// hasCode reports whether the load of code i stays within the block.
func (p *packed) hasCode(i int) bool { return int(p.offset)+i*int(p.width)>>3+7 < len(p.data) }

// unpack stores base + step*code for n > 0 codes, in a decimal column divided by the scale.
//
// It multiplies by the reciprocal and corrects the product by its exact remainder, which gives the
// bits of a division: the error before the last rounding is about 2^-52 units in the last place,
// and an integer over 10^18 or less is at least 2^-43 units from a tie.
//
//go:noescape
func unpack(dst *uint64, codes unsafe.Pointer, n int, u *unpacking, constants *unpackLanes)
