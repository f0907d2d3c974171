package protocol

import (
	"encoding/binary"
	"math"
)

// This file has the portable versions of the inner loops that encode reports. hot_vectors_amd64.s
// implements the same loops with vector instructions.

// The vector loops process whole groups of values, so they may access memory beyond the end of
// their data.
const (
	// spareBytes is the extra capacity that an output buffer needs.
	spareBytes = 64
	// spareWords is the number of extra words that an input needs.
	spareWords = 3
)

// transposeRows rearranges the reports, which are stored row after row, into columns, and returns
// the number of reports. Each report begins with a packed head of three words: the report date, the
// declare date, and the meta word (see HeadWords). These become three columns in heads, and the
// encoded values become columns in values. Each column has room for columnLen rows, so row r of
// column c is element c*columnLen + r.
func (p *PackedReports) transposeRows(values []byte, heads []uint64, columnLen int) (rows int) {
	for from := 0; from < len(p.Words); from += p.Width {
		// rows counts the finished reports, and so is the index of this report.
		words := p.Words[from:]
		at := rows
		heads[rows], heads[rows+columnLen], heads[rows+2*columnLen] = words[0], words[1], words[2]
		for _, offset := range p.Places {
			// offset is the index of the column's word in the report, or 0 if the report lacks the
			// column.
			word := uint64(MissingBits)
			if offset > 0 {
				word = words[offset]
			}
			binary.LittleEndian.PutUint64(values[8*at:], word)
			at += columnLen
		}
		rows++
	}
	return rows
}

// markMissingPortable fills a bitmap with one bit for each encoded value, which is 1 if the value
// is missing. It reports whether any value is missing. There must be 8 values for each byte of the
// bitmap.
func markMissingPortable(bitmap, values []byte) (anyMissing bool) {
	clear(bitmap)
	for i := range 8 * len(bitmap) {
		if binary.LittleEndian.Uint64(values[8*i:]) == MissingBits {
			bitmap[i/8] |= 1 << (i % 8)
			anyMissing = true
		}
	}
	return anyMissing
}

// integerForm describes a range of integers that msgpack encodes with the same marker, and
// therefore with the same size. A run of such integers can be encoded without branches.
type integerForm struct {
	// mask selects the bits of the integer in a word.
	mask uint64
	// The range holds the integers that are greater than above and less than below.
	above, below int64
	// size is the length of an encoded integer in bytes, including the marker.
	size int
	// shuffle tells the vector loop how to encode two words: it holds the index of the input byte
	// for each output byte, or 0x80 where a marker belongs.
	shuffle [16]byte
	// markers holds the markers of two encoded integers, and zeros elsewhere.
	markers [16]byte
}

var (
	// uint32Dates is the form of 32-bit integers, which covers the times from 1970 to 2106.
	uint32Dates = integerForm{
		mask:    math.MaxUint64,
		above:   math.MaxUint16,
		below:   math.MaxUint32 + 1,
		size:    5,
		shuffle: [16]byte{0x80, 3, 2, 1, 0, 0x80, 11, 10, 9, 8},
		markers: [16]byte{0: markUint32, 5: markUint32},
	}
	// usualYears is the form of 16-bit integers, which covers the years from 256 on. The year
	// shares the meta word with the period and the report type, which the mask removes.
	usualYears = integerForm{
		mask:    1<<HeadYearBits - 1,
		above:   math.MaxUint8,
		below:   math.MaxUint16 + 1,
		size:    3,
		shuffle: [16]byte{0x80, 1, 0, 0x80, 9, 8},
		markers: [16]byte{0: markUint16, 3: markUint16},
	}
)

func (i *integerForm) fits(v int64) bool { return i.above < v && v < i.below }

// putPortable encodes up to n integers, which lie stride words apart, into dst. It stops at the
// first integer that does not fit the form, and returns the number that it encoded. It may
// overwrite up to spareBytes bytes after them.
func (i *integerForm) putPortable(dst []byte, words []uint64, stride, n int) int {
	form, at := *i, 0
	// Each integer is written as one 8-byte word, with the marker in the top byte and the value
	// directly below it.
	marker, shift := uint64(form.markers[0])<<56, uint(64-8*form.size)&63
	for row := range n {
		v := words[row*stride] & form.mask
		if !form.fits(int64(v)) {
			return row
		}
		binary.BigEndian.PutUint64(dst[at:], marker|v<<shift)
		at += form.size
	}
	return n
}
