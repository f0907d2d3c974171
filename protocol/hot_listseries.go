package protocol

import (
	"encoding/binary"
	"slices"
)

// ListSeries is the fast path's form of the requests Period and Recent, which read the reports of a
// list of subjects. It covers the usual requests, which have a range of dates (Period) or a number
// of reports (Recent), and no further options. The response has the subjects' keys, and the values
// and the Head of each report: its dates, type, period and year.
//
// The request is parsed in place, by the conventions of hot_listranking.go.
type ListSeries struct {
	Listed
	// Range is set for a Period.
	Range Range
	// Limit is set for a Recent.
	Limit int
}

// Read parses the payload of a Period or a Recent into l, which then points into payload. It
// returns false if the request has another form or is invalid. The caller must then use the Decode
// method of the message.
func (l *ListSeries) Read(op Op, payload []byte) bool {
	l.reset()
	l.Range, l.Limit = Range{}, 0
	// The payload must be an array of 1 to 4 fields. The subtraction of bytes wraps around, so an
	// empty array or another marker also gives more than 3. A payload of fewer than 4 bytes has no
	// room for a view.
	if len(payload) < 4 || payload[0]-markFixArray-1 > 3 {
		return false
	}
	at := l.readView(payload)
	fields := payload[0] - markFixArray
	if fields > 1 {
		at = l.readSubjects(payload, at)
	}
	switch {
	case fields < 3:
		// The request has only a view and subjects.
	case op == OpPeriod && fields == 3:
		at = l.Range.read(payload, at)
	case op == OpRecent && fields == 4 && at < len(payload) && payload[at] == markFixArray:
		// The list of periods is empty, and the limit follows it.
		l.Limit, at = smallInteger(payload, at+1)
	default:
		return false
	}
	eitherKeysOrNumbers := (len(l.Subjects) > 0) != (len(l.Numbers) > 0)
	return at == len(payload) && eitherKeysOrNumbers
}

// read parses the Range that begins at b[at], and returns the offset after it.
func (r *Range) read(b []byte, at int) int {
	if at >= len(b) || b[at]-markFixArray > 2 {
		return badOffset
	}
	fields := b[at] - markFixArray
	at++
	if fields > 0 {
		r.From, at = recentInstant(b, at)
	}
	if fields > 1 {
		r.To, at = recentInstant(b, at)
	}
	return at
}

// recentInstant parses an Instant that is nil or a 32-bit unsigned integer, which covers the years
// 1970 to 2106. It also returns the offset after the value. "Recent" refers to these years, not to
// the request Recent.
func recentInstant(b []byte, at int) (i Instant, end int) {
	switch {
	case at < len(b) && b[at] == markNil:
		return Instant{}, at + 1
	case at+5 <= len(b) && b[at] == markUint32:
		return At(int64(binary.BigEndian.Uint32(b[at+1:]))), at + 5
	}
	return Instant{}, badOffset
}

// SeriesPage is the response to a ListSeries. It holds the same information as the values and heads
// of a Result, but refers to the packed reports instead of copying them.
type SeriesPage struct {
	// Rows and Columns must be at least 1.
	Rows, Columns int
	// Reports holds the reports of all subjects, in the order of the subjects.
	Reports []PackedReports
	// Keys holds the key of each subject.
	Keys []ShortKey
	// Long has the same indexes as Keys. Long[i] is the key of subject i if that key does not fit a
	// ShortKey, and is unused otherwise.
	Long []string
	// Groups[i] is the number of rows of subject i. A row is one report.
	Groups []int32
	// Types and Periods are the names of the report types and periods, indexed by their numbers in
	// a packed head.
	Types, Periods []string

	// heads is a buffer for the packed heads, arranged by column.
	heads []uint64
	// missing is a buffer for the bitmap of missing values.
	missing []byte
}

// AppendTo appends the same bytes as Result.AppendTo would. It writes the values directly into dst.
func (s *SeriesPage) AppendTo(dst []byte) []byte {
	// Each value takes 8 bytes.
	size := 8 * s.Rows * s.Columns
	// The eight fields are the flags, the number of rows, the values, the bitmap of missing values,
	// the keys, the attributes of the subjects, the groups, and the heads.
	dst = append(dst, markFixArray|8)
	dst = appendUint(dst, uint64(WithReports))
	dst = appendUint(dst, uint64(s.Rows))
	dst = appendSize(dst, markBin8, size)
	at := len(dst)
	dst = slices.Grow(dst, size+spareBytes)[:at+size]
	heads := s.transpose(dst[at:])
	dst = s.appendMissing(dst, at)
	dst = s.appendKeys(dst)
	// The response has no attributes of subjects.
	dst = appendNil(dst)
	dst = appendArray(dst, len(s.Groups))
	for _, rows := range s.Groups {
		dst = appendUint(dst, uint64(rows))
	}
	return heads.appendTo(dst, s.Types, s.Periods)
}

// transpose writes the values of all reports to values, column by column, and returns their heads.
// It reads each report only once.
func (s *SeriesPage) transpose(values []byte) headColumns {
	s.heads = resize(s.heads, HeadWords*s.Rows+spareWords)
	row := 0
	for i := range s.Reports {
		if r := &s.Reports[i]; len(r.Words) > 0 {
			row += r.transpose(values[8*row:], s.heads[row:], s.Rows)
		}
	}
	// s.heads now holds the first words of all heads, then the second words, and then the third.
	// The rows of each column are therefore adjacent, which is a stride of 1.
	return headColumns{dates: s.heads, declared: s.heads[s.Rows:], metas: s.heads[2*s.Rows:], rows: s.Rows, stride: 1}
}

// appendMissing appends the bitmap of the missing values among the values in dst[at:], or nil if no
// value is missing.
func (s *SeriesPage) appendMissing(dst []byte, at int) []byte {
	// markMissing reads 8 values, or 64 bytes, for each byte of the bitmap. It may thus read past
	// len(dst), into the spare capacity that AppendTo has reserved. Zero those bytes, so that they
	// do not look like missing values. The conversion to an array does that in one assignment.
	*(*[spareBytes]byte)(dst[len(dst):cap(dst)]) = [spareBytes]byte{}
	s.missing = resize(s.missing, (s.Rows*s.Columns+7)/8)
	if !markMissing(s.missing, dst[at:at+64*len(s.missing)]) {
		return appendNil(dst)
	}
	return appendBin(dst, s.missing)
}

// appendKeys appends the list of the subjects' keys.
func (s *SeriesPage) appendKeys(dst []byte) []byte {
	dst = slices.Grow(appendArray(dst, len(s.Keys)), len(ShortKey{})*len(s.Keys))
	for i := range s.Keys {
		if k := &s.Keys[i]; !k.IsLong() {
			dst = k.AppendTo(dst)
		} else {
			dst = AppendLongKey(dst, s.Long[i], len(s.Keys)-i)
		}
	}
	return dst
}
