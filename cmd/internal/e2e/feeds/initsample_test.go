//go:build unix

package feeds_test

import (
	"io"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/propose"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

const (
	dropTables = "DROP TABLE IF EXISTS t, bars, users, filings, companies, currencies"
	filedRows  = " VALUES ('A', '2024-03-31', '2024-05-10', 1), ('A', '2024-06-30', '2024-08-09', 2)"
	digits     = "(SELECT 0 AS n UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5 UNION SELECT 6 UNION SELECT 7 UNION SELECT 8)"
)

// sampledProposals depend on the rows of a table, or on a choice between its dates.
var sampledProposals = map[string]proposalCase{
	"a preview names subjects by their keys": {twoCompanies + companyBars + `INSERT INTO bars VALUES (1, '2024-01-02', 1), (1, '2024-01-03', 1),
		(2, '2024-01-03', 1)`, []string{`; - subjects: 2 ("A", "B")` + "\n[feed companies]",
		`; It would store, from all rows:
; - subjects: 2 ("A", "B")
; - dates: 2024-01-02 to 2024-01-03
; - reports per subject: 1 to 2, 3 in all
[feed bars]`}},
	"a preview of no rows": {keyedBars, []string{"would store nothing yet"}},
	"a preview is bounded": {keyedBars + "INSERT INTO t SELECT concat(a.n, b.n, c.n, d.n, e.n), '2024-01-02', 1 FROM " +
		digits + " a, " + digits + " b, " + digits + " c, " + digits + " d, " + digits + " e",
		[]string{"from a sample of 50000 rows", "subjects: 50000, such as"}},
	"a preview counts reports in long format": {`CREATE TABLE t (ticker varchar(9), day int, metric varchar(9), value int, PRIMARY KEY (ticker, day, metric));
		INSERT INTO t VALUES ('A', 20240102, 'x', 1), ('A', 20240102, 'y', 2)`, []string{"dates: 2024-01-02\n", "per subject: 1, 1 in all"}},
	"a preview follows the layout":     {textDates + "('A', '31/03/2024', NULL)", []string{"dates: 2024-03-31\n"}},
	"a preview of a question":          {textDates + "('A', '20240331', NULL), ('B', '20240331', NULL), ('C', 'soon', NULL)", []string{asked, "valid date: 1 of"}},
	"a preview keeps subjects as text": {keyedBars + "INSERT INTO t VALUES ('A\n[x]', '2024-01-02', 1)", []string{`("A\n[x]")`, "!\n[x]"}},
	"a preview of a vendor's statements": {`CREATE TABLE t (ts_code varchar(9), end_date varchar(8), ann_date varchar(8), f_ann_date varchar(8),
		report_type int, revenue int); INSERT INTO t VALUES ('600901.SH', '20231231', '20240325', '20240325', 1, 1),
		('600901.SH', '20231231', '20240325', '20240325', 5, 1)`, []string{"map = tushare", `("600901.SH")`, "dates: 2023-12-31\n", "2 in all"}},
	"a preview pads codes as the mapping does": {`CREATE TABLE t (股票代码 int, 日期 date, 开盘 int, 收盘 int, 最高 int, 最低 int, 成交量 int, 成交额 int);
		INSERT INTO t VALUES (902, '2024-01-02', 1, 1, 1, 1, 1, 1)`, []string{"map = akshare-hist", `("000902")`}},
	"no preview of users": {keyedBars + `CREATE TABLE users (ticker varchar(9), day date, email text, v int);
		INSERT INTO users VALUES ('SECRET', '2024-01-02', 'a@b', 1)`, []string{"; [feed users]", "!SECRET"}},

	"a foreign key with a date": {`CREATE TABLE bars (ticker varchar(9), dt varchar(8), close int, PRIMARY KEY (ticker, dt));
		CREATE TABLE t (ticker varchar(9), dt varchar(8), factor int, PRIMARY KEY (ticker, dt), FOREIGN KEY (ticker, dt) REFERENCES bars (ticker, dt));
		INSERT INTO bars VALUES ('A', '20240102', 1), ('A', '20240103', 1); INSERT INTO t SELECT * FROM bars`,
		[]string{fed, "\n[feed bars]", `subjects: 1 ("A")`, "!dated-by", "!subjects are the rows"}},
	"a load date in the key of subjects": {`CREATE TABLE companies (id int PRIMARY KEY, ticker varchar(9), load_date varchar(8), UNIQUE (ticker, load_date));
		INSERT INTO companies VALUES (1, 'A', '20240102');` + companyBars, []string{`subjects: 1 ("A")`}},

	"a load time beside a text date": {`CREATE TABLE t (ticker varchar(9), trade_date varchar(8), close int, stamp timestamp NULL);
		INSERT INTO t VALUES ('A', '20240102', 1, '2024-04-01 03:00')`, []string{fed, "\ndate = trade_date"}},
	"a load time in the key": {`CREATE TABLE t (ticker varchar(9), trade_date date, close int, stamp timestamp, PRIMARY KEY (ticker, stamp));
		INSERT INTO t VALUES ('A', '2024-01-02', 1, '2024-04-01 03:00')`, []string{fed, "\ndate = trade_date"}},
	"a load time in lines": {`CREATE TABLE companies (id int PRIMARY KEY, ticker varchar(9) NOT NULL UNIQUE, name text);
		CREATE TABLE filings (id int PRIMARY KEY, company_id int NOT NULL, period_end date NOT NULL, FOREIGN KEY (company_id) REFERENCES companies (id));
		CREATE TABLE t (filing_id int PRIMARY KEY, v int, stamp timestamp, FOREIGN KEY (filing_id) REFERENCES filings (id))`,
		[]string{"date = period_end", "!date = stamp"}},
	"a load time in quotes": {twoCompanies + companyBars + `CREATE TABLE t (company_id int PRIMARY KEY, price int, trade_date date, updated_at timestamp);
		INSERT INTO t VALUES (1, 5, '2024-01-05', '2024-01-06 03:00')`, []string{fed, "\ndate = trade_date", "!quote-time ="}},
	"a load time as the time of quotes": {twoCompanies + companyBars + `CREATE TABLE t (company_id int PRIMARY KEY, price int, updated_at timestamp NOT NULL);
		INSERT INTO t VALUES (1, 5, '2024-01-06 03:00')`,
		[]string{"quote-time = updated_at", "!time of a trade", "!calendar"}},
	"a load time of quotes without bars": {"CREATE TABLE t (ticker varchar(9) PRIMARY KEY, price int, updated_at timestamp NOT NULL)",
		[]string{"date = updated_at", "CHECK: is updated_at the time of a trade?", "!calendar"}},
	"the time of a trade": {twoCompanies + companyBars + `CREATE TABLE t (company_id int PRIMARY KEY, price int, traded_at timestamp NOT NULL,
		updated_at timestamp NULL); INSERT INTO t VALUES (1, 5, '2024-01-05 15:00', NULL)`, []string{"quote-time = traded_at", "!calendar", "!time of a trade"}},
	"a date in the table of subjects": {twoCompanies + companyBars + `ALTER TABLE companies ADD shares int, ADD as_of date, ADD listed_on date;
		UPDATE companies SET as_of = '2024-01-05'`, []string{"\n[feed companies_numbers]", "\ndate = as_of", "!dated-by"}},
	"the end of a listing dates no numbers": {twoCompanies + companyBars + "ALTER TABLE companies ADD shares int, ADD end_date date",
		[]string{"\ndated-by", "!in place of dated-by"}},
	"an unknown date of current values": {"CREATE TABLE t (ticker varchar(9) PRIMARY KEY, counted date, shares int)",
		[]string{"\ndated-by", "CHECK: if counted is the day"}},

	"a filing day in the key": {`CREATE TABLE t (ticker varchar(9), reportperiod date, datekey date, v int, PRIMARY KEY (ticker, datekey));
		INSERT INTO t` + filedRows, []string{fed, "\ndate = reportperiod", "\ndeclare-date = datekey", "CHECK: datekey follows"}},
	"month ends are periods": {"CREATE TABLE t (ticker varchar(9), calendardate date, datekey date, v int); INSERT INTO t" + filedRows,
		[]string{fed, "\ndate = calendardate", "\ndeclare-date = datekey"}},
	"a repeated period is no date": {`CREATE TABLE t (ticker varchar(9), period_end date, as_of date, pe int, PRIMARY KEY (ticker, as_of));
		INSERT INTO t VALUES ('A', '2024-03-31', '2024-05-10', 1), ('A', '2024-03-31', '2024-05-13', 1), ('A', '2024-03-31', '2024-05-14', 1)`,
		[]string{fed, "\ndate = as_of"}},
	"a publication before its period": {"CREATE TABLE t (ticker varchar(9), announced date, period_end date, v int); INSERT INTO t" + filedRows,
		[]string{fed, "!declare-date =", "CHECK: announced precedes period_end in 2 of 2 rows"}},
	"an earlier date is not suggested": {"CREATE TABLE t (ticker varchar(9), meeting date, period_end date, v int); INSERT INTO t" + filedRows,
		[]string{fed, "!says when it was published"}},
	"a later end is not suggested": {`CREATE TABLE t (ticker varchar(9), as_of date, period_end date, v int, PRIMARY KEY (ticker, as_of));
		INSERT INTO t` + filedRows, []string{fed, "!the period up to"}},
	"one early publication": {textDates + "('A', '20240331', '20240502'), ('B', '20240331', '20240503'), ('C', '20240331', '20230502')",
		[]string{fed, "\ndeclare-date = ann_date", "in 1 of 3 sampled rows"}},

	"a lone text column": {`CREATE TABLE t (currency varchar(3), period_end date, sales int, cost int); INSERT INTO t VALUES ('USD', '2024-03-31', 1, 1);
		CREATE TABLE bars (ticker varchar(9), day date, close int)`, []string{"t is not fed"}},
	"a lone text column in a key": {"CREATE TABLE t (label varchar(3), period_end date, sales int, PRIMARY KEY (label, period_end))",
		[]string{asked, "Should each label become a subject?"}},
	"a lone reference": {`CREATE TABLE currencies (code varchar(3) PRIMARY KEY); INSERT INTO currencies VALUES ('USD');
		CREATE TABLE t (currency varchar(3), period_end date, sales int, cost int, FOREIGN KEY (currency) REFERENCES currencies (code));
		INSERT INTO t VALUES ('USD', '2024-03-31', 1, 1)`, []string{asked, "Are its rows the subjects?"}},
}

func checkSampledProposals(t *testing.T, d *dbtest.Database) {
	checkProposals(t, d, dropTables, sampledProposals)

	d.Exec(dropTables)
	d.Exec(`CREATE TABLE users (id int PRIMARY KEY, code varchar(9), email text); INSERT INTO users VALUES (1, 'SECRET', 'a@b');
		CREATE TABLE t (user_id int, day date, balance int, PRIMARY KEY (user_id, day), FOREIGN KEY (user_id) REFERENCES users (id));
		INSERT INTO t VALUES (1, '2024-01-02', 1)`)
	var out strings.Builder
	if err := propose.Write(t.Context(), connect(t, d), "users", &out, io.Discard); err != nil {
		t.Fatal(err)
	}
	text := out.String()
	if strings.Count(text, "May every reader of the cluster see it?") != 2 || !strings.Contains(text, "\n; date = day") ||
		strings.Contains(text, "\n[feed") || strings.Contains(text, "SECRET") {
		t.Errorf("want two complete sections that are commented out, and no rows:\n%s", text)
	}
}

func TestInitShowsAndAsks(t *testing.T) {
	t.Parallel()
	checkSampledProposals(t, dbtest.Postgres(t))
}

func TestMariaDBInitShowsAndAsks(t *testing.T) {
	t.Parallel()
	checkSampledProposals(t, dbtest.MariaDB(t))
}
