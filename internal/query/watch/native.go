package watch

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/kamaitachi/kamaitachi/internal/base/reorder"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A node sends a change for each watch and tick, and many of them have the same rows. So a row is
// encoded once, when it is created, and a change is assembled from those bytes. The result must be
// that of protocol.WatchEvent.AppendTo: each value in its shortest form, and each struct without
// its trailing defaults. Tests compare the two.

// nativeRow is a row in the native protocol: its protocol.ScreenRow, and then a cell for each
// column. A number is its MessagePack value. A text or a set has its size in front of that.
type nativeRow struct {
	encoded    string
	keyEnd     int32 // the key follows the header of the ScreenRow
	subjectEnd int32
}

const (
	numberBytes   = 9
	cellSizeBytes = 4
)

// encodeRow encodes row i of a result in the memory of dst. The row lacks the field encoded.
func encodeRow(dst []byte, r *protocol.ScreenResult, i int) (nativeRow, []byte) {
	s := &r.Rows[i]
	attributes := []string{s.Name, s.Status, s.ListingDate, s.Category, s.Group}
	for len(attributes) > 0 && attributes[len(attributes)-1] == "" {
		attributes = attributes[:len(attributes)-1]
	}
	dst = appendText(appendArray(dst[:0], 1+len(attributes)), s.Subject)
	row := nativeRow{keyEnd: int32(len(dst))}
	for _, text := range attributes {
		dst = appendText(dst, text)
	}
	row.subjectEnd = int32(len(dst))
	for k := range r.Columns {
		dst = appendCell(dst, &r.Columns[k], i)
	}
	return row, dst
}

func appendCell(dst []byte, c *protocol.ScreenValues, i int) []byte {
	texts, isText := textsOf(c, i)
	if !isText {
		if protocol.IsMissing(c.Numbers[i]) {
			return append(dst, msgpcode.Nil)
		}
		return binary.BigEndian.AppendUint64(append(dst, msgpcode.Double), math.Float64bits(c.Numbers[i]))
	}
	start := len(dst)
	dst = binary.LittleEndian.AppendUint32(dst, 0)
	if len(texts) == 0 {
		dst = appendArray(dst, 0)
	} else if c.Type == protocol.ValueSet {
		dst = appendArray(appendArray(dst, 1), len(texts))
	}
	for _, text := range texts {
		dst = appendText(dst, text)
	}
	binary.LittleEndian.PutUint32(dst[start:], uint32(len(dst)-start-cellSizeBytes))
	return dst
}

// appendNative appends the event that was compared.
func (d *differ) appendNative(dst []byte, e *Event) []byte {
	d.sent = d.sent[:0]
	for _, c := range d.Changes {
		if c.Sent() {
			d.sent = append(d.sent, d.Rows[c.To])
		}
	}
	if len(d.sent) == 0 || e.page.stale != nil { // only current changes with values are frequent
		return d.messageOf(e).AppendTo(dst)
	}
	const fields = 3 // kind, data and changes
	dst = appendCount(appendArray(dst, fields), int(protocol.WatchChange))
	dst = appendArray(d.appendData(dst), len(d.Changes))
	for _, c := range d.Changes {
		dst = appendChange(dst, c, &d.Row(c).native)
	}
	return dst
}

// appendData appends the protocol.ScreenResult of d.sent, which is not empty.
func (d *differ) appendData(dst []byte) []byte {
	const fields = 4 // without the columns
	if d.LeftOut != 0 {
		dst = appendArray(dst, fieldsWithLeftOut)
	} else {
		dst = appendArray(dst, fields+min(len(d.Columns), 1))
	}
	for _, n := range [...]int{d.Total, d.Kept, d.Universe} {
		dst = appendCount(dst, n)
	}
	dst = appendArray(dst, len(d.sent))
	d.cells = sized(d.cells, len(d.sent))
	for i, r := range d.sent {
		dst = append(dst, r.native.encoded[:r.native.subjectEnd]...)
		d.cells[i] = int(r.native.subjectEnd)
	}
	if len(d.Columns) > 0 || d.LeftOut != 0 {
		dst = appendArray(dst, len(d.Columns))
	}
	for k := range d.Columns {
		dst = d.appendColumn(dst, &d.Columns[k])
	}
	if d.LeftOut != 0 {
		dst = appendCount(append(dst, defaultsBeforeLeftOut...), d.LeftOut)
	}
	return dst
}

