package jsonscan

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"strconv"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/base/invariants"
)

// Limits of the input besides its length.
const (
	maxDepth     = 32       // of nested arrays and objects
	maxItems     = 1 << 17  // of one List
	maxKeptArena = 64 << 10 // bytes that Release keeps for reuse
)

// Reasons for which a Scanner that is not strict replaces characters by U+FFFD.
var (
	ErrUTF8      = errors.New("invalid UTF-8")
	ErrSurrogate = errors.New("unpaired surrogate")
)

// Scanner reads one JSON value from a byte slice. The zero value is ready for Reset.
type Scanner struct {
	// Name is what errors call the input. Default "input". Reset keeps it.
	Name string
	// Field is the field that errors name. The caller sets it while reading an object. At the end
	// of an object it becomes again what it was at the start, so that an error about a list does
	// not name a field of the previous item.
	Field string
	// Strict makes invalid UTF-8 and unpaired surrogates in strings errors. Reset clears it.
	Strict bool

	data     []byte
	pos      int
	depth    int
	outer    []string // Field at the start of each open object
	arena    []byte   // unescaped strings
	err      error
	replaced error
}

// Reset begins to read data. It invalidates all strings that were returned.
func (s *Scanner) Reset(data []byte) {
	clear(s.outer) // They may point into the previous input.
	*s = Scanner{Name: s.Name, data: data, outer: s.outer[:0], arena: s.arena[:0]}
}

// Release is Reset without an input, and frees the buffer if an input has made it large.
func (s *Scanner) Release() {
	invariants.Poison(s.arena[:cap(s.arena)])
	if cap(s.arena) > maxKeptArena {
		s.arena = nil
	}
	s.Reset(nil)
}

// Fail records an error at the current position, unless there is one, and ends all reading.
func (s *Scanner) Fail(format string, args ...any) {
	if s.err != nil {
		return
	}
	where := s.name() + ", byte " + strconv.Itoa(s.pos)
	if s.Field != "" {
		where += ", field " + strconv.Quote(s.Field)
	}
	s.err = errors.New(where + ": " + fmt.Sprintf(format, args...))
	s.pos = len(s.data)
}

func (s *Scanner) name() string { return cmp.Or(s.Name, "input") }

// Failed reports whether an error was recorded.
func (s *Scanner) Failed() bool { return s.err != nil }

// Replaced returns ErrUTF8 or ErrSurrogate if a string that was read since Reset had characters
// replaced, and nil otherwise.
func (s *Scanner) Replaced() error { return s.replaced }

// End checks that only white space follows, and returns the first error.
func (s *Scanner) End() error {
	s.Field = ""
	if s.Peek(); s.pos < len(s.data) {
		s.Expected("the end of the " + s.name())
	}
	return s.err
}

// Len returns the length of the input.
func (s *Scanner) Len() int { return len(s.data) }

// Offset returns the number of bytes that were consumed.
func (s *Scanner) Offset() int { return s.pos }

// Since returns the input from an earlier Offset to the current one.
func (s *Scanner) Since(offset int) string { return view(s.data[offset:s.pos]) }

// Accept consumes c if it follows after white space, and reports whether it did. It never fails.
func (s *Scanner) Accept(c byte) bool {
	if s.Peek() != c {
		return false
	}
	s.pos++
	return true
}

// AtNumber skips white space and reports whether a number begins.
func (s *Scanner) AtNumber() bool {
	c := s.Peek()
	return c == '-' || isDigit(c)
}

// Expected fails with what was expected and what comes next.
func (s *Scanner) Expected(what string) { s.Fail("expected %s, found %s", what, s.found()) }

// found describes the next bytes for messages.
func (s *Scanner) found() string {
	switch c := s.Peek(); {
	case c == 0 && s.pos >= len(s.data):
		return "the end of the " + s.name()
	case c == '"':
		return "a string"
	case c == '{':
		return "an object"
	case c == '[':
		return "a list"
	case c == '-' || isDigit(c):
		return "a number"
	case s.HasPrefix("true") || s.HasPrefix("false"):
		return "a boolean"
	case s.HasPrefix("null"):
		return "null"
	default:
		return strconv.QuoteRune(rune(c))
	}
}

// HasPrefix reports whether the next bytes are the word.
func (s *Scanner) HasPrefix(word string) bool { return bytes.HasPrefix(s.data[s.pos:], []byte(word)) }

// Peek skips space and returns the byte that follows, 0 at the end.
func (s *Scanner) Peek() byte {
	for s.pos < len(s.data) {
		c := s.data[s.pos]
		if c != ' ' && c != '\n' && c != '\r' && c != '\t' {
			return c
		}
		s.pos++
	}
	return 0
}

