//go:build unix

package feeds_test

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/probe"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/propose"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

// proposalCase is a schema, and texts of its file. A text after ! must be absent.
type proposalCase struct {
	schema string
	texts  []string
}

const (
	twoCompanies = `CREATE TABLE companies (id int PRIMARY KEY, ticker varchar(9) UNIQUE, name text);
		INSERT INTO companies VALUES (1, 'A', 'Alder'), (2, 'B', 'Birch');`
	companyBars = `CREATE TABLE bars (company_id int, day date, close float8, PRIMARY KEY (company_id, day),
		FOREIGN KEY (company_id) REFERENCES companies (id));`
	keylessBars = "CREATE TABLE t (ticker varchar(9), day date, close float8);"
	keyedBars   = "CREATE TABLE t (ticker varchar(9), day date, close float8, PRIMARY KEY (ticker, day));"
	earnings    = "CREATE TABLE t (ticker varchar(9), qtr_end_date date, report_date date, fiscal_qtr int, eps int);"
	textDates   = "CREATE TABLE t (ticker varchar(9), end_date varchar(20), ann_date varchar(20), v int);" +
		"INSERT INTO t (ticker, end_date, ann_date) VALUES "
	fed, asked = "\n[feed t]", "\n; [feed t]"
)

var commonProposals = map[string]proposalCase{
	"an empty table needs a key": {keylessBars, []string{asked, "it has no rows"}},
	"a key needs no rows":        {keyedBars, []string{fed}},
	"keys differ as bytes":       {keylessBars + "INSERT INTO t VALUES ('a', '2024-01-02', 1), ('A', '2024-01-02', 2)", []string{fed}},
	"duplicates":                 {keylessBars + "INSERT INTO t VALUES ('A', '2024-01-02', 1), ('A', '2024-01-02', 2)", []string{asked, "share ticker, day"}},
	"a missing date":             {keylessBars + "INSERT INTO t VALUES ('A', NULL, 1)", []string{asked, "have no day", "t.day IS NOT NULL"}},
	"NULL escapes a unique index": {`CREATE TABLE t (ticker varchar(9), day date, filed date, v int, UNIQUE (ticker, day, filed));
		INSERT INTO t VALUES ('A', '2024-01-02', NULL, 1), ('A', '2024-01-02', NULL, 2)`, []string{asked}},
	"another column in the key": {`CREATE TABLE t (ticker varchar(9), day date, vendor int, close int, PRIMARY KEY (ticker, day, vendor));
		INSERT INTO t VALUES ('A', '2024-01-02', 1, 1), ('A', '2024-01-02', 2, 2)`, []string{asked, "also has vendor"}},
	"minute bars": {`CREATE TABLE t (ticker varchar(9), ts timestamp, close int, PRIMARY KEY (ticker, ts));
		INSERT INTO t VALUES ('A', '2024-01-02 10:00', 1), ('A', '2024-01-02 10:01', 2)`, []string{asked, "one report a day"}},
	"a year and a quarter": {"CREATE TABLE t (ticker varchar(9), fiscal_year int, quarter int, v int, PRIMARY KEY (ticker, fiscal_year, quarter))",
		[]string{asked, "On which day"}},
	"a year and a quarter with rows": {`CREATE TABLE t (ticker varchar(9), fiscal_year int, quarter int, v int, PRIMARY KEY (ticker, fiscal_year, quarter));
		INSERT INTO t VALUES ('A', 2023, 1, 1), ('A', 2023, 2, 2)`,
		[]string{fed, "dates: 2023-03-31 to 2023-06-30", "CHECK: fiscal_year + quarter is correct only if", "cadence = quarter", "!No rows share"}},
	"two dates":        {"CREATE TABLE t (ticker varchar(9), d1 date, d2 date, v int)", []string{asked, "d1 or d2"}},
	"matching values":  {twoCompanies + keyedBars + "INSERT INTO t VALUES ('A', '2024-01-02', 1)", []string{fed, "\n[feed companies]"}},
	"different values": {twoCompanies + keyedBars + "INSERT INTO t VALUES ('Z', '2024-01-02', 1)", []string{"0 of 1 values", "![feed companies]"}},
	"two subjects in a row": {twoCompanies + companyBars + `CREATE TABLE t (buyer int, target int, day date, premium int,
		FOREIGN KEY (buyer) REFERENCES companies (id), FOREIGN KEY (target) REFERENCES companies (id))`, []string{asked, "more than once"}},
	"free text": {twoCompanies + companyBars + `ALTER TABLE companies ADD pitch text, ADD unused text, ADD size text, ADD notes text;
		UPDATE companies SET pitch = concat('We are ', name), size = 'small cap', notes = 'x'`, []string{"tags = size\n"}},
	"delistings stay": {twoCompanies + companyBars + "ALTER TABLE companies ADD is_active boolean, ADD delisted_at date, ADD deleted_by int",
		[]string{"!WHERE", "whatever companies.is_active"}},
	"a deleted status": {twoCompanies + companyBars + "ALTER TABLE companies ADD status text; UPDATE companies SET status = 'Deleted' WHERE id = 1",
		[]string{"\n[feed companies]", "<> 'deleted'", "hide-missing = true"}},
	"editors do not own prices": {twoCompanies + companyBars + `CREATE TABLE users (id int PRIMARY KEY);
		ALTER TABLE bars ADD updated_by int, ADD FOREIGN KEY (updated_by) REFERENCES users (id)`, []string{"\n[feed bars]", "; [feed users]"}},
	"monthly lists": {twoCompanies + companyBars + `CREATE TABLE t (company_id int, index_code varchar(9), as_of date,
		FOREIGN KEY (company_id) REFERENCES companies (id))`, []string{asked, "When does a membership begin"}},
	"quotes in Unix seconds": {twoCompanies + companyBars + `CREATE TABLE t (company_id int PRIMARY KEY, price int, close int, ts bigint);
		INSERT INTO t VALUES (1, 5, 4, 1700000000)`, []string{"quote-time = ts", "price=close, close=quote_close"}},
	"spans in months": {`CREATE TABLE t (ticker varchar(9), period_end date, months int, eps int, removed_at date,
		PRIMARY KEY (ticker, period_end, months))`, []string{fed, "report-type = span", "12m:12m", "removed_at IS NULL"}},
	"a flag for years": {"CREATE TABLE t (ticker varchar(9), period_end date, is_annual boolean, eps int, PRIMARY KEY (ticker, period_end, is_annual))",
		[]string{fed, "THEN '12m'"}},
	"a report follows its quarter": {earnings + "INSERT INTO t VALUES ('A', '2024-03-31', '2024-05-02', 1, 1)",
		[]string{fed, "\ndate = qtr_end_date", "declare-date = report_date", "Q4:3m"}},
	"a report is dated by its year": {earnings + "INSERT INTO t VALUES ('A', '2024-12-31', '2024-12-31', 0, 1)",
		[]string{fed, "!declare-date =", "If report_date says", "!Q4:3m"}},
	"an unused end of a period": {earnings + "ALTER TABLE t ADD PRIMARY KEY (ticker, report_date)", []string{"the period up to qtr_end_date"}},
	"the quarter of a dividend": {"CREATE TABLE t (ticker varchar(9), period_end date, ex_date date, amount int)", []string{"date = ex_date"}},
	"too many columns to list":  {keyedBars + "ALTER TABLE t ADD deleted_at date" + manyColumns(), []string{fed, "SELECT t.*", "ignore = deleted_at"}},

	"text dates need no query": {textDates + "('A', '20240331', '2024-05-02 10:00:00')", []string{fed, "from = t", "declare-date = ann_date", "time-zone"}},
	"ambiguous text dates":     {textDates + "('A', '01/02/2024', NULL)", []string{asked, "D/M/YYYY and M/D/YYYY"}},
	"two layouts":              {textDates + "('A', '31/03/2024', '20240502')", []string{asked, "one date-layout"}},
	"an invalid text date":     {textDates + "('A', '20240331', '20240502'), ('B', '20240331', 'soon')", []string{asked, `"soon"`}},
	"a blank text date":        {textDates + "('A', '20240331', NULL), ('B', '', NULL)", []string{asked, "nullif(t.end_date, '') IS NOT NULL"}},
	"revisions with integer dates": {`CREATE TABLE t (ticker varchar(9), period_end varchar(10), report_date int, rev int, v int,
		PRIMARY KEY (ticker, period_end, rev)); INSERT INTO t VALUES ('A', '2024-03-31', 20240502, 1, 1), ('A', '2024-03-31', 20240502, 2, 2)`,
		[]string{fed, "declare-date = report_date", "NOT EXISTS"}},
	"a year beside a text date": {"CREATE TABLE t (ticker varchar(9), year int, meeting_date text, v int); INSERT INTO t VALUES ('A', 2023, '20240502', 1)",
		[]string{fed, "\ndate = year"}},
	"an empty text date beside a filing date": {`CREATE TABLE t (ticker varchar(9), period_end date, filed_at date, ann_date text, v int);
		INSERT INTO t VALUES ('A', '2024-03-31', '2024-05-02', NULL, 1)`, []string{fed, "declare-date = filed_at"}},
	"a year has no layout": {"CREATE TABLE t (ticker varchar(9), year int, ann_date text, v int); INSERT INTO t VALUES ('A', 2023, '31/03/2024', 1)",
		[]string{asked, "one date-layout"}},
	"a year in the key": {`CREATE TABLE t (ticker varchar(9), fiscal_year int, report_date text, v int, PRIMARY KEY (ticker, fiscal_year));
		INSERT INTO t VALUES ('A', 2023, '20240502', 1)`, []string{fed, "\ndate = fiscal_year"}},
	"a text date in bars": {keylessBars + "ALTER TABLE t ADD ex_dividend_date text; INSERT INTO t VALUES ('A', '2024-01-02', 1, '20240502')",
		[]string{fed, "\ndate = day"}},
	"a text date in lines": {`CREATE TABLE companies (id int PRIMARY KEY, ticker varchar(9) NOT NULL UNIQUE, name text);
		CREATE TABLE filings (id int PRIMARY KEY, company_id int NOT NULL, period_end date NOT NULL, FOREIGN KEY (company_id) REFERENCES companies (id));
		CREATE TABLE t (filing_id int PRIMARY KEY, v int, restated_date text, FOREIGN KEY (filing_id) REFERENCES filings (id))`,
		[]string{"date = period_end", "!date = restated_date"}},
	"a revision like a date": {`CREATE TABLE t (ticker varchar(9), period_end date, version int, v int, PRIMARY KEY (ticker, period_end, version));
		INSERT INTO t VALUES ('A', '2024-03-31', 20240502, 1), ('A', '2024-03-31', 20240602, 2)`, []string{fed, "NOT EXISTS"}},
	"an empty number named like a date": {keyedBars + "ALTER TABLE t ADD roe_dt float8", []string{fed, "!ignore = roe_dt"}},
	"a year is no part of a subject": {`CREATE TABLE t (ticker varchar(9), year int, v int, PRIMARY KEY (ticker, year));
		CREATE TABLE bars (ticker varchar(9), year int, close int); INSERT INTO t VALUES ('A', 2024, 1); INSERT INTO bars SELECT * FROM t`,
		[]string{fed, "\ndate = year", "!dated-by"}},
}

