package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqlitedb"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// migration prepares the table for a database of the legacy server, before the first row is read.
// It keeps the rows of /data/v1 apart, and decides whether report dates are stored as days.
type migration struct {
	*file
	table  *protocol.Table // it follows the changes, also in a dry run
	layout *Layout
	dates  sqlitedb.Dates
}

// usualZones are tried in turn if no zone is named. Their midnights differ only in the summers of
// 1986 to 1991.
var usualZones = []string{"Asia/Shanghai", "Etc/GMT-8"}

// migrate prepares the table if the file is a database of the legacy server. It takes the market
// zone out of the layout if it has dealt with that zone.
func (f *file) migrate(ctx context.Context, mapping *dataset.Mapping, table *protocol.Table, layout *Layout) error {
	m := migration{file: f, table: table, layout: layout}
	if _, spooled := f.stdin.(*files.Spool); f.sources.byName[f.path] == nil && (spooled || readableTwice(f.path)) {
		err := files.WithLegacy(f.path, f.stdin, mapping, func(path string) (err error) {
			m.dates, err = sqlitedb.ReadDates(ctx, path)
			f.migrated = err == nil
			return err
		})
		if errors.Is(err, sqlitedb.ErrTable) || errors.Is(err, sqlitedb.ErrNotSQLite) {
			return nil // Opening the file gives that error with its remedy.
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.path, err)
		}
	}
	if !f.migrated && f.o.RowsTable != "" {
		return command.UsageError("-rows-table applies to a database of the legacy server that is read without -query, -map, or flags for its " +
			"columns and dates such as -time-zone; otherwise use kamaitachi catalog set -rows-table")
	}
	if !f.migrated {
		return nil
	}
	if err := m.checkNamedZone(); err != nil {
		return err
	}
	if err := m.separateRows(ctx); err != nil {
		return err
	}
	return m.settleDates(ctx)
}

// checkNamedZone rejects a -market-zone that the dates contradict, unless the table has that zone
// or is new. The general error would advise giving the table the wrong zone.
func (m *migration) checkNamedZone() error {
	name := m.layout.MarketZone
	zone, err := marketzone.Load(name)
	if err != nil {
		return command.UsageError("-market-zone: %v", err)
	}
	if name == "" || m.table.Number == 0 || m.table.MarketZone != "" {
		return nil
	}
	if misfits := m.dates.Misfits(zone); misfits.Count > 0 {
		return fmt.Errorf("%s: in %d rows, report_date is not the midnight of end_date in %s: %v. Correct these rows, or omit -market-zone",
			m.path, misfits.Count, name, misfits)
	}
	return nil
}

// separateRows applies -rows-table, or warns that the table lacks the setting.
func (m *migration) separateRows(ctx context.Context) error {
	if m.o.RowsTable == "" {
		if m.table.Number == 1 && m.table.RowsTable == "" {
			m.warnOnce("rows table", "table 1 of /data/v1 is %s, so a legacy client's save changes the migrated reports, and its delete erases "+
				"them. To keep those rows apart, as the legacy server does, import again with -rows-table stock_data", m.table.Name)
		}
		return nil
	}
	if m.table.Number != 1 {
		return command.UsageError("-rows-table applies to an import into table 1; /data/v1 does not use table %s for that number", m.table.Name)
	}
	rows, err := destination.TableOf(ctx, m.target, m.o.RowsTable, true)
	if err != nil {
		return fmt.Errorf("-rows-table: %w", err)
	}
	if rows.Name == m.table.RowsTable {
		return nil
	}
	if rows.Name == protocol.NoSetting {
		return command.UsageError("-rows-table needs the name of a table; kamaitachi catalog set -rows-table none clears the setting")
	}
	if err := m.change(ctx, protocol.Table{Name: rows.Name}, protocol.Table{Name: m.table.Name, RowsTable: rows.Name}); err != nil {
		return fmt.Errorf("-rows-table: %w", err)
	}
	m.table.RowsTable = rows.Name
	m.report.Infof(m.path, "table 1 of /data/v1 %s the table %s, apart from the reports in %s", m.tense("is now", "would be"), rows.Name, m.table.Name)
	return nil
}

// change writes a change of the catalog, or in a dry run checks it.
func (m *migration) change(ctx context.Context, tables ...protocol.Table) error {
	w := &protocol.PutTables{Tables: tables}
	if !m.o.DryRun {
		return m.target.PutTables(ctx, w)
	}
	catalog, err := m.target.Tables(ctx)
	if err == nil {
		_, err = destination.GrowTables(catalog, w)
	}
	return err
}

func (m *migration) tense(done, dryRun string) string {
	if m.o.DryRun {
		return dryRun
	}
	return done
}

// settleDates gives the table local midnights if the dates of the database call for them. If it
// cannot, the instants are imported as they are, with a warning.
func (m *migration) settleDates(ctx context.Context) error {
	market, err := times.MarketOf(m.table)
	if err != nil {
		return err
	}
	zone := m.midnightZone()
	switch {
	case zone == "" || m.table.LocalMidnights:
		m.warnOfDisagreement(market)
	case market.Daily && m.table.Number != 0:
		m.report.Warnf(m.path, "every report_date is a midnight in %s, but the Unix times of legacy clients are compared with midnights in UTC, "+
			"and so miss reports at the ends of a range. To correct that, run: kamaitachi catalog set %s -table %s -local-midnights true",
			zone, m.o.Destination, shellword.Quote(m.table.Name))
	default:
		return m.storeDays(ctx, zone)
	}
	return nil
}

