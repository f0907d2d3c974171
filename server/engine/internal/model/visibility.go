package model

import (
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Visibility holds the rules that narrow what a query sees, besides its limits at and known_at
// (docs/reference/as-of.md). The zero value narrows nothing.
type Visibility struct {
	// Until is the last second of the daily tables that hold no forecasts. It is given only for a
	// query without at.
	Until protocol.Instant
	// Lagged delays the reports of quarterly tables that have no declare date.
	Lagged bool
	// Timed is set if at or known_at is a time of day, which is read in a market zone. Zone is then
	// the slot of the table whose zone applies to the tables without one.
	Timed bool
	Zone  int
	// StepEnd is the last second of the step for which a cross-section is computed. It is given
	// only if at is a time of day, which may stand for a later day in a market east of UTC.
	StepEnd protocol.Instant
	// AgesFromDay makes the age of a report count from the query's day, and not from the newest day
	// of a table. It is set for the row of a history, and for a cross-section.
	AgesFromDay bool
}

// EndOfTomorrow returns Visibility.Until for a query at a time. No market's day begins more than a
// day before that of UTC.
func EndOfTomorrow(now int64) protocol.Instant {
	return protocol.At(protocol.DayStart(now) + 2*protocol.SecondsPerDay - 1)
}

// IsTimeOfDay reports whether a limit lies within a day, and so does not stand for a whole day.
func IsTimeOfDay(limit protocol.Instant) bool {
	second := limit.Seconds - protocol.DayStart(limit.Seconds)
	return limit.Given && second != 0 && second != protocol.SecondsPerDay-1
}

// zoneIn returns the zone in which a time of day is read in a table.
func (v *Visibility) zoneIn(c *Catalog, slot int) marketzone.Zone {
	if zone := c.Zone(slot); zone.Given() {
		return zone
	}
	return c.Zone(v.Zone)
}

// DayOf returns the first second of the day of a limit in the query's table.
func (v *Visibility) DayOf(c *Catalog, limit protocol.Instant) int64 {
	if v.Timed && IsTimeOfDay(limit) {
		return c.Zone(v.Zone).Day(limit.Seconds)
	}
	return protocol.DayStart(limit.Seconds)
}

// Narrow applies the rules to a table. f must have the limit known_at. It returns the limit on
// report dates, given the query's limit.
func (v *Visibility) Narrow(rt *Root, slot int, at protocol.Instant, f *series.Filter) protocol.Instant {
	info, table := rt.catalog.Table(slot), rt.Table(slot)
	daily := info.Cadence == protocol.CadenceDay
	// Each rule is left out where the table has no report that it would hide, because a plain
	// filter has faster paths.
	f.Lagged = v.Lagged && f.HasKnown && !info.Cadence.Monthly() && table.calendar.hasUndated()
	f.Unfinished = protocol.Instant{}
	if v.Timed && IsTimeOfDay(protocol.Instant{Seconds: f.Known, Given: f.HasKnown}) {
		unfinished := v.firstUnfinishedDay(rt.catalog, slot, f.Known)
		if table.calendar.hasTimes() {
			f.Unfinished = protocol.At(unfinished)
		} else {
			f.Known = min(f.Known, unfinished-1)
		}
	}
	switch {
	case v.Timed && IsTimeOfDay(at):
		endOfDay := min(v.zoneIn(rt.catalog, slot).Day(at.Seconds)+protocol.SecondsPerDay-1, protocol.MaxTime)
		if v.StepEnd.Given {
			endOfDay = min(endOfDay, v.StepEnd.Seconds)
		}
		if daily && info.MarketZone != "" {
			return protocol.At(max(endOfDay, protocol.MinTime))
		}
		return protocol.At(max(min(at.Seconds, endOfDay), protocol.MinTime))
	case !at.Given && v.Until.Given && daily && !info.Forecasts && table.EndsAfter(v.Until.Seconds):
		return v.Until
	}
	return at
}

// SplitsKnown returns the limit on the declare dates of a table's split ratios. A split applies
// from the start of its day in the table's market, so a time of day is moved into the day that
// stands for the market's day.
func (v *Visibility) SplitsKnown(c *Catalog, slot int, known protocol.Instant) protocol.Instant {
	if !v.Timed || !IsTimeOfDay(known) {
		return known
	}
	day := v.zoneIn(c, slot).Day(known.Seconds)
	return protocol.At(min(max(known.Seconds, day), day+protocol.SecondsPerDay-1))
}

// firstUnfinishedDay returns the first second of the earliest day that is not over in a table at a
// time.
func (v *Visibility) firstUnfinishedDay(c *Catalog, slot int, time int64) int64 {
	day := v.zoneIn(c, slot).Day(time + 1)
	if c.tables[slot].Cadence != protocol.CadenceDay {
		return day
	}
	calendars := c.calendarsOf(slot)
	if end, ok := calendars.Close(day - protocol.SecondsPerDay); ok && time < end {
		return day - protocol.SecondsPerDay
	}
	if end, ok := calendars.Close(day); ok && time >= end {
		return day + protocol.SecondsPerDay
	}
	return day
}

// FirstOpenDay returns the first second of the earliest day that is not over in some table at a
// time of day.
func (v *Visibility) FirstOpenDay(rt *Root, time int64) int64 {
	first := int64(series.Latest)
	for slot := range rt.Slots() {
		first = min(first, v.firstUnfinishedDay(rt.catalog, slot, time))
	}
	return first
}

// HasFutureReports reports whether Visibility.Until may hide a report of some tables.
func (r *Root) HasFutureReports(slots []int, until protocol.Instant) bool {
	v := Visibility{Until: until}
	for _, slot := range slots {
		if v.Narrow(r, slot, protocol.Instant{}, new(series.Filter)).Given {
			return true
		}
	}
	return false
}
