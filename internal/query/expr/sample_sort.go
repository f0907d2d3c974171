package expr

import (
	"math"
	"math/bits"
)

// Ranking a universe means sorting thousands of numbers, which a radix sort does faster than a
// comparison sort. Each number is mapped to a 64-bit key with the same order. A digit is digitBits
// bits of a key. A full radix sort would need six passes, so Sorter sorts by only two digits: the
// leading digits of the distance from the smallest key. It then repairs the few ranges in which
// those two digits are equal.

// sortEntry is one value to be sorted.
type sortEntry struct {
	// key has the same sort order as the value.
	key uint64
	// index is the position of the value in the input.
	index int32
	// group is the group of the subject in a sample. It does not affect the order.
	group int32
}

// entryKey maps a number to an unsigned integer that has the same sort order.
func entryKey(v float64) uint64 { return uint64(orderKey(v)) ^ 1<<63 }

// Sorter sorts numbers, and keeps its memory for the next call. The zero value is ready to use.
type Sorter struct {
	// entries holds the entries to be sorted, and spare holds a copy of them during sortDigits.
	entries, spare []sortEntry
	// items is scratch space for sortDigits. Each item holds the two digits of an entry in its
	// upper 32 bits, and the index of the entry in its lower 32 bits.
	items []uint64
	// counts is the histogram of the low digit and of the high digit.
	counts [digitValues]struct{ low, high uint32 }
}

const (
	digitBits   = 11
	digitValues = 1 << digitBits
	// Up to maxInsertionSort entries, insertion sort is faster than radix sort.
	maxInsertionSort = 64
)

// AppendOrder appends the indexes of the values in ascending order of value. Equal values keep
// their order. No value may be missing.
func (s *Sorter) AppendOrder(dst []uint32, values []float64) []uint32 {
	s.entries = resized(s.entries, len(values))
	for i, v := range values {
		s.entries[i] = sortEntry{key: entryKey(v), index: int32(i)}
	}
	s.sort(s.entries)
	for _, e := range s.entries {
		dst = append(dst, uint32(e.index))
	}
	return dst
}

// sort is a stable radix sort on the two leading digits in which the keys differ. These digits
// nearly always determine the order. Any range of entries that is still out of order is sorted
// recursively by its following digits.
func (s *Sorter) sort(entries []sortEntry) {
	if len(entries) <= maxInsertionSort {
		insertionSort(entries)
		return
	}
	least, most := uint64(math.MaxUint64), uint64(0)
	for i := range entries {
		least, most = min(least, entries[i].key), max(most, entries[i].key)
	}
	// The % 64, here and in sortDigits, changes nothing. It shows the compiler that a shift needs
	// no range check.
	shift := uint(max(bits.Len64(most-least)-2*digitBits, 0)) % 64
	s.sortDigits(entries, least, shift)
	for i := 1; i < len(entries); i++ {
		if entries[i].key >= entries[i-1].key {
			continue
		}
		// Entry i is out of order. Find the whole range of entries that have its two digits, and
		// sort that range.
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

// sortDigits sorts the entries by two digits of key - least. The low digit begins at bit number
// shift.
func (s *Sorter) sortDigits(entries []sortEntry, least uint64, shift uint) {
	s.items = resized(s.items, 2*len(entries))
	s.spare = append(s.spare[:0], entries...)
	items, byLowDigit := s.items[:len(entries)], s.items[len(entries):]
	spare, counts := s.spare, &s.counts
	clear(counts[:])
	for i := range entries {
		digits := (entries[i].key - least) >> (shift % 64)
		items[i] = digits<<32 | uint64(i)
		counts[digits%digitValues].low++
		counts[digits>>digitBits%digitValues].high++
	}
	// Convert the counts to start offsets. starts holds the running totals of both digits, in its
	// two halves.
	var starts uint64
	for i := range counts {
		c := &counts[i]
		both := uint64(c.low) | uint64(c.high)<<32
		c.low, c.high = uint32(starts), uint32(starts>>32)
		starts += both
	}
	// Distribute the items by their low digit, and then the entries by their high digit. next
	// points to the next free position for a digit.
	for _, item := range items {
		next := &counts[item>>32%digitValues].low
		byLowDigit[*next], *next = item, *next+1
	}
	for _, item := range byLowDigit {
		next := &counts[item>>(32+digitBits)%digitValues].high
		entries[*next], *next = spare[uint32(item)], *next+1
	}
}

func insertionSort(entries []sortEntry) {
	for i, e := range entries {
		for ; i > 0 && entries[i-1].key > e.key; i-- {
			entries[i] = entries[i-1]
		}
		entries[i] = e
	}
}
