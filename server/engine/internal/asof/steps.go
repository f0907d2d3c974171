package asof

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// A cross-section is a function of the universe inside a function over time, such as the rank in
// mean(rank(close), 5d). It is computed as a screen at each step of the window. This file derives
// the moments of these screens from the moment of the query.

// Steps holds the limits under which a query sees the steps of one table. It is comparable, and
// equal values give equal Steps.OfDay and Steps.OfPeriod.
type Steps struct {
	// at, known and stepEnd are those of the query's Moment.
	at, known, stepEnd int64
	// until is the limit on the report dates of the steps. It differs from at only if the query is
	// itself the cross-section of a Period.
	until int64
	// openDay is the first second of the earliest day that is not over in some table. It is given
	// only if known is a time of day.
	openDay int64
	rules
}

// StepsIn returns the limits of the steps in a table. In hindsight, which is inside the function
// ahead(), the steps lie after the query's date, so the query's limits do not apply.
func (m *Moment) StepsIn(rt *model.Root, slot int, hindsight bool) Steps {
	s := Steps{at: noLimit, known: noLimit, stepEnd: m.stepEnd, until: noLimit, openDay: noLimit, rules: m.rules}
	if hindsight {
		return s
	}
	s.at, s.known = m.at, m.knownIn(slot)
	s.until = m.period.limit(rt.Catalog(), slot, m.at)
	if m.timed && isTimeOfDay(s.known) {
		for table := range rt.Slots() {
			s.openDay = min(s.openDay, m.firstUnfinishedDay(rt.Catalog(), table, s.known))
		}
	}
	return s
}

// Until returns the latest report date of a step.
func (s *Steps) Until() int64 { return s.until }

// OfDay returns the step of a daily table on a day. It sees what was known at the end of that day,
// but never more than the query sees.
func (s *Steps) OfDay(day int64) Step {
	end := endOfDay(day)
	step := s.endingAt(end, noLimit)
	// West of UTC, the day may not be over at a time after its last second. The step then keeps the
	// query's limit.
	if end < s.openDay {
		step.known = min(s.known, end)
	}
	return step
}

// OfPeriod returns the step of a monthly or quarterly table. end is the last second of its calendar
// month or quarter. The reports of a period are declared after it ends, so only the query limits
// their declare dates.
func (s *Steps) OfPeriod(period Period, end int64) Step {
	step := s.endingAt(end, period.Until)
	step.period = period
	return step
}

// endingAt returns a step whose day or period has the last second end. until is a further limit on
// report dates.
func (s *Steps) endingAt(end, until int64) Step {
	step := Step{at: min(s.at, until, end), known: s.known, stepEnd: noLimit, lagged: s.lagged}
	if s.timed && isTimeOfDay(s.at) && step.at == s.at {
		step.stepEnd = min(end, s.stepEnd)
	}
	return step
}

// Step holds the fields in which the moments of one query's cross-sections differ, whichever of the
// query's dates needs them. It is comparable.
type Step struct {
	at, known, stepEnd int64
	period             Period
	lagged             bool
}

// AtStep returns the moment of a cross-section of the query.
func (m *Moment) AtStep(c *model.Catalog, s Step) Moment {
	next := *m
	next.at, next.until = s.at, noLimit
	next.known, next.ownKnown = s.known, s.known
	next.stepEnd, next.period, next.lagged = s.stepEnd, s.period, s.lagged
	// Only the newest steps can have the query's time of day.
	if !isTimeOfDay(s.at) && !isTimeOfDay(s.known) {
		next.timed, next.zone = false, 0
	}
	next.day = min(next.dayOfLimit(c, s.at), dayOfTime(s.stepEnd))
	next.agesFromDay = true
	return next
}

// Compare defines an order of steps that ascends by date, and is the same on all shards.
func (s Step) Compare(o Step) int {
	return cmp.Or(
		cmp.Compare(s.at, o.at),
		cmp.Compare(instantOf(s.stepEnd).Seconds, instantOf(o.stepEnd).Seconds),
		cmp.Compare(s.known, o.known),
		compareFlags(s.lagged, o.lagged),
		cmp.Compare(s.period.Until, o.period.Until),
		cmp.Compare(s.period.First, o.period.First),
		compareFlags(s.period.Monthly, o.period.Monthly),
	)
}

// compareFlags orders false before true.
func compareFlags(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
