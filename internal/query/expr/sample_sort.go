package expr

import (
	"math"
	"math/bits"
)

// entry is a present value of a subject that has a group.
type entry struct {
	key   uint64 // sorts as the value does
	place int32
	group int32
}

func entryKey(v float64) uint64 { return uint64(orderKey(v)) ^ 1<<63 }

// Sorter sorts numbers, and keeps its memory for the next call. The zero value is ready.
type Sorter struct {
	entries, spare []entry
	items          []uint64 // the digits of an entry in the upper half, and its index in the lower half
	counts         [digitValues]struct{ low, high uint32 }
}

const (
	digitBits   = 11
	digitValues = 1 << digitBits
	fewEntries  = 64 // are sorted faster by insertion
)

// AppendOrder appends the indexes of values, none of which is missing, by ascending value and then
// by index.
func (s *Sorter) AppendOrder(dst []uint32, values []float64) []uint32 {
	s.entries = sized(s.entries, len(values))
	for i, v := range values {
		s.entries[i] = entry{key: entryKey(v), place: int32(i)}
	}
	s.sort(s.entries)
	for _, e := range s.entries {
		dst = append(dst, uint32(e.place))
	}
	return dst
}

// sort is a stable radix sort by the two leading digits in which the keys differ. These digits
// nearly always decide. Entries that they leave out of order are sorted by the following digits.
func (s *Sorter) sort(entries []entry) {
	if len(entries) <= fewEntries {
		insertEntries(entries)
		return
	}
	least, most := uint64(math.MaxUint64), uint64(0)
	for i := range entries {
		least, most = min(least, entries[i].key), max(most, entries[i].key)
	}
	shift := uint(max(bits.Len64(most-least)-2*digitBits, 0)) % 64
	s.sortDigits(entries, least, shift)
	for i := 1; i < len(entries); i++ {
		if entries[i].key >= entries[i-1].key {
			continue
		}
		first, digits := i-1, (entries[i].key-least)>>shift
		for first > 0 && (entries[first-1].key-least)>>shift == digits {
			first--
		}
		for i < len(entries) && (entries[i].key-least)>>shift == digits {
			i++
		}
		s.sort(entries[first:i])
	}
}

// sortDigits sorts by two digits of a key's distance from least. They begin at the bit shift.
func (s *Sorter) sortDigits(entries []entry, least uint64, shift uint) {
	s.items, s.spare = sized(s.items, 2*len(entries)), append(s.spare[:0], entries...)
	items, dealt, spare, counts := s.items[:len(entries)], s.items[len(entries):], s.spare, &s.counts
	clear(counts[:])
	for i := range entries {
		digits := (entries[i].key - least) >> (shift % 64)
		items[i] = digits<<32 | uint64(i)
		counts[digits%digitValues].low++
		counts[digits>>digitBits%digitValues].high++
	}
	var starts uint64 // of both digits
	for i := range counts {
		c := &counts[i]
		both := uint64(c.low) | uint64(c.high)<<32
		c.low, c.high = uint32(starts), uint32(starts>>32)
		starts += both
	}
	for _, item := range items {
		next := &counts[item>>32%digitValues].low
		dealt[*next], *next = item, *next+1
	}
	for _, item := range dealt {
		next := &counts[item>>(32+digitBits)%digitValues].high
		entries[*next], *next = spare[uint32(item)], *next+1
	}
}

func insertEntries(entries []entry) {
	for i, e := range entries {
		for ; i > 0 && entries[i-1].key > e.key; i-- {
			entries[i] = entries[i-1]
		}
		entries[i] = e
	}
}
