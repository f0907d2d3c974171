package rank

import (
	"math"
	"math/bits"
	"unsafe"
)

// fanout is how many values a block has: a cache line of them.
const (
	fanout     = 1 << fanoutBits
	fanoutBits = 4
)

// block is sorted values. The last block of a level ends with at least one filler.
type block [fanout]uint32

// filler is less than no key.
const filler = math.MaxUint32

// valueTree is sorted values as a static B+ tree: level 0 has the values, and each further level
// the last one of each full block of the level below. A search of 5,000 values reads four cache
// lines, and a binary search ten. The levels follow each other from the root on, so that the first
// three of these lines are in one page of memory.
type valueTree struct {
	blocks []block   // the first one has no values: it is each level above the root
	starts [8]uint32 // of each level, its first block; enough for MaxRank values
}

// depthOf returns how many levels a tree of n values has.
func depthOf(n uint32) int { return (bits.Len32(n) + fanoutBits - 1) / fanoutBits }

// newValueTree returns the tree of sorted values, which it overwrites.
func newValueTree(values []uint32) (v valueTree) {
	n, blocks := uint32(len(values)), uint32(1)
	for level := depthOf(n) - 1; level >= 0; level-- {
		v.starts[level] = blocks
		blocks += n>>(fanoutBits*level)/fanout + 1
	}
	v.blocks = make([]block, blocks)
	fillLevel(v.blocks, nil)
	for level := range depthOf(n) {
		fillLevel(v.blocks[v.starts[level]:], values)
		values = values[:len(values)/fanout]
		for i := range values {
			values[i] = v.block(level, uint32(i))[fanout-1]
		}
	}
	return v
}

// fillLevel puts the values of a level, and fillers behind them, into the first blocks.
func fillLevel(blocks []block, values []uint32) {
	blocks = blocks[:len(values)/fanout+1]
	for i := range fanout {
		blocks[len(blocks)-1][i] = filler
	}
	for i := range blocks {
		copy(blocks[i][:], values[fanout*i:])
	}
}

// at returns the value that has so many before it.
func (v *valueTree) at(i uint32) uint32 { return v.block(0, i/fanout)[i%fanout] }

// block returns a block of a level, which may lie above the root.
func (v *valueTree) block(level int, i uint32) *block { return &v.blocks[v.starts[level]+i] }

// bytes returns the memory of all levels.
func (v *valueTree) bytes() int { return len(v.blocks) * int(unsafe.Sizeof(block{})) }

// countLess returns how many values are less than key; the last one must not be. No branch depends
// on them.
func (b *block) countLess(key uint32) uint32 {
	isLess := func(i uint32) uint32 { return uint32((int64(b[i%fanout]) - int64(key)) >> 63) } // all bits, or none
	n := 8 & isLess(7)
	n += 4 & isLess(n+3)
	n += 2 & isLess(n+1)
	return n + 1&isLess(n)
}
