package pipeline

import (
	"cmp"
	"io"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// longDaysReader is longReader for a table with a market zone. The source cannot order its rows by
// their stored dates, so the reader joins all rows of a subject. Each value is that of the latest
// time.
type longDaysReader struct {
	*Reader
	open, ready []dataset.Record // of the current subject, and of the previous subject
	places      map[identity]int // in open
	times       map[identity]dataset.Recency
	ended       bool
}

// Next implements dataset.Source.
func (l *longDaysReader) Next(rec *dataset.Record) error {
	for len(l.ready) == 0 {
		if l.ended {
			return io.EOF
		}
		switch err := l.Reader.Next(rec); {
		case err == io.EOF:
			l.ready, l.ended = l.open, true
		case err != nil || rec.NoReport:
			return err
		default:
			l.add(rec)
		}
	}
	*rec, l.ready = l.ready[0], l.ready[1:]
	rec.Report.Values = widened(rec.Report.Values, len(l.Columns()))
	return nil
}

func (l *longDaysReader) add(rec *dataset.Record) {
	column, value := l.Cell()
	if protocol.IsMissing(value) && !l.flawed {
		return
	}
	r := rec.Report
	r.Subject, r.Values = strings.Clone(r.Subject), nil
	r.Type = cmp.Or(r.Type, l.table.DefaultReportType, protocol.DefaultReportType)
	if len(l.open) == 0 || l.open[0].Report.Subject != r.Subject {
		l.ready, l.open = l.open, nil
		l.places, l.times = map[identity]int{}, map[identity]dataset.Recency{}
	}
	id := (&Change{report: r}).identity()
	at, known := l.places[id]
	if !known {
		at = len(l.open)
		l.places[id] = at
		l.open = append(l.open, dataset.Record{Report: r, Line: rec.Line, Timing: rec.Timing, Guesses: rec.Guesses})
	}
	whole := &l.open[at]
	whole.Timing.Add(rec.Timing)
	id.column = column
	before, known := l.times[id]
	if known && before != rec.Timing.Recency {
		whole.Timing.Merged++
	}
	if known && before == rec.Timing.Recency {
		value = l.repeatValue(&whole.Report, column, value)
	} else if known && before < rec.Timing.Recency {
		l.repeats.forget(l.feed.repeatOf(l.Plan, &r, column))
	}
	if before <= rec.Timing.Recency {
		whole.Report.Values = widened(whole.Report.Values, column+1)
		whole.Report.Values[column], l.times[id] = value, rec.Timing.Recency
		if l.marker.isLost(column, value) {
			whole.Report.Values = l.marker.marked(whole.Report.Values)
		}
	}
}
