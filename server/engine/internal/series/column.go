package series

import (
	"encoding/binary"
	"math"
	"unsafe"
)

// The data of a block has one column for each word of a report, in little-endian byte order:
//
//	block:  a header for each column | a body for each column | padding
//	header: base 8 | step 4 | offset of the codes 4 | width 1 | exponent 1 | exceptions 1
//	body:   exceptions, 8 each, in reverse order | a code of width bits for each report
//
// A code stands for the integer base + step*code. In a decimal column the word is the float64
// integer / 10^exponent; otherwise it is the integer itself. The highest codes stand for the
// exceptions instead: words that are stored verbatim, such as the missing value. So any word is
// decoded in constant time, and a constant column has no body.
const (
	columnHeader = 19
	blockPadding = 8   // a code is read with an 8-byte load
	maxPacked    = 56  // bits of a code that such a load covers at any bit offset; wider ones take 64
	notDecimal   = 255 // the exponent of a column of integers
)

// The columns before those of the values.
const (
	dateColumn = iota
	declareColumn
	metaColumn
)

// powers are the powers of ten by which decimals are scaled. All are exact as float64.
var powers = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18}

// decimal returns the bits of n / scale. The encoder verifies each value with it.
func decimal(n int64, scale float64) uint64 { return math.Float64bits(float64(n) / scale) }

// header describes the encoding of a column.
type header struct {
	base       int64
	step       uint32
	offset     uint32
	width      uint8
	exponent   uint8
	exceptions uint8
}

func (h *header) put(dst []byte) {
	binary.LittleEndian.PutUint64(dst, uint64(h.base))
	binary.LittleEndian.PutUint32(dst[8:], h.step)
	binary.LittleEndian.PutUint32(dst[12:], h.offset)
	dst[16], dst[17], dst[18] = h.width, h.exponent, h.exceptions
}

// mask returns the highest code.
func (h *header) mask() uint64 { return 1<<h.width - 1 }

// packed is an encoded column.
type packed struct {
	header
	data []byte // of the block
}

// open selects column k of a block's data.
func (p *packed) open(data []byte, k int) {
	h := (*[columnHeader]byte)(data[k*columnHeader:])
	p.base = int64(binary.LittleEndian.Uint64(h[:]))
	p.step, p.offset = binary.LittleEndian.Uint32(h[8:]), binary.LittleEndian.Uint32(h[12:])
	p.width, p.exponent, p.exceptions, p.data = h[16], h[17], h[18], data
}

// codeAddress returns where the code of report i begins in column k of a block's data.
func codeAddress(data []byte, k, i int) *byte {
	h := (*[columnHeader]byte)(data[k*columnHeader:])
	return &data[int(binary.LittleEndian.Uint32(h[12:]))+i*int(h[16])>>3]
}

var noCodes [blockPadding]byte

// constant selects a column in which every report has the same word.
func (p *packed) constant(word uint64) {
	*p = packed{header{base: int64(word), exponent: notDecimal}, noCodes[:]}
}

func (p *packed) exception(j uint64) uint64 {
	return binary.LittleEndian.Uint64(p.data[int(p.offset)-8*int(j+1):])
}

// word returns the word of report i.
func (p *packed) word(i int) uint64 {
	bit := uint(i) * uint(p.width)
	return p.wordOf(binary.LittleEndian.Uint64(p.data[uint(p.offset)+bit>>3:]) >> (bit & 7) & p.mask())
}

// wordOf returns the word for which a code stands.
func (p *packed) wordOf(code uint64) uint64 {
	if j := p.mask() - code; j < uint64(p.exceptions) {
		return p.exception(j)
	}
	n := p.base + int64(p.step)*int64(code)
	if p.exponent == notDecimal {
		return uint64(n)
	}
	return decimal(n, powers[p.exponent])
}

// maxListedWidth is the width up to which decode lists the words of all codes beforehand. Such a
// column is mostly missing, as one of dividends is.
const maxListedWidth = 3

// decode stores the words of n reports, starting with report from, in dst[0], dst[stride] and so
// on.
func (p *packed) decode(dst []uint64, stride, from, n int) {
	if p.exceptions == 0 && stride == 1 {
		done := p.decodeVectors(dst[:n], from)
		dst, from, n = dst[done:], from+done, n-done
	}
	if n == 0 {
		return
	}
	dst = dst[:(n-1)*stride+1]
	width, mask, base, step := uint(p.width), p.mask(), p.base, int64(p.step)
	bit := uint(from) * width
	switch {
	case width == 0:
		word := p.word(0)
		for at := 0; at < len(dst); at += stride {
			dst[at] = word
		}
	case width <= maxListedWidth && p.exceptions > 0:
		// The list repeats if the codes are narrower, so the bits of the next code do no harm.
		var words [1 << maxListedWidth]uint64
		for code := range words {
			words[code] = p.wordOf(uint64(code) & mask)
		}
		codes := p.codes(from + n - 1)
		for at := 0; at < len(dst); at, bit = at+stride, bit+width {
			dst[at] = words[codeAt(codes, bit)%uint64(len(words))]
		}
	case p.exceptions == 0 && p.exponent == notDecimal:
		codes := p.codes(from + n - 1)
		for at := 0; at < len(dst); at, bit = at+stride, bit+width {
			dst[at] = uint64(base + step*int64(codeAt(codes, bit)&mask))
		}
	case p.exponent == notDecimal:
		for i := range n {
			dst[i*stride] = p.word(from + i)
		}
	default:
		codes, scale, regular := p.codes(from+n-1), powers[p.exponent], mask+1-uint64(p.exceptions)
		for at := 0; at < len(dst); at, bit = at+stride, bit+width {
			if code := codeAt(codes, bit) & mask; code < regular {
				dst[at] = decimal(base+step*int64(code), scale)
			} else {
				dst[at] = p.exception(mask - code)
			}
		}
	}
}

// codes returns the address of the codes. It checks the bounds once for all reports up to last.
func (p *packed) codes(last int) unsafe.Pointer {
	_ = p.data[int(p.offset)+last*int(p.width)>>3+7]
	return unsafe.Pointer(&p.data[p.offset])
}

// codeAt returns a word whose lowest bits are the code at a bit offset.
func codeAt(codes unsafe.Pointer, bit uint) uint64 {
	return binary.LittleEndian.Uint64((*[8]byte)(unsafe.Add(codes, bit>>3))[:]) >> (bit & 7)
}

// bitsOf returns the memory of values or dates as words.
func bitsOf[T float64 | int64](s []T) []uint64 {
	return unsafe.Slice((*uint64)(unsafe.Pointer(unsafe.SliceData(s))), len(s))
}
