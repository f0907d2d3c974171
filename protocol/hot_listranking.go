package protocol

import (
	"encoding/binary"
	"slices"
)

// This file is a fast path for the most frequent rankings. It parses the request in place, and lets
// the engine write values directly into the response. That costs a node less CPU time than decoding
// a Snapshot and encoding a Result.
//
// The parsing functions take a buffer (b) and an offset in it (at), and return the offset after the
// value. If the value does not have the expected form, they return badOffset. Every function
// rejects that offset in turn, so the caller checks only once, at the end.
//
// Tests such as b[at]-markFixArray > 4 rely on the wraparound of bytes: one comparison rejects both
// another marker and an array of more than 4 elements. Subtracting a further 1, as in
// b[at]-markFixArray-1, also rejects an empty array, because its length wraps around to 255.

// ListRanking is a Snapshot of the most frequent form. It ranks a list of subjects or a topic by
// the newest reports, now or at a date, and its response has only keys and values.
type ListRanking struct {
	Listed
	Ranking
	// Topic replaces the list of subjects if it is not empty.
	Topic     string
	Timestamp Instant
	// LeavesOut is true if the ranking of a topic has FreshCurrent.
	LeavesOut bool
}

// Listed holds the fields that ListRanking and ListSeries have in common.
type Listed struct {
	// View is the table name and the indicator IDs, still encoded. An application sends the same
	// bytes in many requests, so they can serve as a cache key. ViewNames decodes them.
	View []byte
	// With holds the flags that ask for optional parts of the response. Only WithMore is supported.
	With     With
	Subjects []string
	// Numbers replaces Subjects if the request lists its subjects by number.
	Numbers Numbers
}

func (l *Listed) reset() { *l = Listed{Subjects: l.Subjects[:0]} }

// These are the limits of a ListRanking, and of the responses that AppendPage writes.
const (
	// MaxListed is the maximum number of subjects in a request.
	MaxListed      = 256
	MaxPageRows    = 64
	MaxPageColumns = maxFixArray
)

// Read parses the payload of a Snapshot into l, which then points into payload. It returns false if
// the request has another form or is invalid. The caller must then use Snapshot.Decode.
func (l *ListRanking) Read(payload []byte) bool {
	fields := l.begin(payload)
	if fields == 0 {
		return false
	}
	at := l.readView(payload)
	if fields > 1 {
		at = l.readRanking(payload, at)
	}
	if fields > 2 {
		at = l.readSubjects(payload, at)
	}
	if fields > 3 {
		at = l.readTopicAndTimestamp(payload, at, fields)
	}
	return at == len(payload) && l.hasOneUniverse(len(l.Subjects))
}

// begin resets l, and returns the number of fields in a payload. The fast path supports the first
// five fields of a Snapshot: view, ranking, subjects, topic and timestamp. It returns 0 if the
// payload has more, unless it may end with currentTail.
func (l *ListRanking) begin(payload []byte) (fields int) {
	l.reset()
	l.Ranking, l.Topic, l.Timestamp, l.LeavesOut = Ranking{}, "", Instant{}, false
	// Four bytes are the headers of the payload, the view, the table name and the IDs. readView
	// relies on this check to read the view's header.
	if len(payload) < 4 || payload[0]-markFixArray > 5 && payload[0] != markFixArray|fieldsWithFresh {
		return 0
	}
	return int(payload[0] - markFixArray)
}

// hasOneUniverse reports whether the request selects its subjects in exactly one way: by key, by
// number or by topic. keyCount is the number of keys. With a topic, the limit must also be at most
// MaxListed.
func (l *ListRanking) hasOneUniverse(keyCount int) bool {
	if l.Topic != "" {
		return keyCount == 0 && len(l.Numbers) == 0 && l.Limit <= MaxListed
	}
	return (keyCount > 0) != (len(l.Numbers) > 0)
}

// badOffset is the offset that the parsing functions return for a value of an unexpected form. It
// lies beyond the end of any payload.
const badOffset = 1 << 30

// Check returns the same result as Read, but skips the subjects instead of storing them. It is for
// a gateway that only forwards the request.
func (l *ListRanking) Check(payload []byte) bool {
	fields := l.begin(payload)
	if fields == 0 {
		return false
	}
	at, keyCount := l.readView(payload), 0
	if fields > 1 {
		at = l.readRanking(payload, at)
	}
	if fields > 2 {
		keyCount, at = readListHeader(payload, at)
		at = stringsEnd(payload, at, keyCount)
	}
	if fields > 3 {
		at = l.readTopicAndTimestamp(payload, at, fields)
	}
	return at == len(payload) && l.hasOneUniverse(keyCount)
}

