package client

import (
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Day returns the calendar day that t shows as reports and queries have it: its midnight in UTC, in
// seconds.
func Day(t time.Time) int64 {
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC).Unix()
}

// OnDay returns the calendar day that t shows in its own location, as PutStructs stores a local
// midnight. Use it for Range.From and for declare dates.
func OnDay(t time.Time) protocol.Instant { return protocol.At(Day(t)) }

// EndOfDay returns the last second of OnDay(t), which is 23:59:59 in UTC. Use it for Timestamp,
// At, Range.To and KnownAt, to include everything that is stored on that day.
func EndOfDay(t time.Time) protocol.Instant { return protocol.At(Day(t) + protocol.SecondsPerDay - 1) }

// At returns the exact moment t. For a date, use OnDay or EndOfDay: days are stored as midnights in
// UTC, so at UTC+8 the local midnight of 31 December is 16:00 on 30 December, and a query at that
// moment misses the report of 31 December. In a screen, the moment is a time of day, which does not
// see that day's close (docs/reference/as-of.md#a-time-of-day); but 00:00:00 and 23:59:59 in UTC
// are days.
func At(t time.Time) protocol.Instant { return protocol.At(t.Unix()) }

// Time returns a time of a report or answer, which is in seconds, as a time.Time in UTC.
func Time(seconds int64) time.Time { return time.Unix(seconds, 0).UTC() }
