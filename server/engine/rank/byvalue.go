package rank

import (
	"cmp"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Values has the bits of each subject's value in one column, by its number: protocol.MissingBits
// where its report has none, and NoReport where it has no report. They are read atomically.
type Values []uint64

// NoReport is a NaN that no stored value is. Its upper half is above that of protocol.MissingBits.
const NoReport = 0x7ffc << 48

func (v Values) of(number uint32) uint64 { return atomic.LoadUint64(&v[number]) }

// Prefetch asks for the values of some subjects, which need not have an entry.
func (v Values) Prefetch(numbers []uint32) {
	prefetch.Indexed(unsafe.Pointer(unsafe.SliceData(v)), 8, numbers)
}

// ByValue leaves lists to Ranks, in which ties are settled, if they have more than mostTies pairs
// of values that are equal or nearly so, or if their page shows one of more than mostMissing
// subjects without a value.
const (
	mostTies    = 2
	mostMissing = 8
)

// ByValue returns the page of at most MaxList subjects, in the memory of dst, and how many have a
// report. key returns the subject key of a number. ok is false if a subject has no entry, if too
// many tie, or if the page has to be found by another way because one is listed twice.
//
// It counts as ByRank does, with the upper 32 bits of each value for its rank. These tell two
// values apart that differ in their first six digits.
func (s *Sorter) ByValue(dst, numbers []uint32, v Values, d Direction, p Page,
	key func(number uint32) string) (page []uint32, n int, ok bool) {
	uppers := s.rankMap.uppers[:len(numbers)]
	for i, number := range numbers {
		if int(number) >= len(v) {
			return nil, 0, false
		}
		uppers[i] = int32(v.of(number) >> 32)
	}
	s.placeValues(len(numbers), d)
	compare := func(a, b uint32) int {
		if x, y := d.OfBits(v.of(a)), d.OfBits(v.of(b)); x != y {
			return cmp.Compare(x, y)
		}
		return CompareKeys(key(a), key(b))
	}
	if ties := s.arrange(numbers); ties > mostTies || ties > 0 && !s.settle(numbers, p, compare) {
		return nil, 0, false
	}
	order := s.list.numbers[:len(numbers)]
	order = order[:v.before(order, NoReport)]
	page = Cut(p, order)
	if len(page) > 0 && v.of(page[len(page)-1]) == protocol.MissingBits && !sortByKey(order[v.before(order, protocol.MissingBits):], key) {
		return nil, 0, false
	}
	return append(dst[:0], page...), len(order), true
}

// before returns how many subjects are before those at the end of order whose value has some bits.
func (v Values) before(order []uint32, bits uint64) int {
	n := len(order)
	for n > 0 && v.of(order[n-1]) == bits {
		n--
	}
	return n
}

// sortByKey sorts at most mostMissing subjects by their keys. It returns false if they are more, or
// if one is there twice.
func sortByKey(numbers []uint32, key func(number uint32) string) (ok bool) {
	if len(numbers) > mostMissing {
		return false
	}
	slices.SortFunc(numbers, func(a, b uint32) int { return CompareKeys(key(a), key(b)) })
	return len(slices.Compact(numbers)) == len(numbers)
}

// Of the upper half of a float64: its sign, and the greatest one without it that is not of a NaN.
const (
	signBit         = -1 << 31
	upperOfInfinity = 0x7ff00000
)

// placeValuesPortable fills in the places of the first n uppers: how many come before each in a
// direction. NaNs come last, by their bits and then in the order of the list. It overwrites the
// uppers.
func (s *Sorter) placeValuesPortable(n int, d Direction) {
	m, words := &s.rankMap, &s.list.packed[0]
	for i, upper := range m.uppers[:n] {
		key := upper &^ signBit
		switch {
		case key > upperOfInfinity:
			key += int32(i)
		case upper^int32(d) < 0:
			key = -key
		}
		words[i] = uint64(key^signBit)<<32 | uint64(i)
	}
	order, run := s.list.packed.sort(n, n), 0
	for i, word := range order {
		if word>>32 != order[run]>>32 {
			run = i
		}
		m.places[word&placeMask] = uint16(run)
	}
}
