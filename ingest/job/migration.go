package job

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqlitedb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// migration is what the import of a database of the legacy server does besides writing its rows.
// It is planned before the first row is read, and changes the catalog in one write before the rows.
type migration struct {
	*file
	table  *protocol.Table // It has the planned settings.
	survey sqlitedb.Survey

	change     protocol.Table                // It holds the new settings and kinds of an existing table.
	indicators map[string]protocol.Indicator // The importer creates these indicators.
	notes      []string                      // They describe the plan to the user.
	named      map[string]bool               // These subjects have a name, here or in the database.
}

// defaultRowsTable is the name of the table that takes the rows of /data/v1.
const defaultRowsTable = "stock_data"

// errSpooled says that a pipe has turned out to be a database of the legacy server. Nothing was
// written, and the import must begin again with the copy.
var errSpooled = errors.New("the pipe was copied")

// planMigration sets f.migration if the file is a database of the legacy server. It takes the
// market zone out of the layout if it has dealt with that zone.
func (f *file) planMigration(ctx context.Context, mapping *dataset.Mapping, table *protocol.Table, layout *Layout) error {
	m := &migration{file: f, table: table, change: protocol.Table{Name: table.Name}, indicators: map[string]protocol.Indicator{}}
	if _, spooled := f.stdin.(*files.Spool); f.sources.byName[f.path] == nil && (spooled || readableTwice(f.path)) {
		err := files.WithLegacy(f.path, f.stdin, mapping, func(path string) (err error) {
			m.survey, err = sqlitedb.ReadSurvey(ctx, path)
			f.migration = m
			return err
		})
		if errors.Is(err, sqlitedb.ErrTable) || errors.Is(err, sqlitedb.ErrNotSQLite) {
			f.migration = nil
			return nil // Opening the file gives that error with its remedy.
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.path, err)
		}
	}
	if f.migration == nil && f.o.hasLegacyFlag() {
		return command.UsageError("-rows-table and -keep-kinds apply to a database of the legacy server that is read without -query, -map, or " +
			"flags for its columns and dates such as -time-zone; otherwise use kamaitachi catalog set")
	}
	if f.migration == nil {
		return nil
	}
	if err := m.planRows(ctx); err != nil {
		return err
	}
	if err := m.planDays(ctx, layout); err != nil {
		return err
	}
	if err := m.planKinds(ctx); err != nil {
		return err
	}
	return m.findNames(ctx)
}

func (o *Options) hasLegacyFlag() bool { return o.RowsTable != "" || o.KeepKinds }

// refuse returns the error of a database that cannot be migrated as it is.
func (m *migration) refuse(format string, args ...any) error {
	return fmt.Errorf("%s: nothing was written: %w", m.path, fmt.Errorf(format, args...))
}

// note records a decision, which begin prints.
func (m *migration) note(format string, args ...any) {
	m.notes = append(m.notes, fmt.Sprintf(format, args...))
}

func (m *migration) tense(done, dryRun string) string {
	if m.o.DryRun {
		return dryRun
	}
	return done
}

// runCatalogSet returns the advice to change the table with some arguments of catalog set.
func (m *migration) runCatalogSet(args ...string) string {
	args = append([]string{"-table", m.table.Name}, args...)
	if strings.HasPrefix(m.o.Destination, "-db ") {
		return "start a node on the directory, and run: kamaitachi catalog set " + shellword.Join(args...)
	}
	return "run: kamaitachi catalog set " + m.o.Destination + " " + shellword.Join(args...)
}

