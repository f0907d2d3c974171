package job

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqlitedb"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Each report of a legacy database is stored on its end_date. Legacy clients select it by the Unix
// time report_date, so the table needs local midnights in the zone of those times.

// planDays gives the table the zone of the database's midnights, or refuses the database.
func (m *migration) planDays(ctx context.Context, layout *Layout) error {
	if _, err := marketzone.Load(layout.MarketZone); err != nil {
		return command.UsageError("-market-zone: %v", err)
	}
	if m.table.MarketZone != "" {
		if err := (Layout{MarketZone: layout.MarketZone}).Apply(m.table); err != nil {
			return err
		}
	}
	dates := m.survey.Dates
	if rows := dates.Contradictory(); rows.Count > 0 {
		return m.refuse("in %d rows, report_date and end_date are different days in every zone: %v. Correct these rows", rows.Count, rows)
	}
	name, err := m.chooseZone(cmp.Or(m.table.MarketZone, layout.MarketZone))
	if err != nil {
		return err
	}
	zone, err := marketzone.Load(name)
	if err != nil {
		return err
	}
	if rows := dates.WithoutDay(zone); rows.Count > 0 {
		return m.refuse("%d rows have no end_date, and their report_date is not a midnight in %s: %v. Give them an end_date", rows.Count, name, rows)
	}
	if rows := dates.Misfits(zone); rows.Count > 0 {
		m.note("in %d rows, report_date is not a midnight in %s (%v); they are stored on their end_date too", rows.Count, name, rows)
	}
	timed := dates.Timed()
	switch {
	case m.table.LocalMidnights, name == marketzone.UTC && len(timed) == 0:
		return nil
	case name == marketzone.UTC: // An earlier import may have stored the other rows as instants.
		return m.checkNoInstants(ctx, cmp.Or(timed.Zone(), "ZONE"))
	}
	if err := m.checkNoInstants(ctx, name); err != nil {
		return err
	}
	layout.MarketZone = ""
	m.table.MarketZone, m.table.LocalMidnights = name, true
	if m.table.Number != 0 { // The importer gives a new table its settings.
		m.change.MarketZone, m.change.LocalMidnights = name, true
	}
	m.note("report_date is a midnight in %s, so table %s %s the market zone %[1]s and local midnights: it stores days, and legacy clients keep "+
		"their Unix times", name, m.table.Name, m.tense("now has", "would get"))
	return nil
}

// chooseZone returns the zone of the database's midnights. It prefers the zone that the table or a
// flag names, unless most rows are midnights in another.
func (m *migration) chooseZone(named string) (string, error) {
	dates := m.survey.Dates
	if dates.Count() == 0 {
		return marketzone.UTC, nil
	}
	fitting := dates.Zone()
	zone, err := marketzone.Load(named)
	switch {
	case err != nil:
		return "", err
	case named == "" && fitting == "":
		return "", m.refuse("no usual zone has its midnights at the report dates: %v. Name the zone of the market with -market-zone",
			sqlitedb.Rows{First: dates[0]})
	case named == "" && fitting != marketzone.UTC && !dates.HasDays():
		return "", m.refuse("report_date is a midnight in %s, but no end_date confirms the day. If that zone is right, add -market-zone %s",
			fitting, shellword.Quote(fitting))
	case named == "":
		return fitting, nil
	case fitting == "" || 2*dates.Misfits(zone).Count < dates.Count():
		return named, nil
	case fitting == marketzone.UTC && !m.table.LocalMidnights: // A zone alone changes neither days nor Unix times.
		return fitting, nil
	case m.table.MarketZone == "":
		return "", m.refuse("report_date is a midnight in %s, not in %s; omit -market-zone", fitting, named)
	}
	change := []string{"-market-zone", fitting}
	if fitting == marketzone.UTC {
		change = []string{"-local-midnights", "false"}
	}
	return "", m.refuse("report_date is a midnight in %s, but table %s has the market zone %s. Import into another -table, or first %s",
		fitting, m.table.Name, named, m.runCatalogSet(change...))
}

// checkNoInstants refuses a table that has a report date with a time of day, since the same report
// on its day would be a second one. The error has the commands that move such dates to their days.
func (m *migration) checkNoInstants(ctx context.Context, zone string) error {
	if m.table.Number == 0 {
		return nil
	}
	for page, err := range destination.Reports(ctx, m.target, m.table.Name, []string{protocol.ReportDateField}) {
		if err != nil {
			return fmt.Errorf("read the dates of table %s: %w", m.table.Name, err)
		}
		if slices.ContainsFunc(page.Heads, func(h protocol.Head) bool { return times.Timed(protocol.At(h.ReportDate)) }) {
			return m.refuse("the database has midnights in %s, but table %s stores report dates as instants. To move them to their days, stop "+
				"its writers and run as an admin: kamaitachi backup %s before-repair.kama && kamaitachi repair-dates %[3]s -table %s -market-zone %s",
				zone, m.table.Name, m.o.Destination, shellword.Quote(m.table.Name), shellword.Quote(zone))
		}
	}
	return nil
}
