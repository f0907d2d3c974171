package times

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Join is what only the reader of an as-of join knows of its times: a node gets seconds.
type Join struct {
	Days      bool // it has rows, and none with a time of day
	midnights int  // the rows whose midnight has become the end of its day
	first     int  // of these rows, from 0
}

// HasClock reports whether the text of a date has a time of day, which may be midnight.
func HasClock(text string) bool { return strings.Contains(text, ":") }

// MoveMidnight records that a row was written as a midnight, and read as a whole day.
func (j *Join) MoveMidnight(row int) {
	if j.midnights == 0 {
		j.first = row
	}
	j.midnights++
}

// Notices completes the notices of a node. East of Greenwich a day ends within its UTC day, so the
// node may have taken a day for a time of day.
func (j *Join) Notices(ofNode []protocol.Notice) []protocol.Notice {
	all := slices.Clone(ofNode)
	if j.Days || j.midnights == 0 {
		return all
	}
	return append(all, protocol.Notice{Code: protocol.NoticeMovedMidnight, Count: j.midnights, Message: fmt.Sprintf(
		"among times of day, a midnight still means its whole day, and sees what later rows of that day cannot, first in row %d; "+
			"write the times in UTC with a Z, or write 00:00:01", j.first+1)})
}
