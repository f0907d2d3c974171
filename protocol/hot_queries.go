package protocol

import "math"

// This file has the hand-written codecs of the most frequent queries: Snapshot, Period and Recent.
// The wire tags of the structs define the encoding. TestWrittenOutCodecsAreThoseOfTheLayouts and
// the fuzz tests check that these codecs agree with the tags.
//
// An encoder appends each field, and then tells a fieldWriter whether the field differs from its
// default. fieldWriter.finish removes the trailing defaults. A decoder calls the method next before
// each field, to learn whether the field is present.

// reset empties the view, and keeps the memory of its slices.
func (v *View) reset() { *v = View{IDs: v.IDs[:0], ReportTypes: v.ReportTypes[:0]} }

func (v *View) appendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = appendString(dst, v.Table)
	w.wrote(dst, v.Table != "")
	dst = appendStrings(dst, v.IDs)
	w.wrote(dst, len(v.IDs) > 0)
	dst = appendStrings(dst, v.ReportTypes)
	w.wrote(dst, len(v.ReportTypes) > 0)
	dst = appendInstant(dst, v.KnownAt)
	w.wrote(dst, v.KnownAt.Given)
	dst = appendUint(dst, uint64(v.With))
	w.wrote(dst, v.With != 0)
	if len(v.Numbers) > 0 {
		dst = appendBin(dst, v.Numbers)
		w.wrote(dst, true)
	}
	return w.finish(dst)
}

func (v *View) decode(c *cursor) {
	f := c.fields(6)
	if f.next(c, "table") {
		v.Table = c.str()
	}
	if f.next(c, "ids") {
		v.IDs = c.strings(v.IDs, maxList)
	}
	if f.next(c, "report_types") {
		v.ReportTypes = c.strings(v.ReportTypes, maxList)
	}
	if f.next(c, "known_at") {
		v.KnownAt = c.instant()
	}
	if f.next(c, "with") {
		v.With = With(c.uint(math.MaxUint8))
	}
	if f.next(c, "numbers") {
		v.Numbers = c.bin()
	}
}

func (r *Ranking) appendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = appendString(dst, r.Field)
	w.wrote(dst, r.Field != "")
	dst = appendInt(dst, int64(r.Order))
	w.wrote(dst, r.Order != Descending)
	dst = appendInt(dst, int64(r.Offset))
	w.wrote(dst, r.Offset != 0)
	dst = appendInt(dst, int64(r.Limit))
	w.wrote(dst, r.Limit != 0)
	return w.finish(dst)
}

func (r *Ranking) decode(c *cursor) {
	f := c.fields(4)
	if f.next(c, "field") {
		r.Field = c.str()
	}
	if f.next(c, "order") {
		r.Order = Order(c.int(math.MinInt8, math.MaxInt8))
	}
	if f.next(c, "offset") {
		r.Offset = c.count()
	}
	if f.next(c, "limit") {
		r.Limit = c.count()
	}
}

func (r *Range) given() bool { return r.From.Given || r.To.Given }

func (r *Range) appendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = appendInstant(dst, r.From)
	w.wrote(dst, r.From.Given)
	dst = appendInstant(dst, r.To)
	w.wrote(dst, r.To.Given)
	return w.finish(dst)
}

func (r *Range) decode(c *cursor) {
	f := c.fields(2)
	if f.next(c, "from") {
		r.From = c.instant()
	}
	if f.next(c, "to") {
		r.To = c.instant()
	}
}

// AppendTo appends the message.
func (s *Snapshot) AppendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = s.View.appendTo(dst)
	w.wrote(dst, true)
	dst = s.Ranking.appendTo(dst)
	w.wrote(dst, s.Ranking != Ranking{})
	dst = appendStrings(dst, s.Subjects)
	w.wrote(dst, len(s.Subjects) > 0)
	dst = appendString(dst, s.Topic)
	w.wrote(dst, s.Topic != "")
	dst = appendInstant(dst, s.Timestamp)
	w.wrote(dst, s.Timestamp.Given)
	dst = s.Range.appendTo(dst)
	w.wrote(dst, s.Range.given())
	dst = appendString(dst, s.Where)
	w.wrote(dst, s.Where != "")
	if s.Notices || s.Fresh != "" {
		dst = appendFlag(dst, s.Notices)
		w.wrote(dst, s.Notices)
		dst = appendString(dst, s.Fresh)
		w.wrote(dst, s.Fresh != "")
	}
	return w.finish(dst)
}

