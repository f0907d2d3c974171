package httpcompat

import (
	"unicode/utf16"
	"unicode/utf8"
)

// text reads a string.
func (r *reader) text() string {
	if r.peek() != '"' {
		r.expected("a string")
		return ""
	}
	return r.textBehind()
}

// textBehind reads the part of a string that is behind the byte at r.pos.
func (r *reader) textBehind() string {
	start := r.pos + 1
	n := start + plainPrefix(r.data[start:])
	if n < len(r.data) && r.data[n] == '"' {
		r.pos = n + 1
		return view(r.data[start:n])
	}
	return r.oddText(start, n)
}

// oddText reads a string that begins at start. pos is its first byte that is an escape or not
// ASCII, or the end of the body. It copies the string only if that has escapes or invalid UTF-8.
func (r *reader) oddText(start, pos int) string {
	escaped := false
	for {
		r.pos = pos
		if pos >= len(r.data) {
			r.fail("unterminated string")
			return ""
		}
		switch c := r.data[pos]; {
		case c == '"':
			r.pos++
			if raw := r.data[start:pos]; !escaped && utf8.Valid(raw) {
				return view(raw)
			}
			return r.unescape(start, pos)
		case c == '\\':
			escaped = true
			pos += 2 // an escaped quote does not end the string
		case c < 0x20:
			r.fail("control character in a string; write it as \\u%04x", c)
			return ""
		default:
			pos++
		}
	}
}

// unescape copies the string data[start:end] into the arena and replaces its escapes. Invalid UTF-8
// is replaced too, or a fault if the reader is exact.
func (r *reader) unescape(start, end int) string {
	raw := r.data[start:end]
	out := len(r.arena)
	for i := 0; i < len(raw); {
		c := raw[i]
		if c == '\\' {
			if r.exact && loneSurrogate(raw[i:]) {
				r.pos = start + i
				r.fail("%.6s is an unpaired surrogate", raw[i:])
				return ""
			}
			n := r.escape(raw[i:])
			if n == 0 {
				r.pos = start + i
				r.fail("invalid JSON escape: %.6q", raw[i:])
				return ""
			}
			i += n
			continue
		}
		if c < utf8.RuneSelf {
			r.arena = append(r.arena, c)
			i++
			continue
		}
		char, size := utf8.DecodeRune(raw[i:]) // U+FFFD where it is not UTF-8
		if r.exact && char == utf8.RuneError && size <= 1 {
			r.pos = start + i
			r.fail("invalid UTF-8 in a string")
			return ""
		}
		r.arena = utf8.AppendRune(r.arena, char)
		i += size
	}
	// When the arena grows, strings that were cut from it before keep the old memory.
	return view(r.arena[out:])
}

// escape appends the character of the escape at the start of raw and returns the length of the
// escape; 0 = it is invalid.
func (r *reader) escape(raw []byte) int {
	if len(raw) < 2 {
		return 0
	}
	c := raw[1]
	switch c {
	case '"', '\\', '/':
	case 'b':
		c = '\b'
	case 'f':
		c = '\f'
	case 'n':
		c = '\n'
	case 'r':
		c = '\r'
	case 't':
		c = '\t'
	case 'u':
		return r.unicodeEscape(raw)
	default:
		return 0
	}
	r.arena = append(r.arena, c)
	return 2
}

// unicodeEscape appends the character of \uXXXX, or of two that make a surrogate pair; a lone
// surrogate becomes U+FFFD.
func (r *reader) unicodeEscape(raw []byte) int {
	char := hex4(raw)
	if char < 0 {
		return 0
	}
	if utf16.IsSurrogate(char) {
		if low := hex4(raw[6:]); low >= 0 {
			if pair := utf16.DecodeRune(char, low); pair != utf8.RuneError {
				r.arena = utf8.AppendRune(r.arena, pair)
				return 12
			}
		}
		char = utf8.RuneError
	}
	r.arena = utf8.AppendRune(r.arena, char)
	return 6
}

// loneSurrogate reports whether raw begins with the escape of a surrogate that is not the first of
// a pair.
func loneSurrogate(raw []byte) bool {
	char := hex4(raw)
	return char >= 0 && utf16.IsSurrogate(char) && utf16.DecodeRune(char, hex4(raw[6:])) == utf8.RuneError
}

// hex4 returns the number of \uXXXX at the start of raw, or -1.
func hex4(raw []byte) rune {
	if len(raw) < 6 || raw[0] != '\\' || raw[1] != 'u' {
		return -1
	}
	var char rune
	for _, c := range raw[2:6] {
		switch {
		case isDigit(c):
			c -= '0'
		case c >= 'a' && c <= 'f':
			c -= 'a' - 10
		case c >= 'A' && c <= 'F':
			c -= 'A' - 10
		default:
			return -1
		}
		char = char<<4 | rune(c)
	}
	return char
}

// optionalText reads a string, or null as "".
func (r *reader) optionalText() string {
	if r.null() {
		return ""
	}
	return r.text()
}

// optionalInteger reads a whole number, or null as 0.
func (r *reader) optionalInteger() int64 {
	if r.null() {
		return 0
	}
	return r.integer()
}

// optionalBool reads true or false, or null as false.
func (r *reader) optionalBool() bool {
	switch r.peek() {
	case 't':
		return r.word("true")
	case 'f':
		r.word("false")
	case 'n':
		r.word("null")
	default:
		r.expected("true or false")
	}
	return false
}

// name reads a string or a whole number, as its text, or null.
func (r *reader) name() string {
	switch c := r.peek(); {
	case c == '-' || isDigit(c):
		start := r.pos
		r.integer()
		return view(r.data[start:r.pos])
	default:
		return r.optionalText()
	}
}
