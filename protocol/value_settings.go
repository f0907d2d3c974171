package protocol

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/timespan"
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

// FeatureOverdue is the feature of HELLO for Table.Overdue.
const FeatureOverdue = "overdue"

// FeatureForecasts is the feature of HELLO for Table.Forecasts and NoForecasts.
const FeatureForecasts = "forecasts"

// NoSetting is the value that clears Table.Keep, Splits, MarketZone, RowsTable or Overdue in a
// PutTables. As the only element of Table.ReportTypes, it clears that list.
const NoSetting = "none"

// OverdueNever is the value of Table.Overdue with which no report of the table is overdue.
const OverdueNever = "never"

// CheckOverdue returns an error if a text is not valid as Table.Overdue in a PutTables.
func CheckOverdue(text string) error {
	if text == "" || text == NoSetting || text == OverdueNever {
		return nil
	}
	if _, _, err := timespan.ParseAge(text); err != nil {
		return errors.New("expected a span of at most 100 years, such as 30d, 6m, 2q or 1y, or never, or none for the default")
	}
	return nil
}

// MaxReportTypes is the maximum number of default report types of a table.
const MaxReportTypes = 8

// Amendments is how a later declaration of a report relates to the earlier ones
// (docs/internals/spec/semantics.md, rule 29).
type Amendments uint8

// These are the ways to treat amendments. In a response, a table with the default has
// AmendmentsUnknown.
const (
	// AmendmentsUnknown is the default, which is to replace. In a PutTables, it leaves the setting
	// unchanged.
	AmendmentsUnknown Amendments = iota
	// AmendmentsReplace means that a later declaration has only its own values.
	AmendmentsReplace
	// AmendmentsMerge means that a later declaration inherits the values that it lacks.
	AmendmentsMerge
)

var amendmentsNames = []string{"", "replace", "merge"}

// String returns "replace", "merge", or "" for AmendmentsUnknown.
func (a Amendments) String() string { return nameOf(amendmentsNames, a) }

// ParseAmendments parses "replace" or "merge".
func ParseAmendments(name string) (Amendments, error) {
	return parseName[Amendments](amendmentsNames, name, "replace or merge")
}

// MarshalText returns the name.
func (a Amendments) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText parses the name.
func (a *Amendments) UnmarshalText(name []byte) (err error) {
	*a, err = ParseAmendments(string(name))
	return err
}

// ParseReportTypes parses a comma-separated list of default report types. The empty text gives an
// empty list.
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

// CheckReportTypes returns an error if a list is not valid as Table.ReportTypes in a PutTables.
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

// UnitIsPerShare reports whether the unit ends in "/share". Such an indicator gets PerShare when it
// is created. A catalog can thus mark per-share values by their unit, and still be valid for
// release 0.1.0, which lacks PerShare.
func (i *Indicator) UnitIsPerShare() bool { return strings.HasSuffix(i.Unit, "/share") }

// SetKind sets Kind, PerShare, NotPerShare, Shares and NotShares from a text such as "flow", "flow,
// per_share", "stock, shares" or "not_per_share". The text may have at most one kind and one flag.
func (i *Indicator) SetKind(text string) error {
	var parsed Indicator
	flags := map[string]*bool{
		"per_share":     &parsed.PerShare,
		"not_per_share": &parsed.NotPerShare,
		"shares":        &parsed.Shares,
		"not_shares":    &parsed.NotShares,
	}
	flagged := false
	for word := range strings.SplitSeq(text, ",") {
		word = strings.TrimSpace(word)
		kind, err := ParseMeasure(word)
		switch flag := flags[word]; {
		case flag != nil && !flagged:
			*flag = true
			flagged = true
		case err == nil && parsed.Kind == MeasureUnknown:
			parsed.Kind = kind
		default:
			return errors.New("expected stock, ytd, flow, ratio or none, " +
				"or per_share, not_per_share, shares or not_shares, or one of each: flow,per_share")
		}
	}
	i.Kind = parsed.Kind
	i.PerShare, i.NotPerShare = parsed.PerShare, parsed.NotPerShare
	i.Shares, i.NotShares = parsed.Shares, parsed.NotShares
	return nil
}
