package write

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// setSettings sets the retention, default report types, amendments and placement of a table where a
// write gives them.
func setSettings(t, by *protocol.Table) error {
	keep, err := protocol.ParseRetention(by.Keep)
	if err != nil {
		return refused("keep", by.Keep, err)
	}
	if by.Keep != "" {
		t.Keep = keep.String()
	}
	if err := protocol.CheckReportTypes(by.ReportTypes); err != nil {
		return validate.BadRequest("report_types: %v", err)
	}
	if len(by.ReportTypes) > 0 {
		t.ReportTypes = nil
	}
	for _, typ := range by.ReportTypes {
		if typ != protocol.NoSetting {
			t.ReportTypes = append(t.ReportTypes, strings.Clone(typ))
		}
	}
	switch by.Amendments {
	case protocol.AmendmentsUnknown:
	case protocol.AmendmentsReplace:
		t.Amendments = protocol.AmendmentsUnknown
	case protocol.AmendmentsMerge:
		t.Amendments = by.Amendments
	default:
		return validate.BadRequest("unknown value %d of amendments", by.Amendments)
	}
	switch by.Placement {
	case protocol.PlacementUnknown:
	case protocol.PlacementEverywhere:
		t.Placement = protocol.PlacementUnknown
	case protocol.PlacementSplit:
		t.Placement = by.Placement
	default:
		return validate.BadRequest("unknown value %d of placement", by.Placement)
	}
	return nil
}

// setOverdue sets the age above which a table's reports are overdue, if a write gives it.
func setOverdue(t, by *protocol.Table) error {
	if err := protocol.CheckOverdue(by.Overdue); err != nil {
		return refused("overdue", by.Overdue, err)
	}
	switch by.Overdue {
	case "":
	case protocol.NoSetting:
		t.Overdue = ""
	default:
		t.Overdue = strings.Clone(by.Overdue)
	}
	return nil
}

// setForecasts sets or clears the flag Forecasts of a table, if a write asks for either.
func setForecasts(t, by *protocol.Table) error {
	if by.Forecasts && by.NoForecasts {
		return validate.BadRequest("forecasts is both set and cleared")
	}
	t.Forecasts = by.Forecasts || t.Forecasts && !by.NoForecasts
	return nil
}

// setSplits sets the indicators of split ratios that a write names. c is the catalog after the rest
// of the write, so that a write may create what it refers to; its written tables are still copies.
func setSplits(c *model.Catalog, p *protocol.PutTables) error {
	for i := range p.Tables {
		by := &p.Tables[i]
		if by.Splits == "" {
			continue
		}
		slot, _ := c.Find(by.Name)
		splits, err := resolveSplits(c, slot, by.Splits)
		if err != nil {
			return fmt.Errorf("table %q: splits %.80q: %w", by.Name, by.Splits, err)
		}
		c.Table(slot).Splits = splits
	}
	return nil
}

// resolveSplits returns the form TABLE.ID of a setting of the table in a slot; "" for none.
func resolveSplits(c *model.Catalog, slot int, setting string) (_ string, err error) {
	if setting == protocol.NoSetting {
		return "", nil
	}
	ref, name, qualified := model.SplitsOf(setting)
	switch {
	case !qualified:
		name = setting
	case ref == "" || name == "":
		return "", validate.BadRequest("expected TABLE.INDICATOR, such as px.split, an indicator of the same table, or none")
	default:
		if slot, err = c.Slot(ref); err != nil {
			return "", err
		}
	}
	column, err := c.Column(slot, name)
	if err != nil {
		return "", err
	}
	t := c.Table(slot)
	if ref = t.Name; strings.Contains(ref, ".") {
		ref = strconv.FormatUint(uint64(t.Number), 10)
	}
	return ref + "." + t.Indicators[column].ID, nil
}

// checkUnused rejects deleting an indicator that a setting refers to. A negative column stands for
// the whole table, whose own settings go with it.
func checkUnused(rt *model.Root, slot, column int) error {
	c := rt.Catalog()
	for user := range rt.Slots() {
		table, in, ok := c.Splits(user)
		if ok && table == slot && (in == column || column < 0 && user != slot) {
			t := c.Table(user)
			return validate.BadRequest("table %q takes its split ratios from %s; clear its setting splits first "+
				"(kamaitachi catalog set -table %s -splits none)", t.Name, t.Splits, shellword.Quote(t.Name))
		}
	}
	return nil
}

// checkFlags rejects flags for splits that contradict each other.
func checkFlags(by *protocol.Indicator) error {
	switch {
	case by.PerShare && by.NotPerShare:
		return validate.BadRequest("indicator %q: per_share is both set and cleared", by.ID)
	case by.Shares && by.NotShares:
		return validate.BadRequest("indicator %q: shares is both set and cleared", by.ID)
	case by.Shares && by.PerShare:
		return validate.BadRequest("indicator %q: per_share and shares exclude each other; set only one", by.ID)
	}
	return nil
}

// setFlags applies the flags for splits that a write gives. Setting one clears the other.
func setFlags(in, by *protocol.Indicator) {
	in.PerShare = by.PerShare || in.PerShare && !by.NotPerShare && !by.Shares
	in.Shares = by.Shares || in.Shares && !by.NotShares && !by.PerShare
}

func sameSettings(a, b *protocol.Table) bool {
	return a.Keep == b.Keep && a.Amendments == b.Amendments && a.Splits == b.Splits && a.Placement == b.Placement &&
		a.MarketZone == b.MarketZone && a.LocalMidnights == b.LocalMidnights && a.RowsTable == b.RowsTable &&
		a.Overdue == b.Overdue && a.Forecasts == b.Forecasts && slices.Equal(a.ReportTypes, b.ReportTypes)
}

// putTables applies a PutTables, and what follows from the settings that it changes. now is the
// time of the write.
func (d *draft) putTables(p *protocol.PutTables, now int64) error {
	before := d.next.Catalog().CopyTables()
	grown, err := GrowCatalog(d.next.Catalog(), p, d.index)
	if err == nil {
		err = checkPlacements(d.next, grown)
	}
	if err != nil {
		return err
	}
	var changed []int
	for slot, t := range grown.CopyTables() {
		if slot < len(before) && sameTable(t, before[slot]) {
			continue
		}
		if slot < len(before) && t.Keep != "" && t.Keep != before[slot].Keep {
			if err := d.checkNewRetention(slot, t, now); err != nil {
				return err
			}
		}
		changed = append(changed, slot)
	}
	if len(changed) == 0 {
		return nil
	}
	d.build.SetCatalog(grown)
	// Slots differ between nodes, and all must spend the batch of the entry on the same table.
	slices.SortFunc(changed, grown.CompareSlots)
	for _, slot := range changed {
		if d.batch.PutTable(grown.Table(slot)); slot < len(before) {
			d.applySettings(slot, before[slot])
		}
	}
	return nil
}

// applySettings brings the reports of a table in line with its settings, which were those of
// before.
func (d *draft) applySettings(slot int, before *protocol.Table) {
	t := d.next.Catalog().Table(slot)
	if t.Placement != before.Placement && d.next.Partial(slot) {
		if err := d.split(slot); err != nil {
			d.fault = err
		}
	}
	if t.Amendments != before.Amendments {
		d.restageAmended(slot)
	}
	if t.Keep != before.Keep {
		delete(d.w.retained, slot)
		if t.Keep != "" {
			d.expire(slot)
		}
	}
}
