package protocol

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// FeatureSettings is the feature of HELLO for Table.Keep, ReportTypes, Amendments and Splits, for
// Indicator.PerShare, and for RemoveExpired.
const FeatureSettings = "settings"

// FeatureShareCounts is the feature of HELLO for Indicator.Shares and NotShares.
const FeatureShareCounts = "share_counts"

// FeatureMarketZone is the feature of HELLO for Table.MarketZone.
const FeatureMarketZone = "market_zone"

// FeatureLocalMidnights is the feature of HELLO for Table.LocalMidnights and NoLocalMidnights.
const FeatureLocalMidnights = "local_midnights"

// FeatureRowsTable is the feature of HELLO for Table.RowsTable.
const FeatureRowsTable = "rows_table"

// NoSetting clears Table.Keep, Splits, MarketZone or RowsTable in a PutTables, and
// Table.ReportTypes as its only element.
const NoSetting = "none"

// MaxReportTypes is the maximum number of default report types of a table.
const MaxReportTypes = 8

// Amendments is how a later declaration of a report relates to the earlier ones
// (docs/reference/semantics.md, rule 29).
type Amendments uint8

// The ways to treat amendments. The tables of a response have AmendmentsUnknown for the default.
const (
	AmendmentsUnknown Amendments = iota // the default, replace; in a PutTables: unchanged
	AmendmentsReplace                   // a later declaration has only its own values
	AmendmentsMerge                     // a later declaration inherits the values that it lacks
)

var amendmentsNames = []string{"", "replace", "merge"}

// String returns "replace", "merge", or "" for AmendmentsUnknown.
func (a Amendments) String() string { return nameOf(amendmentsNames, a) }

// ParseAmendments parses "replace" or "merge".
func ParseAmendments(name string) (Amendments, error) {
	return named[Amendments](amendmentsNames, name, "replace or merge")
}

// MarshalText returns the name.
func (a Amendments) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText parses the name.
func (a *Amendments) UnmarshalText(name []byte) (err error) {
	*a, err = ParseAmendments(string(name))
	return err
}

// ParseReportTypes parses default report types that are separated by commas. "" gives none.
func ParseReportTypes(text string) ([]string, error) {
	if text == "" {
		return nil, nil
	}
	types := strings.Split(text, ",")
	for i := range types {
		types[i] = strings.TrimSpace(types[i])
	}
	return types, CheckReportTypes(types)
}

// CheckReportTypes returns why a list cannot be the ReportTypes of a PutTables, or nil.
func CheckReportTypes(types []string) error {
	if len(types) > MaxReportTypes {
		return fmt.Errorf("%d report types, at most %d are allowed", len(types), MaxReportTypes)
	}
	for i, typ := range types {
		if err := CheckName(typ); err != nil {
			return fmt.Errorf("report type %.80q: %w", typ, err)
		}
		if slices.Contains(types[:i], typ) {
			return fmt.Errorf("report type %q is listed twice", typ)
		}
		if typ == NoSetting && len(types) > 1 {
			return errors.New("none clears the list and cannot be combined with report types")
		}
	}
	return nil
}

// UnitIsPerShare reports whether the unit ends in "/share". Such an indicator is created with
// PerShare set, so that a catalog which follows this convention suits release 0.1.0 too.
func (i *Indicator) UnitIsPerShare() bool { return strings.HasSuffix(i.Unit, "/share") }

// SetKind sets Kind, PerShare, NotPerShare, Shares and NotShares from a text such as "flow",
// "flow, per_share", "stock, shares" or "not_per_share".
func (i *Indicator) SetKind(text string) error {
	var said Indicator
	flags := map[string]*bool{"per_share": &said.PerShare, "not_per_share": &said.NotPerShare, "shares": &said.Shares, "not_shares": &said.NotShares}
	flagged := false
	for word := range strings.SplitSeq(text, ",") {
		word = strings.TrimSpace(word)
		kind, err := ParseMeasure(word)
		switch flag := flags[word]; {
		case flag != nil && !flagged:
			*flag, flagged = true, true
		case err == nil && said.Kind == MeasureUnknown:
			said.Kind = kind
		default:
			return errors.New("expected stock, ytd, flow, ratio or none, or per_share, not_per_share, shares or not_shares, " +
				"or one of each: flow,per_share")
		}
	}
	i.Kind, i.PerShare, i.NotPerShare, i.Shares, i.NotShares = said.Kind, said.PerShare, said.NotPerShare, said.Shares, said.NotShares
	return nil
}

// SetsShares reports whether the table of a PutTables uses a field of FeatureShareCounts.
func (t *Table) SetsShares() bool {
	return slices.ContainsFunc(t.Indicators, func(in Indicator) bool { return in.Shares || in.NotShares })
}

// SetsSettings reports whether the table of a PutTables uses a field of FeatureSettings.
func (t *Table) SetsSettings() bool {
	return t.Keep != "" || len(t.ReportTypes) > 0 || t.Amendments != AmendmentsUnknown || t.Splits != "" ||
		slices.ContainsFunc(t.Indicators, func(in Indicator) bool { return in.PerShare || in.NotPerShare })
}
