package quotebook

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/data/calendar"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// effect is what a subject's calendars let a quote do.
type effect uint8

const (
	// onClosedDay means that the quote is ignored, and says nothing about other quotes.
	onClosedDay effect = iota
	// tooEarly means that the quote precedes the opening of its day.
	tooEarly
	// tooLate means that the quote follows a close by more than the key quote-after-close.
	tooLate
	// updatesDay means that the quote is stored only if its day already has a quote.
	updatesDay
	// startsDay means that the quote is stored.
	startsDay
)

// subjectHours judges the quotes of one subject by its calendars.
type subjectHours struct {
	rule      quotes.HoursRule
	calendars calendar.Set
	tags      []protocol.Tag
	zone      marketzone.Zone // This is the zone of the subject's days. A calendar may have another.
	now       int64
}

// isDate reports whether a time may be a mere date. A source does not tell that from a midnight.
func (s *subjectHours) isDate(at int64) bool { return s.zone.Day(at-1) != s.zone.Day(at) }

// dayTime is quotes.Clock.DayTime.
func (s *subjectHours) dayTime(at int64) int64 {
	if s.isDate(at) {
		return at
	}
	return s.calendars.MomentOf(s.tags, at, s.rule.Margin).DayTime
}

// effectOf judges a quote.
func (s *subjectHours) effectOf(q quotes.Quote) effect {
	if len(s.calendars) == 0 {
		return startsDay
	}
	if s.rule.Applies {
		switch phase := s.phaseOf(q); {
		case phase == calendar.InHours:
			return startsDay
		case phase == calendar.AfterHours && s.rule.IgnoresLate:
			return tooLate
		case phase == calendar.AfterHours:
			return updatesDay
		}
	}
	switch {
	case s.isClosed(q):
		return onClosedDay
	case s.rule.Applies:
		return tooEarly
	}
	return startsDay
}

// phaseOf places a quote in the hours. A mere date counts from the opening of its day, by the
// present time. So a job that saves quotes again at midnight starts no day either.
func (s *subjectHours) phaseOf(q quotes.Quote) calendar.Phase {
	switch {
	case !s.isDate(q.Time()):
		return s.calendars.MomentOf(s.tags, q.Time(), s.rule.Margin).Phase
	case s.now < s.calendars.Opening(s.tags, q.Day):
		return calendar.BeforeHours
	}
	return calendar.InHours
}

func (s *subjectHours) isClosed(q quotes.Quote) bool {
	if s.isDate(q.Time()) {
		return s.calendars.IsClosed(s.tags, q.Day)
	}
	return s.calendars.IsClosedAt(s.tags, q.Time())
}

// isPremature reports whether a stored quote has started a day that had not opened. A late quote
// stays, because it may have replaced the only other price of its day.
func (s *subjectHours) isPremature(q quotes.Quote) bool { return s.effectOf(q) <= tooEarly }

// countsFrom returns when a quote that is too early gets another effect, or calendar.Never.
func (s *subjectHours) countsFrom(q quotes.Quote) int64 {
	if !s.isDate(q.Time()) {
		return calendar.Never
	}
	return s.calendars.Opening(s.tags, q.Day)
}

// hoursAdvice finds the mistakes with which the hours of calendars have no effect, or rule out all
// quotes.
type hoursAdvice struct {
	hasTimes     bool // A row has had a time of day.
	ignoredDates bool // A row without a time of day was ignored, because it was read in another zone.
}

// note takes a row that has values, with its quote and its effect.
func (h *hoursAdvice) note(row quotes.Row, q quotes.Quote, hours *subjectHours, e effect) {
	switch {
	case !row.IsAtMidnight():
		h.hasTimes = true
	case e != startsDay && e != onClosedDay && !hours.isDate(q.Time()):
		h.ignoredDates = true
	}
}

// warnOfHours logs each such mistake when it appears. The calendars and tags must be current.
func (q *quoteLedger) warnOfHours() {
	stage := q.plan.stage
	if !stage.rule.Applies {
		return
	}
	text := q.hoursWarning()
	if previous := stage.hoursWarning.Swap(text); text != "" && previous != text {
		q.plan.feed.Log.Warn(text)
	}
}

func (q *quoteLedger) hoursWarning() string {
	const page = " (docs/reference/catalog.md#calendars)"
	days := &q.zones.closed
	switch hasHours := slices.ContainsFunc(days.set, (*calendar.Calendar).HasHours); {
	case !hasHours && q.plan.stage.rule.IgnoresLate:
		return fmt.Sprintf("quote-after-close has no effect, because the table %s has no calendar with hours; "+
			"add one with kamaitachi catalog apply"+page, q.stored.table)
	case !hasHours:
		return ""
	case q.advice.ignoredDates && !q.advice.hasTimes:
		return fmt.Sprintf("the trading hours rule out the quotes in %s, whose times are all midnights of another zone; if they are dates, "+
			"read them from a column without a zone and set quote-time-zone = local, or set quote-hours = all", q.plan.feed.Quotes.From)
	}
	for key := range q.ids {
		if days.set.HasHours(days.tags[key]) {
			return ""
		}
	}
	if len(q.ids) == 0 {
		return ""
	}
	return fmt.Sprintf("the trading hours have no effect, because no calendar with hours covers a subject that has a quote; "+
		"correct the tags in the calendars of the table %s"+page, q.stored.table)
}