// stringsEnd skips n strings of 1 to 31 bytes each.
//
// Most keys are as long as the previous key, so the inner loop advances by a constant step while
// the marker repeats. The processor can then predict where each string begins, instead of waiting
// for the length of the previous string.
func stringsEnd(b []byte, at, n int) int {
	for n > 0 {
		if at >= len(b) || b[at]-markFixStr-1 >= maxFixStr {
			return badOffset
		}
		mark := b[at]
		for step := 1 + int(mark-markFixStr); n > 0 && at < len(b) && b[at] == mark; n-- {
			at += step
		}
	}
	return at
}

// readView parses the View that is the first field of a payload.
func (l *Listed) readView(b []byte) int {
	fields := b[1] - markFixArray
	// The fields of a view are "table", "ids", "report_types", "known_at", "with" and "numbers".
	// Trailing defaults are omitted, so a supported view ends after "ids", "with" or "numbers".
	if fields != 2 && fields != 5 && fields != 6 {
		return badOffset
	}
	at := shortStringEnd(b, 2)
	// ids must be an array of 1 to 15 strings.
	if at >= len(b) || b[at]-markFixArray-1 > maxFixArray-1 {
		return badOffset
	}
	ids := b[at] - markFixArray
	at++
	for ; ids > 0; ids-- {
		at = shortStringEnd(b, at)
	}
	if at > len(b) {
		return badOffset
	}
	l.View = b[2:at]
	if fields == 2 {
		return at
	}
	// "report_types" must be empty, "known_at" must be nil, and "with" may have only the flag
	// WithMore. Each of them then takes one byte.
	if at+3 > len(b) || b[at] != markFixArray || b[at+1] != markNil || b[at+2]&^byte(WithMore) != 0 {
		return badOffset
	}
	l.With = With(b[at+2])
	at += 3
	if fields == 5 {
		return at
	}
	// "numbers" is a msgpack byte string that holds an epoch and the subject numbers.
	size := 0
	switch {
	case at+2 <= len(b) && b[at] == markBin8:
		size, at = int(b[at+1]), at+2
	case at+3 <= len(b) && b[at] == markBin16:
		size, at = int(binary.BigEndian.Uint16(b[at+1:])), at+3
	}
	if size == 0 || size > epochBytes+numberBytes*MaxListed || at+size > len(b) {
		return badOffset
	}
	l.Numbers = b[at : at+size]
	return at + size
}

// readRanking parses a Ranking, whose fields are "field", "order", "offset" and "limit".
func (l *ListRanking) readRanking(b []byte, at int) int {
	if at >= len(b) || b[at]-markFixArray > 4 {
		return badOffset
	}
	fields := b[at] - markFixArray
	at++
	if fields > 0 {
		end := shortStringEnd(b, at)
		if end > len(b) {
			return badOffset
		}
		l.Field = borrow(b[at+1 : end])
		at = end
	}
	if fields > 1 {
		if at >= len(b) || b[at] > byte(Ascending) {
			return badOffset
		}
		l.Order = Order(b[at])
		at++
	}
	if fields > 2 {
		l.Offset, at = smallInteger(b, at)
	}
	if fields > 3 {
		l.Limit, at = smallInteger(b, at)
	}
	return at
}

// A ranking of a topic with FreshCurrent has fieldsWithFresh fields. If it has no range, condition
// or notices, currentTail follows its timestamp.
const (
	fieldsWithFresh = 9
	currentTail     = "\x90\xa0\x00\xa7" + FreshCurrent
)

// readTopicAndTimestamp parses the topic, and all later fields of the payload.
func (l *ListRanking) readTopicAndTimestamp(b []byte, at, fields int) int {
	end := shortStringEnd(b, at)
	if end > len(b) {
		return badOffset
	}
	l.Topic = borrow(b[at+1 : end])
	at = end
	if fields > 4 {
		l.Timestamp, at = recentInstant(b, at)
	}
	if fields == fieldsWithFresh {
		if at > len(b) || string(b[at:]) != currentTail || l.Topic == "" {
			return badOffset
		}
		l.LeavesOut, at = true, len(b)
	}
	return at
}

// readListHeader parses the header of a list of subjects. It returns their number, and the offset
// of the first subject.
func readListHeader(b []byte, at int) (n, begin int) {
	switch {
	case at < len(b) && b[at]-markFixArray <= maxFixArray:
		n, at = int(b[at]-markFixArray), at+1
	case at+3 <= len(b) && b[at] == markArray16:
		n, at = int(binary.BigEndian.Uint16(b[at+1:])), at+3
	default:
		return 0, badOffset
	}
	if n > MaxListed {
		return 0, badOffset
	}
	return n, at
}