func manyColumns() (sql string) {
	for i := range 200 {
		sql += fmt.Sprintf(", ADD a_line_of_the_statement_%d int", i)
	}
	return sql
}

// quotedBars has bars with a history, and their quotes.
const quotedBars = twoCompanies + companyBars + `INSERT INTO bars SELECT 1, date '2024-01-01' + n, 5 FROM generate_series(1, 30) n;
	CREATE TABLE quotes (company_id int PRIMARY KEY REFERENCES companies, price int, quoted_at timestamptz NOT NULL);
	INSERT INTO quotes VALUES (1, 5, now());`

var postgresProposals = map[string]proposalCase{
	"bars at a foreign midnight": {`CREATE TABLE t (ticker text, time timestamptz, close int, PRIMARY KEY (ticker, time));
		INSERT INTO t VALUES ('A', '2024-01-09 00:00+09', 1)`, []string{fed, "\nmarket-zone = ?"}},
	"a staging table of bars": {quotedBars + "CREATE TABLE a (LIKE bars INCLUDING ALL); INSERT INTO a SELECT * FROM bars LIMIT 1",
		[]string{"\nquotes = quotes", "\n; [feed a]", "as a staging table does"}},
	"a copy of bars without a key": {quotedBars + "CREATE TABLE a AS SELECT * FROM bars", []string{"\nquotes = quotes", "\n[feed a]"}},
	"a copy of quotes":             {quotedBars + "CREATE TABLE new_quotes AS SELECT * FROM quotes", []string{"\nquotes = quotes"}},
	"chunks": {keyedBars + "CREATE SCHEMA _timescaledb_internal; CREATE TABLE _timescaledb_internal.chunk () INHERITS (t)",
		[]string{fed, "poll = 30s", "!chunk"}},
	"a key does not span children": {keyedBars + `CREATE TABLE child () INHERITS (t); INSERT INTO t VALUES ('A', '2024-01-02', 1);
		INSERT INTO child SELECT * FROM t`, []string{asked, "!child"}},
	"a partial index": {`CREATE TABLE t (ticker text, day date NOT NULL, v int, deleted_at date);
		CREATE UNIQUE INDEX ON t (ticker, day) WHERE deleted_at IS NULL`, []string{fed}},
	"only one table is polled": {twoCompanies + companyBars + "ALTER TABLE bars SET UNLOGGED", []string{"unlogged", "!30s\npoll-load"}},
	"a generated column":       {keyedBars + "ALTER TABLE t ADD twice float8 GENERATED ALWAYS AS (2 * close) STORED", []string{fed, "poll = 30s", "!ignore ="}},
}

