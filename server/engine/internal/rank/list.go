package rank

import (
	"cmp"
	"slices"
)

// MaxList is how many candidates a list may have: their places fit into 8 bits.
const MaxList = 256

// placeMask covers the low bits of a packed key, which hold the candidate's place instead of the
// last bits of its sort key.
const placeMask = MaxList - 1

// list is at most MaxList candidates as plain words, by place. Most requests rank as many, and here
// no item is made for them.
type list struct {
	numbers [MaxList]uint32
	keys    [MaxList]uint64
	packed  packed
}

// Put makes a subject the candidate at a place below MaxList, for List.
func (s *Sorter) Put(place int, number uint32, key uint64) {
	l, at := &s.list, place&placeMask
	l.numbers[at], l.keys[at] = number, key
	l.packed[0][at] = key&^placeMask | uint64(at)
}

// List returns the page of the first n candidates that were Put, which come in any order, in the
// memory of dst. key returns the subject key of a number. ok is false if a subject would be on the
// page twice.
func (s *Sorter) List(dst []uint32, n int, p Page, key func(number uint32) string) (page []uint32, ok bool) {
	dst = dst[:0]
	if p.Offset >= n {
		return dst, true
	}
	l := &s.list
	order := l.packed.sort(n, p.Offset+p.Limit)
	for i, word := range order {
		dst = append(dst, l.numbers[word&placeMask])
		if i > 0 && (word^order[i-1])&^placeMask == 0 {
			return l.settled(dst[:0], order, p, key)
		}
	}
	return Cut(p, dst), true
}

// settled is List where sort keys are equal, or nearly: each run of those is ordered by all their
// bits, and then by subject keys. dst is empty.
func (l *list) settled(dst []uint32, order []uint64, p Page, key func(number uint32) string) (page []uint32, ok bool) {
	compare := func(a, b uint64) int {
		i, j := a&placeMask, b&placeMask
		if l.keys[i] != l.keys[j] {
			return cmp.Compare(l.keys[i], l.keys[j])
		}
		return CompareKeys(key(l.numbers[i]), key(l.numbers[j]))
	}
	for from := 0; from < len(order); {
		end := from + 1
		for end < len(order) && (order[end]^order[from])&^placeMask == 0 {
			end++
		}
		slices.SortFunc(order[from:end], compare)
		from = end
	}
	for i, word := range order {
		number := l.numbers[word&placeMask]
		if i > 0 && number == dst[i-1] {
			return nil, false
		}
		dst = append(dst, number)
	}
	return Cut(p, dst), true
}
