package xlsx

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
)

// sharedStrings is the table of strings that cells refer to by index.
type sharedStrings struct {
	all  []byte
	ends []int
}

// at returns the string with an index.
func (s *sharedStrings) at(index string) ([]byte, error) {
	n, err := strconv.Atoi(index)
	if err != nil || n < 0 || n >= len(s.ends) {
		return nil, fmt.Errorf("shared string %.20q does not exist; the workbook has %d", index, len(s.ends))
	}
	from := 0
	if n > 0 {
		from = s.ends[n-1]
	}
	return s.all[from:s.ends[n]:s.ends[n]], nil
}

// readStrings reads the shared strings.
func (b *book) readStrings() error {
	const overhead = strconv.IntSize / 8 // of each string
	s := &b.strings
	return b.parse(b.stringsPart, func(p *parser, root element) {
		for item := range p.named(root, "si") {
			s.all = appendRichText(s.all, p, item)
			s.ends = append(s.ends, len(s.all))
			if len(s.all)+overhead*len(s.ends) > maxStringText {
				p.fail(fmt.Errorf("its shared strings exceed %d bytes", maxStringText))
			}
		}
	})
}

// appendRichText appends the text of a shared or inline string: its runs, without phonetic hints.
func appendRichText(dst []byte, p *parser, item element) []byte {
	limit := len(dst) + maxText
	add := func(t element) {
		if dst = append(dst, unescape(p.text(t))...); len(dst) > limit {
			p.fail(errLongText)
		}
	}
	for e := range p.children(item) {
		switch e.name {
		case "t":
			add(e)
		case "r":
			for t := range p.named(e, "t") {
				add(t)
			}
		}
	}
	return dst
}

const escapeLen = len("_x000D_")

// unescape decodes _xHHHH_, the notation for UTF-16 code units that XML cannot hold. The result
// is not scanned again: _x005F_ is the underscore that protects a literal _xHHHH_.
func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	var out strings.Builder
	for text != "" {
		var units []uint16
		for unit, ok := escaped(text); ok; unit, ok = escaped(text) {
			units, text = append(units, unit), text[escapeLen:]
		}
		out.WriteString(string(utf16.Decode(units)))
		if text != "" {
			out.WriteByte(text[0])
			text = text[1:]
		}
	}
	return out.String()
}

// escaped returns the code unit of the escape that text starts with.
func escaped(text string) (uint16, bool) {
	if len(text) < escapeLen || !strings.HasPrefix(text, "_x") || text[escapeLen-1] != '_' {
		return 0, false
	}
	unit, err := strconv.ParseUint(text[2:escapeLen-1], 16, 16)
	return uint16(unit), err == nil
}
