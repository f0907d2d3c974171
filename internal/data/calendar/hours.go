package calendar

import (
	"iter"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Phase says where an instant lies in relation to the hours of a calendar.
type Phase uint8

const (
	// BeforeHours is the time before a day's first opening, and all of a closed day.
	BeforeHours Phase = iota
	// AfterHours is a break, and the time from the close until midnight.
	AfterHours
	// InHours is the time from an opening through the second of its close.
	InHours
)

// afterNightClose is the length of AfterHours, in seconds, if the hours end after midnight. It
// cannot last until the next midnight, because the next opening comes before that.
const afterNightClose = 60 * 60

// Moment is an instant in relation to the hours of a calendar.
type Moment struct {
	Phase Phase
	// DayTime is the instant that decides the trading day. It stops at the close or at midnight,
	// so that all hours belong to the day on which they begin.
	DayTime int64
}

// momentOf places an instant. Each range of hours is extended by margin seconds, less than a day.
func (c *Calendar) momentOf(instant, margin int64) Moment {
	today := c.Zone.Day(instant)
	for _, day := range [...]int64{today, today - oneDay} {
		hours := c.hoursOn(day)
		if hours == nil || instant < c.instant(day, hours[0].from) {
			continue
		}
		end := hours[len(hours)-1].to
		dayTime := min(instant, c.instant(day, min(end, oneDay))-1)
		if slices.ContainsFunc(hours, func(s span) bool { return c.instant(day, s.from) <= instant && instant <= c.instant(day, s.to)+margin }) {
			return Moment{InHours, dayTime}
		}
		if day == today || end > oneDay && instant <= c.instant(day, end)+afterNightClose {
			return Moment{AfterHours, dayTime}
		}
	}
	return Moment{BeforeHours, instant}
}

// deciding returns the calendars of a subject's tags, and without any those of the whole table.
func (s Set) deciding(tags []protocol.Tag) iter.Seq[*Calendar] {
	return func(yield func(*Calendar) bool) {
		tagged := slices.ContainsFunc(s, func(c *Calendar) bool { return c.isTagged() && c.Covers(tags) })
		for _, c := range s {
			if c.isTagged() == tagged && c.Covers(tags) && !yield(c) {
				return
			}
		}
	}
}

// MomentOf places an instant in the hours of a subject with these tags. Each range of hours is
// extended by margin seconds, less than a day. The same calendars decide as for IsClosed, and the
// highest phase counts. Without a calendar, every instant is InHours.
func (s Set) MomentOf(tags []protocol.Tag, instant, margin int64) Moment {
	best, found := Moment{InHours, instant}, false
	for c := range s.deciding(tags) {
		if moment := c.momentOf(instant, margin); !found || moment.Phase > best.Phase {
			best, found = moment, true
		}
	}
	return best
}

// Opening returns the instant of a day's first opening for a subject with these tags, or Never.
// Without a calendar, it returns protocol.MinTime.
func (s Set) Opening(tags []protocol.Tag, day int64) int64 {
	opening, found := int64(Never), false
	for c := range s.deciding(tags) {
		found = true
		if hours := c.hoursOn(day); hours != nil {
			opening = min(opening, c.instant(day, hours[0].from))
		}
	}
	if !found {
		return protocol.MinTime
	}
	return opening
}

// HasHours reports whether the regular hours of the calendar are less than the whole day.
func (c *Calendar) HasHours() bool { return !slices.Equal(c.hours, []span{{0, oneDay}}) }

// HasHours reports whether a calendar with hours decides for a subject with these tags.
func (s Set) HasHours(tags []protocol.Tag) bool {
	for c := range s.deciding(tags) {
		if c.HasHours() {
			return true
		}
	}
	return false
}

// Close returns the time at which the last of the calendars closes on a day. ok is false if none of
// them is open on that day, or if one of them has no hours.
func (s Set) Close(day int64) (end int64, ok bool) {
	for _, c := range s {
		if !c.HasHours() {
			return 0, false
		}
		if hours := c.hoursOn(day); hours != nil {
			if closes := c.instant(day, hours[len(hours)-1].to); !ok || closes > end {
				end, ok = closes, true
			}
		}
	}
	return end, ok
}
