package importer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Planned returns the table of an import with the settings that it has or gets: a new table takes
// from about, which may be nil, what t does not say.
func Planned(t protocol.Table, about *protocol.Table) protocol.Table {
	if t.Number != 0 || about == nil {
		return t
	}
	t.DefaultReportType = cmp.Or(t.DefaultReportType, about.DefaultReportType)
	t.Series, t.Cadence = cmp.Or(t.Series, about.Series), cmp.Or(t.Cadence, about.Cadence)
	t.Keep, t.Amendments, t.Splits = cmp.Or(t.Keep, about.Keep), cmp.Or(t.Amendments, about.Amendments), cmp.Or(t.Splits, about.Splits)
	t.Placement, t.MarketZone = cmp.Or(t.Placement, about.Placement), cmp.Or(t.MarketZone, about.MarketZone)
	t.LocalMidnights = t.LocalMidnights || about.LocalMidnights
	if len(t.ReportTypes) == 0 {
		t.ReportTypes = about.ReportTypes
	}
	return t
}

// configure writes the settings of a table that the import has created, as far as the rows have
// shown them since the last call.
func (i *importer) configure() error {
	if i.table.Number != 0 || !i.exists {
		return nil
	}
	want, have := &i.table, &i.configured
	if cadence := cmp.Or(want.Cadence, i.sum.Cadence); cadence != have.Cadence {
		if err := i.putTable(protocol.Table{Cadence: cadence}); err != nil {
			return fmt.Errorf("set the cadence: %w", err)
		}
		have.Cadence = cadence
	}
	var changes []protocol.Table
	if have.Name == "" {
		have.Name = want.Name
		changes = append(changes, protocol.Table{Keep: want.Keep, Amendments: want.Amendments}, protocol.Table{Splits: want.Splits})
	}
	if !i.typed && (i.sum.Listed > 0 || i.o.Survey != nil && i.o.Survey.listed) { // Otherwise they would hide every report.
		i.typed = true
		changes = append(changes, protocol.Table{ReportTypes: want.ReportTypes})
	}
	for _, change := range changes {
		set, err := i.trySettings(change)
		if err != nil {
			return err
		}
		if set {
			have.Keep, have.Amendments = cmp.Or(change.Keep, have.Keep), cmp.Or(change.Amendments, have.Amendments)
			have.Splits, have.ReportTypes = cmp.Or(change.Splits, have.Splits), append(have.ReportTypes, change.ReportTypes...)
		}
	}
	return nil
}

// trySettings writes settings of the table, if there are any. The rows are worth importing without
// them, so a cluster that is too old for them, or lacks what they refer to, is only noted.
func (i *importer) trySettings(t protocol.Table) (set bool, err error) {
	if !t.SetsSettings() && !t.SetsShares() && !t.Defines() || i.o.DryRun {
		return true, nil
	}
	err = i.putTable(t)
	if errors.Is(err, protocol.ErrUnsupported) || errors.Is(err, protocol.ErrNotFound) || errors.Is(err, protocol.ErrUnknownIndicator) {
		i.sum.Unset = append(i.sum.Unset, fmt.Sprintf("%s: %v", settingNames(&t), err))
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("set %s: %w", settingNames(&t), err)
	}
	return true, nil
}

// settingNames names the settings of a write.
func settingNames(t *protocol.Table) string {
	var names []string
	for name, set := range map[string]bool{"keep": t.Keep != "", "amendments": t.Amendments != 0, "splits": t.Splits != "",
		"report_types": len(t.ReportTypes) > 0, "per_share": len(t.Indicators) > 0 && !t.Defines() && !t.SetsShares(),
		"shares": t.SetsShares(), "format": t.Defines()} {
		if set {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " and ")
}
