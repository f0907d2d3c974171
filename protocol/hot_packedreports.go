package protocol

import (
	"math"
	"slices"
)

// NoDate is the declare date in a packed head whose report has no declare date.
const NoDate = math.MinInt64

// A packed head is a Head in three words without pointers. The first word is the report date, and
// the second is the declare date or NoDate. The third, the meta word, holds the year, the period
// and the report type, from the lowest bits up. The period and the type are indexes into lists of
// names.
const (
	HeadWords = 3
	// HeadYearBits is the width of the year, which is never 0.
	HeadYearBits = 14
	// HeadNameBits is the width of the period, and of the report type.
	HeadNameBits = 25
)

// PackedReports holds consecutive reports of one subject. Each report is a packed head followed by
// its values.
type PackedReports struct {
	Words []uint64
	// Width is the number of words in each report.
	Width int
	// Places holds, for each column of the response, the index of its word within a report. It is 0
	// if the reports do not have that column.
	Places []int32
}

// PackHeads allocates packed heads for the given number of rows, and returns them for the caller to
// fill in. It is for a result that will only be encoded (Result.EncodeOnly). types and periods are
// the names that the heads refer to. Neither list may have duplicates.
func (r *Result) PackHeads(rows int, types, periods []string) []uint64 {
	r.types, r.periods = types, periods
	r.packed = slices.Grow(r.packed[:0], HeadWords*rows)[:HeadWords*rows]
	return r.packed
}

// AppendGroup appends a group of rows that all belong to one subject. An EncodeOnly result stores
// the subject only once, and counts the other rows in r.folded.
func (r *Result) AppendGroup(s *Subject, k ShortKey, rows int) {
	r.Groups = append(r.Groups, int32(r.Rows()+rows))
	if r.EncodeOnly && rows > 1 {
		r.folded += rows - 1
		rows = 1
	}
	for range rows {
		r.AppendRow(s, k)
	}
}

// headColumns gives access to packed heads by column. The three slices hold the report dates, the
// declare dates and the meta words. In each slice, row i is at index i*stride.
type headColumns struct {
	dates, declared, metas []uint64
	rows, stride           int
}

// headsByRow returns the columns of packed heads that are stored row after row. There must be at
// least one head.
func headsByRow(packed []uint64) headColumns {
	return headColumns{packed, packed[1:], packed[2:], len(packed) / HeadWords, HeadWords}
}

// appendTo appends the same bytes as appendHeads. It encodes each column directly into dst, and
// compares names by their indexes.
func (h *headColumns) appendTo(dst []byte, types, periods []string) []byte {
	// The five columns are the report dates, the declare dates, the types, the periods and the
	// years.
	dst = appendArray(dst, 5)
	dst = h.appendIntegers(dst, h.dates, &uint32Dates, false)
	dst = h.appendIntegers(dst, h.declared, &uint32Dates, true)
	dst = h.appendTexts(dst, HeadYearBits+HeadNameBits, types)
	dst = h.appendTexts(dst, HeadYearBits, periods)
	return h.appendIntegers(dst, h.metas, &usualYears, false)
}

// maxInteger is the maximum size of an encoded integer, in bytes.
const maxInteger = 9

// appendIntegers appends a column of integers, most of which lie in the range that f describes. If
// optional is true, NoDate is encoded as nil.
func (h *headColumns) appendIntegers(dst []byte, words []uint64, f *integerForm, optional bool) []byte {
	dst = slices.Grow(appendArray(dst, h.rows), maxInteger*h.rows+spareBytes)
	for i := 0; i < h.rows; {
		// Encode a run of values of the usual form in bulk, and then the following other values one
		// at a time.
		n := f.put(dst[len(dst):cap(dst)], words[i*h.stride:], h.stride, h.rows-i)
		dst = dst[:len(dst)+n*f.size]
		i += n
		for ; i < h.rows; i++ {
			v := int64(words[i*h.stride] & f.mask)
			if f.fits(v) {
				break
			}
			if optional && v == NoDate {
				dst = appendNil(dst)
			} else {
				dst = appendInt(dst, v)
			}
		}
	}
	return dst
}

// appendTexts appends the column of report types or of periods. bit is the offset of the name's
// index in the meta word.
func (h *headColumns) appendTexts(dst []byte, bit uint, texts []string) []byte {
	var dictionary nameDictionary
	dst = appendArray(dst, h.rows)
	for i := 0; i < h.rows; {
		// Encode one name in the general way, and then as many known names as possible in bulk.
		dst = dictionary.appendName(dst, nameNumber(h.metas[i*h.stride], bit), texts)
		i++
		if i < h.rows {
			dst = slices.Grow(dst, h.rows-i)
			n := dictionary.putKnown(dst[len(dst):len(dst)+h.rows-i], h.metas[i*h.stride:], h.stride, bit)
			dst = dst[:len(dst)+n]
			i += n
		}
	}
	return dst
}

// nameNumber extracts the index of a report type or a period from a meta word.
func nameNumber(meta uint64, bit uint) uint32 { return uint32(meta>>(bit&63)) & (1<<HeadNameBits - 1) }

// nameDictionary remembers which names a column has sent. A name is sent as text the first time,
// and afterwards as its index in the dictionary. The dictionary identifies a name by its number in
// the packed heads (see nameNumber).
type nameDictionary struct {
	// places finds small numbers without a search. places[number] is 1 plus the name's index in the
	// dictionary, or 0 if the name is not in the dictionary.
	places [64]byte
	// numbers[:n] holds the numbers of the names in the dictionary, in the order of their first
	// use.
	numbers [maxDictionary]uint32
	n       int
}

// putKnown writes the dictionary index of each row's name to dst. It stops at the first name that
// is not in places, and returns the number of rows that it wrote.
//
//go:noinline
func (n *nameDictionary) putKnown(dst []byte, metas []uint64, stride int, bit uint) int {
	at := 0
	for i := range dst {
		number := nameNumber(metas[at], bit)
		if number >= uint32(len(n.places)) || n.places[number] == 0 {
			return i
		}
		dst[i] = n.places[number] - 1
		at += stride
	}
	return len(dst)
}

// appendName appends the dictionary index of a name. If the name is not in the dictionary, it
// appends the name itself, and adds it to the dictionary if there is room.
func (n *nameDictionary) appendName(dst []byte, number uint32, texts []string) []byte {
	if place := slices.Index(n.numbers[:n.n], number); place >= 0 {
		return append(dst, byte(place))
	}
	if n.n < maxDictionary {
		n.numbers[n.n] = number
		n.n++
		if number < uint32(len(n.places)) {
			n.places[number] = byte(n.n)
		}
	}
	return appendString(dst, texts[number])
}