// Open reads the start of a list or object.
func (s *Scanner) Open(start byte, what string) bool {
	if s.err != nil {
		return false
	}
	if s.Peek() != start {
		s.Expected(what)
		return false
	}
	if s.depth++; s.depth > maxDepth {
		s.Fail("nested more than %d deep", maxDepth)
		return false
	}
	if start == '{' {
		s.outer = append(s.outer, s.Field)
	}
	s.pos++
	return true
}

// Next reports whether another item comes before end, and reads the comma before it. first is true
// before the first item.
func (s *Scanner) Next(end byte, first *bool) bool {
	c := s.Peek()
	switch {
	case s.err != nil:
		return false
	case c == end:
		s.pos++
		s.depth--
		if last := len(s.outer) - 1; end == '}' && last >= 0 {
			s.Field, s.outer[last] = s.outer[last], ""
			s.outer = s.outer[:last]
		}
		return false
	case *first:
		*first = false
		return true
	case c != ',':
		s.Expected("a comma or " + strconv.QuoteRune(rune(end)))
		return false
	}
	s.pos++
	return true
}

// Key reads the name of a field and the colon.
func (s *Scanner) Key() string {
	if s.Peek() != '"' {
		s.Expected("a quoted field name")
		return ""
	}
	key := s.Text()
	if s.Peek() != ':' {
		s.Expected("a colon")
		return ""
	}
	s.pos++
	return key
}

// Null reads null if it comes next.
func (s *Scanner) Null() bool { return s.Peek() == 'n' && s.word("null") }

// word reads one of the words of JSON.
func (s *Scanner) word(word string) bool {
	end := s.pos + len(word)
	if end > len(s.data) || string(s.data[s.pos:end]) != word {
		s.Fail("expected %s", word)
		return false
	}
	s.pos = end
	return true
}

// Number reads a number and returns its text.
func (s *Scanner) Number() string {
	c := s.Peek()
	if c != '-' && !isDigit(c) {
		s.Expected("a number")
		return ""
	}
	start := s.pos
	if c == '-' {
		s.pos++
	}
	if s.at('0') {
		s.pos++
	} else if !s.digits() {
		return ""
	}
	if s.at('.') {
		s.pos++
		if !s.digits() {
			return ""
		}
	}
	if s.at('e') || s.at('E') {
		s.pos++
		if s.at('+') || s.at('-') {
			s.pos++
		}
		if !s.digits() {
			return ""
		}
	}
	return view(s.data[start:s.pos])
}

// at reports whether the next byte, white space included, is c.
func (s *Scanner) at(c byte) bool { return s.pos < len(s.data) && s.data[s.pos] == c }

// digits reads at least one digit.
func (s *Scanner) digits() bool {
	start := s.pos
	for s.pos < len(s.data) && isDigit(s.data[s.pos]) {
		s.pos++
	}
	if s.pos == start {
		s.Fail("incomplete number")
		return false
	}
	return true
}

// Int reads a whole number of 64 bits.
func (s *Scanner) Int() int64 {
	text := s.Number()
	if s.err != nil {
		return 0
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		s.Fail("expected a 64-bit integer, found %.40s", text)
	}
	return n
}

// Float reads a number as a float64.
func (s *Scanner) Float() float64 {
	text := s.Number()
	if s.err != nil {
		return 0
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsInf(f, 0) {
		s.Fail("%.40s is out of range for a float64", text)
	}
	return f
}

// Skip reads any value and discards it.
func (s *Scanner) Skip() {
	switch c := s.Peek(); c {
	case '"':
		s.Text()
	case '{':
		if s.Open('{', "an object") {
			for first := true; s.Next('}', &first); {
				s.Key()
				s.Skip()
			}
		}
	case '[':
		if s.Open('[', "a list") {
			for first := true; s.Next(']', &first); {
				s.Skip()
			}
		}
	case 't':
		s.word("true")
	case 'f':
		s.word("false")
	case 'n':
		s.word("null")
	default:
		if c == '-' || isDigit(c) {
			s.Number()
			return
		}
		s.Expected("a value")
	}
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// view returns b as a string that shares its memory.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// PlainPrefix returns the number of leading bytes of b that are ASCII and need no escape in a JSON
// string. It checks eight bytes at a time: the top bit of a byte in stop is set if the byte is a
// quote, a backslash, a control character or not ASCII. A borrow may also set the bits of higher
// bytes, but only above such a byte.
func PlainPrefix(b []byte) int {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	i := 0
	for ; i+8 <= len(b); i += 8 {
		w := binary.LittleEndian.Uint64(b[i:])
		quote, backslash := w^(ones*'"'), w^(ones*'\\')
		stop := (w - ones*0x20) | (quote - ones) | (backslash - ones) | w
		if stop &= tops; stop != 0 {
			return i + bits.TrailingZeros64(stop)/8
		}
	}
	for ; i < len(b); i++ {
		if c := b[i]; c < 0x20 || c >= 0x80 || c == '"' || c == '\\' {
			break
		}
	}
	return i
}