// readSubjects parses a list of subject keys into l.Subjects.
func (l *Listed) readSubjects(b []byte, at int) int {
	n, at := readListHeader(b, at)
	l.Subjects = resize(l.Subjects, n)
	if done, end := shortStrings(l.Subjects, b, at); done == n {
		return end
	}
	return badOffset
}

// shortStringEnd skips a string of at most 31 bytes.
func shortStringEnd(b []byte, at int) int {
	if at >= len(b) || b[at]-markFixStr > maxFixStr {
		return badOffset
	}
	return at + 1 + int(b[at]-markFixStr)
}

// smallInteger parses an integer from 0 to math.MaxInt32.
func smallInteger(b []byte, at int) (v, end int) {
	switch {
	case at < len(b) && b[at] <= maxFixInt:
		return int(b[at]), at + 1
	case at+2 <= len(b) && b[at] == markUint8:
		return int(b[at+1]), at + 2
	case at+3 <= len(b) && b[at] == markUint16:
		return int(binary.BigEndian.Uint16(b[at+1:])), at + 3
	case at+5 <= len(b) && b[at] == markUint32 && b[at+1] <= maxFixInt:
		return int(binary.BigEndian.Uint32(b[at+1:])), at + 5
	}
	return 0, badOffset
}

// ViewNames decodes the table name and the indicator IDs of a Listed.View, or of a copy of it. The
// strings point into view, and ids reuses the memory of dst.
func ViewNames(view []byte, dst []string) (table string, ids []string) {
	c := cursor{buf: view}
	table = c.str()
	return table, c.strings(dst, maxFixArray)
}

// AppendPage begins an encoded Result with the given numbers of rows and columns. It lets the
// caller write values and keys directly into the response, with the same bytes as Result.AppendTo.
//
// It returns the extended dst, and the part of it that is reserved for the values. The caller fills
// in the values column by column, as 8 bytes each in little-endian order, and then calls
// AppendMissing.
func AppendPage(dst []byte, with With, rows, columns int) (_, values []byte) {
	size := 8 * rows * columns
	// The five fields are the flags, the number of rows, the values, the bitmap of missing values,
	// and the keys.
	dst = append(dst, markFixArray|5)
	dst = appendUint(dst, uint64(with))
	dst = appendUint(dst, uint64(rows))
	dst = appendSize(dst, markBin8, size)
	at := len(dst)
	dst = slices.Grow(dst, size+pageRest(rows))[:at+size]
	return dst, dst[at:]
}

// pageRest returns the capacity that a page needs after its values: for the bitmap of missing
// values, for short keys, and for the bytes that ShortKey.AppendTo overwrites beyond the last key.
func pageRest(rows int) int {
	// The bitmap and the list of keys each have a header of at most 3 bytes. AppendMissing writes
	// the bitmap in whole words of 8 bytes.
	return 3 + 8*(MaxPageRows*MaxPageColumns/64+1) + 3 + len(ShortKey{})*(rows+1)
}

// AppendMissing appends the bitmap of a page's missing values, and the header of its list of keys.
// The caller then appends the keys. missing has one word for each column, with one bit for each
// row.
func AppendMissing(dst []byte, rows int, missing []uint64) []byte {
	// Concatenate the bits of all columns. The next column begins in word bitCount/64, at bit
	// bitCount%64.
	var words [MaxPageRows*MaxPageColumns/64 + 1]uint64
	anyMissing, bitCount := uint64(0), 0
	for _, bits := range missing {
		anyMissing |= bits
		words[bitCount>>6] |= bits << (bitCount & 63)
		// These are the bits that overflow into the next word. The shift gives 0 if the column
		// begins a word.
		words[bitCount>>6+1] |= bits >> (64 - bitCount&63)
		bitCount += rows
	}
	if anyMissing == 0 {
		return appendArray(appendNil(dst), rows)
	}
	size := (bitCount + 7) / 8
	dst = appendSize(dst, markBin8, size)
	end := len(dst) + size
	for i := 0; 8*i < size; i++ {
		dst = binary.LittleEndian.AppendUint64(dst, words[i])
	}
	return appendArray(dst[:end], rows)
}

// AppendTo appends the key as a msgpack string. The key must not be long, and dst must have
// capacity for 16 more bytes.
func (s *ShortKey) AppendTo(dst []byte) []byte {
	at := len(dst)
	// Copying all 16 bytes is faster than copying the exact length. The next key overwrites the
	// excess.
	*(*ShortKey)(dst[at : at+len(s)]) = *s
	return dst[:at+1+int(s[0]&maxFixStr)]
}

// AppendLongKey appends a key that does not fit a ShortKey. It also reserves capacity for the given
// number of further short keys.
func AppendLongKey(dst []byte, key string, more int) []byte {
	return slices.Grow(appendString(dst, key), len(ShortKey{})*(more+1))
}
