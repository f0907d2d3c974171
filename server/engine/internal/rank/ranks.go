package rank

import (
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
)

// A list of subjects whose ranks are known needs none of their values: its order is that of the
// ranks, with ties settled already.

// What a rank may be besides a number below MaxRank.
const (
	MaxRank  = 1 << 30
	Unranked = 2 << 30 // the subject has no report: it is no candidate
	Unknown  = 3 << 30 // it is to be ranked by its value
)

// mostRoom bounds the number of ranks that there are for each subject.
const mostRoom = 16

// Ranks has the rank of each subject by one column, as they were ranked at one moment. Afterwards
// Move gives subjects other ranks, while others read. It is one writer's.
//
// There are more ranks than subjects, as far as they fit: where there are three for each, a subject
// has the last of its three, and the others are for values between that of the subject before and
// its own. So a subject that moves rarely gets the rank of another.
//
// Where 16 bits hold all ranks, two share a word: those of 200 columns and 5,000 subjects take 2
// MB, which a processor's cache may hold, and not 4.
type Ranks struct {
	words    []uint32  // read and written atomically
	subjects uint32    // that have an entry
	ranked   uint32    // subjects that had a value; those without one follow them
	room     uint32    // ranks for each subject
	halves   bool      // two ranks in each word
	ties     bool      // two subjects had the same sort key
	values   valueTree // the upper halves of the sort keys of ranked subjects, in their order
}

// Of the ranks of 16 bits the last two are Unranked and Unknown.
const (
	halfBits    = 16
	halfMask    = 1<<halfBits - 1
	halfMaxRank = halfMask - 1
	// maxHalved is the greatest number of subjects with such ranks: each then has four or more.
	maxHalved = halfMaxRank/4 - 1
)

// NewRanks ranks so many subjects. order is all that have a report, in their order.
func NewRanks(order []Item, subjects int) *Ranks {
	r := &Ranks{subjects: uint32(subjects), halves: subjects <= maxHalved, ranked: uint32(len(order))}
	all := uint32(MaxRank)
	if r.halves {
		all = halfMaxRank
	}
	r.room = max(1, min((all-1)/(r.subjects+1), mostRoom))
	for r.ranked > 0 && order[r.ranked-1].Key == Last {
		r.ranked--
	}
	none, n := uint32(Unranked), subjects
	if r.halves {
		none, n = halfOf(none)<<halfBits|halfOf(none), (n+1)/2
	}
	r.words = make([]uint32, n)
	for i := range r.words {
		r.words[i] = none
	}
	if r.halves && subjects%2 == 1 {
		r.put(uint32(subjects), Unknown)
	}
	for i := range order {
		r.put(order[i].Number, r.rankOf(uint32(i)))
	}
	values, last := make([]uint32, r.ranked), uint64(0)
	for i := range values {
		key := order[i].Key
		values[i] = uint32(key >> 32)
		r.ties = r.ties || i > 0 && key == last
		last = key
	}
	r.values = newValueTree(values)
	return r
}

// rankOf returns the rank of the subject at a place of the order.
func (r *Ranks) rankOf(place uint32) uint32 { return (place+1)*r.room - 1 }

// turn returns the rank that is above those of subjects with a value, and not above those of
// others.
func (r *Ranks) turn() uint32 { return r.rankOf(r.ranked) }

// Ties reports whether two subjects had the same value, so that the opposite direction is not the
// opposite order.
func (r *Ranks) Ties() bool { return r.ties }

// Subjects returns how many subjects have an entry: those with a number below it.
func (r *Ranks) Subjects() int { return int(r.subjects) }

// Bytes returns the memory that the ranks take.
func (r *Ranks) Bytes() int { return int(unsafe.Sizeof(*r)) + 4*len(r.words) + r.values.bytes() }

// Of returns the rank of a subject that has an entry.
func (r *Ranks) Of(number uint32) uint32 {
	if !r.halves {
		return atomic.LoadUint32(&r.words[number])
	}
	half := r.half(number)
	if half >= halfMaxRank {
		return Unranked + (half-halfMaxRank)*MaxRank
	}
	return half
}

// halfOf returns a rank as it lies in half a word.
func halfOf(rank uint32) uint32 {
	if rank >= Unranked {
		return halfMaxRank + (rank-Unranked)/MaxRank
	}
	return rank
}

// Prefetch asks for the ranks of some subjects, which need not have an entry.
func (r *Ranks) Prefetch(numbers []uint32) {
	size := uintptr(4)
	if r.halves {
		size = 2
	}
	prefetch.Indexed(unsafe.Pointer(unsafe.SliceData(r.words)), size, numbers)
}

// half returns the rank of a subject as it lies in half a word.
func (r *Ranks) half(number uint32) uint32 {
	return atomic.LoadUint32(&r.words[number>>1]) >> (number & 1 * halfBits) & halfMask
}

// wordOf returns where the rank of a subject lies.
func (r *Ranks) wordOf(number uint32) *uint32 {
	if r.halves {
		number >>= 1
	}
	return &r.words[number]
}

