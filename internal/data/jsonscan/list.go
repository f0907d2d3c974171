package jsonscan

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unicode/utf8"
	"unsafe"
)

// List reads a list of names into dst[:0]: a JSON list of strings, or one string, either split at
// commas; or null.
func (s *Scanner) List(dst []string) []string {
	dst = dst[:0]
	switch s.Peek() {
	case '"':
		dst = s.alike(dst, `,`)
		return s.split(dst, s.textBehind())
	case 'n':
		s.Null()
		return dst
	}
	if !s.Open('[', "a string or a list of strings") {
		return dst
	}
	if s.Peek() == '"' {
		dst = s.alike(s.alike(dst, `","`), `", "`) // as JSON encoders write lists
	}
	for first := true; s.Next(']', &first); {
		if item := s.item(); item != "" && len(dst) < maxItems {
			dst = append(dst, item)
		} else {
			dst = s.split(dst, s.Text())
		}
	}
	return dst
}

// alike appends the items behind the byte at s.pos that stand as they are, are as long as the first
// and are followed by between, which has at most four bytes. It leaves s.pos before the next item.
//
// Keys of a market mostly have one length, and then no item waits until the end of the one before
// is found.
func (s *Scanner) alike(dst []string, between string) []string {
	rest := s.data[s.pos+1:]
	n := itemPrefix(rest[:min(len(rest), longestAlike)])
	if n == 0 {
		return dst
	}
	count, stride := min(countAlike(rest, n, between), maxItems-len(dst)), n+len(between)
	dst = slices.Grow(dst, count)
	items := dst[len(dst) : len(dst)+count]
	for i := range items {
		items[i] = unsafe.String(&rest[i*stride], n)
	}
	s.pos += count * stride
	return dst[:len(dst)+count]
}

// longestAlike is the length of the longest item that alike reads, in bytes: two words.
const longestAlike = 16

// countAlike returns how many items of n bytes, each followed by between, b begins with. It accepts
// ASCII from '-' on but for the backslash, which takes half as many instructions to check as all
// that may stand as it is.
func countAlike(b []byte, n int, between string) (count int) {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	low, high := (uint64(1)<<(8*n)-1)&tops, (uint64(1)<<(8*max(n-8, 0))-1)&tops // the item in its words
	want, mask := uint32(0), uint32(1)<<(8*len(between))-1
	for i := range len(between) {
		want |= uint32(between[i]) << (8 * i)
	}
	at, stride := uint(min(n, longestAlike)), uint(min(n+len(between), longestAlike+4)) // so that no bounds are checked
	for ; len(b) > longestAlike+4; b = b[stride:] {
		x, y := binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
		x |= (x - ones*'-') | ((x ^ ones*'\\') - ones)
		y |= (y - ones*'-') | ((y ^ ones*'\\') - ones)
		if x&low|y&high|uint64(binary.LittleEndian.Uint32(b[at:])&mask^want) != 0 {
			break
		}
		count++
	}
	return count
}

// item reads a string that is one item of a list as it stands, as nearly all are. "" = it may be
// something else, and was not read.
func (s *Scanner) item() string {
	if s.Peek() != '"' {
		return ""
	}
	start := s.pos + 1
	end := start + itemPrefix(s.data[start:])
	if end == start || end >= len(s.data) || s.data[end] != '"' {
		return ""
	}
	s.pos = end + 1
	return view(s.data[start:end])
}

// split appends the items of a text: split at commas and trimmed, without empty ones
// (docs/internals/spec/semantics.md, rule 7). The backend removes repetitions.
func (s *Scanner) split(dst []string, text string) []string {
	for text != "" && s.err == nil {
		item := text
		if comma := strings.IndexByte(text, ','); comma >= 0 {
			item, text = text[:comma], text[comma+1:]
		} else {
			text = ""
		}
		if item != "" && (outer(item[0]) || outer(item[len(item)-1])) {
			item = strings.TrimSpace(item)
		}
		if item == "" {
			continue
		}
		if len(dst) == maxItems {
			s.Fail("a list of more than %d items", maxItems)
			return dst
		}
		dst = append(dst, item)
	}
	return dst
}

// outer reports whether a byte at either end of an item may belong to white space.
func outer(c byte) bool { return c <= ' ' || c >= utf8.RuneSelf }

// itemPrefix is PlainPrefix, and stops at commas and white space too.
func itemPrefix(b []byte) int {
	i := 0
	for ; i+8 <= len(b); i += 8 {
		if stops := itemStops(b[i:]); stops != 0 {
			return i + bits.TrailingZeros64(stops)/8
		}
	}
	for ; i < len(b); i++ {
		if c := b[i]; c <= ' ' || c >= 0x80 || c == '"' || c == '\\' || c == ',' {
			break
		}
	}
	return i
}

// itemStops looks at the first eight bytes of b. Its lowest set bit is the top one of the first
// byte at which itemPrefix stops; the bits above that one mean nothing.
func itemStops(b []byte) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	w := binary.LittleEndian.Uint64(b)
	quote, backslash, comma := w^(ones*'"'), w^(ones*'\\'), w^(ones*',')
	return ((w - ones*0x21) | (quote - ones) | (backslash - ones) | (comma - ones) | w) & tops
}
