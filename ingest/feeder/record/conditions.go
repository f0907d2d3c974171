package record

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"slices"
)

// Conditions is a set of names as a Bloom filter, because a cursor has no room for a list of
// partitions. Up to 100 names, fewer than one in 5,000 others is taken for a member; such a
// condition is then tolerated with the same warning and comparisons.
type Conditions []byte

func newConditions(names []string) Conditions {
	const bytesPerName, maxBytes = 16, 256
	c := make(Conditions, min(bytesPerName*len(names), maxBytes))
	for _, name := range names {
		for at, mask := range c.bits(name) {
			c[at] |= mask
		}
	}
	return c
}

// bits yields the byte and the mask of each bit of a name. Stored cursors depend on it.
func (c Conditions) bits(name string) iter.Seq2[uint32, byte] {
	return func(yield func(uint32, byte) bool) {
		sum := sha256.Sum256([]byte(name))
		for word := range slices.Chunk(sum[:], 4) {
			bit := binary.BigEndian.Uint32(word) % uint32(8*len(c))
			if !yield(bit/8, 1<<(bit%8)) {
				return
			}
		}
	}
}

// Has reports whether a name is in the set.
func (c Conditions) Has(name string) bool {
	if len(c) == 0 {
		return false
	}
	for at, mask := range c.bits(name) {
		if c[at]&mask == 0 {
			return false
		}
	}
	return true
}
