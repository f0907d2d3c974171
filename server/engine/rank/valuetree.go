package rank

import (
	"math"
	"unsafe"
)

// fanout is how many values a block has: a cache line of them.
const fanout = 16

// block is sorted values. The last block of a level ends with at least one filler.
type block [fanout]uint32

// filler is less than no key.
const filler = math.MaxUint32

// noBlock has no values.
var noBlock = newLevel(nil)[0]

// valueTree is sorted values as a static B+ tree: level 0 has the values, and each further level
// the last one of each full block of the level below. A search of 5,000 values reads four cache
// lines, and a binary search ten.
type valueTree struct {
	depth  int
	levels [8][]block // enough for MaxRank values
}

// newValueTree returns the tree of sorted values, which it overwrites.
func newValueTree(values []uint32) (v valueTree) {
	for ; len(values) > 0; v.depth++ {
		v.levels[v.depth] = newLevel(values)
		values = values[:len(values)/fanout]
		for i := range values {
			values[i] = v.levels[v.depth][i][fanout-1]
		}
	}
	return v
}

func newLevel(values []uint32) []block {
	level := make([]block, len(values)/fanout+1)
	for i := range fanout {
		level[len(level)-1][i] = filler
	}
	for i := range level {
		copy(level[i][:], values[fanout*i:])
	}
	return level
}

// at returns the value that has so many before it.
func (v *valueTree) at(i int) uint32 { return v.levels[0][i/fanout][i%fanout] }

// block returns a block of a level, which may lie above the root.
func (v *valueTree) block(level, i int) *block {
	if level >= v.depth {
		return &noBlock
	}
	return &v.levels[level][i]
}

// bytes returns the memory of all levels.
func (v *valueTree) bytes() (n int) {
	for _, level := range v.levels {
		n += len(level) * int(unsafe.Sizeof(block{}))
	}
	return n
}

// countLess returns how many values are less than key; the last one must not be. No branch depends
// on them.
func (b *block) countLess(key uint32) int {
	isLess := func(i int) int { return int((int64(b[i%fanout]) - int64(key)) >> 63) } // all bits, or none
	n := 8 & isLess(7)
	n += 4 & isLess(n+3)
	n += 2 & isLess(n+1)
	return n + 1&isLess(n)
}
