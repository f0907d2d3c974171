package watch

import (
	"encoding/binary"
	"hash/maphash"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// layout is the names and types of the columns of a page.
type layout struct{ columns []protocol.ScreenValues }

func newLayout(like []protocol.ScreenValues) *layout {
	l := &layout{}
	for i := range like {
		l.columns = append(l.columns, protocol.ScreenValues{Name: strings.Clone(like[i].Name), Type: like[i].Type})
	}
	return l
}

// fits reports whether a layout, which may be nil, is that of some columns.
func (l *layout) fits(columns []protocol.ScreenValues) bool {
	return l != nil && slices.EqualFunc(l.columns, columns, func(a, b protocol.ScreenValues) bool { return a.Name == b.Name && a.Type == b.Type })
}

func (l *layout) equal(other *layout) bool { return l == other || l.fits(other.columns) }

// fill makes r a result with some rows, in its own memory.
func (l *layout) fill(r *protocol.ScreenResult, rows []*Row) {
	r.Rows, r.Columns = sized(r.Rows, len(rows)), sized(r.Columns, len(l.columns))
	for i, row := range rows {
		r.Rows[i] = *row.subject
	}
	for k := range r.Columns {
		c := &r.Columns[k]
		c.Name, c.Type, c.Numbers, c.Texts, c.Sets = l.columns[k].Name, l.columns[k].Type, c.Numbers[:0], c.Texts[:0], c.Sets[:0]
		for _, row := range rows {
			switch c.Type {
			case protocol.ValueText:
				c.Texts = append(c.Texts, row.texts[k][0])
			case protocol.ValueSet:
				c.Sets = append(c.Sets, protocol.TextSet{Texts: row.texts[k]})
			default:
				c.Numbers = append(c.Numbers, row.numbers[k])
			}
		}
	}
}

// sized returns a list of n elements in the memory of another one.
func sized[T any](list []T, n int) []T { return slices.Grow(list[:0], n)[:n] }

// Row is an immutable row of any number of pages. It borrows nothing, so that a row which rarely
// changes does not keep a whole result alive.
type Row struct {
	subject  *protocol.ScreenRow // shared with the subject's earlier rows
	hash     uint32              // of its key
	refs     atomic.Int32        // pages in use that have it; its bytes count while there are any
	bytes    int                 // without native, which copies of a page lack
	checksum uint64              // of native, so that a comparison of different rows reads no values
	native   nativeRow
	json     atomic.Pointer[Values]
	numbers  []float64  // by column
	texts    [][]string // by column, of texts and sets; nil = there are none
	layout   *layout
}

var keySeed = maphash.MakeSeed()

// rowOf returns row i of a result with this layout. That is one of the candidates, which may be
// nil, if they are equal. It compares their encodings, which lie together in memory.
func (l *layout) rowOf(r *protocol.ScreenResult, i int, candidates ...*Row) *Row {
	var memory [256]byte
	native, encoded := encodeRow(memory[:], r, i)
	var alike *Row
	for _, known := range candidates {
		if known == nil || known.native.encoded[:known.native.subjectEnd] != string(encoded[:native.subjectEnd]) {
			continue
		}
		if alike = known; known.layout.equal(l) && known.native.encoded == string(encoded) {
			return known
		}
	}
	native.encoded = string(encoded)
	row := &Row{layout: l, numbers: make([]float64, len(l.columns)), native: native}
	row.checksum = maphash.String(keySeed, row.native.encoded)
	if s := &r.Rows[i]; alike != nil {
		row.subject, row.hash = alike.subject, alike.hash
	} else {
		t := cloned([]string{s.Subject, s.Name, s.Status, s.ListingDate, s.Category, s.Group})
		row.subject = &protocol.ScreenRow{Subject: t[0], Name: t[1], Status: t[2], ListingDate: t[3], Category: t[4], Group: t[5]}
		row.hash = uint32(maphash.String(keySeed, s.Subject))
	}
	row.texts = l.textsOfRow(r, i, alike)
	row.bytes = rowBytes + valueBytes*len(l.columns) + textFactor*(len(row.subject.Subject)+len(row.subject.Name))
	for k := range r.Columns {
		texts, isText := textsOf(&r.Columns[k], i)
		if !isText {
			row.numbers[k] = r.Columns[k].Numbers[i]
			continue
		}
		for _, t := range texts {
			row.bytes += textFactor * (int(unsafe.Sizeof(t)) + len(t))
		}
	}
	return row
}

// textsOfRow returns the texts of row i by column, or nil if it has only numbers. A quote changes
// no text, so the texts are usually those of an earlier row of the subject, which may be nil.
func (l *layout) textsOfRow(r *protocol.ScreenResult, i int, earlier *Row) (all [][]string) {
	shared := earlier != nil && earlier.layout.equal(l)
	for k := 0; shared && k < len(r.Columns); k++ {
		texts, isText := textsOf(&r.Columns[k], i)
		shared = !isText || slices.Equal(texts, earlier.texts[k])
	}
	if shared {
		return earlier.texts
	}
	for k := range r.Columns {
		texts, isText := textsOf(&r.Columns[k], i)
		if !isText {
			continue
		}
		if all == nil {
			all = make([][]string, len(l.columns))
		}
		all[k] = cloned(slices.Clone(texts))
	}
	return all
}

// cloned replaces texts by copies that lie together.
func cloned(texts []string) []string {
	all := strings.Clone(strings.Join(texts, ""))
	for i, t := range texts {
		texts[i], all = all[:len(t)], all[len(t):]
	}
	return texts
}

// textsOf returns a value, unless it is a number.
func textsOf(c *protocol.ScreenValues, i int) (_ []string, ok bool) {
	switch c.Type {
	case protocol.ValueText:
		return c.Texts[i : i+1], true
	case protocol.ValueSet:
		return c.Sets[i].Texts, true
	}
	return nil, false
}

func sameNumber(a, b float64) bool { return math.Float64bits(a) == math.Float64bits(b) }

// SameValue compares a value with that of a row with the same columns. Missing values are equal.
func (r *Row) SameValue(other *Row, column int) bool {
	return sameNumber(r.numbers[column], other.numbers[column]) && (r.texts == nil || slices.Equal(r.texts[column], other.texts[column]))
}

// SameSubject reports whether two rows have the same key and attributes.
func (r *Row) SameSubject(other *Row) bool {
	return r.subject == other.subject || r.hash == other.hash && *r.subject == *other.subject
}

// equal compares two rows with the same columns.
func (r *Row) equal(other *Row) bool {
	return r == other || r.checksum == other.checksum && r.native.encoded == other.native.encoded
}

// Subject returns the key and attributes of the row, which must not be changed.
func (r *Row) Subject() *protocol.ScreenRow { return r.subject }

// Values is the encoded values of a row, in one allocation: their offsets, and then their texts.
type Values string

const offsetBytes = 4

// At returns the value of a column.
func (v Values) At(column int) string {
	both := binary.LittleEndian.Uint64([]byte(v[offsetBytes*column:][:2*offsetBytes]))
	return string(v[uint32(both) : both>>32])
}

// JSON returns the values as encode writes them. They are kept for all events that have the row.
func (r *Row) JSON(encode func(dst []byte, c *protocol.ScreenValues, row int) []byte) Values {
	if known := r.json.Load(); known != nil {
		return *known
	}
	d := differs.Get().(*differ)
	defer differs.Put(d)
	r.layout.fill(&d.message.Data, []*Row{r})
	d.encoded = sized(d.encoded, offsetBytes*(len(r.numbers)+1))
	for k := range len(r.numbers) + 1 {
		if binary.LittleEndian.PutUint32(d.encoded[offsetBytes*k:], uint32(len(d.encoded))); k < len(r.numbers) {
			d.encoded = encode(d.encoded, &d.message.Data.Columns[k], 0)
		}
	}
	values := Values(d.encoded)
	r.json.Store(&values)
	return values
}
