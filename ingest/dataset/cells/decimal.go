package cells

import (
	"math"
	"math/bits"
)

// maxDigits is how many decimal digits fit into 64 bits, whatever they are.
const maxDigits = 19

// powers are the powers of ten that fit into 64 bits.
var powers = func() (p [maxDigits + 1]uint64) {
	p[0] = 1
	for i := 1; i < len(p); i++ {
		p[i] = 10 * p[i-1]
	}
	return p
}()

// reciprocals are (2^127 - 1) / p for each of the powers, shifted so that its highest bit is set.
var reciprocals = func() (r [len(powers)]uint64) {
	for i, p := range powers {
		r[i], _ = bits.Div64(math.MaxInt64, math.MaxUint64, p<<bits.LeadingZeros64(p))
	}
	return r
}()

// decimal reads what nearly all numbers of files are: up to 19 digits, perhaps with a minus and a
// decimal point. It returns exactly what strconv.ParseFloat does, in a third of the time. ok is
// false for all else.
func decimal(text string) (v float64, ok bool) {
	negative := text != "" && text[0] == '-'
	if negative {
		text = text[1:]
	}
	if len(text) > maxDigits+1 {
		return 0, false
	}
	whole, n := digitsOf(0, text)
	digits, fraction := n, 0
	if n < len(text) {
		if text[n] != '.' {
			return 0, false
		}
		rest := text[n+1:]
		whole, fraction = digitsOf(whole, rest)
		if fraction < len(rest) {
			return 0, false
		}
		digits += fraction
	}
	if digits == 0 || digits > maxDigits {
		return 0, false
	}
	v = quotient(whole, fraction)
	if negative {
		v = -v
	}
	return v, true
}

// digitsOf appends the digits that a text begins with to n, and returns how many they are.
func digitsOf(n uint64, text string) (uint64, int) {
	i := 0
	for ; len(text)-i >= 8; i += 8 {
		eight, ok := eightDigits(text[i : i+8])
		if !ok {
			break
		}
		n = n*100_000_000 + eight
	}
	for ; i < len(text); i++ {
		digit := text[i] - '0'
		if digit > 9 {
			break
		}
		n = n*10 + uint64(digit)
	}
	return n, i
}

// eightDigits reads eight digits at once: neighbours are added in pairs, then the pairs, then the
// fours.
func eightDigits(text string) (n uint64, ok bool) {
	_ = text[7]
	x := uint64(text[0]) | uint64(text[1])<<8 | uint64(text[2])<<16 | uint64(text[3])<<24 |
		uint64(text[4])<<32 | uint64(text[5])<<40 | uint64(text[6])<<48 | uint64(text[7])<<56
	const zeros, high = 0x3030303030303030, 0xf0f0f0f0f0f0f0f0
	if x&high != zeros || (x+0x0606060606060606)&high != zeros {
		return 0, false
	}
	x = (x - zeros) * (1 + 10<<8) >> 8
	x = x & 0x00ff00ff00ff00ff * (1 + 100<<16) >> 16
	return x & 0x0000ffff0000ffff * (1 + 10_000<<32) >> 32, true
}

// quotient returns n / 10^scale, rounded once.
func quotient(n uint64, scale int) float64 {
	const exact = 1 << 53 // up to it, every whole number is a float
	if n <= exact && powers[scale] <= exact || n == 0 {
		return float64(n) / float64(powers[scale])
	}
	// Both are shifted so that their highest bit is set; then the quotient has 63 or 64 bits, and
	// the last one stands for all that the division leaves.
	by := powers[scale]
	shift := bits.LeadingZeros64(n)
	byShift := bits.LeadingZeros64(by)
	n, by = n<<shift, by<<byShift
	// The exact quotient is in [q, q+2). Rounding changes only at multiples of 512, so the slow
	// division is needed only next to one.
	q, _ := bits.Mul64(n, reciprocals[scale])
	if (q+2)%512 <= 2 {
		var rest uint64
		if q, rest = bits.Div64(n>>1, n<<63, by); rest != 0 {
			q |= 1
		}
	}
	const bias, fractionBits = 1023, 52
	half := int64(q>>1 | q&1) // a signed conversion has no branch
	return float64(half) * math.Float64frombits(uint64(bias+byShift-shift-62)<<fractionBits)
}