// midnightZone returns the zone in which all report dates are midnights, or "". A zone that the
// user has named, in a flag or in the table, is the only candidate.
func (m *migration) midnightZone() string {
	var candidates []string
	switch flag, stored := m.layout.MarketZone, m.table.MarketZone; {
	case flag != "" && stored != "" && flag != stored: // Layout.Apply rejects this.
	case flag != "" || stored != "":
		candidates = []string{cmp.Or(flag, stored)}
	case m.dates.HasDays():
		candidates = usualZones
	}
	if name, misfits := m.closestZone(candidates); misfits.Count == 0 && m.dates.Timed().Count > 0 {
		return name
	}
	return ""
}

// closestZone returns the first of the zones that the fewest rows contradict, and those rows. The
// name is "" if no zone is known.
func (m *migration) closestZone(names []string) (closest string, misfits sqlitedb.Rows) {
	for _, name := range names {
		zone, err := marketzone.Load(name)
		if err != nil || !zone.Given() {
			continue
		}
		if rows := m.dates.Misfits(zone); closest == "" || rows.Count < misfits.Count {
			closest, misfits = name, rows
		}
	}
	return closest, misfits
}

// warnOfDisagreement warns of rows whose end_date differs from the day that responses will show. If
// a few wrong rows hide the zone of all others, it names those few.
func (m *migration) warnOfDisagreement(market times.Market) {
	shifted := m.dates.Disagreeing(market)
	if shifted.Count == 0 {
		return
	}
	cause := fmt.Sprintf("%v. Correct these rows, or name the zone of their midnights with -market-zone", shifted)
	switch zone, misfits := m.closestZone(append([]string{m.table.MarketZone}, usualZones...)); {
	case zone == "" || misfits.Count >= shifted.Count:
	case misfits.Count == 0:
		named := cmp.Or(m.table.MarketZone, m.layout.MarketZone)
		cause = fmt.Sprintf("every report_date is a midnight in %s, but the table has the market zone %s. Change that zone", zone, named)
	default:
		cause = fmt.Sprintf("report_date is a midnight in %s in all but %d rows; %v. Correct those %[2]d rows", zone, misfits.Count, misfits)
	}
	m.report.Warnf(m.path, "report_date and end_date disagree in %d rows, so responses show another day than the legacy server: %s, and import "+
		"again. If this import has written rows, undo it first", shifted.Count, cause)
}

// storeDays sets the market zone and local midnights, unless the table has instants already or the
// destination rejects the change.
func (m *migration) storeDays(ctx context.Context, zone string) error {
	m.layout.MarketZone = ""
	settings := protocol.Table{Name: m.table.Name, MarketZone: zone, LocalMidnights: true}
	if m.table.Number == 0 {
		if err := m.layout.Apply(&settings); err != nil {
			return err
		}
	}
	instants, err := m.hasInstants(ctx)
	if err == nil && !instants {
		err = m.change(ctx, settings)
	}
	switch {
	case instants:
		m.adviseRepair(zone, "it has such dates already")
		return nil
	case isRejection(err):
		m.adviseRepair(zone, fmt.Sprintf("it cannot be changed now (%v)", err))
		return nil
	case err != nil:
		return fmt.Errorf("set the market zone of table %s: %w", m.table.Name, err)
	}
	m.report.Infof(m.path, "every report_date is a midnight in %s, so table %s %s the market zone %[1]s and local midnights: it stores days, and "+
		"legacy clients keep their Unix times", zone, m.table.Name, m.tense("now has", "would get"))
	m.table.MarketZone, m.table.LocalMidnights = zone, true
	if m.table.Number != 0 || m.o.DryRun {
		return nil
	}
	*m.table, err = destination.TableOf(ctx, m.target, m.table.Name, false)
	return err
}

// hasInstants reports whether the table has a report date with a time of day.
func (m *migration) hasInstants(ctx context.Context) (bool, error) {
	if m.table.Number == 0 {
		return false, nil
	}
	for page, err := range destination.Reports(ctx, m.target, m.table.Name, []string{protocol.ReportDateField}) {
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(page.Heads, func(h protocol.Head) bool { return times.Timed(protocol.At(h.ReportDate)) }) {
			return true, nil
		}
	}
	return false, nil
}

// adviseRepair says why the table keeps instants, and prints the commands that move them to days.
func (m *migration) adviseRepair(zone, reason string) {
	to, table := m.o.Destination, shellword.Quote(m.table.Name)
	m.report.Warnf(m.path, "every report_date is a midnight in %s, but table %s stores them as instants, because %s. Responses may show the "+
		"wrong end_date, and a plain day in a file adds a second report. To repair the table, stop its writers and run as an admin: "+
		"kamaitachi backup %s before-repair.kama && kamaitachi repair-dates %[4]s -table %s -market-zone %s", zone, m.table.Name, reason, to, table,
		shellword.Quote(zone))
}
