package protocol

import (
	"strconv"
	"strings"
	"time"
)

// These are the limits of backtests.
const (
	// MaxBacktestDates is the maximum number of dates of a backtest.
	MaxBacktestDates = 5_000
	// MaxLag is the maximum of Backtest.Lag in either direction, in days.
	MaxLag = 100_000
)

var backtestLayout = layoutOf[Backtest]()

// Backtest runs a Screen at many dates. The node sends one response for each date, in the order of
// the dates. Each response is the ScreenResult that the screen alone would return at that date.
type Backtest struct {
	// Screen must leave At unset.
	Screen `wire:"screen"`
	// Dates holds the value of At for each run of the screen.
	Dates []int64 `wire:"dates,max=MaxBacktestDates"`
	// Known says which declarations each date sees.
	Known Knowledge `wire:"known"`
	// Lag is the number of days that KnownAtDate adds to each date. It may be negative.
	Lag int `wire:"lag"`
}

// Knowledge selects which declarations a backtest sees at each of its dates.
type Knowledge uint8

// These are the values of Knowledge.
const (
	// KnownUnsaid is KnownByDay if Screen.KnownAt is given, and otherwise KnownAtDate.
	KnownUnsaid Knowledge = iota
	// KnownByDay sees what had been declared by Screen.KnownAt, at all dates.
	KnownByDay
	// KnownAtDate sees what had been declared by each date plus Lag days.
	KnownAtDate
	// KnownLatest sees everything that is known now, and therefore looks ahead.
	KnownLatest
)

// Replies returns the number of responses to the backtest. An error ends the responses early.
func (b *Backtest) Replies() int { return max(len(b.Dates), 1) }

// Single returns the screen that the backtest runs at Dates[date].
func (b *Backtest) Single(date int) Screen {
	q := b.Screen
	q.At = At(b.Dates[date])
	switch b.Known.For(&b.Screen) {
	case KnownAtDate:
		q.KnownAt = At(b.Dates[date] + int64(b.Lag)*SecondsPerDay)
	case KnownLatest:
		q.KnownAt = At(MaxTime)
	}
	return q
}

// For returns what the value means for the given screen at many dates. The result is never
// KnownUnsaid.
func (k Knowledge) For(s *Screen) Knowledge {
	switch {
	case k != KnownUnsaid:
		return k
	case s.KnownAt.Given:
		return KnownByDay
	}
	return KnownAtDate
}

// SetKnowledge sets the screen's KnownAt to the limit that a backtest would use at the date s.At.
func (s *Screen) SetKnowledge(known Knowledge, lag int) error {
	switch {
	case known == KnownAtDate && !s.At.Given:
		return Errorf(CodeBadRequest, "known_at: a time relative to at requires a date in at")
	case known == KnownAtDate:
		s.KnownAt = At(s.At.Seconds + int64(lag)*SecondsPerDay)
	case known == KnownLatest && s.At.Given:
		// An absent known_at would mean At.
		s.KnownAt = At(MaxTime)
	}
	return nil
}

// ParseKnowledge parses "latest", "at", or "at" with a lag in days, such as "at+30d" or "at-1d".
func ParseKnowledge(text string) (known Knowledge, lag int, ok bool) {
	if text == "latest" {
		return KnownLatest, 0, true
	}
	days, ok := strings.CutPrefix(text, "at")
	if days == "" || !ok {
		return KnownAtDate, 0, ok
	}
	signed, hasUnit := strings.CutSuffix(days, "d")
	hasSign := days[0] == '+' || days[0] == '-'
	lag, err := strconv.Atoi(signed)
	inRange := lag >= -MaxLag && lag <= MaxLag
	return KnownAtDate, lag, hasSign && hasUnit && err == nil && inRange
}

// Every is the interval between the dates of a backtest over a range of time.
type Every uint8

// These are the intervals. Weeks end on Sunday.
const (
	EveryDay Every = iota + 1
	EveryWeek
	EveryMonth
)

var everyNames = []string{"", "day", "week", "month"}

// String returns "day", "week" or "month".
func (e Every) String() string { return nameOf(everyNames, e) }

// ParseEvery parses "day", "week" or "month".
func ParseEvery(name string) (Every, error) {
	return parseName[Every](everyNames, name, "day, week or month")
}

// Ends returns the last second of each UTC day, week or month that ends in the range [from, to]. It
// fails if there is no such second, or if there are more than MaxBacktestDates.
func (e Every) Ends(from, to int64) ([]int64, error) {
	if e < EveryDay || e > EveryMonth || from < MinTime || to > MaxTime {
		return nil, Errorf(CodeBadRequest,
			"dates: expected a step of a day, a week or a month, within the years 1 to 9999")
	}
	var ends []int64
	for day := DayStart(from); day+SecondsPerDay-1 <= to; day += SecondsPerDay {
		next := time.Unix(day+SecondsPerDay, 0).UTC()
		if e == EveryWeek && next.Weekday() != time.Monday || e == EveryMonth && next.Day() != 1 {
			continue
		}
		if len(ends) == MaxBacktestDates {
			return nil, Errorf(CodeBadRequest, "the range has more than %d dates", MaxBacktestDates)
		}
		ends = append(ends, day+SecondsPerDay-1)
	}
	if len(ends) == 0 {
		return nil, Errorf(CodeBadRequest, "no %s ends within the range", e)
	}
	return ends, nil
}

// AppendTo appends the message.
func (b *Backtest) AppendTo(dst []byte) []byte { return backtestLayout.appendTo(dst, b) }

// Decode reads the message.
func (b *Backtest) Decode(payload []byte) error { return backtestLayout.decodeMessage(payload, b) }
