package importing

import (
	"cmp"
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Layout is the settings of a new table that flags choose; "" = not chosen.
type Layout struct{ Cadence, Placement, MarketZone string }

// With returns the layout with the market zone of a mapping, which may be nil, unless a flag has
// chosen the zone.
func (l Layout) With(m *dataset.Mapping) Layout {
	l.MarketZone = cmp.Or(l.MarketZone, m.MarketZone())
	return l
}

// Apply gives a new table the settings, and checks that an existing table has them.
func (l Layout) Apply(t *protocol.Table) error {
	return cmp.Or(l.applyCadence(t), l.applyPlacement(t), l.applyMarketZone(t))
}

// applyMarketZone is applyCadence for -market-zone.
func (l Layout) applyMarketZone(t *protocol.Table) error {
	if _, err := marketzone.Load(l.MarketZone); err != nil {
		return command.UsageError("-market-zone: %v", err)
	}
	switch {
	case l.MarketZone == "" || l.MarketZone == t.MarketZone:
	case t.Number == 0:
		t.MarketZone = l.MarketZone
	default:
		return fmt.Errorf("the market zone of table %q is %s, not %s; -market-zone and a mapping's market_zone apply to a new table, and "+
			"kamaitachi catalog set -market-zone %[3]s changes an existing one", t.Name, cmp.Or(t.MarketZone, protocol.NoSetting), l.MarketZone)
	}
	return nil
}

// applyCadence gives a new table the cadence of -cadence, which takes precedence over a mapping's.
// An existing table must have it already.
func (l Layout) applyCadence(t *protocol.Table) error {
	if l.Cadence == "" {
		return nil
	}
	cadence, err := protocol.ParseCadence(l.Cadence)
	if err != nil {
		return command.UsageError("-cadence: %v", err)
	}
	if t.Number == 0 {
		t.Cadence = cadence
	} else if has := cmp.Or(t.Cadence, protocol.CadenceQuarter); has != cadence {
		return fmt.Errorf("table %q has the cadence %s; -cadence applies to a new table, and kamaitachi catalog set -cadence %s changes an "+
			"existing one", t.Name, has, cadence)
	}
	return nil
}

// applyPlacement is applyCadence for -placement.
func (l Layout) applyPlacement(t *protocol.Table) error {
	if l.Placement == "" {
		return nil
	}
	placement, err := protocol.ParsePlacement(l.Placement)
	switch has := cmp.Or(t.Placement, protocol.PlacementEverywhere); {
	case err != nil:
		return command.UsageError("-placement: %v", err)
	case has == placement:
	case t.Number == 0 && placement == protocol.PlacementSplit:
		t.Placement = placement
	case t.Number == 0: // the default needs no support by the cluster
		t.Placement = protocol.PlacementUnknown
	default:
		return fmt.Errorf("table %q has the placement %s; -placement applies to a new table, and kamaitachi catalog set -placement %s "+
			"changes an existing one", t.Name, has, placement)
	}
	return nil
}
