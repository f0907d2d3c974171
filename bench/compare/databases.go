package compare

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// database is a peer that runs screens.
type database struct {
	name  string
	class string // of a library in screens.py; "" = it speaks SQL
	start func(ctx context.Context, l *lab) (*shell, error)
	// setup returns the statements that load the file of screenRows. SQL has tables of all reports,
	// the latest declaration for each quarter, and the newest report of each subject.
	setup     func(file string, ids []string) []string
	statement func(*query, *strings.Replacer) string
}

// visible selects the reports that were known at a day.
const visible = "day <= {day} and known <= {day}"

// indexes are those that the screens can use.
const indexes = `create index by_date on reports (subject, day desc, known desc);
create index by_quarter on latest (subject, quarter);
create unique index by_subject on newest (subject);
create index by_income on newest (operating_income);
create index by_050 on newest (indicator_050);
create index by_101 on newest (indicator_101);
analyze;`

// validity stores the day until which each report is the newest known, which suits a column store.
const validity = "create table history as select subject, operating_income, parent_holder_net_profit, indicator_050, indicator_101, " +
	"indicator_200, known, coalesce(min(known) over (partition by subject order by day, known " +
	"rows between 1 following and unbounded following), 99999) as until from reports order by known;\nanalyze;"

var databases = []*database{
	{
		name: "PostgreSQL", start: startPostgres, setup: sqlSetup(`\copy reports from 'FILE' csv`, indexes),
		statement: inSQL("(select r.* from newest as n cross join lateral (select * from reports as r where r.subject = n.subject and " +
			visible + " order by day desc, known desc limit 1) as r) as then_"),
	},
	{
		name: "SQLite", start: startSQLite, setup: sqlSetup(".import --csv 'FILE' reports\n"+emptyIsNull, indexes),
		statement: inSQL("(select r.* from newest as n join reports as r on r.id = (select id from reports where subject = n.subject and " +
			visible + " order by day desc, known desc limit 1)) as then_"),
	},
	{
		name: "DuckDB", start: python("DuckDB"), setup: sqlSetup("copy reports from 'FILE' (format csv, header false);", validity),
		statement: inSQL("(select * from history where known <= {day} and {day} < until) as then_"),
	},
	polarsDatabase,
}

func python(name string) func(context.Context, *lab) (*shell, error) {
	return func(ctx context.Context, l *lab) (*shell, error) { return l.startPython(ctx, name) }
}

// emptyIsNull fixes the missing values that .import reads as empty strings.
const emptyIsNull = "update reports set indicator_050 = nullif(indicator_050, ''), indicator_101 = nullif(indicator_101, ''), " +
	"indicator_200 = nullif(indicator_200, '');"

// sqlSetup returns the setup of a database that reads FILE with load, and has an index statement on
// each line of index.
func sqlSetup(load, index string) func(string, []string) []string {
	return func(file string, ids []string) []string {
		return append([]string{
			"create table reports (id integer primary key, subject text, concept text, day integer, known integer, quarter integer, " +
				strings.Join(ids, " double precision, ") + " double precision);",
			strings.Replace(load, "FILE", file, 1),
			"create table latest as select * from reports where id in (select max(id) from reports group by subject, quarter);",
			"create table newest as select * from reports where id in (select max(id) from reports group by subject);",
		}, strings.Split(index, "\n")...)
	}
}

// database returns a database with the market of screens. It is started and filled on first use.
func (l *lab) database(ctx context.Context, d *database) (*shell, error) {
	if s := l.databases[d]; s != nil {
		return s, nil
	}
	s, err := d.start(ctx, l)
	if err != nil {
		return nil, err
	}
	l.closers = append(l.closers, s.stop)
	file, ids, err := l.screenRows()
	if err != nil {
		return nil, err
	}
	for _, statement := range d.setup(file, ids) {
		if _, err := s.ask(statement); err != nil {
			return nil, fmt.Errorf("%.100s: %w", statement, err)
		}
	}
	l.databases[d] = s
	return s, nil
}

// screenRows returns the path of a file with the market of screens as databases read it, and the
// names of its indicators. Rows are in the order in which reports were declared.
func (l *lab) screenRows() (path string, ids []string, err error) {
	m, err := generator.New(l.wideMarket().options())
	if err != nil {
		return "", nil, err
	}
	path = filepath.Join(l.dir, "screens.csv")
	if _, err := os.Stat(path); err == nil {
		return path, m.Columns(), nil
	}
	f, err := os.Create(path)
	if err != nil {
		return "", nil, err
	}
	w := bufio.NewWriterSize(f, 1<<20)
	var row []byte
	for id := 1; m.Advance(); {
		s, reports := m.Subject()
		concepts := slices.Clone(s.Tags)
		slices.SortFunc(concepts, func(a, b protocol.Tag) int { return strings.Compare(a.Text, b.Text) })
		for i := range reports {
			row = appendScreenRow(row[:0], id, s.Key, concepts[0].Text, &reports[i])
			id++
			if _, err := w.Write(row); err != nil {
				return "", nil, errors.Join(err, f.Close())
			}
		}
	}
	return path, m.Columns(), errors.Join(w.Flush(), f.Close())
}

func appendScreenRow(row []byte, id int, subject, concept string, r *protocol.Report) []byte {
	known := r.ReportDate
	if r.DeclareDate.Given {
		known = r.DeclareDate.Seconds
	}
	day := r.ReportDate / protocol.SecondsPerDay
	quarter := (4*day + 120) * 10_000 / 3_652_425 // since 1970; the days of its end vary by less than 30
	row = fmt.Appendf(row, "%d,%s,%s,%d,%d,%d", id, subject, concept, day, known/protocol.SecondsPerDay, quarter)
	for _, v := range r.Values {
		row = append(row, ',')
		if v == v {
			row = strconv.AppendFloat(row, v, 'g', -1, 64)
		}
	}
	return append(row, '\n')
}

// findSQLite returns the path of the sqlite3 shell.
func (l *lab) findSQLite(ctx context.Context) (string, error) {
	program, version, err := l.findPeer(ctx, "SQLite", "sqlite3", "--version")
	if err == nil {
		l.notePeer("SQLite", version)
	}
	return program, err
}

// startSQLite starts the shell of SQLite over a database in memory.
func startSQLite(ctx context.Context, l *lab) (*shell, error) {
	program, err := l.findSQLite(ctx)
	if err != nil {
		return nil, err
	}
	return startShell(ctx, sqlEnd, program, "-batch", "-bail", ":memory:")
}
