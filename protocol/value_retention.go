package protocol

import (
	"errors"
	"strconv"
	"time"
)

// Retention is how far before its newest report a table keeps reports (docs/reference/semantics.md,
// rule 30). The zero value keeps all.
type Retention struct {
	N    int
	Unit byte // 'd' for calendar days, 'm', 'q' or 'y'
}

// ErrRetention is why a text is no retention.
var ErrRetention = errors.New("expected a positive number of days, months, quarters or years, up to 1000 years, " +
	"such as 90d, 18m, 8q or 10y, or none")

// maxRetentionDays bounds a retention.
const maxRetentionDays = 1000 * 366

// ParseRetention parses "90d", "18m", "8q" or "10y". "" and NoSetting give the zero value.
func ParseRetention(text string) (Retention, error) {
	if text == "" || text == NoSetting {
		return Retention{}, nil
	}
	n, err := strconv.Atoi(text[:len(text)-1])
	r := Retention{N: n, Unit: text[len(text)-1]}
	if err != nil || n < 1 || n > maxRetentionDays || r.String() != text || r.days() == 0 || r.days() > maxRetentionDays {
		return Retention{}, ErrRetention
	}
	return r, nil
}

// String returns the form that ParseRetention reads; "" for the zero value.
func (r Retention) String() string {
	if r.N == 0 {
		return ""
	}
	return strconv.Itoa(r.N) + string(rune(r.Unit))
}

// days returns the greatest length of the retention in days; 0 for an unknown unit.
func (r Retention) days() int {
	switch r.Unit {
	case 'd':
		return r.N
	case 'm':
		return r.N * 31
	case 'q':
		return r.N * 93
	case 'y':
		return r.N * 366
	}
	return 0
}

// Cutoff returns the first second that is kept if the newest report has the given date: the start
// of the same day that many units earlier, or of the last day of a shorter month.
func (r Retention) Cutoff(newest int64) int64 {
	months := r.N
	switch r.Unit {
	case 0:
		return MinTime
	case 'd':
		return max(DayStart(newest)-int64(r.N)*SecondsPerDay, MinTime)
	case 'q':
		months *= 3
	case 'y':
		months *= 12
	}
	year, month, day := time.Unix(newest, 0).UTC().Date()
	last := time.Date(year, month-time.Month(months)+1, 0, 0, 0, 0, 0, time.UTC)
	return max(last.Unix()-int64(max(last.Day()-day, 0))*SecondsPerDay, MinTime)
}

// minGapDays is the gap between report dates that is never suspect: the longest market holidays.
const minGapDays = 10

// MaxGap returns by how many days a report may follow the newest one before its date counts as a
// mistake: half the retention. A report that is dated in the future must also fit the cadence.
func (r Retention) MaxGap(c Cadence, future bool) int {
	days := r.days() / 2
	if future {
		days = min(days, c.MaxStep())
	}
	return max(days, minGapDays)
}

// MaxStep returns the most days that are plausible between two reports of the cadence. Annual
// reports count as quarterly.
func (c Cadence) MaxStep() int {
	switch c {
	case CadenceDay:
		return 31
	case CadenceMonth:
		return 62
	}
	return 400
}

// Leap returns the first of some ascending report dates that follows its predecessor by more than
// MaxGap days, by its index, or -1. now is the time of the write.
func (r Retention) Leap(dates []int64, c Cadence, now int64) int {
	for i := 1; i < len(dates); i++ {
		day := DayStart(dates[i])
		if (day-DayStart(dates[i-1]))/SecondsPerDay > int64(r.MaxGap(c, day > now)) {
			return i
		}
	}
	return -1
}
