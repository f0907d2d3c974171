package asof

import "github.com/kamaitachi/kamaitachi/protocol"

// Date is one date of a query at many dates, such as a backtest. It has the limits of that date's
// Moment as plain times, which the loops over many dates compare.
type Date struct {
	// At is the latest report date.
	At int64
	// OwnKnown is the latest declare date in the query's own table, and Known in all other tables.
	Known, OwnKnown int64
	rules
}

// Date returns the limits of the moment.
func (m *Moment) Date() Date {
	return Date{At: m.at, Known: m.known, OwnKnown: m.ownKnown, rules: m.rules}
}

// AtDate returns the moment with the limits of a date, which must not have a time of day.
func (m *Moment) AtDate(d *Date) Moment {
	next := *m
	next.at, next.known, next.ownKnown, next.rules = d.At, d.Known, d.OwnKnown, d.rules
	next.day = dayOfTime(d.At)
	return next
}

// AsRow returns the moment with the rule of a history's row, that ages count from its day.
func (m *Moment) AsRow() Moment {
	next := *m
	next.agesFromDay = true
	return next
}

// Extends reports whether d has the rules of a previous date, and none of its limits is earlier.
func (d Date) Extends(previous Date) bool {
	return d.rules == previous.rules && d.At >= previous.At && d.Known >= previous.Known && d.OwnKnown >= previous.OwnKnown
}

// Follows reports whether d and a previous date can be computed in one pass: d extends that date,
// and both lie in the supported range of times. A time of day gives other limits in each table, so
// it shares no pass.
func (d Date) Follows(previous Date) bool {
	return d.Extends(previous) && !d.timed && previous.At >= protocol.MinTime && d.At <= protocol.MaxTime
}
