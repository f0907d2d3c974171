package expr

import (
	"math"
	"math/bits"
)

// Ranking a universe means sorting thousands of numbers, which a radix sort does faster than a
// comparison sort. Each number is mapped to a 64-bit key with the same order. A radix sort takes
// one pass for each digit, which is digitBits bits of the key, so a whole key would take six
// passes.
//
// Sorter takes only two. It subtracts the smallest key from all keys, and sorts by the two highest
// digits that are then in use. In decimal, 5012, 5347 and 5341 would become 000, 335 and 329, and
// be sorted as 00, 33 and 32. Entries that agree in both digits are rare, and are sorted
// afterwards.

// sortEntry is one value to be sorted.
type sortEntry struct {
	// key has the same sort order as the value.
	key uint64
	// index is the position of the value in the input.
	index int32
	// group is the group of the subject in a sample. It does not affect the order.
	group int32
}

// entryKey maps a number to an unsigned integer that has the same sort order. orderKey is signed,
// so its top bit is flipped to put the negative numbers first.
func entryKey(v float64) uint64 { return uint64(orderKey(v)) ^ 1<<63 }

// Sorter sorts numbers, and keeps its memory for the next call. The zero value is ready to use.
type Sorter struct {
	// entries holds the entries to be sorted, and spare holds a copy of them during sortDigits.
	entries, spare []sortEntry
	// items is scratch space for sortDigits, which sorts one word for each entry instead of the
	// larger entry itself. The upper 32 bits of the word hold the two digits, and the lower 32 bits
	// hold the index of the entry in spare.
	items []uint64
	// counts[d] first counts the entries whose low or high digit is d. sortDigits then turns each
	// count into the position at which the next such entry belongs.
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
		// Entry i is out of order, so it has the same two digits as the entry before it. Widen
		// [first, i) to all entries with those digits, and sort them. The outer loop continues
		// after them.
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
	words, byLowDigit := s.items[:len(entries)], s.items[len(entries):]
	unsorted, counts := s.spare, &s.counts
	clear(counts[:])
	for i := range entries {
		digits := (entries[i].key - least) >> (shift % 64)
		words[i] = digits<<32 | uint64(i)
		// The operators >> and % apply from left to right: shift a digit down, and then drop the
		// bits above it.
		counts[digits%digitValues].low++
		counts[digits>>digitBits%digitValues].high++
	}
	// Replace each count by the total of the counts before it, which is the first position for its
	// digit. The totals for the low and the high digit share one word, so that one addition
	// advances both.
	var packedTotals uint64
	for i := range counts {
		c := &counts[i]
		packedCounts := uint64(c.low) | uint64(c.high)<<32
		c.low, c.high = uint32(packedTotals), uint32(packedTotals>>32)
		packedTotals += packedCounts
	}
	// Sort the words by their low digit. Each word goes to the next free position for its digit,
	// and that position advances.
	for _, word := range words {
		next := &counts[word>>32%digitValues].low
		byLowDigit[*next], *next = word, *next+1
	}
	// Do the same for the high digit, but store the entry itself, whose index is uint32(word).
	for _, word := range byLowDigit {
		next := &counts[word>>(32+digitBits)%digitValues].high
		entries[*next], *next = unsorted[uint32(word)], *next+1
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
