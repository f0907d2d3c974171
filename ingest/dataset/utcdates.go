package dataset

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
)

// utcDates watches the report dates that are written in UTC. 00:00:00Z is read as a day, but among
// other UTC times it is more likely a time, such as 19:00 of the day before in New York.
type utcDates struct {
	timed    bool   // a date has had another time of day
	midnight string // the first 00:00:00Z that is on another day in the market zone
}

// ambiguous adds a report date, and reports whether the source has had both kinds.
func (u *utcDates) ambiguous(zone marketzone.Zone, date cells.Date, text string) bool {
	switch {
	case !isUTCTime(text):
	case date.Kind == cells.Moment:
		u.timed = true
	case date.Kind == cells.CalendarDay && u.midnight == "" && zone.Day(date.Seconds) != date.Seconds:
		u.midnight = strings.Clone(text)
	}
	return u.timed && u.midnight != ""
}

// isUTCTime reports whether the text of a valid date is a Unix time, or has the offset of UTC.
func isUTCTime(text string) bool {
	for _, offset := range [...]string{"Z", "z", "+00:00", "+0000", "+00"} {
		if strings.HasSuffix(text, offset) {
			return true
		}
	}
	return len(text) > len("20231231") && len(text) < len("20231231160000") && strings.Trim(text, "0123456789") == ""
}
