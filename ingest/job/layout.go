package job

import (
	"cmp"
	"fmt"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Layout is the settings of a new table that flags choose; "" = not chosen.
type Layout struct{ Cadence, Placement, MarketZone, Amendments, ReportTypes string }

// With returns the layout with the market zone of a mapping, which may be nil, unless a flag has
// chosen the zone.
func (l Layout) With(m *dataset.Mapping) Layout {
	l.MarketZone = cmp.Or(l.MarketZone, m.MarketZone())
	return l
}

// Apply gives a new table the settings, and checks that an existing table has them.
func (l Layout) Apply(t *protocol.Table) error {
	return cmp.Or(applyChoice(t, "cadence", l.Cadence), applyChoice(t, "placement", l.Placement), l.applyMarketZone(t),
		applyChoice(t, "amendments", l.Amendments), applyChoice(t, "report_types", l.ReportTypes))
}

// applyMarketZone is applyChoice for -market-zone.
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
			"kamaitachi catalog set -table %s -market-zone %s changes an existing one", t.Name, cmp.Or(t.MarketZone, protocol.NoSetting),
			l.MarketZone, shellword.Quote(t.Name), shellword.Quote(l.MarketZone))
	}
	return nil
}

// applyChoice gives a new table the setting of a flag, which takes precedence over a mapping's. An
// existing table must have it already.
func applyChoice(t *protocol.Table, key, choice string) error {
	if choice == "" {
		return nil
	}
	s, chosen := schema.Find(key), &protocol.Table{}
	if err := s.Of(chosen).Parse(choice); err != nil {
		return command.UsageError("-%s: %v", s.Flag(), err)
	}
	if chosen.Placement == protocol.PlacementEverywhere {
		chosen.Placement = protocol.PlacementUnknown // The default needs no support by the cluster.
	}
	if t.Number == 0 {
		s.Copy(t, chosen)
	} else if has := cmp.Or(s.Of(t).Text(), s.Default()); has != cmp.Or(s.Of(chosen).Text(), s.Default()) {
		return fmt.Errorf("table %q has the %s %s; -%s applies to a new table, and kamaitachi catalog set -table %s -%[4]s %[6]s changes an existing one",
			t.Name, key, cmp.Or(has, protocol.NoSetting), s.Flag(), shellword.Quote(t.Name), shellword.Quote(choice))
	}
	return nil
}
