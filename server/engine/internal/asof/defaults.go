package asof

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// This file turns the dates of a request into a Moment. It holds all defaults.

// Clock is the present time of a query. All its steps, and all its shards, have the same Clock.
type Clock struct {
	Now int64
	// Today is the first second of the day in the market zone of the query's table.
	Today int64
}

// OfScreen returns the moment of a screen on the table in a slot. portfolio is set if the screen
// picks the holdings of a backtest.
func OfScreen(c *model.Catalog, slot int, q *protocol.Screen, portfolio bool, clock Clock) Moment {
	m := unlimited(slot)
	m.at = limitOf(q.At)
	m.known = limitOf(q.Knowledge())
	m.ownKnown = m.known
	if isTimeOfDay(m.at) || isTimeOfDay(m.known) {
		m.timed, m.zone = true, int32(slot)
	}
	m.complete(c, portfolio, clock)
	return m
}

// OfRanking returns the moment at which the formulas and the condition of a ranking read. at and
// known are the ranking's limits. A time of day is not converted to a day.
func OfRanking(c *model.Catalog, slot int, at, known protocol.Instant, clock Clock) Moment {
	m := unlimited(slot)
	m.at = limitOf(at)
	m.known = limitOf(known)
	m.ownKnown = m.known
	m.storedOwn = c.HoldsEstimates(slot)
	if !known.Given && readsOthersAsKnown(c, slot) {
		m.known = m.at
	}
	const portfolio = false
	m.complete(c, portfolio, clock)
	return m
}

// OfRow returns the moment at which the formulas of one row of a history read. The row's report is
// the current report under the limits at and known.
func OfRow(c *model.Catalog, slot int, at int64, known protocol.Instant, shares ShareBasis, clock Clock) Moment {
	m := unlimited(slot)
	m.at = at
	m.known = limitOf(known)
	m.ownKnown = m.known
	if readsOthersAsKnown(c, slot) {
		m.known = min(m.known, endOfDay(dayOfTime(at)))
	}
	m.shares = shares
	m.agesFromDay, m.storedOwn = true, c.HoldsEstimates(slot)
	const portfolio = false
	m.complete(c, portfolio, clock)
	return m
}

// Unlimited returns a moment that hides no report, for a reader that only adjusts values for splits
// or takes its limits from AtDate. own is negative if the reader has no table of its own.
func Unlimited(own int, shares ShareBasis) Moment {
	m := unlimited(own)
	m.shares = shares
	return m
}

// readsOthersAsKnown reports whether a ranking or a history of a table sees other tables as they
// were known at its date. That of a quarterly table does not, so that the statements of one quarter
// meet.
func readsOthersAsKnown(c *model.Catalog, slot int) bool { return c.Table(slot).Cadence.Monthly() }

// complete applies the defaults that follow from the limits and the clock.
func (m *Moment) complete(c *model.Catalog, portfolio bool, clock Clock) {
	switch {
	case m.at != noLimit:
		m.day = m.dayOfLimit(c, m.at)
	case m.ownKnown != noLimit:
		m.day = m.dayOfLimit(c, m.ownKnown)
	default:
		m.day = dayOfTime(clock.Today)
	}
	if m.at == noLimit {
		m.until = endOfTomorrow(clock.Now)
	}
	// Monthly is true of daily tables too.
	trades := portfolio || c.Table(m.own).Cadence.Monthly()
	m.lagged = trades && m.known != noLimit && m.dayOfLimit(c, m.known) < dayOfTime(clock.Today)
}

// dayOfLimit returns the day of a limit in the query's table.
func (m *Moment) dayOfLimit(c *model.Catalog, limit int64) int64 {
	if m.timed && isTimeOfDay(limit) {
		return dayOfTime(c.Zone(int(m.zone)).Day(limit))
	}
	return dayOfTime(limit)
}

// endOfTomorrow returns the last second of the daily tables in a query without "at". No market's
// day begins more than a day before that of UTC.
func endOfTomorrow(now int64) int64 { return endOfDay(dayOfTime(now) + 1) }
