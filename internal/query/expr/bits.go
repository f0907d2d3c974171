package expr

import "math/bits"

// Bits has a bit for each subject of a block.
type Bits [BlockSize / 64]uint64

// FirstBits returns the bits of the first n subjects.
func FirstBits(n int) (b Bits) {
	for i := range b {
		if left := n - i*64; left >= 64 {
			b[i] = ^uint64(0)
		} else if left > 0 {
			b[i] = 1<<left - 1
		}
	}
	return b
}

// Has reports whether the bit of a subject is set.
func (b *Bits) Has(i int) bool { return b[uint(i)/64%uint(len(b))]>>(uint(i)%64)&1 != 0 }

// Set sets the bit of a subject.
func (b *Bits) Set(i int) { b[uint(i)/64%uint(len(b))] |= 1 << (uint(i) % 64) }

// And returns the bits that both sets have.
func (b *Bits) And(other Bits) Bits {
	for i := range other {
		other[i] &= b[i]
	}
	return other
}

// Or returns the bits that either set has.
func (b *Bits) Or(other Bits) Bits {
	for i := range other {
		other[i] |= b[i]
	}
	return other
}

// Rows iterates over the bits that are set, in ascending order.
func (b *Bits) Rows(yield func(int) bool) {
	for word, left := range b {
		for ; left != 0; left &= left - 1 {
			if !yield(word*64 + bits.TrailingZeros64(left)) {
				return
			}
		}
	}
}