// planRows gives the rows of /data/v1 a table of their own, as they have on the legacy server.
func (m *migration) planRows(ctx context.Context) error {
	name := m.o.RowsTable
	switch {
	case m.table.Number != 1 && name != "":
		return command.UsageError("-rows-table applies to an import into table 1; /data/v1 does not use table %s for that number", m.table.Name)
	case m.table.Number != 1, name == "" && m.table.RowsTable != "", name == protocol.NoSetting && m.table.RowsTable == "":
		return nil
	case name == protocol.NoSetting:
		m.change.RowsTable, m.table.RowsTable = name, ""
		m.note("table 1 of /data/v1 %s the table of the reports, %s", m.tense("is now", "would be"), m.table.Name)
		return nil
	case name == "":
		tables, err := m.target.Tables(ctx)
		if err != nil {
			return err
		}
		name = unusedName(tables, defaultRowsTable)
	}
	rows, err := destination.TableOf(ctx, m.target, name, true)
	if err != nil {
		return fmt.Errorf("-rows-table: %w", err)
	}
	if rows.Name != m.table.RowsTable {
		m.change.RowsTable, m.table.RowsTable = rows.Name, rows.Name
		m.note("table 1 of /data/v1 %s the table %s, apart from the reports in %s", m.tense("is now", "would be"), rows.Name, m.table.Name)
	}
	return nil
}

// unusedName returns a name that no table has, so that /data/v1 cannot delete another's reports.
func unusedName(tables []*protocol.Table, base string) string {
	name := base
	for n := 2; tableref.Find(tables, name) != nil; n++ {
		name = base + "_" + strconv.Itoa(n)
	}
	return name
}

// findNames finds the subjects whose names an empty name of the database must not replace.
func (m *migration) findNames(ctx context.Context) error {
	m.named = m.survey.Named
	if !m.survey.HasEmptyNames {
		return nil
	}
	var limits importer.Limits
	if err := m.target.Limit(ctx, &limits); err != nil {
		return err
	}
	for listing := (protocol.ListSubjects{Limit: protocol.MaxLimit}); ; {
		var list protocol.SubjectList
		if err := limits.Subjects(ctx, &listing, &list); err != nil {
			return fmt.Errorf("read the names of the stored subjects: %w", err)
		}
		if len(list.Subjects) == 0 {
			return nil
		}
		for _, s := range list.Subjects {
			listing.After = strings.Clone(s.Key)
			if s.Name != "" && s.Name != s.Key {
				m.named[listing.After] = true
			}
		}
	}
}

// attach tells a source what the migration knows. If the source is a database of the legacy server
// in a pipe, attach copies it and returns errSpooled.
func (f *file) attach(ctx context.Context, src *files.File) error {
	db, legacy := src.Source.(*sqlitedb.Source)
	switch {
	case !legacy:
		return nil
	case f.migration != nil:
		db.KeepEmptyNames(f.migration.named)
		return nil
	case f.spools[f.path] != nil || readableTwice(f.path):
		return fmt.Errorf("%s has changed during the import; repeat the import", f.path)
	}
	spool, err := src.Spool(ctx)
	if err != nil {
		return err
	}
	f.spools[f.path], f.stdin = spool, spool
	return errSpooled
}

// begin changes the catalog, or in a dry run checks the change. m may be nil.
func (m *migration) begin(ctx context.Context) error {
	if m == nil {
		return nil
	}
	err := m.changeCatalog(ctx)
	if isRejection(err) {
		return m.refuse("table %s cannot get its settings: %w. Let an admin run this import, or make the change with kamaitachi catalog set "+
			"(docs/legacy/migration.md#data)", m.table.Name, err)
	}
	if err != nil {
		return fmt.Errorf("%s: change table %s: %w", m.path, m.table.Name, err)
	}
	for _, note := range m.notes {
		m.report.Infof(m.path, "%s", note)
	}
	return nil
}

func (m *migration) changeCatalog(ctx context.Context) error {
	c := &m.change
	if c.RowsTable == "" && !c.LocalMidnights && len(c.Indicators) == 0 {
		return nil
	}
	w := &protocol.PutTables{}
	if c.RowsTable != "" && c.RowsTable != protocol.NoSetting {
		w.Tables = append(w.Tables, protocol.Table{Name: c.RowsTable})
	}
	w.Tables = append(w.Tables, *c)
	if !m.o.DryRun {
		return m.target.PutTables(ctx, w)
	}
	catalog, err := m.target.Tables(ctx)
	if err == nil {
		_, err = destination.GrowTables(catalog, w)
	}
	return err
}