func connect(t *testing.T, d *dbtest.Database) *sqldb.Database {
	t.Helper()
	db, err := sqldb.Parse(d.URL)
	if err != nil {
		t.Fatal(err)
	}
	return db
}

func checkProposals(t *testing.T, d *dbtest.Database, reset string, cases map[string]proposalCase) {
	for name, c := range cases {
		d.Exec(reset)
		d.Exec(c.schema)
		var out strings.Builder
		if err := propose.Write(t.Context(), connect(t, d), "", &out, io.Discard); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		for _, text := range c.texts {
			if part, absent := strings.CutPrefix(text, "!"); strings.Contains(out.String(), part) == absent {
				t.Errorf("%s: want %q in\n%s", name, text, &out)
			}
		}
	}
}

func TestInitProvesWhatItProposes(t *testing.T) {
	t.Parallel()
	const reset = "DROP SCHEMA public CASCADE; CREATE SCHEMA public"
	d := dbtest.Postgres(t)
	checkProposals(t, d, reset, commonProposals)
	checkProposals(t, d, reset, postgresProposals)
}

func TestMariaDBInitProvesWhatItProposes(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.MariaDB(t), "DROP TABLE IF EXISTS t, bars, users, filings, companies", commonProposals)
}

func checkProbeBounds(t *testing.T, d *dbtest.Database, slow string) {
	d.Exec("CREATE TABLE t (v int); INSERT INTO t VALUES (1), (2), (3), (4), (4)")
	db := connect(t, d)
	found, err := schema.Read(t.Context(), db)
	if err != nil {
		t.Fatal(err)
	}
	q, p := query.New(db, found.Tables[0]), probe.New(t.Context(), db)
	v := q.Base.Column(found.Tables[0].Columns[0])
	if !p.Duplicates(q, v).Found || !p.Values(q, v).Complete || !p.Nulls(q, v).RuledOut() {
		t.Error("the probes did not read the whole table")
	}
	p.Rows = 2
	if p.Duplicates(q, v).Doubt == "" || p.Values(q, v).Complete {
		t.Error("two rows stood for all")
	}
	p.Timeout, q.Where = 200*time.Millisecond, []query.Expr{query.Format(slow, v)}
	if p.Nulls(q, v).Doubt == "" || p.Err() != nil {
		t.Errorf("a timeout left no doubt, or ended the probes: %v", p.Err())
	}
}

