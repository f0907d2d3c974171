package write

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/calendar"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// setZone sets the market zone of a table where a write gives one.
func setZone(t, by *protocol.Table) error {
	switch by.MarketZone {
	case "":
	case protocol.NoSetting:
		t.MarketZone = ""
	default:
		if err := marketzone.CheckName(by.MarketZone); err != nil {
			return validate.BadRequest("%v", err)
		}
		t.MarketZone = strings.Clone(by.MarketZone)
	}
	return nil
}

// checkZonesKnown rejects a zone that this node's data lack. It must not run while a write is
// applied.
func checkZonesKnown(p *protocol.PutTables) error {
	for i := range p.Tables {
		t := &p.Tables[i]
		if _, err := marketzone.Load(t.MarketZone); err != nil && t.MarketZone != protocol.NoSetting {
			return validate.BadRequest("table %q: %v", t.Name, err)
		}
		if _, err := calendar.Load(t.Calendars); err != nil && !t.ClearsCalendars() {
			return validate.BadRequest("table %q: %v", t.Name, err)
		}
	}
	return nil
}

// zoneChange is an existing table that gets another zone, or has a zone and begins to store days.
type zoneChange struct {
	slot      int
	to        ZoneNote
	midnights bool // the table has local midnights after the change
}

// rezoned returns the changes of a write that stored dates may rule out.
func rezoned(c *model.Catalog, w *protocol.Write) (changes []zoneChange) {
	if w.Tables == nil {
		return nil
	}
	var slots []int
	after := map[int]protocol.Table{}
	for i := range w.Tables.Tables {
		by := &w.Tables.Tables[i]
		slot, ok := c.Find(by.Name)
		if !ok {
			continue
		}
		t, seen := after[slot]
		if !seen {
			t = *c.Table(slot)
			slots = append(slots, slot)
		}
		t.MarketZone = cmp.Or(by.MarketZone, t.MarketZone)
		t.Cadence = cmp.Or(by.Cadence, t.Cadence)
		t.LocalMidnights = localMidnightsAfter(&t, by)
		after[slot] = t
	}
	for _, slot := range slots {
		t := after[slot]
		from, to := noteOf(c.Table(slot)), noteOf(&t)
		zoned := to.Zone != "" && to.Zone != protocol.NoSetting
		if zoned && (to.Zone != from.Zone || to.Daily && !from.Daily) {
			changes = append(changes, zoneChange{slot: slot, to: to, midnights: t.LocalMidnights})
		}
	}
	return changes
}

// rezonesSplit reports whether the reports of other shards may rule out a write's market zone.
func rezonesSplit(rt *model.Root, w *protocol.Write) bool {
	return slices.ContainsFunc(rezoned(rt.Catalog(), w), func(z zoneChange) bool { return rt.Partial(z.slot) })
}

// withLeads is Localize for a PutTables.
func withLeads(c *model.Catalog, w *protocol.Write) (*protocol.Write, error) {
	if err := checkZonesKnown(w.Tables); err != nil {
		return nil, err
	}
	var notes []ZoneNote
	for _, change := range rezoned(c, w) {
		zone, err := marketzone.Load(change.to.Zone)
		if err != nil { // the write leaves the zone as it is
			return nil, c.ZoneError(change.slot)
		}
		if !slices.ContainsFunc(notes, change.to.sameSettings) {
			change.to.Leads = zone.Leads()
			notes = append(notes, change.to)
		}
	}
	if len(notes) == 0 {
		return w, nil
	}
	return &protocol.Write{Time: w.Time, Tables: w.Tables, Survey: surveyOf(notes)}, nil
}

// CheckRezoned returns why the tables that this node has in full rule out a localized PutTables.
func (w *Writer) CheckRezoned(op *protocol.Write) error {
	return w.preview(func(d *draft) error { return d.checkRezoned(op, false) })
}

// checkRezoned rejects a zone that would move a stored date, either of the split tables or of the
// others. Only a survey may look at the split tables, in which shards differ.
func (d *draft) checkRezoned(w *protocol.Write, split bool) error {
	for _, change := range rezoned(d.next.Catalog(), w) {
		if d.next.Partial(change.slot) != split {
			continue
		}
		notes := ZonesOf(w)
		at := slices.IndexFunc(notes, change.to.sameSettings)
		if at >= 0 {
			change.to = notes[at]
		}
		if err := d.checkUnmoved(change, at >= 0); err != nil {
			return err
		}
	}
	return nil
}

// checkUnmoved is checkRezoned for one table. Without leads it cannot judge a declare time.
func (d *draft) checkUnmoved(change zoneChange, hasLeads bool) (err error) {
	if hasLeads && len(change.to.Leads) == 0 && !change.to.Daily {
		return nil
	}
	table := d.next.Catalog().Table(change.slot).Name
	d.eachSeries(change.slot, func(n uint32, s series.Cursor) bool {
		for i := 0; i < s.Len() && err == nil; i++ {
			r := s.Report(i)
			switch declared := r.DeclareDate(); {
			case change.to.Daily && times.Timed(protocol.At(r.Date)):
				err = change.rejection(table, d.next.Key(n), protocol.ReportDateField, r.Date)
			case !times.Timed(declared):
			case !hasLeads:
				err = StaleSurvey()
			case change.to.Leads.Moves(declared.Seconds):
				err = change.rejection(table, d.next.Key(n), protocol.DeclareDateField, declared.Seconds)
			}
		}
		return err == nil
	})
	d.fault = cmp.Or(d.fault, d.reader.Err())
	return err
}

func (z zoneChange) rejection(table, subject, field string, date int64) error {
	if z.midnights {
		return validate.BadRequest("table %q has dates that local midnights in %s would move, such as the %s %s of %q; nothing was changed. "+
			"Take a backup, and then move them: kamaitachi repair-dates -table %s -market-zone %s",
			table, z.to.Zone, field, times.Format(date), subject, shellword.Quote(table), shellword.Quote(z.to.Zone))
	}
	return validate.BadRequest("table %[1]q has dates that the market zone %[2]s would move, such as the %[3]s %[4]s of %[5]q; nothing was "+
		"changed. If they are midnights in that zone, take a backup and move them (kamaitachi repair-dates -table %[6]s -market-zone %[7]s). "+
		"Otherwise import the original files into a new table, with -create -market-zone %[7]s. Without them, import a copy (kamaitachi "+
		"export -table %[6]s copy.csv), but a time of exactly 00:00:00Z, such as 19:00 in New York in winter, then stays on its UTC day",
		table, z.to.Zone, field, times.Format(date), subject, shellword.Quote(table), shellword.Quote(z.to.Zone))
}
