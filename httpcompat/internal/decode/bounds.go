package decode

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/dates"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bound is a time of a request, as it was written.
type Bound = dates.Bound

// Bounds are all such times of a request.
type Bounds = dates.Bounds

// Bounds returns those of the last body.
func (d *Decoder) Bounds() *Bounds { return &d.reader.bounds }

// RowDates returns the dates of each report of the last body, or nil if none has an offset. The
// node can convert such dates from their seconds alone.
func (d *Decoder) RowDates() []times.RowDates {
	if !slices.ContainsFunc(d.reader.rows, func(r times.RowDates) bool { return r.Report.Offset != 0 || r.Declare.Offset != 0 }) {
		return nil
	}
	return d.reader.rows
}

// BoundOf returns the bound of a text, which is "" for a number, and its Span.Date. The legacy
// routes compare UTC seconds as they are, as the native protocol does.
func (m Mode) BoundOf(text string, date int64) Bound {
	read := times.Reading{Seconds: date, Offset: times.Offset(text)}
	if read.Offset == 0 && (read.IsDay() || !m.V2 && !strings.Contains(text, ":")) {
		return Bound{}
	}
	return protocol.Some(read)
}

// isUnix reports whether a time of a legacy route is a Unix time. Its text is "" for a number.
func (m Mode) isUnix(text string) bool { return !m.V2 && (text == "" || times.IsUnix(text)) }

// Reaching returns an upper bound of declare dates or effective days. In /api/v2 a local midnight
// reaches the start of its calendar day, where a write of the same text is stored.
func (m Mode) Reaching(at protocol.Instant, offset int64) protocol.Instant {
	if read := (times.Reading{Seconds: at.Seconds, Offset: offset}); m.V2 && at.Given && read.IsLocalMidnight() {
		at.Seconds = read.Forward()
	}
	return at
}

// The following methods take the time that was read last.

// reading returns a report or declare date with its offset; zero if it is not given.
func (r *reader) reading(at protocol.Instant) times.Reading {
	if !at.Given {
		return times.Reading{}
	}
	return times.Reading{Seconds: r.lastDate, Offset: times.Offset(r.lastText)}
}

// bound records a time as one of r.bounds, and returns it.
func (r *reader) bound(b *Bound, at protocol.Instant) protocol.Instant {
	if at.Given && at.Seconds != 0 { // 0 may give way to an alias of its field
		*b = r.BoundOf(r.lastText, r.lastDate)
	}
	return at
}

// noteUnix records whether a time is a Unix time.
func (r *reader) noteUnix(unix *bool, at protocol.Instant) {
	if at.Given && at.Seconds != 0 {
		*unix = r.isUnix(r.lastText)
	}
}

func (r *reader) asFrom(at protocol.Instant) protocol.Instant {
	r.noteUnix(&r.bounds.Unix.From, at)
	return r.bound(&r.bounds.From, at)
}

func (r *reader) asTo(at protocol.Instant) protocol.Instant {
	r.noteUnix(&r.bounds.Unix.To, at)
	return r.bound(&r.bounds.To, at)
}

func (r *reader) asTimestamp(at protocol.Instant) protocol.Instant {
	r.noteUnix(&r.bounds.Unix.Timestamp, at)
	return r.asAt(at)
}

func (r *reader) asAt(at protocol.Instant) protocol.Instant {
	r.bounds.At = Bound{}
	if read := r.reading(at); r.V2 && read.IsLocalMidnight() {
		r.bounds.At = protocol.Some(read)
	}
	return at
}

func (r *reader) asKnownAt(at protocol.Instant) protocol.Instant {
	return r.Reaching(at, times.Offset(r.lastText))
}

// asOf returns at or known_at of a screen, in which a local midnight is its whole calendar day.
func (r *reader) asOf(at protocol.Instant) protocol.Instant {
	if read := r.reading(at); read.Offset != 0 {
		at.Seconds = read.AsOf()
	}
	return at
}

// notePeriods records the periods of a recent query.
func (r *reader) notePeriods(texts []string, dates []int64) {
	for i, text := range texts {
		if r.isUnix(text) {
			r.bounds.Unix.Periods = true
		}
		if b := r.BoundOf(text, dates[i]); b.Given {
			if r.bounds.Periods == nil {
				r.bounds.Periods = make([]Bound, len(texts))
			}
			r.bounds.Periods[i] = b
		}
	}
}
