package xlsx

import (
	"bytes"

	"github.com/kamaitachi/kamaitachi/internal/dataset/cells"
)

// plain is a cell that is written as nearly all are, which is read without a look at each of its
// tags:
//
//	<c r="B2" s="1" t="s"><v>0</v></c>    <c t="inlineStr"><is><t>a</t></is></c>    <c r="B2" s="1"/>
type plain struct {
	at, style, kind []byte // the attributes r, s and t; nil = it has none
	text            []byte
	inline          bool // the text stands in the cell
}

// plainCell returns the next cell and how many bytes it takes, which skipPlain consumes; 0 = it is
// written otherwise, or is not in the buffer.
func (m *markup) plainCell() (p plain, n int) {
	buffered, _ := m.r.Peek(m.r.Buffered()) // which is there
	n = p.read(buffered)
	return p, n
}

func (m *markup) skipPlain(n int) { _, _ = m.r.Discard(n) } // which is there

// read reads the cell that b begins with, and returns its length; 0 = there is none, or another
// form.
func (p *plain) read(b []byte) int {
	if !bytes.HasPrefix(b, []byte("<c")) {
		return 0
	}
	i, ok := p.attributes(b, len("<c"))
	if !ok {
		return 0
	}
	rest := b[i:]
	if bytes.HasPrefix(rest, []byte("/>")) {
		return i + len("/>")
	}
	open, end := "><v>", "</v></c>"
	if p.inline = bytes.HasPrefix(rest, []byte("><is><t>")); p.inline {
		open, end = "><is><t>", "</t></is></c>"
	}
	if !p.inline && !bytes.HasPrefix(rest, []byte(open)) {
		return 0
	}
	rest = rest[len(open):]
	n := bytes.IndexByte(rest, '<')
	if n < 0 || string(rest[n:min(len(rest), n+len(end))]) != end || bytes.IndexByte(rest[:n], '&') >= 0 {
		return 0
	}
	p.text = rest[:n]
	return i + len(open) + n + len(end)
}

// attributes reads the attributes from a place on, and returns where they end.
func (p *plain) attributes(b []byte, i int) (_ int, ok bool) {
	for i < len(b) && b[i] == ' ' {
		if len(b) < i+len(` r=""`) || b[i+2] != '=' || b[i+3] != '"' {
			return 0, false
		}
		var value *[]byte
		switch b[i+1] {
		case 'r':
			value = &p.at
		case 's':
			value = &p.style
		case 't':
			value = &p.kind
		}
		from := i + len(` r="`)
		n := bytes.IndexByte(b[from:], '"')
		if value == nil || *value != nil || n < 0 || bytes.IndexByte(b[from:from+n], '&') >= 0 {
			return 0, false
		}
		*value = b[from : from+n]
		i = from + n + 1
	}
	return i, i < len(b)
}

// value appends the text of the cell to that of a row. It returns where it begins, and whether it
// is exact.
func (p *plain) value(t *Table) (from int, typ cells.Type) {
	from = len(t.text)
	switch {
	case p.inline:
		t.text = append(t.text, p.text...)
	case p.text != nil:
		typ = t.value(string(p.kind), t.book.style(p.style), bytes.TrimSpace(p.text))
	}
	return from, typ
}
