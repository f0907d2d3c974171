package rank

import "github.com/kamaitachi/kamaitachi/protocol"

// code is a subject of a list in 32 bits, so that a processor sorts eight at a time: the first 24
// bits of a sort key, and then its place in the list. A subject comes before all whose key is
// greater, and may come before or after those whose key is the same.
//
// The key has the sign of the value, 7 bits of its exponent and 16 of its fraction. These tell two
// values apart that differ by more than one part in 65,536, from 3.6e-15 to 1.1e24 and their
// negatives. All values beyond either end have the key of that end.
type code int32

// codes is the working memory of ByValue.
type codes [MaxList]code

// The keys of subjects without a value are the first 24 bits of their NaN, above all others.
const (
	missingCode  = protocol.MissingBits >> 32 &^ placeMask
	noReportCode = NoReport >> 32 &^ placeMask
)

// Of the upper half of a float64.
const (
	signBit         = -1 << 31
	upperOfInfinity = 0x7ff00000        // the greatest without the sign that is not of a NaN
	leastUpper      = (1023 - 48) << 20 // of 2^-48
	droppedBits     = 4                 // of the exponent
)

// codeOf returns the code of the stored value with these bits, at a place of a list.
func codeOf(bits uint64, d Direction, place int) code {
	upper := int32(bits >> 32)
	key := upper &^ signBit
	if key > upperOfInfinity {
		return code(key&^placeMask) | code(place)
	}
	key = min(max(key-leastUpper, 0), upperOfInfinity>>droppedBits) << droppedBits &^ placeMask
	if upper^int32(d) < 0 {
		key = -key
	}
	return code(key) | code(place)
}

// place returns where the subject is in its list.
func (c code) place() int { return int(c & placeMask) }

// ties reports whether two codes have the same key.
func (c code) ties(other code) bool { return (c^other)&^placeMask == 0 }

// countBelowCode returns how many codes of an order are below one, which most are.
func countBelowCode(order []code, c code) int {
	n := len(order)
	for n > 0 && order[n-1] >= c {
		n--
	}
	return n
}

// sortCodesPortable puts the codes of a list into s.codes, in ascending order. ties reports whether
// those of two values tie. ok is false if a subject has no entry.
func (s *Sorter) sortCodesPortable(numbers []uint32, v Values, d Direction) (ties, ok bool) {
	for i, number := range numbers {
		if int(number) >= len(v) {
			return false, false
		}
		s.list.packed[0][i&placeMask] = uint64(uint32(codeOf(v.of(number), d, i) ^ signBit))
	}
	last := code(missingCode)
	for i, word := range s.list.packed.sort(len(numbers), len(numbers)) {
		c := code(word) ^ signBit
		ties = ties || c.ties(last) && c < missingCode
		s.codes[i], last = c, c
	}
	return ties, true
}