// with returns what the word of a subject is to be so that its rank is rank.
func (r *Ranks) with(number, rank uint32) uint32 {
	if !r.halves {
		return rank
	}
	shift := number & 1 * halfBits
	return *r.wordOf(number)&^(halfMask<<shift) | halfOf(rank)<<shift
}

func (r *Ranks) put(number, rank uint32) { *r.wordOf(number) = r.with(number, rank) }

// ByRank returns the page of at most MaxList subjects, in the memory of dst, and how many have a
// report. With reversed it is in the opposite direction, which ranks without ties have too. compare
// compares two subjects in the order of the page; it is called for those with the same rank. ok is
// false if the rank of one is not known, if too many have the same, or if the page has to be found
// by another way because one is listed twice.
//
// In a market of less than 16,383 subjects nothing is sorted. The place of a subject is the number
// of ranks below its own, and no branch depends on them.
func (s *Sorter) ByRank(dst, numbers []uint32, r *Ranks, reversed bool, p Page,
	compare func(a, b uint32) int) (page []uint32, n int, ok bool) {
	s.settled = false
	if !r.halves {
		return s.sortRanks(dst, numbers, r, reversed, p, compare)
	}
	m, turn := &s.rankMap, uint32(0)
	if reversed {
		turn = r.turn()
	}
	if !m.place(numbers, r, turn) {
		return s.sortRanks(dst, numbers, r, reversed, p, compare)
	}
	if s.arrange(numbers) && !s.settle(numbers, p, compare) {
		return nil, 0, false
	}
	return append(dst[:0], Cut(p, s.list.numbers[:len(numbers)])...), len(numbers), true
}

// arrange puts each subject of a list at its place, and reports whether some have the same place.
// Those share the lowest of their places, so the sum of all places then falls short.
func (s *Sorter) arrange(numbers []uint32) (ties bool) {
	short := len(numbers) * (len(numbers) - 1) / 2
	for i, number := range numbers {
		place := int(s.rankMap.places[i&placeMask])
		short -= place
		s.list.numbers[place&placeMask] = number
	}
	return short > 0
}

// settle puts subjects with the same rank, which have the same place, one behind the other, and
// compares those that are on the page. It returns false if a subject is listed twice, or if the
// ranks say too little.
//
// Where lists with equal ranks were sorted instead, that took a tenth of the CPU time of a node
// with 200 indicators to which 1,000 reports a second were written.
func (s *Sorter) settle(numbers []uint32, p Page, compare func(a, b uint32) int) bool {
	order, places := &s.list.numbers, &s.rankMap.places
	var taken, same [MaxList]bool // same: the subject has the rank of the one before
	for i, number := range numbers {
		at := int(places[i&placeMask])
		for ; taken[at&placeMask]; at++ {
			if order[at&placeMask] == number {
				return false
			}
			same[(at+1)&placeMask] = true
		}
		taken[at&placeMask], order[at&placeMask] = true, number
	}
	comparisons := len(numbers)
	for from, end := 0, 0; from < min(len(numbers), p.Offset+p.Limit); from = end {
		for end = from + 1; end < len(numbers) && same[end]; end++ {
		}
		if end-from == 1 || end <= p.Offset {
			continue
		}
		s.settled = true
		for i := from + 1; i < end; i++ {
			for at := i; at > from && compare(order[at-1], order[at]) > 0; at-- {
				if comparisons--; comparisons < 0 {
					return false
				}
				order[at-1], order[at] = order[at], order[at-1]
			}
		}
	}
	return true
}

// Settled reports whether the last ByRank had to compare subjects, so that it took longer than with
// new ranks.
func (s *Sorter) Settled() bool { return s.settled }

// sortRanks is ByRank for large markets, and for lists with subjects that have no report.
func (s *Sorter) sortRanks(dst, numbers []uint32, r *Ranks, reversed bool, p Page,
	compare func(a, b uint32) int) (page []uint32, n int, ok bool) {
	words := &s.list.packed[0]
	all, turn := uint32(0), uint32(0)
	if reversed {
		turn = r.turn()
	}
	for _, number := range numbers {
		if number >= r.subjects {
			return nil, 0, false
		}
		rank := r.Of(number)
		all |= rank
		place := rank
		if place < turn {
			place = turn - 1 - place
		}
		words[n&placeMask] = uint64(place)<<32 | uint64(number)
		n += int(1 - rank>>31)
	}
	if all&(Unknown^Unranked) != 0 {
		return nil, 0, false
	}
	dst = dst[:0]
	if p.Offset >= n {
		return dst, n, true
	}
	order, run, comparisons := s.list.packed.sort(n, n), 0, n
	for i, w := range order {
		dst = append(dst, uint32(w))
		if w>>32 != order[run]>>32 {
			run = i
		}
		for at := i; at > run; at-- {
			s.settled = true
			order := compare(dst[at-1], dst[at])
			if comparisons--; order == 0 || comparisons < 0 {
				return nil, 0, false // it is one subject, or the ranks say too little
			}
			if order < 0 {
				break
			}
			dst[at-1], dst[at] = dst[at], dst[at-1]
		}
	}
	return Cut(p, dst), n, true
}
