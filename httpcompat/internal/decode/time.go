package decode

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// time reads a time: UTC seconds as a number, or a text in any form of package times. meaning
// selects the second that the field stands for (times.Span.Lower, Upper or Date). null and "" = not
// given.
func (r *reader) time(meaning func(times.Span) int64) protocol.Instant {
	if r.AtNumber() {
		return r.secondsOf(r.Int())
	}
	return r.timeOf(r.OptionalText(), meaning)
}

// timeOf is time for a text that was just read.
func (r *reader) timeOf(text string, meaning func(times.Span) int64) protocol.Instant {
	if text == "" || r.Failed() {
		return protocol.Instant{}
	}
	span, err := times.Parse(text)
	if err != nil {
		r.Fail("%.40q: %v", text, err)
		return protocol.Instant{}
	}
	r.lastText, r.lastDate = text, span.Date()
	return protocol.At(meaning(span))
}

// timeOrZero is time for a field in which 0 means "not given".
func (r *reader) timeOrZero(meaning func(times.Span) int64) protocol.Instant {
	number := r.AtNumber()
	start := r.Offset()
	at := r.time(meaning)
	if at.Given && at.Seconds == 0 && (number || r.Since(start) == `"0"`) {
		return protocol.Instant{}
	}
	return at
}

// secondsOf is time for a number of UTC seconds that was just read.
func (r *reader) secondsOf(n int64) protocol.Instant {
	if r.Failed() {
		return protocol.Instant{}
	}
	seconds, err := times.Number(n)
	if err != nil {
		r.Fail("%d: %v", n, err)
		return protocol.Instant{}
	}
	r.lastText, r.lastDate = "", seconds
	return protocol.At(seconds)
}

// keyDate reads the name of a field that is a report date, and returns the name too.
func (r *reader) keyDate() (key string, seconds int64) {
	key = r.Key()
	if r.Failed() {
		return "", 0
	}
	seconds, err := times.Date(key)
	if err != nil {
		r.Fail("%.40q: %v", key, err)
	}
	return key, seconds
}
