package expr

import "math/bits"

// Bits is a bitmap with one bit for each row of a block.
type Bits [BlockSize / 64]uint64

// FirstBits returns a bitmap in which the first n bits are set.
func FirstBits(n int) (b Bits) {
	for i := range b {
		rowsLeft := n - i*64
		if rowsLeft >= 64 {
			b[i] = ^uint64(0)
		} else if rowsLeft > 0 {
			b[i] = 1<<rowsLeft - 1
		}
	}
	return b
}

// Has reports whether the bit of row i is set. Here and in Set, the operation % len(b) leaves every
// valid index as it is. It only lets the Go compiler omit the bounds check.
func (b *Bits) Has(i int) bool { return b[uint(i)/64%uint(len(b))]>>(uint(i)%64)&1 != 0 }

// Set sets the bit of row i.
func (b *Bits) Set(i int) { b[uint(i)/64%uint(len(b))] |= 1 << (uint(i) % 64) }

// Clear clears the bit of row i.
func (b *Bits) Clear(i int) { b[uint(i)/64%uint(len(b))] &^= 1 << (uint(i) % 64) }

// And returns the intersection of two bitmaps.
func (b *Bits) And(other Bits) Bits {
	for i := range other {
		other[i] &= b[i]
	}
	return other
}

// Or returns the union of two bitmaps.
func (b *Bits) Or(other Bits) Bits {
	for i := range other {
		other[i] |= b[i]
	}
	return other
}

// AndNot returns the rows of b that are not in the other bitmap.
func (b *Bits) AndNot(other Bits) Bits {
	for i := range other {
		other[i] = b[i] &^ other[i]
	}
	return other
}

// Rows iterates over the rows whose bits are set, in ascending order.
func (b *Bits) Rows(yield func(int) bool) {
	for word, unvisited := range b {
		// Each iteration visits the lowest set bit, and then clears it.
		for ; unvisited != 0; unvisited &= unvisited - 1 {
			if !yield(word*64 + bits.TrailingZeros64(unvisited)) {
				return
			}
		}
	}
}
