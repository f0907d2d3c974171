package xlsx

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/dataset/cells"
)

// span is a merged range of cells.
type span struct {
	name        string // A5:A8
	left, right int    // columns, both inclusive
	top, bottom int64  // rows
	text        []byte // of the first cell
	typ         cells.Type
}

// spans are the merged ranges of a sheet.
type spans struct {
	ahead []span // below the current row, by their first row
	now   []span // in it
}

// mergeTag begins the tag of a merged range, behind the prefix that it may have.
const mergeTag = "mergeCell "

// readMerged reads the merged ranges of a sheet. They stand behind its rows, of which this reads
// nothing: it looks for their tags alone.
func readMerged(r io.Reader) (list []span, err error) {
	const most = 1 << 10 // bytes of a tag
	buf := make([]byte, 0, 64<<10)
	for err == nil {
		var n int
		n, err = io.ReadFull(r, buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		rest := buf
		for {
			at := bytes.Index(rest, []byte(mergeTag))
			if at < 0 {
				rest = rest[max(0, len(rest)-len(mergeTag)):]
				break
			}
			rest = rest[at:]
			end := bytes.IndexByte(rest, '>')
			if end < 0 && len(rest) < most && err == nil {
				break // its rest comes with the next bytes
			}
			if len(list) == maxMerged {
				return nil, fmt.Errorf("it has more than %d merged ranges", maxMerged)
			}
			if s, ok := spanOf(rest[:max(end, 0)]); ok {
				list = append(list, s)
			}
			rest = rest[len(mergeTag):]
		}
		buf = buf[:copy(buf[:cap(buf)], rest)]
	}
	if err != io.EOF && err != io.ErrUnexpectedEOF {
		return nil, err
	}
	slices.SortStableFunc(list, func(a, b span) int { return cmp.Compare(a.top, b.top) })
	return list, nil
}

// spanOf reads the range of a tag.
func spanOf(tag []byte) (s span, ok bool) {
	m := markup{tag: tag}
	ref := m.attr("ref")
	first, last, more := bytes.Cut(ref, []byte(":"))
	s.name = string(ref)
	okFirst, okLast := false, false
	s.left, s.top, okFirst = position(first)
	s.right, s.bottom, okLast = position(last)
	return s, more && okFirst && okLast && s.left <= s.right && s.top <= s.bottom
}

// merge gives the cells of merged ranges in the current row their values, as the options say.
func (t *Table) merge() error {
	if t.o.Merged == MergedFirst {
		return nil
	}
	m := &t.merged
	m.now = slices.DeleteFunc(m.now, func(s span) bool { return s.bottom < t.line })
	for len(m.ahead) > 0 && m.ahead[0].top <= t.line && len(m.now) < maxColumns { // valid ones do not overlap
		if m.ahead[0].bottom >= t.line {
			m.now = append(m.now, m.ahead[0])
		}
		m.ahead = m.ahead[1:]
	}
	for i := range m.now {
		s := &m.now[i]
		if t.o.Merged == MergedUnsaid {
			return fmt.Errorf("%w: %s; -merged fill gives each of them the value, -merged first gives it only "+
				"to the first", ErrMerged, s.name)
		}
		if t.line == s.top && s.left < len(t.fields) {
			f := t.fields[s.left]
			s.text, s.typ = bytes.Clone(t.text[f.from:f.to]), f.typ
		}
		from := len(t.text)
		if t.text = append(t.text, s.text...); len(t.text) > maxRowText {
			return fmt.Errorf("%w: row %d: %w", ErrDamaged, t.line, errLongRow)
		}
		for len(t.fields) <= s.right {
			t.fields = append(t.fields, field{from, from, cells.Text})
		}
		for column := s.left; column <= s.right; column++ {
			t.fields[column] = field{from, len(t.text), s.typ}
		}
	}
	return nil
}
