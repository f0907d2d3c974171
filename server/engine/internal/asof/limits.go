package asof

import (
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file applies a Moment to one table.

// Limits says which reports of one table are visible, whatever their types. It is comparable.
type Limits struct {
	// From and To are the earliest and the latest report date.
	From, To int64
	series.Knowledge
	// Empty is set if the table has no report between these dates.
	Empty bool
	// Estimates chooses the current report in a table of estimates.
	Estimates model.Estimates
}

// In returns the limits of a table. It leaves out each limit and each rule that hides no report of
// the table, because a plain filter has faster paths, and because more dates then share a key.
func (m *Moment) In(rt *model.Root, slot int) (Limits, error) {
	if m.readsEstimates(rt.Catalog(), slot) {
		return m.estimatesIn(rt, slot)
	}
	filter := series.Filter{Knowledge: m.knowledgeBy(rt, slot, m.knownIn(slot))}
	var dates model.DateRange
	err := rt.Table(slot).ResolveDates(&dates, &filter, instantOf(m.lastDateIn(rt, slot)), &protocol.Range{})
	return LimitsOf(&filter, &dates), err
}

// LimitsOf returns the limits of a selection of reports. It reverses Limits.Select.
func LimitsOf(f *series.Filter, dates *model.DateRange) Limits {
	return Limits{From: dates.From, To: dates.To, Knowledge: f.Knowledge, Empty: dates.Empty, Estimates: dates.Estimates}
}

// Select returns the selection of the visible reports of some types, in the form in which series
// are read.
func (l *Limits) Select(types series.TypeChoice) (series.Filter, model.DateRange) {
	f := series.Filter{TypeChoice: types, Knowledge: l.Knowledge}
	return f, model.DateRange{
		From:      l.From,
		To:        l.To,
		Newest:    f.PassesAll() && l.From == series.Earliest && l.To == series.Latest && !l.Estimates.Given,
		Empty:     l.Empty || f.NoTypes,
		Estimates: l.Estimates,
	}
}

// Requested returns the limits of a ranking's own table, for the reports from a date on. They are
// not narrowed, and so stay right for later roots.
func (m *Moment) Requested(from int64) Limits {
	return Limits{From: from, To: m.at, Knowledge: series.KnownBy(instantOf(m.ownKnown))}
}

// knowledgeBy returns the limit that hides what a table has declared after a time.
func (m *Moment) knowledgeBy(rt *model.Root, slot int, known int64) series.Knowledge {
	table := rt.Table(slot)
	k := series.KnownBy(instantOf(known))
	quarterly := !rt.Catalog().Table(slot).Cadence.Monthly()
	k.Lagged = m.lagged && k.HasKnown && quarterly && table.HasUndated()
	if m.timed && isTimeOfDay(known) {
		unfinished := m.firstUnfinishedDay(rt.Catalog(), slot, known)
		if table.HasTimes() {
			k.Unfinished = protocol.At(unfinished)
		} else {
			k.Known = min(known, unfinished-1)
		}
	}
	return k
}

// lastDateIn returns the limit on the report dates of a table.
func (m *Moment) lastDateIn(rt *model.Root, slot int) int64 {
	c := rt.Catalog()
	at := m.period.limit(c, slot, m.at)
	if m.timed && isTimeOfDay(at) {
		last := min(endOfDay(dayOfTime(m.zoneIn(c, slot).Day(at))), m.stepEnd, protocol.MaxTime)
		seesWholeDay := c.Table(slot).Cadence == protocol.CadenceDay && c.Table(slot).MarketZone != ""
		if !seesWholeDay {
			last = min(last, at)
		}
		return max(last, protocol.MinTime)
	}
	if at == noLimit && hidesFuture(rt, slot, m.until) {
		return m.until
	}
	return at
}

// hidesFuture reports whether the limit Moment.until may hide a report of a table.
func hidesFuture(rt *model.Root, slot int, until int64) bool {
	info := rt.Catalog().Table(slot)
	return info.Cadence == protocol.CadenceDay && !info.Forecasts && rt.Table(slot).EndsAfter(until)
}

// zoneIn returns the zone in which a time of day is read in a table.
func (r *rules) zoneIn(c *model.Catalog, slot int) marketzone.Zone {
	if zone := c.Zone(slot); zone.Given() {
		return zone
	}
	return c.Zone(int(r.zone))
}

// firstUnfinishedDay returns the first second of the earliest day that is not over in a table at a
// time.
func (r *rules) firstUnfinishedDay(c *model.Catalog, slot int, time int64) int64 {
	day := r.zoneIn(c, slot).Day(time + 1)
	if c.Table(slot).Cadence != protocol.CadenceDay {
		return day
	}
	calendars := c.CalendarsOf(slot)
	if end, ok := calendars.Close(day - protocol.SecondsPerDay); ok && time < end {
		return day - protocol.SecondsPerDay
	}
	if end, ok := calendars.Close(day); ok && time >= end {
		return day + protocol.SecondsPerDay
	}
	return day
}