// LeftOut is the last field of a protocol.ScreenResult. The fields between the columns and LeftOut
// have their defaults in a change: no notices, 0 unknown, no formats, and no renamed keys.
const (
	fieldsWithLeftOut     = 10
	defaultsBeforeLeftOut = "\x90\x00\x90\x90"
)

// appendColumn appends the protocol.ScreenValues with the next cell of each row in d.sent.
func (d *differ) appendColumn(dst []byte, c *protocol.ScreenValues) []byte {
	const fields = 3 // name, type and values
	emptyLists := 0  // the lists of numbers, texts and sets are in this order
	switch c.Type {
	case protocol.ValueText:
		emptyLists = 1
	case protocol.ValueSet:
		emptyLists = 2
	}
	dst = appendText(appendArray(dst, fields+emptyLists), c.Name)
	dst = appendCount(dst, int(c.Type))
	for range emptyLists {
		dst = appendArray(dst, 0)
	}
	dst = appendArray(dst, len(d.sent))
	if emptyLists == 0 {
		return appendNumbers(dst, d.sent, d.cells)
	}
	for i, r := range d.sent {
		cell := r.native.encoded[d.cells[i]:]
		size := cellSizeBytes + int(binary.LittleEndian.Uint32([]byte(cell[:cellSizeBytes])))
		dst = append(dst, cell[cellSizeBytes:size]...)
		d.cells[i] += size
	}
	return dst
}

// appendNumbers appends the cell of each row at its offset, and advances the offsets. A load and a
// store cost less than the call that append makes.
func appendNumbers(dst []byte, rows []*Row, offsets []int) []byte {
	end := len(dst)
	dst = slices.Grow(dst, numberBytes*len(rows))[:end+numberBytes*len(rows)]
	for i, r := range rows {
		cell, out, size := r.native.encoded[offsets[i]:], dst[end:end+numberBytes], 1
		out[0] = cell[0]
		if cell[0] != msgpcode.Nil {
			binary.LittleEndian.PutUint64(out[1:], binary.LittleEndian.Uint64([]byte(cell[1:numberBytes])))
			size = numberBytes
		}
		offsets[i] += size
		end += size
	}
	return dst[:end]
}

// appendChange appends a protocol.RowChange.
func appendChange(dst []byte, c reorder.Change, r *nativeRow) []byte {
	fields := 2 // flags and subject
	if c.To > 0 {
		fields = 4
	} else if c.From > 0 {
		fields = 3
	}
	dst = append(appendArray(dst, fields), bit(c.From < 0)|bit(c.To < 0)<<1|bit(c.Moved)<<2|bit(c.Changed)<<3)
	dst = append(dst, r.encoded[1:r.keyEnd]...)
	if fields > 2 {
		dst = appendCount(dst, max(c.From, 0))
	}
	if fields > 3 {
		dst = appendCount(dst, c.To)
	}
	return dst
}

func bit(set bool) byte {
	if set {
		return 1
	}
	return 0
}

// appendCount appends a number that fits into 32 bits and is not negative.
func appendCount(dst []byte, n int) []byte {
	if n <= math.MaxInt8 {
		return append(dst, byte(n))
	}
	return appendSize(dst, msgpcode.Uint8, n)
}

// appendArray appends the header of an array. No list of an event has more than 65,535 elements.
func appendArray(dst []byte, n int) []byte {
	if n <= int(msgpcode.FixedArrayMask) {
		return append(dst, msgpcode.FixedArrayLow|byte(n))
	}
	return append(dst, msgpcode.Array16, byte(n>>8), byte(n))
}

func appendText(dst []byte, text string) []byte {
	if len(text) <= int(msgpcode.FixedStrMask) {
		return append(append(dst, msgpcode.FixedStrLow|byte(len(text))), text...)
	}
	return append(appendSize(dst, msgpcode.Str8, len(text)), text...)
}

// appendSize appends a code and a number of 8 bits. The next two codes are for 16 and 32 bits.
func appendSize(dst []byte, code byte, n int) []byte {
	switch {
	case n <= math.MaxUint8:
		return append(dst, code, byte(n))
	case n <= math.MaxUint16:
		return append(dst, code+1, byte(n>>8), byte(n))
	}
	return append(dst, code+2, byte(n>>24), byte(n>>16), byte(n>>8), byte(n))
}
