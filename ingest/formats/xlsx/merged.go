package xlsx

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// mergedRange is a range of merged cells.
type mergedRange struct {
	area
	text []byte // of the first cell
	kind cells.Type
	role role
}

// role says what the text of a merged range is.
// The zero value is a value for some cells of a table, so Options.Merged decides.
type role uint8

const (
	// roleTitle is a text that is alone in its row, and is no footnote.
	roleTitle role = iota + 1
	// roleFootnote is a text that is alone in its row, and spans several columns of a table above.
	roleFootnote
)

// mergedRanges are the merged ranges of a sheet that have not ended yet.
type mergedRanges struct {
	ahead []area        // below the current row, ordered by first row
	now   []mergedRange // in the current row
	// inTable marks the columns that had a cell of their own beside another in an earlier row.
	inTable []bool
}

// readMerged reads the merged ranges of a sheet. They are listed after the rows, which costs a
// second pass through the XML, so it first searches the bytes for the tag name. That search also
// verifies the checksum before any row is returned.
func (b *book) readMerged(s *sheet) (list []area, err error) {
	r, err := b.unpack(b.part(s.part))
	if err != nil {
		return nil, err
	}
	defer r.Close()
	search := finder{word: []byte("mergeCell")}
	if _, err := io.Copy(&search, r); err != nil || !search.found {
		return nil, err
	}
	err = b.parse(s.part, func(p *parser, root element) {
		for ranges := range p.named(root, "mergeCells") {
			for e := range p.named(ranges, "mergeCell") {
				switch a, ok := parseArea(e.attr("ref")); {
				case !ok:
					p.fail(fmt.Errorf("invalid merged range %.40q", e.attr("ref")))
				case len(list) == maxMerged:
					p.fail(fmt.Errorf("it has more than %d merged ranges", maxMerged))
				case a.left < a.right || a.top < a.bottom:
					list = append(list, a)
				}
			}
			return
		}
	})
	slices.SortFunc(list, func(a, b area) int { return cmp.Or(cmp.Compare(a.top, b.top), cmp.Compare(a.left, b.left)) })
	return slices.Compact(list), err
}

// finder is a writer that records whether a word was written, even across writes.
type finder struct {
	word, tail []byte
	found      bool
}

func (f *finder) Write(p []byte) (int, error) {
	f.tail = append(f.tail, p...)
	f.found = f.found || bytes.Contains(f.tail, f.word)
	f.tail = f.tail[:copy(f.tail, f.tail[max(0, len(f.tail)-len(f.word)):])]
	return len(p), nil
}

// trackMerged updates the ranges that cross the current row, and keeps the values of those that
// start in it. It also sees skipped rows, since a range may start in one.
func (t *Table) trackMerged() error {
	m := &t.merged
	m.now = slices.DeleteFunc(m.now, func(r mergedRange) bool { return r.bottom < t.line })
	for ; len(m.ahead) > 0 && m.ahead[0].top <= t.line; m.ahead = m.ahead[1:] {
		if r := (mergedRange{area: m.ahead[0]}); r.bottom >= t.line {
			m.now = append(m.now, r)
		}
	}
	slices.SortFunc(m.now, func(a, b mergedRange) int { return cmp.Compare(a.left, b.left) })
	size := 0
	for i := range m.now {
		r := &m.now[i]
		if i > 0 && r.left <= m.now[i-1].right && t.line > int64(t.o.Skip) {
			return fmt.Errorf("the merged ranges %s and %s overlap", m.now[i-1].area, r.area)
		}
		if r.top == t.line && r.left < len(t.fields) {
			f := t.fields[r.left]
			r.text, r.kind = bytes.Clone(t.text[f.from:f.to]), f.kind
		}
		if size += len(r.text); size > maxRowText {
			return errLongRow
		}
	}
	return nil
}

// findNotes gives a role to the ranges that start in the current row. Titles, section headings and
// footnotes are merged only so that their text has room.
func (t *Table) findNotes() {
	m := &t.merged
	if len(m.now) == 0 && len(m.ahead) == 0 {
		return
	}
	filled := t.filledColumns()
	if len(filled) > 1 {
		m.inTable = append(m.inTable, make([]bool, max(0, len(t.fields)-len(m.inTable)))...)
		for _, column := range filled {
			m.inTable[column] = true
		}
		return
	}
	for i := range m.now {
		r := &m.now[i]
		if r.top != t.line || r.left == r.right || r.kind != cells.Text || len(r.text) == 0 {
			continue
		}
		r.role = roleTitle
		spanned := m.inTable[min(r.left, len(m.inTable)):min(r.right+1, len(m.inTable))]
		if first := slices.Index(spanned, true); first >= 0 && slices.Contains(spanned[first+1:], true) {
			r.role = roleFootnote
		}
	}
}

// filledColumns returns the columns of the current row that show a value. A merged range counts
// once, since a workbook may keep hidden values in its other cells.
func (t *Table) filledColumns() (columns []int) {
	ranges := t.merged.now
	for column := 0; column < len(t.fields) || len(ranges) > 0; column++ {
		var text []byte
		start := column
		if len(ranges) > 0 && ranges[0].left <= column {
			text, column, ranges = ranges[0].text, ranges[0].right, ranges[1:]
		} else if column < len(t.fields) {
			text = t.text[t.fields[column].from:t.fields[column].to]
		}
		if len(bytes.TrimSpace(text)) > 0 {
			columns = append(columns, start)
		}
	}
	return columns
}

// fillMerged gives the merged cells of the current row their values. A footnote has none.
func (t *Table) fillMerged() error {
	t.findNotes()
	for _, r := range t.merged.now {
		switch {
		case r.role == roleFootnote:
			clear(t.fields[min(r.left, len(t.fields)):min(r.right+1, len(t.fields))])
			continue
		case t.o.Merged == MergedFill:
		case t.o.Merged == MergedFirst, r.role == roleTitle, len(r.text) == 0:
			continue
		default:
			return fmt.Errorf("%w: %s; -merged fill gives each of them the value, -merged first gives it only "+
				"to the first", ErrMerged, r.area)
		}
		from := len(t.text)
		t.text = append(t.text, r.text...)
		t.extend(r.right + 1)
		for column := r.left; column <= r.right; column++ {
			t.fields[column] = field{from, len(t.text), r.kind}
		}
	}
	return nil
}
