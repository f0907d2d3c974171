package dates

import "github.com/kamaitachi/kamaitachi/protocol"

// UnixTimes says which times of a request to a legacy route are Unix times. The legacy server
// compares them with report dates that are local midnights. A table with LocalMidnights stores
// days instead, so the times must be rounded to select the same reports.
type UnixTimes struct {
	From, To, Timestamp bool
	Periods             bool // at least one of the periods
}

// Any reports whether the request has a Unix time.
func (u UnixTimes) Any() bool { return u != UnixTimes{} }

// RoundUnixTimes rounds the Unix times of a read or a delete in place, if the table has local
// midnights. It does not allocate.
func (t *Table) RoundUnixTimes(request protocol.Message, unix UnixTimes) {
	if !t.Info.LocalMidnights || !unix.Any() {
		return
	}
	switch q := request.(type) {
	case *protocol.Snapshot:
		t.roundReadRange(&q.Range, unix)
		t.roundTimestamp(&q.Timestamp, unix)
	case *protocol.SelectSnapshot:
		t.roundReadRange(&q.Range, unix)
		t.roundTimestamp(&q.Timestamp, unix)
	case *protocol.Period:
		t.roundReadRange(&q.Range, unix)
	case *protocol.SelectPeriod:
		t.roundReadRange(&q.Range, unix)
	case *protocol.Search:
		t.roundReadRange(&q.Range, unix)
	case *protocol.Recent:
		for i, period := range q.Periods {
			if period%day != 0 {
				q.Periods[i] = t.localDay(period)
			}
		}
	case *protocol.Remove:
		t.roundRange(&q.Range, unix) // The node rejects a range that is left without a day.
	}
}

// localDay returns the calendar day of an instant, within the valid times.
func (t *Table) localDay(instant int64) int64 {
	return min(max(t.Market.Zone.Day(instant), protocol.MinTime), protocol.DayStart(protocol.MaxTime))
}

// roundRange narrows a range to the days whose local midnight it contains.
func (t *Table) roundRange(span *protocol.Range, unix UnixTimes) {
	if unix.From && span.From.Given {
		span.From.Seconds = min(t.Market.Zone.Day(span.From.Seconds-1)+day, protocol.MaxTime)
	}
	if unix.To && span.To.Given {
		span.To.Seconds = t.localDay(span.To.Seconds) + day - 1
	}
}

// roundReadRange is roundRange for a read. A valid range without a local midnight stays valid: it
// becomes one second that is not the start of a day, and so selects no report.
func (t *Table) roundReadRange(span *protocol.Range, unix UnixTimes) {
	if Reversed(*span) {
		return
	}
	t.roundRange(span, unix)
	if Reversed(*span) {
		span.To.Seconds |= 1
		span.From = span.To
	}
}

// roundTimestamp moves a time into the UTC day that has the date of its local day. It moves no
// further than that, since formulas also compare the time with the reports of other tables.
func (t *Table) roundTimestamp(at *protocol.Instant, unix UnixTimes) {
	if unix.Timestamp && at.Given {
		start := t.localDay(at.Seconds)
		at.Seconds = min(max(at.Seconds, start), start+day-1)
	}
}

// Reversed reports whether a range ends before it begins.
func Reversed(span protocol.Range) bool {
	return span.From.Given && span.To.Given && span.From.Seconds > span.To.Seconds
}
