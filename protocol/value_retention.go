package protocol

import (
	"errors"
	"strconv"
	"time"
)

// Retention is how long a table keeps reports, measured back from its newest report
// (docs/internals/spec/semantics.md, rule 30). The zero value keeps all reports.
type Retention struct {
	// N is the number of units.
	N int
	// Unit is 'd' for calendar days, 'm' for months, 'q' for quarters or 'y' for years.
	Unit byte
}

// ErrRetention is the error of ParseRetention for an invalid text.
var ErrRetention = errors.New("expected a positive number of days, months, quarters or years, up to 1000 years, " +
	"such as 90d, 18m, 8q or 10y, or none")

// maxRetentionDays is the longest retention, 1000 years.
const maxRetentionDays = 1000 * 366

// IsSplit reports whether a value of an indicator of split ratios changes the shares. A retention
// keeps such values.
func IsSplit(ratio float64) bool { return ratio > 0 && ratio != 1 }

// ParseRetention parses "90d", "18m", "8q" or "10y". "" and NoSetting give the zero value.
func ParseRetention(text string) (Retention, error) {
	if text == "" || text == NoSetting {
		return Retention{}, nil
	}
	n, err := strconv.Atoi(text[:len(text)-1])
	r := Retention{N: n, Unit: text[len(text)-1]}
	if err != nil || n < 1 || n > maxRetentionDays {
		return Retention{}, ErrRetention
	}
	// The comparison with String rejects forms such as "+3d" and "03d".
	if r.String() != text || r.maxDays() == 0 || r.maxDays() > maxRetentionDays {
		return Retention{}, ErrRetention
	}
	return r, nil
}

// String returns the form that ParseRetention reads, or "" for the zero value.
func (r Retention) String() string {
	if r.N == 0 {
		return ""
	}
	return strconv.Itoa(r.N) + string(rune(r.Unit))
}

// maxDays returns an upper bound of the retention in days, or 0 if the unit is unknown.
func (r Retention) maxDays() int {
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

// Cutoff returns the earliest report date that is kept, given the date of the newest report. It is
// the start of the day that lies N units earlier. If the target month is too short to have that
// day, it is the month's last day.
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
	// Day 0 of a month is the last day of the previous month.
	monthEnd := time.Date(year, month-time.Month(months)+1, 0, 0, 0, 0, 0, time.UTC)
	daysBeforeEnd := max(monthEnd.Day()-day, 0)
	return max(monthEnd.Unix()-int64(daysBeforeEnd)*SecondsPerDay, MinTime)
}

// minGapDays is a gap between report dates that is always accepted. It covers the longest market
// holidays.
const minGapDays = 10

// MaxGap returns the number of days by which a report may follow the table's newest report before
// its date counts as a mistake, which would expire valid reports. The gap is half the retention,
// but at least 10 days. For a report that is dated in the future, it is also limited by the
// cadence's MaxStep.
func (r Retention) MaxGap(c Cadence, future bool) int {
	days := r.maxDays() / 2
	if future {
		days = min(days, c.MaxStep())
	}
	return max(days, minGapDays)
}

// MaxStep returns the largest plausible number of days between two reports of the cadence. The
// limit for quarterly tables allows for annual reports.
func (c Cadence) MaxStep() int {
	switch c {
	case CadenceDay:
		return 31
	case CadenceMonth:
		return 62
	}
	return 400
}

// Leap returns the index of the first date that follows its predecessor by more than MaxGap days,
// or -1. dates must be ascending report dates, and now is the time of the write.
func (r Retention) Leap(dates []int64, c Cadence, now int64) int {
	for i := 1; i < len(dates); i++ {
		day := DayStart(dates[i])
		gapDays := (day - DayStart(dates[i-1])) / SecondsPerDay
		if gapDays > int64(r.MaxGap(c, day > now)) {
			return i
		}
	}
	return -1
}
