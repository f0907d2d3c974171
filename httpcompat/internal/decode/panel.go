package decode

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// panelFields are the fields of POST /api/v2/panel.
var panelFields = withScreen(map[string]func(*bodyOfScreen, *reader){
	"from":    func(b *bodyOfScreen, r *reader) { b.panel.From = r.panelBound(&r.bounds.From, times.Span.Lower) },
	"to":      func(b *bodyOfScreen, r *reader) { b.panel.To = r.panelBound(&r.bounds.To, times.Span.Upper) },
	"dates":   (*bodyOfScreen).readDates,
	"every":   (*bodyOfScreen).readEvery,
	"rows":    (*bodyOfScreen).readJoin,
	"notices": (*bodyOfScreen).readPanelNotices,
}, "at", "sort", "top_per", "offset", "limit")

// Panel is a request for a panel.
type Panel struct {
	protocol.Panel
	Join times.Join
	// NoticesFirst says that the client wants all notices in the header, and waits for them.
	NoticesFirst bool
}

func (b *bodyOfScreen) readPanelNotices(r *reader) {
	if !r.Null() {
		b.Notices = r.OptionalBool()
		b.panel.NoticesFirst = b.Notices
	}
}

// panelBound reads a bound of a panel's range, in which a local midnight is its calendar day.
func (r *reader) panelBound(b *Bound, meaning func(times.Span) int64) protocol.Instant {
	at := r.bound(b, r.time(meaning))
	if read := r.reading(at); read.IsLocalMidnight() {
		at.Seconds = meaning(read.WholeDay())
	}
	return at
}

type joinRow struct {
	subject string
	at      protocol.Instant
}

var joinRowFields = map[string]func(*joinRow, *reader){
	"subject": func(j *joinRow, r *reader) { j.subject = r.Text() },
	"date":    func(j *joinRow, r *reader) { j.at = r.time(times.Span.Upper) },
}

func (b *bodyOfScreen) readJoin(r *reader) {
	q := b.panel
	if q.RowSubjects, q.RowTimes, q.Join = nil, nil, (times.Join{}); r.Null() {
		return
	}
	var written []times.JoinTime
	readItems(r, protocol.MaxPanelRows, func() {
		var row joinRow
		readObject(r, &row, joinRowFields)
		if row.subject == "" || !row.at.Given {
			r.Fail(`row %d is not an object such as {"subject": "us:AAPL", "date": "2024-01-31"}`, len(written)+1)
		}
		q.RowSubjects = append(q.RowSubjects, row.subject)
		isInstant := times.HasClock(r.lastText) || r.lastText == "" || times.IsUnix(r.lastText)
		read := r.reading(row.at)
		written = append(written, times.JoinTime{Reading: read, HasClock: isInstant, Timed: !read.IsDay()})
	})
	q.RowTimes, q.Join = times.ReadJoin(written)
	r.bounds.Midnights = q.Join.Midnights
	if len(q.RowTimes) == 0 {
		r.Fail("at least one row is required")
	}
}

// Panel decodes a request for a panel. The result borrows nothing.
func (d *Decoder) Panel(data []byte) (*Panel, error) {
	var q Panel
	b := bodyOfScreen{panel: &q}
	b.Notices = true
	if err := readFields(d.strict(data), &b, panelFields); err != nil {
		return nil, err
	}
	if b.At.Given { // dates has only one
		b.Dates, b.At = []int64{b.At.Seconds}, protocol.Instant{}
	}
	q.Screen, q.Dates, q.Known, q.Lag = b.Screen, b.Dates, b.Known, b.Lag
	if err := times.SetPanelDates(&q.Panel, b.ranges, b.every); err != nil {
		return nil, protocol.Errorf(protocol.CodeBadRequest, "%v", err)
	}
	own := &Panel{Join: q.Join, NoticesFirst: q.NoticesFirst}
	return own, own.Decode(q.AppendTo(nil))
}
