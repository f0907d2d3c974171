package decode

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// History is the body of POST /api/v2/history.
type History struct {
	Saved    string
	Params   protocol.Params
	Subject  string
	Select   []string
	Range    protocol.Range
	Limit    int
	Adjusted bool
}

var historyFields = map[string]func(*History, *reader){
	"saved":   func(h *History, r *reader) { h.Saved = r.OptionalText() },
	"params":  func(h *History, r *reader) { h.Params = r.params() },
	"subject": func(h *History, r *reader) { h.Subject = r.OptionalText() },
	"select": func(h *History, r *reader) {
		readItems(r, protocol.MaxIndicators, func() { h.Select = append(h.Select, r.Text()) })
	},
	"from":     func(h *History, r *reader) { h.Range.From = r.calendarBound(times.Span.Lower) },
	"to":       func(h *History, r *reader) { h.Range.To = r.calendarBound(times.Span.Upper) },
	"limit":    func(h *History, r *reader) { h.Limit = int(r.OptionalInt()) },
	"adjusted": func(h *History, r *reader) { h.Adjusted = r.OptionalBool() },
}

// calendarBound reads a time that means the same in every market zone.
func (r *reader) calendarBound(meaning func(times.Span) int64) protocol.Instant {
	var local Bound
	at := r.bound(&local, r.time(meaning))
	if local.Given {
		r.Fail("found a time of day or a zone; expected a day such as 2024-12-31, a month, a quarter or a year")
	}
	return at
}

// History decodes a request for the past rows of a saved screen's subject.
func (d *Decoder) History(data []byte) (h History, err error) {
	switch err = readFields(d.strict(data), &h, historyFields); {
	case err != nil:
	case h.Saved == "":
		err = FieldError("saved", "the name of a saved screen is required")
	case h.Subject == "":
		err = FieldError("subject", "a subject key is required")
	}
	return h, err
}
