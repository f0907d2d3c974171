package xlsx

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"unicode/utf8"
)

// Limits of markup.
const (
	maxTag  = 1 << 20
	maxText = 1 << 22 // between two tags; a cell has at most 32,767 characters
)

// markup reads XML as workbooks have it: tag by tag, with the text before each. It does without
// namespaces, and checks neither the nesting of elements nor their names; package encoding/xml
// costs ten times as much. A differential test compares the two.
type markup struct {
	r    *bufio.Reader
	text []byte // what stands before the tag, with its references resolved
	tag  []byte // without the angle brackets
	name []byte // of the element, without its prefix
	end  bool   // the tag ends an element
	self bool   // the tag begins and ends it
}

func newMarkup(r io.Reader) *markup { return &markup{r: bufio.NewReaderSize(r, 64<<10)} }

// errMarkup is returned for what is no XML, or has more than workbooks need.
var errMarkup = errors.New("its markup is damaged")

// next reads up to the next tag, or returns io.EOF.
func (m *markup) next() error {
	m.text = m.text[:0]
	for {
		from := len(m.text)
		var err error
		if m.text, err = m.until('<', m.text, maxText); err != nil {
			return err
		}
		rest, err := unescape(m.text[from:])
		if err != nil {
			return err
		}
		m.text = m.text[:from+len(rest)]
		special, err := m.special()
		if err != nil {
			return err
		}
		if !special {
			return m.readTag()
		}
	}
}

// until appends what stands before a byte, and consumes both.
func (m *markup) until(stop byte, to []byte, most int) ([]byte, error) {
	for {
		part, err := m.r.ReadSlice(stop)
		to = append(to, part...)
		switch {
		case err == nil && len(to) <= most:
			return to[:len(to)-1], nil
		case len(to) > most:
			return to, fmt.Errorf("%w: a string or tag of more than %d bytes", errMarkup, most)
		case err != bufio.ErrBufferFull:
			return to, err
		}
	}
}

// special reads what is no tag of an element: comments, CDATA and processing instructions.
func (m *markup) special() (bool, error) {
	first, err := m.r.Peek(1)
	if err != nil {
		return false, cut(err)
	}
	switch first[0] {
	case '?':
		return true, m.skip("?>", false)
	case '!':
		if head, _ := m.r.Peek(8); string(head) == "![CDATA[" {
			_, _ = m.r.Discard(8) // they are in the buffer
			return true, m.skip("]]>", true)
		}
		if head, _ := m.r.Peek(3); string(head) == "!--" {
			return true, m.skip("-->", false)
		}
		return false, fmt.Errorf("%w: it has a document type declaration", errMarkup)
	}
	return false, nil
}

// skip consumes everything up to a text, which keep adds to the text before the tag.
func (m *markup) skip(end string, keep bool) error {
	part := []byte{}
	for {
		var err error
		if part, err = m.until('>', part, maxText); err != nil {
			return cut(err)
		}
		part = append(part, '>')
		if bytes.HasSuffix(part, []byte(end)) {
			if keep {
				m.text = append(m.text, part[:len(part)-len(end)]...)
			}
			return nil
		}
	}
}

// cut returns the error for a file that ends within its markup.
func cut(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// readTag reads a tag behind its opening bracket.
func (m *markup) readTag() error {
	m.tag = m.tag[:0]
	quote := byte(0)
	for seen := 0; ; seen = len(m.tag) {
		var err error
		if m.tag, err = m.until('>', m.tag, maxTag); err != nil {
			return cut(err)
		}
		if quote = quoteOpen(quote, m.tag[seen:]); quote == 0 {
			break
		}
		m.tag = append(m.tag, '>') // within a value
	}
	tag := m.tag
	m.end, m.self = bytes.HasPrefix(tag, []byte("/")), bytes.HasSuffix(tag, []byte("/"))
	tag = bytes.Trim(tag, "/")
	if i := bytes.IndexAny(tag, " \t\r\n"); i >= 0 {
		tag = tag[:i]
	}
	if i := bytes.IndexByte(tag, ':'); i >= 0 {
		tag = tag[i+1:]
	}
	if m.name = tag; len(tag) == 0 {
		return errMarkup
	}
	return nil
}

// quoteOpen returns the quotation mark of a value that has begun and not ended behind the next part
// of a tag; 0 = there is none. open is that behind the part before.
func quoteOpen(open byte, part []byte) byte {
	for _, c := range part {
		switch {
		case open == 0 && (c == '"' || c == '\''):
			open = c
		case c == open:
			open = 0
		}
	}
	return open
}

// is reports whether the tag begins an element of that name.
func (m *markup) is(name string) bool { return !m.end && string(m.name) == name }

// ends reports whether the tag ends an element of that name.
func (m *markup) ends(name string) bool { return (m.end || m.self) && string(m.name) == name }

// attr returns the value of an attribute, by its name without a prefix; nil = it has none.
func (m *markup) attr(name string) []byte {
	rest := m.tag
	for {
		i := bytes.IndexByte(rest, '=')
		if i < 0 || i+1 >= len(rest) {
			return nil
		}
		key := bytes.TrimRight(rest[:i], " \t\r\n")
		key = key[bytes.LastIndexAny(key, " \t\r\n:")+1:]
		rest = bytes.TrimLeft(rest[i+1:], " \t\r\n")
		if len(rest) == 0 {
			return nil
		}
		end := bytes.IndexByte(rest[1:], rest[0])
		if end < 0 {
			return nil
		}
		if string(key) == name {
			value, err := unescape(bytes.Clone(rest[1 : 1+end]))
			if err != nil {
				return nil
			}
			return value
		}
		rest = rest[end+2:]
	}
}

// entities are the references that XML has by itself.
var entities = map[string]byte{"amp": '&', "lt": '<', "gt": '>', "quot": '"', "apos": '\''}

// unescape resolves references in place.
func unescape(text []byte) ([]byte, error) {
	at := bytes.IndexByte(text, '&')
	if at < 0 {
		return text, nil
	}
	out, rest := text[:at], text[at:]
	for len(rest) > 0 {
		if rest[0] != '&' {
			next := bytes.IndexByte(rest, '&')
			if next < 0 {
				next = len(rest)
			}
			out, rest = append(out, rest[:next]...), rest[next:]
			continue
		}
		end := bytes.IndexByte(rest, ';')
		if end < 0 {
			return nil, errMarkup
		}
		name := string(rest[1:end])
		if char, ok := entities[name]; ok {
			out = append(out, char)
		} else if char, ok := numbered(name); ok {
			out = utf8.AppendRune(out, char)
		} else {
			return nil, errMarkup
		}
		rest = rest[end+1:]
	}
	return out, nil
}

// numbered returns the character of #10 or #xA.
func numbered(name string) (rune, bool) {
	if len(name) < 2 || name[0] != '#' {
		return 0, false
	}
	base := 10
	if name = name[1:]; name[0] == 'x' {
		name, base = name[1:], 16
	}
	n, err := strconv.ParseUint(name, base, 32)
	return rune(n), err == nil && n > 0 && n <= utf8.MaxRune && utf8.ValidRune(rune(n))
}