func TestAProbeThatIsCutShortProvesNothing(t *testing.T) {
	t.Parallel()
	checkProbeBounds(t, dbtest.Postgres(t), "pg_sleep(20 * %s) IS NOT NULL")
}

func TestMariaDBProbeThatIsCutShortProvesNothing(t *testing.T) {
	t.Parallel()
	checkProbeBounds(t, dbtest.MariaDB(t), "sleep(20 * %s) = 0")
}

func TestInitRespectsPrivileges(t *testing.T) {
	t.Parallel()
	w := newWorld(t, dbtest.StartPostgres(t).PostgresDatabase(t), oneNode) // the role of RDS would affect other tests
	w.db.Exec(twoCompanies + companyBars + "ALTER TABLE bars ENABLE ROW LEVEL SECURITY; CREATE ROLE rds_replication")
	guest := w.reader("")
	w.db.Exec(keyedBars)
	command := words("feed init " + strings.Replace(w.url, "admin", guest, 1))
	w.run(0, command, "GRANT rds_replication TO "+guest, "polled: row security applies to bars", "t is not fed: the user may not read")
	w.db.Exec("GRANT rds_replication TO " + guest)
	if out := w.run(0, command); regexp.MustCompile("GRANT|ALTER (ROLE|SYSTEM)").MatchString(out) {
		t.Error(out)
	}
	w.run(1, append(command, "-subjects", "compnies"), "no readable table", "companies")
	w.run(1, append(command, "-subjects", "bars"), "one row for each subject")
}

func TestMariaDBInitFollowsAKeyToAnotherDatabase(t *testing.T) {
	t.Parallel()
	other := dbtest.MariaDB(t)
	other.Exec(twoCompanies + keyedBars)
	checkProposals(t, dbtest.MariaDB(t), twoCompanies, map[string]proposalCase{"": {strings.Replace(companyBars, "companies", other.Name+".companies", 1),
		[]string{"\nfrom = " + other.Name + ".companies", "![feed t]"}}})
}
