package model

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// zones has the market zones of a catalog by this node's zone data. Applying a write may use only
// HasZones.
type zones struct {
	bySlot   []tableZone       // nil = no table has a zone
	distinct []marketzone.Zone // ordered by name, which is the same on all nodes
}

type tableZone struct {
	zone  marketzone.Zone
	err   error
	place int // in distinct; -1 = the table has no zone
}

func zonesOf(tables []*protocol.Table) (z zones) {
	used := map[string]bool{}
	for _, t := range tables {
		if t.MarketZone != "" {
			used[t.MarketZone] = true
		}
	}
	if len(used) == 0 {
		return z
	}
	names := slices.Sorted(maps.Keys(used))
	z.distinct = make([]marketzone.Zone, len(names))
	for _, t := range tables {
		zone, err := marketzone.Load(t.MarketZone)
		if err != nil {
			err = protocol.Errorf(protocol.CodeUnsupported, "this node cannot tell today's date in table %q, because its time zone data lack %q; "+
				"update them and restart the node, or set another market zone", t.Name, t.MarketZone)
		}
		place := slices.Index(names, t.MarketZone)
		if place >= 0 {
			z.distinct[place] = zone
		}
		z.bySlot = append(z.bySlot, tableZone{zone, err, place})
	}
	return z
}

// HasZones reports whether any table has a market zone.
func (z *zones) HasZones() bool { return z.bySlot != nil }

// ZoneError returns an error if this node does not know the market zone of a table.
func (z *zones) ZoneError(slot int) error {
	if z.bySlot == nil {
		return nil
	}
	return z.bySlot[slot].err
}

// Zone returns the market zone of a table that has no ZoneError.
func (z *zones) Zone(slot int) marketzone.Zone {
	if z.bySlot == nil {
		return marketzone.Zone{}
	}
	return z.bySlot[slot].zone
}

// ZoneDays returns the day of a time in each of the zones.
func (z *zones) ZoneDays(now int64) (days []int64) {
	for _, zone := range z.distinct {
		days = append(days, zone.Day(now))
	}
	return days
}

// Today returns the start of a table's day at a time (docs/internals/spec/semantics.md, rule 39).
// fixed is the ZoneDays of the node that has received the query, or nil.
func (z *zones) Today(slot int, now int64, fixed []int64) int64 {
	if z.bySlot != nil {
		if place := z.bySlot[slot].place; place >= 0 && place < len(fixed) {
			return fixed[place]
		}
	}
	return z.Zone(slot).Day(now)
}

// ZonedAttributes reports whether today's attributes may depend on the table of a query. Those of
// the root itself are always of the UTC day.
func (r *Root) ZonedAttributes() bool { return r.dated != nil && r.catalog.HasZones() }

// ZonesDiffer reports whether, at a time, the day of some market zone has other attributes than
// the root.
func (r *Root) ZonesDiffer(now int64) bool {
	return slices.ContainsFunc(r.catalog.distinct, func(z marketzone.Zone) bool { return !r.IsToday(z.Day(now)) })
}
