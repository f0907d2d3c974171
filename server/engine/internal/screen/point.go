package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file turns the dates of a request into the point in time at which it reads, by the rules of
// docs/reference/as-of.md.

// screenPoint returns the point in time of a screen on the table in a slot.
func (u *universe) screenPoint(slot int, q *protocol.Screen) pit.Point {
	known := q.Knowledge()
	var v model.Visibility
	if model.IsTimeOfDay(q.At) || model.IsTimeOfDay(known) {
		v.Timed, v.Zone = true, slot
	}
	if !q.At.Given {
		v.Until = model.EndOfTomorrow(u.Host.Now())
	}
	if known.Given && (u.Portfolio || isDaily(u.Root, slot)) {
		v.Lagged = v.DayOf(u.Root.Catalog(), known) < u.Host.Today(slot)
	}
	point := u.pointAt(slot, q.At, known, v)
	point.Types = q.ReportTypes
	return point
}

// pointAt returns the point in time of a query on the table in a slot. "at" and "knownAt" are the
// query's optional limits on report dates and on declare dates. The query's day is the day of the
// first of these that is given, or else today.
func (u *universe) pointAt(slot int, at, knownAt protocol.Instant, v model.Visibility) pit.Point {
	p := pit.Point{Own: slot, At: at, Known: knownAt, OwnKnown: knownAt, Visibility: v}
	switch {
	case at.Given:
		p.Day = pit.DayOf(v.DayOf(u.Root.Catalog(), at))
	case knownAt.Given:
		p.Day = pit.DayOf(v.DayOf(u.Root.Catalog(), knownAt))
	default:
		p.Day = pit.DayOf(u.Host.Today(slot))
	}
	if v.StepEnd.Given {
		p.Day = min(p.Day, pit.DayOf(v.StepEnd.Seconds))
	}
	return p
}

// isPresent reports whether a point has neither of the limits "at" and "known_at".
func isPresent(p *pit.Point) bool { return !p.At.Given && !p.OwnKnown.Given }

// resolveDay finds the day as of which a query at a point sees the attributes of subjects, and
// stores it in the given selection. Attributes such as topics and tags can change over time.
func (u *universe) resolveDay(selection *model.Selection, p *pit.Point) {
	// The root has the attributes of today in UTC. With time zones, today depends on the table.
	if !isPresent(p) || u.Root.ZonedAttributes() {
		u.Root.ResolveDay(selection, protocol.At(p.Day*protocol.SecondsPerDay), protocol.Instant{})
	}
}

// dateOf returns the limits of a point, as a date of a timeline.
func dateOf(p *pit.Point) pit.Date {
	return pit.Date{At: limitOf(p.At), Known: limitOf(p.Known), OwnKnown: limitOf(p.OwnKnown), Lagged: p.Lagged, Timed: p.Timed}
}
