// Package delays derives the verdict on a query from the verdicts on the tables that it reads
// (docs/reference/watches.md#delayed-data).
package delays

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// precedence has the causes of a delay in the order in which they are reported.
var precedence = []string{protocol.NoticeNodeBehind, protocol.NoticeFeedStopped, protocol.NoticeDataLate}

// graver returns the verdict that is reported if both apply. Of equal causes, that is the older.
func graver(a, b protocol.Staleness) protocol.Staleness {
	switch {
	case !b.IsStale():
		return a
	case !a.IsStale(), a.Code == b.Code && b.Since < a.Since, slices.Index(precedence, b.Code) < slices.Index(precedence, a.Code):
		return b
	}
	return a
}

// Late judges a query of the newest data by the late tables. tables has the names of the tables
// that it reads, its own first. The message names no other table, since a formula may read tables
// that the user may not.
func Late(late []protocol.TableDelay, tables []string) (s protocol.Staleness) {
	for _, d := range late {
		if !slices.Contains(tables, d.Table) {
			continue
		}
		if d.Table != tables[0] {
			d.Stale.Message = "another table that the query reads lacks expected data; kamaitachi status shows which"
		}
		s = graver(s, d.Stale)
	}
	return s
}

// Horizon returns the latest time that a request can see. It is not given if the request sees the
// newest data.
func Horizon(request protocol.Message) protocol.Instant {
	switch q := request.(type) {
	case *protocol.Snapshot:
		return earliest(q.KnownAt, q.Timestamp, q.Range.To)
	case *protocol.SelectSnapshot:
		return earliest(q.KnownAt, q.Timestamp, q.Range.To)
	case *protocol.Period:
		return earliest(q.KnownAt, q.Range.To)
	case *protocol.SelectPeriod:
		return earliest(q.KnownAt, q.Range.To)
	case *protocol.Recent:
		return earliest(q.KnownAt, last(q.Periods))
	case *protocol.Search:
		return q.Range.To
	case *protocol.Backtest:
		return earliest(q.KnownAt, q.At, last(q.Dates))
	case *protocol.Returns:
		return Horizon(&q.Backtest)
	case *protocol.Groups:
		return earliest(q.KnownAt, q.At, last(q.Dates))
	case *protocol.Panel:
		return earliest(q.KnownAt, q.At, q.To, last(q.Dates), last(q.RowTimes))
	case protocol.Screening:
		return earliest(q.Question().KnownAt, q.Question().At)
	}
	return protocol.Instant{}
}

// IsAdjusted reports whether a request has the option adjusted, with which stored values depend on
// the splits up to its Horizon.
func IsAdjusted(request protocol.Message) bool {
	switch q := request.(type) {
	case *protocol.Period:
		return q.Adjusted
	case *protocol.Recent:
		return q.Adjusted
	}
	return false
}

// IsPast reports whether a query is unaffected by the late data of a table: its horizon precedes
// today, the start of the present day in the zone of the query's own table, and the present day of
// each calendar of the late table.
func IsPast(horizon protocol.Instant, today int64, late *protocol.Table, now int64) bool {
	return horizon.Given && horizon.Seconds < today && horizon.Seconds < CalendarDay(late, now)
}

// CalendarDay returns the earliest day of a time in the zones of a table's calendars, or
// math.MaxInt64 if it has none.
func CalendarDay(t *protocol.Table, now int64) int64 {
	day := int64(math.MaxInt64)
	for i := range t.Calendars {
		zone, _ := marketzone.Load(t.Calendars[i].Zone) // without its data, the days are those of UTC
		day = min(day, zone.Day(now))
	}
	return day
}

func earliest(limits ...protocol.Instant) (first protocol.Instant) {
	for _, limit := range limits {
		if limit.Given && (!first.Given || limit.Seconds < first.Seconds) {
			first = limit
		}
	}
	return first
}

func last(dates []int64) protocol.Instant {
	if len(dates) == 0 {
		return protocol.Instant{}
	}
	return protocol.At(slices.Max(dates))
}
