package render

import (
	"strconv"
	"unicode/utf8"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/data/jsonscan"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// AppendText appends s as a JSON string exactly as encoding/json does with HTML escaping off.
func AppendText(dst []byte, s string) []byte {
	dst = append(dst, '"')
	start := 0
	for i := jsonscan.PlainPrefix(unsafe.Slice(unsafe.StringData(s), len(s))); i < len(s); {
		c := s[i]
		if c < utf8.RuneSelf {
			if c >= 0x20 && c != '"' && c != '\\' {
				i++
				continue
			}
			dst = appendEscape(append(dst, s[start:i]...), c)
			i++
			start = i
			continue
		}
		char, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case char == utf8.RuneError && size == 1:
			dst = utf8.AppendRune(append(dst, s[start:i]...), utf8.RuneError)
		case char == '\u2028' || char == '\u2029': // not allowed in JavaScript
			dst = append(append(dst, s[start:i]...), `\u202`...)
			dst = append(dst, hexDigits[char&0xf])
		default:
			i += size
			continue
		}
		i += size
		start = i
	}
	return append(append(dst, s[start:]...), '"')
}

const hexDigits = "0123456789abcdef"

// appendEscape appends an ASCII character that a string must escape.
func appendEscape(dst []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(dst, '\\', c)
	case '\b':
		return append(dst, '\\', 'b')
	case '\f':
		return append(dst, '\\', 'f')
	case '\n':
		return append(dst, '\\', 'n')
	case '\r':
		return append(dst, '\\', 'r')
	case '\t':
		return append(dst, '\\', 't')
	}
	return append(dst, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&0xf])
}

// AppendField appends a field with a text. name needs no escapes and includes quotes, colon and, if
// needed, the comma before it: `,"name":`.
func AppendField(dst []byte, name, value string) []byte {
	return AppendText(append(dst, name...), value)
}

// appendBool appends true or false.
func appendBool(dst []byte, v bool) []byte { return strconv.AppendBool(dst, v) }

// AppendInteger appends a field whose value is a whole number; name as in AppendField.
func AppendInteger(dst []byte, name string, value int64) []byte {
	return strconv.AppendInt(append(dst, name...), value, 10)
}

// appendSubject appends the subject of an entry.
func appendSubject(dst []byte, s *protocol.Subject) []byte {
	dst = AppendField(dst, `{"subject":`, s.Key)
	dst = AppendField(dst, `,"name":`, s.Name)
	dst = AppendField(dst, `,"status":`, s.Status)
	dst = AppendField(dst, `,"listing_date":`, s.ListingDate)
	dst = AppendField(dst, `,"category":`, s.Category)
	return append(dst, '}')
}

// AppendDay appends a day in quotes, or "" if none is given.
func AppendDay(dst []byte, at protocol.Instant) []byte {
	dst = append(dst, '"')
	if at.Given {
		dst = protocol.AppendDay(dst, at.Seconds)
	}
	return append(dst, '"')
}

// AppendArray appends a JSON array of what one appends for each item.
func AppendArray[T any](dst []byte, items []T, one func(dst []byte, item *T) []byte) []byte {
	dst = append(dst, '[')
	for i := range items {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = one(dst, &items[i])
	}
	return append(dst, ']')
}
