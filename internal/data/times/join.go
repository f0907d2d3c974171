package times

import (
	"slices"
	"strings"
)

// maxJoinMidnights is the number of days at which the table of a join is examined. It covers the
// longest closure of a market.
const maxJoinMidnights = 16

// JoinTime is the time of a row of an as-of join, as it was written.
type JoinTime struct {
	Reading
	// HasClock is true if the time was written with a time of day, which may be midnight.
	HasClock bool
	// Timed is true if that time of day is not midnight on its own clock.
	Timed bool
}

// Join is what only the reader of an as-of join knows of its times, since a node gets seconds.
type Join struct {
	// Days is true if the join has rows, and none of them has a time of day.
	Days bool
	// Midnights has the first distinct days of such a join that are midnights east of Greenwich.
	Midnights []Reading
}

// HasClock reports whether the text of a date has a time of day, which may be midnight.
func HasClock(text string) bool { return strings.Contains(text, ":") }

// ReadJoin returns the times of a join's rows as a node takes them. A day is its last second. A
// midnight is its calendar day too, unless other rows have times of day: it is then one more such
// time, and must not see the day that follows it.
func ReadJoin(rows []JoinTime) (seconds []int64, join Join) {
	join.Days = len(rows) > 0 && !slices.ContainsFunc(rows, func(row JoinTime) bool { return row.Timed })
	for _, row := range rows {
		if row.HasClock && !join.Days {
			seconds = append(seconds, timeOfDay(row.Seconds))
			continue
		}
		seconds = append(seconds, row.WholeDay().Upper())
		if join.Days && row.Offset > 0 && len(join.Midnights) < maxJoinMidnights && !slices.Contains(join.Midnights, row.Reading) {
			join.Midnights = append(join.Midnights, row.Reading)
		}
	}
	return seconds, join
}
