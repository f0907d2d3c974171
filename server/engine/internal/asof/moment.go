package asof

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Moment is the point in time at which a query reads, with all defaults applied. It is immutable
// and comparable. The zero value is no valid moment.
type Moment struct {
	// at is the latest report date that the query sees.
	at int64
	// known is the latest declare date that the query sees in other tables than its own.
	known int64
	// ownKnown is the latest declare date in the query's own table. It is later than known only in
	// a ranking or a history.
	ownKnown int64
	// until is the last second of the daily tables that hold no forecasts. It is given only if at
	// is not.
	until int64
	// own is the slot of the query's table. It is negative if the query has no such table.
	own int
	rules
	frame
}

// rules says how the limits of a Moment apply to a table.
type rules struct {
	// zone is the slot of the table whose market zone applies to the tables without one. It is set
	// only together with timed.
	zone int32
	// timed is set if a limit is a time of day, which is read in a market zone.
	timed bool
	// lagged delays the reports of quarterly tables that have no declare date.
	lagged bool
	// storedOwn is set if the query's table holds estimates, but the query is a ranking or a
	// history, and so reads that table by its report dates.
	storedOwn bool
}

// frame holds what an expression may read of a Moment, besides the reports that are visible.
type frame struct {
	// day is the query's day. Splits apply up to this day, and ages are measured from it.
	day int64
	// stepEnd is the last second of the step for which a cross-section is computed. It is given
	// only if at is a time of day, which may stand for a later day in a market east of UTC.
	stepEnd int64
	period  Period
	shares  ShareBasis
	// agesFromDay makes the age of a report count from the query's day, and not from the newest day
	// of a table. It is set for the row of a history, and for a cross-section.
	agesFromDay bool
}

// noLimit is the value of a limit that is not given.
const noLimit = series.Latest

// unlimited returns a moment that hides no report, and has no day yet.
func unlimited(own int) Moment {
	return Moment{at: noLimit, known: noLimit, ownKnown: noLimit, until: noLimit, own: own, frame: frame{stepEnd: noLimit}}
}

// Own returns the slot of the query's own table, which is the table that the request names.
func (m *Moment) Own() int { return m.own }

// At returns the limit on report dates that the query has requested.
func (m *Moment) At() protocol.Instant { return instantOf(m.at) }

// KnownIn returns the time by which the reports of a table must have been declared.
func (m *Moment) KnownIn(slot int) protocol.Instant { return instantOf(m.knownIn(slot)) }

func (m *Moment) knownIn(slot int) int64 {
	if slot == m.own {
		return m.ownKnown
	}
	return m.known
}

// HidesDeclarations reports whether any table has a limit on declare dates.
func (m *Moment) HidesDeclarations() bool { return m.known != noLimit }

// IsPresent reports whether the query has neither of the limits "at" and "known_at".
func (m *Moment) IsPresent() bool { return m.at == noLimit && m.ownKnown == noLimit }

// Day returns the query's day.
func (m *Moment) Day() int64 { return m.day }

// StepDay returns the day of the reports that a cross-section compares. At a time of day, it may be
// a day ahead of Day.
func (m *Moment) StepDay() int64 {
	if m.stepEnd != noLimit {
		return dayOfTime(m.stepEnd)
	}
	return m.day
}

// Period returns the report dates that a cross-section of a monthly or quarterly table compares.
func (m *Moment) Period() Period { return m.period }

// Shares returns the shares in which values are counted.
func (m *Moment) Shares() ShareBasis { return m.shares }

// AgesFromDay reports whether the age of a report counts from Day, and not from the newest day of a
// table.
func (m *Moment) AgesFromDay() bool { return m.agesFromDay }

// LastReportDate returns a time after which no report is visible in any table but one of estimates.
func (m *Moment) LastReportDate() int64 {
	// A period may end after the date of its cross-section.
	if m.period.Given {
		return noLimit
	}
	// East of Greenwich, the day of a time may begin after that time.
	return max(m.at, m.day*protocol.SecondsPerDay)
}

// ResolveAttributes stores in a selection the day as of which the query sees the attributes of
// subjects, such as their topics and tags.
func (m *Moment) ResolveAttributes(rt *model.Root, s *model.Selection) {
	// The root has the attributes of today in UTC. With market zones, today depends on the table.
	if !m.IsPresent() || rt.ZonedAttributes() {
		rt.ResolveDay(s, protocol.At(m.day*protocol.SecondsPerDay), protocol.Instant{})
	}
}

// limitOf converts an optional limit to a time.
func limitOf(i protocol.Instant) int64 {
	if i.Given {
		return i.Seconds
	}
	return noLimit
}

// instantOf reverses limitOf.
func instantOf(limit int64) protocol.Instant {
	if limit == noLimit {
		return protocol.Instant{}
	}
	return protocol.At(limit)
}

// isTimeOfDay reports whether a limit lies within a day, and so does not stand for a whole day.
func isTimeOfDay(limit int64) bool {
	second := limit - protocol.DayStart(limit)
	return limit != noLimit && second != 0 && second != protocol.SecondsPerDay-1
}

// dayOfTime returns the UTC day of a time.
func dayOfTime(time int64) int64 { return protocol.DayStart(time) / protocol.SecondsPerDay }

// endOfDay returns the last second of a day.
func endOfDay(day int64) int64 { return (day+1)*protocol.SecondsPerDay - 1 }
