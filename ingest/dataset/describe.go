package dataset

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Describe adds to a table that does not exist yet what the mapping says of it. A table that exists
// stays as it is.
func (m *Mapping) Describe(t *protocol.Table) {
	if t.Number != 0 {
		return
	}
	zone := t.MarketZone // The caller sets the zone, which it must also check on an existing table.
	for _, s := range schema.Settings {
		if !s.Migration {
			s.Copy(t, &m.settings)
		}
	}
	t.MarketZone = zone
	t.ReportTypes = slices.Clone(t.ReportTypes)
	if t.Placement == protocol.PlacementEverywhere {
		t.Placement = protocol.PlacementUnknown
	}
	if t.Amendments == protocol.AmendmentsReplace {
		t.Amendments = protocol.AmendmentsUnknown
	} else if m.changesOnly && m.IsLong() { // see filings.go
		t.Amendments = protocol.AmendmentsMerge
	}
}

// MarketZone returns the market zone that the mapping requires of its table; "" = none. m may be
// nil.
func (m *Mapping) MarketZone() string {
	if m == nil {
		return ""
	}
	return m.settings.MarketZone
}

// sharedSplits is the value of the key splits that stands for the ratios of the other tables.
const sharedSplits = "*"

// SharesSplits reports whether a new table is to use the split ratios that the other tables use. m
// may be nil.
func (m *Mapping) SharesSplits() bool { return m != nil && m.sharesSplits }

func (m *mappingParser) table(s section) error {
	for _, key := range s.order {
		text := s.values[key]
		if key == "splits" && text == sharedSplits {
			m.sharesSplits = true
		} else if text != "" {
			if err := schema.ParseINI(&m.settings, key, text); err != nil {
				return fmt.Errorf("%s = %s: %w", key, text, err)
			}
		}
	}
	return nil
}