// Decode reads the message, which then points into payload.
func (s *Snapshot) Decode(payload []byte) error {
	s.View.reset()
	s.Ranking = Ranking{}
	s.Subjects, s.Topic = s.Subjects[:0], ""
	s.Timestamp = Instant{}
	s.Range = Range{}
	s.Where = ""
	s.Notices, s.Fresh = false, ""
	c := cursor{buf: payload, message: "Snapshot"}
	f := c.fields(9)
	if f.next(&c, "view") {
		s.View.decode(&c)
	}
	if f.next(&c, "ranking") {
		s.Ranking.decode(&c)
	}
	if f.next(&c, "subjects") {
		s.Subjects = c.strings(s.Subjects, maxList)
	}
	if f.next(&c, "topic") {
		s.Topic = c.str()
	}
	if f.next(&c, "timestamp") {
		s.Timestamp = c.instant()
	}
	if f.next(&c, "range") {
		s.Range.decode(&c)
	}
	if f.next(&c, "where") {
		s.Where = c.str()
	}
	if f.next(&c, "notices") {
		s.Notices = c.uint(1) != 0
	}
	if f.next(&c, "fresh") {
		s.Fresh = c.str()
	}
	return c.end()
}

// AppendTo appends the message.
func (p *Period) AppendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = p.View.appendTo(dst)
	w.wrote(dst, true)
	dst = appendStrings(dst, p.Subjects)
	w.wrote(dst, len(p.Subjects) > 0)
	dst = p.Range.appendTo(dst)
	w.wrote(dst, p.Range.given())
	for _, flag := range [...]bool{p.OmitInherited, p.Adjusted, p.AsFiled} {
		dst = appendFlag(dst, flag)
		w.wrote(dst, flag)
	}
	return w.finish(dst)
}

// Decode reads the message, which then points into payload.
func (p *Period) Decode(payload []byte) error {
	p.View.reset()
	*p = Period{View: p.View, Subjects: p.Subjects[:0]}
	c := cursor{buf: payload, message: "Period"}
	f := c.fields(6)
	if f.next(&c, "view") {
		p.View.decode(&c)
	}
	if f.next(&c, "subjects") {
		p.Subjects = c.strings(p.Subjects, maxList)
	}
	if f.next(&c, "range") {
		p.Range.decode(&c)
	}
	if f.next(&c, "omit_inherited") {
		p.OmitInherited = c.uint(1) != 0
	}
	if f.next(&c, "adjusted") {
		p.Adjusted = c.uint(1) != 0
	}
	if f.next(&c, "as_filed") {
		p.AsFiled = c.uint(1) != 0
	}
	return c.end()
}

// AppendTo appends the message.
func (r *Recent) AppendTo(dst []byte) []byte {
	dst, w := beginFields(dst)
	dst = r.View.appendTo(dst)
	w.wrote(dst, true)
	dst = appendStrings(dst, r.Subjects)
	w.wrote(dst, len(r.Subjects) > 0)
	dst = appendInts(dst, r.Periods)
	w.wrote(dst, len(r.Periods) > 0)
	dst = appendInt(dst, int64(r.Limit))
	w.wrote(dst, r.Limit != 0)
	dst = appendFlag(dst, r.Adjusted)
	w.wrote(dst, r.Adjusted)
	return w.finish(dst)
}

// Decode reads the message, which then points into payload.
func (r *Recent) Decode(payload []byte) error {
	r.View.reset()
	*r = Recent{View: r.View, Subjects: r.Subjects[:0], Periods: r.Periods[:0]}
	c := cursor{buf: payload, message: "Recent"}
	f := c.fields(5)
	if f.next(&c, "view") {
		r.View.decode(&c)
	}
	if f.next(&c, "subjects") {
		r.Subjects = c.strings(r.Subjects, maxList)
	}
	if f.next(&c, "periods") {
		r.Periods = c.ints(r.Periods, maxList)
	}
	if f.next(&c, "limit") {
		r.Limit = c.count()
	}
	if f.next(&c, "adjusted") {
		r.Adjusted = c.uint(1) != 0
	}
	return c.end()
}
