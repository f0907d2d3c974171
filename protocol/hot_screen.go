package protocol

import "math"

// This file is the hand-written codec of ScreenResult, which is costly to encode because it has a
// value for every row and column. It follows the conventions of hot_queries.go, and tests check
// that it agrees with the wire tags.

// AppendTo appends the message.
func (s *ScreenResult) AppendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	for _, n := range [...]int{s.Total, s.Kept, s.Universe} {
		dst = appendInt(dst, int64(n))
		w.wrote(dst, n != 0)
	}
	dst = appendArray(dst, len(s.Rows))
	for i := range s.Rows {
		dst = s.Rows[i].appendTo(dst)
	}
	w.wrote(dst, len(s.Rows) > 0)
	dst = appendArray(dst, len(s.Columns))
	for i := range s.Columns {
		dst = s.Columns[i].appendTo(dst)
	}
	w.wrote(dst, len(s.Columns) > 0)
	dst = appendNotices(dst, &w, s.Notices)
	if s.Unknown != 0 || s.LeftOut != 0 || len(s.Formats)+len(s.Renamed) > 0 {
		dst = appendInt(dst, int64(s.Unknown))
		w.wrote(dst, s.Unknown != 0)
		dst = appendStrings(dst, s.Formats)
		w.wrote(dst, len(s.Formats) > 0)
		dst = appendRenamed(dst, &w, s.Renamed)
		dst = appendInt(dst, int64(s.LeftOut))
		w.wrote(dst, s.LeftOut != 0)
	}
	return w.finish(dst)
}

// hasNoScreenDetails reports whether an encoded ScreenResult ends before its seventh field,
// Unknown. Such a result has no field that must be removed for an older client, so a gateway does
// not have to decode it.
func hasNoScreenDetails(payload []byte) bool {
	return len(payload) > 0 && payload[0] >= markFixArray && payload[0] <= markFixArray|6
}

// Decode reads the message. The message does not point into payload, which the caller may reuse.
func (s *ScreenResult) Decode(payload []byte) error {
	*s = ScreenResult{Rows: s.Rows[:0], Columns: s.Columns[:0]}
	c := (&cursor{buf: payload, message: "ScreenResult"}).own()
	s.decode(&c)
	return c.end()
}

func (s *ScreenResult) decode(c *cursor) {
	f := c.fields(10)
	if f.next(c, "total") {
		s.Total = c.count()
	}
	if f.next(c, "kept") {
		s.Kept = c.count()
	}
	if f.next(c, "universe") {
		s.Universe = c.count()
	}
	if f.next(c, "rows") {
		s.Rows = resize(s.Rows, c.array(MaxLimit))
		for i := range s.Rows {
			s.Rows[i].decode(c)
		}
	}
	if f.next(c, "columns") {
		s.Columns = resize(s.Columns, c.array(MaxIndicators))
		for i := range s.Columns {
			s.Columns[i].decode(c)
		}
	}
	if f.next(c, "notices") {
		s.Notices = c.notices()
	}
	if f.next(c, "unknown") {
		s.Unknown = c.count()
	}
	if f.next(c, "formats") {
		s.Formats = c.strings(nil, MaxIndicators)
	}
	if f.next(c, "renamed") {
		s.Renamed = c.renamed()
	}
	if f.next(c, "left_out") {
		s.LeftOut = c.count()
	}
}

// screenRowFields names the fields of a ScreenRow in error messages.
var screenRowFields = [...]string{
	"rows.subject", "rows.name", "rows.status", "rows.listing_date", "rows.category", "rows.group",
}

// texts returns pointers to the row's fields, in the order in which they are encoded.
func (s *ScreenRow) texts() [len(screenRowFields)]*string {
	return [...]*string{&s.Subject, &s.Name, &s.Status, &s.ListingDate, &s.Category, &s.Group}
}

func (s *ScreenRow) appendTo(dst []byte) []byte {
	texts := s.texts()
	// Trailing empty fields are omitted.
	n := len(texts)
	for n > 0 && *texts[n-1] == "" {
		n--
	}
	dst = append(dst, markFixArray|byte(n))
	for _, text := range texts[:n] {
		dst = appendString(dst, *text)
	}
	return dst
}

func (s *ScreenRow) decode(c *cursor) {
	*s = ScreenRow{}
	c.field = "rows"
	f := c.fields(len(screenRowFields))
	for i, text := range s.texts() {
		if f.next(c, screenRowFields[i]) {
			*text = c.str()
		}
	}
}

func (s *ScreenValues) appendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = appendString(dst, s.Name)
	w.wrote(dst, s.Name != "")
	dst = appendUint(dst, uint64(s.Type))
	w.wrote(dst, s.Type != 0)
	dst = appendArray(dst, len(s.Numbers))
	for _, n := range s.Numbers {
		dst = appendFloat(dst, n)
	}
	w.wrote(dst, len(s.Numbers) > 0)
	dst = appendStrings(dst, s.Texts)
	w.wrote(dst, len(s.Texts) > 0)
	dst = appendArray(dst, len(s.Sets))
	for i := range s.Sets {
		dst = s.Sets[i].appendTo(dst)
	}
	w.wrote(dst, len(s.Sets) > 0)
	return w.finish(dst)
}

func (s *ScreenValues) decode(c *cursor) {
	*s = ScreenValues{Numbers: s.Numbers[:0], Texts: s.Texts[:0], Sets: s.Sets[:0]}
	c.field = "columns"
	f := c.fields(5)
	if f.next(c, "columns.name") {
		s.Name = c.str()
	}
	if f.next(c, "columns.type") {
		s.Type = ValueType(c.uint(math.MaxUint8))
	}
	if f.next(c, "columns.numbers") {
		s.Numbers = resize(s.Numbers, c.array(MaxLimit))
		for i := range s.Numbers {
			s.Numbers[i] = c.float()
		}
	}
	if f.next(c, "columns.texts") {
		s.Texts = c.strings(s.Texts, MaxLimit)
	}
	if f.next(c, "columns.sets") {
		s.Sets = resize(s.Sets, c.array(MaxLimit))
		for i := range s.Sets {
			s.Sets[i].decode(c)
		}
	}
}

func (t *TextSet) appendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = appendStrings(dst, t.Texts)
	w.wrote(dst, len(t.Texts) > 0)
	return w.finish(dst)
}

func (t *TextSet) decode(c *cursor) {
	t.Texts = t.Texts[:0]
	c.field = "columns.sets"
	if f := c.fields(1); f.next(c, "columns.sets.texts") {
		t.Texts = c.strings(t.Texts, MaxTags)
	}
}
