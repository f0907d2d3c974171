package decode

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// panelFields are the fields of POST /api/v2/panel. Notices are known only at the end of the rows,
// where no format has a place for them.
var panelFields = withScreen(map[string]func(*bodyOfScreen, *reader){
	"from":  func(b *bodyOfScreen, r *reader) { b.panel.From = r.time(times.Span.Lower) },
	"to":    func(b *bodyOfScreen, r *reader) { b.panel.To = r.time(times.Span.Upper) },
	"dates": (*bodyOfScreen).readDates,
	"every": (*bodyOfScreen).readEvery,
	"rows":  (*bodyOfScreen).readJoin,
}, "at", "sort", "top_per", "offset", "limit", "notices")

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
	if q.RowSubjects, q.RowTimes = nil, nil; r.Null() {
		return
	}
	readItems(r, protocol.MaxPanelRows, func() {
		var row joinRow
		readObject(r, &row, joinRowFields)
		if r.Field = "rows"; row.subject == "" || !row.at.Given {
			r.Fail(`row %d is not an object such as {"subject": "us:AAPL", "date": "2024-01-31"}`, len(q.RowTimes)+1)
		}
		q.RowSubjects, q.RowTimes = append(q.RowSubjects, row.subject), append(q.RowTimes, row.at.Seconds)
	})
	if len(q.RowTimes) == 0 {
		r.Fail("at least one row is required")
	}
}

// Panel decodes a request for a panel. The result borrows nothing.
func (d *Decoder) Panel(data []byte) (*protocol.Panel, error) {
	var q, own protocol.Panel
	b := bodyOfScreen{panel: &q}
	if err := readFields(d.strict(data), &b, panelFields); err != nil {
		return nil, err
	}
	if b.At.Given { // dates has only one
		b.Dates, b.At = []int64{b.At.Seconds}, protocol.Instant{}
	}
	q.Screen, q.Dates, q.Known, q.Lag = b.Screen, b.Dates, b.Known, b.Lag
	if err := times.SetPanelDates(&q, b.ranges, b.every); err != nil {
		return nil, protocol.Errorf(protocol.CodeBadRequest, "%v", err)
	}
	return &own, own.Decode(q.AppendTo(nil))
}
