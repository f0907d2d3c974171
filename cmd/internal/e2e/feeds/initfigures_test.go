//go:build unix

package feeds_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

const (
	asksZone = "CHECK: which market-zone"
	noZone   = "!\nmarket-zone"

	timedBars = "CREATE TABLE t (ticker varchar(9), ts bigint, close int); INSERT INTO t VALUES "
	// splits has one split for each of twoCompanies, and lacks the column that cancels one.
	splits = twoCompanies + companyBars + `CREATE TABLE t (company_id int, ex_date date, ratio float8, PRIMARY KEY (company_id, ex_date),
		FOREIGN KEY (company_id) REFERENCES companies (id)); INSERT INTO t VALUES (1, '2024-01-02', 2), (2, '2024-01-02', 3);`
	onlyAlder, bothSplits = `subjects: 1 ("A")` + "\n; - dates", `subjects: 2 ("A", "B")` + "\n; - dates"
)

// listedOn gives twoCompanies a column with two values.
func listedOn(column, first, second string) string {
	return twoCompanies + companyBars + fmt.Sprintf("ALTER TABLE companies ADD %[1]s varchar(40); "+
		"UPDATE companies SET %[1]s = CASE id WHEN 1 THEN %s ELSE %s END;", column, first, second)
}

// marked gives splits a column with two values.
func marked(column, kind, first, second string) string {
	return splits + fmt.Sprintf("ALTER TABLE t ADD %[1]s %s; UPDATE t SET %[1]s = CASE company_id WHEN 1 THEN %[3]s ELSE %s END;", column, kind, first, second)
}

var figureProposals = map[string]proposalCase{
	"a zone":               {listedOn("timezone", "'Asia/Tokyo'", "'Asia/Tokyo'"), []string{"\nmarket-zone = Asia/Tokyo", "!" + asksZone}},
	"two zones":            {listedOn("timezone", "'Asia/Tokyo'", "'Europe/Paris'"), []string{asksZone, noZone, "Asia/Tokyo, Europe/Paris", "\n[feed bars]"}},
	"a missing zone":       {listedOn("timezone", "'Asia/Tokyo'", "NULL"), []string{asksZone, noZone, "Some subjects trade in Asia/Tokyo"}},
	"exchanges of a zone":  {listedOn("exchange", "'NYSE'", "'Nasdaq'"), []string{"\nmarket-zone = America/New_York"}},
	"an unknown exchange":  {listedOn("exchange", "'NYSE'", "'TSE'"), []string{asksZone, noZone}},
	"no sign of a zone":    {twoCompanies + companyBars, []string{asksZone, noZone, "\n[feed bars]"}},
	"no subjects, no zone": {keyedBars, []string{asksZone, noZone, fed}},
	"suffixes":             {keyedBars + "INSERT INTO t VALUES ('600901.SH', '2024-01-02', 1), ('000902.SZ', '2024-01-02', 1)", []string{"\nmarket-zone = Asia/Shanghai"}},
	"prefixes":             {keyedBars + "INSERT INTO t VALUES ('sh.600901', '2024-01-02', 1), ('sz000902', '2024-01-02', 1)", []string{"\nmarket-zone = Asia/Shanghai"}},
	"a class of shares":    {keyedBars + "INSERT INTO t VALUES ('ALD.V', '2024-01-02', 1), ('BIR', '2024-01-02', 1)", []string{asksZone, noZone}},
	"an exchange without subjects": {twoCompanies + companyBars + `CREATE TABLE exchanges (id int PRIMARY KEY, mic varchar(4) UNIQUE);
		INSERT INTO exchanges VALUES (1, 'XASX'), (2, 'XLON'); ALTER TABLE companies ADD exchange_id int;
		UPDATE companies SET exchange_id = 1`, []string{"\nmarket-zone = Australia/Sydney"}},
	"quotes take the zone": {listedOn("exchange", "'XTKS'", "'XTKS'") + `CREATE TABLE t (company_id int PRIMARY KEY, price int, ts bigint);
		INSERT INTO t VALUES (1, 5, 1700000000)`, []string{"quotes = t", "\nmarket-zone = Asia/Tokyo", "!market-zone = UTC"}},
	"quotes need a zone": {twoCompanies + companyBars + `CREATE TABLE t (company_id int PRIMARY KEY, price int, ts bigint);
		INSERT INTO t VALUES (1, 5, 1700000000)`, []string{"quotes = t", "\nmarket-zone = ?", "!" + asksZone}},
	"quotes take the zones of exchanges": {listedOn("exchange", "'XTKS'", "'XNYS'") + `CREATE TABLE t (company_id int PRIMARY KEY, price int, ts bigint);
		INSERT INTO t VALUES (1, 5, 1700000000)`, []string{"WHEN 'XTKS' THEN 'Asia/Tokyo'", "quote-zone = timezone", noQuestion}},
	"local times keep their day": {`CREATE TABLE t (ticker varchar(9), day varchar(20), close int); INSERT INTO t VALUES ('1.HK', '2024-01-02 16:10:00', 1)`,
		[]string{"\ntime-zone = Asia/Hong_Kong"}},
	"UTC midnights keep their day": {`CREATE TABLE t (ticker varchar(9), ts bigint, close int); INSERT INTO t VALUES ('A.US', 1704153600, 1)`,
		[]string{"\nmarket-zone = America/New_York", "\ntime-zone = UTC"}},
	"UTC midnights need no zone":    {timedBars + "('A', 1704153600, 1)", []string{asksZone, noZone}},
	"foreign midnights need a zone": {timedBars + "('A', 1704121200, 1), ('A', 1704207600, 2)", []string{fed, "\nmarket-zone = ?"}},
	"foreign midnights take the zone": {timedBars + "('7203.T', 1704121200, 1)",
		[]string{"\nmarket-zone = Asia/Tokyo", noQuestion}},

	"a cancelled status":    {marked("status", "varchar(20)", "'CONFIRMED'", "'Cancelled'"), []string{fed, onlyAlder, "!CHECK: actions"}},
	"a longer status":       {marked("action_state", "varchar(20)", "'not cancelled'", "'WITHDRAWN_BY_BOARD'"), []string{fed, onlyAlder}},
	"a status that is NULL": {marked("status", "varchar(20)", "NULL", "'void'"), []string{fed, onlyAlder}},
	"a status in Chinese":   {marked("div_proc", "varchar(20)", "'实施'", "'停止实施'"), []string{fed, onlyAlder}},
	"nothing cancelled yet": {marked("status", "varchar(20)", "'paid'", "'paid'"), []string{fed, bothSplits, "'cancelled'"}},
	"a status code":         {marked("status", "varchar(1)", "'A'", "'X'"), []string{fed, "\nsql-cancelled = ?", `status has the values ["A" "X"]`}},
	"a status number":       {marked("status", "int", "1", "9"), []string{fed, "\nsql-cancelled = ?"}},
	"a status stays text":   {marked("status", "varchar(20)", "'paid'", "'void'') OR (1'"), []string{fed, bothSplits, "\nsql-cancelled = ?", "!or (1"}},
	"a cancelled flag":      {marked("is_cancelled", "boolean", "false", "true"), []string{fed, onlyAlder}},
	"a revoked flag":        {marked("revoked", "varchar(1)", "'N'", "'Y'"), []string{fed, onlyAlder}},
	"a day of cancellation": {marked("cancel_date", "date", "NULL", "DATE '2023-12-01'"), []string{fed, onlyAlder, "\ndate = ex_date"}},
	"a confirmed flag":      {marked("is_confirmed", "boolean", "true", "false"), []string{fed, "\nsql-cancelled = ?"}},
	"an active flag":        {marked("is_active", "boolean", "true", "false"), []string{fed, onlyAlder}},
	"one unknown status":    {marked("status", "varchar(1)", "'A'", "'A'"), []string{fed, "!sql-cancelled"}},
	"a cancelled kind":      {marked("action_type", "varchar(20)", "'SPLIT'", "'SPLIT_CANCELLED'"), []string{onlyAlder, "If they cancel other rows"}},
	"a table of statuses": {marked("status_id", "int", "1", "2") + `CREATE TABLE statuses (id int PRIMARY KEY, code varchar(20) UNIQUE);
		INSERT INTO statuses VALUES (1, 'final'), (2, 'canceled'); ALTER TABLE t ADD FOREIGN KEY (status_id) REFERENCES statuses (id)`, []string{fed, onlyAlder}},
	"splits without an ex-date": {`CREATE TABLE split_history (ticker varchar(9), day date, ratio int, status varchar(9));
		INSERT INTO split_history VALUES ('A', '2024-01-02', 2, 'done'), ('A', '2024-01-02', 3, 'cancelled')`, []string{"\n[feed split_history]", "1 in all"}},
	"the status of a bar": {keyedBars + "ALTER TABLE t ADD status varchar(9); INSERT INTO t VALUES ('A', '2024-01-02', 1, 'cancelled')", []string{"!NOT IN"}},

	"columns that a query drops": {marked("status", "varchar(20)", "'paid'", "'paid'") + "ALTER TABLE t ADD pay_date date, ADD remark text",
		[]string{"These columns of t are not fed: pay_date, remark."}},
	"columns that a key ignores": {keyedBars + "ALTER TABLE t ADD remark text", []string{"ignore = remark", "!are not fed"}},
	"columns of quotes": {twoCompanies + companyBars + `CREATE TABLE t (company_id int PRIMARY KEY, price int, ts bigint, origin text);
		INSERT INTO t VALUES (1, 5, 1700000000, 'x')`, []string{"These columns of t are not fed: origin."}},
	"columns of subjects": {twoCompanies + companyBars + "ALTER TABLE companies ADD deleted_at date, ADD next_earnings date, ADD notes text",
		[]string{"These columns of companies are not fed: next_earnings.", "not tags: notes."}},
}

const dropFigureTables = "DROP TABLE IF EXISTS t, split_history, bars, companies, exchanges, statuses"

func TestInitPreparesTheFigures(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.Postgres(t), dropFigureTables, figureProposals)
}

func TestMariaDBInitPreparesTheFigures(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.MariaDB(t), dropFigureTables, figureProposals)
}

// checkSplitsOfInit feeds a market whose day is not that of UTC. Alder splits today, Birch splits
// tomorrow, and the split of Cedar is cancelled while the feeds run.
func checkSplitsOfInit(t *testing.T, open func(*testing.T, string) *world) {
	zone, offset := "Etc/GMT+12", -12*time.Hour
	now := time.Now().UTC()
	if now.Hour() >= 11 { // Either zone is then at least an hour from its midnight.
		zone, offset = "Etc/GMT-14", 14*time.Hour
	}
	day := func(n int) string { return now.Add(offset).AddDate(0, 0, n).Format(time.DateOnly) }
	w := open(t, fmt.Sprintf(`CREATE TABLE stock (id int PRIMARY KEY, ticker varchar(9) UNIQUE, name text, timezone text);
		INSERT INTO stock VALUES (1, 'A', 'Alder', '%[1]s'), (2, 'B', 'Birch', '%[1]s'), (3, 'C', 'Cedar', '%[1]s');
		CREATE TABLE bar (stock_id int, day date, close int, PRIMARY KEY (stock_id, day), FOREIGN KEY (stock_id) REFERENCES stock (id));
		INSERT INTO bar SELECT id, '%[2]s', 100 FROM stock;
		CREATE TABLE stock_split (stock_id int, ex_date date, ratio int, status varchar(9), PRIMARY KEY (stock_id, ex_date),
			FOREIGN KEY (stock_id) REFERENCES stock (id));
		INSERT INTO stock_split VALUES (1, '%[3]s', 4, 'confirmed'), (2, '%[4]s', 4, 'confirmed'), (3, '%[3]s', 4, 'confirmed')`,
		zone, day(-1), day(0), day(1)))
	w.launch("-config", w.proposedFile("sql-split = s.ratio"))
	w.screenEquals("SELECT ticker, name, 100 FROM stock ORDER BY 1", "bar", "close")
	w.eventually(func() error {
		return w.command(words("catalog set -table bar -splits stock_split.split close=per_share")...).Run()
	})
	w.screenEquals("SELECT ticker, name, CASE id WHEN 2 THEN 100 ELSE 25 END FROM stock ORDER BY 1", "bar", "v = close * 1")
	w.db.Exec("UPDATE stock_split SET status = 'CANCELLED' WHERE stock_id = 3")
	w.screenEquals("SELECT ticker, name, CASE id WHEN 1 THEN 25 ELSE 100 END FROM stock ORDER BY 1", "bar", "v = close * 1")
}

func TestInitFeedsSplitsOnTheMarketsDay(t *testing.T) { checkSplitsOfInit(t, postgres) }

func TestMariaDBInitFeedsSplitsOnTheMarketsDay(t *testing.T) { checkSplitsOfInit(t, mariaDB) }

func TestInitEndsWithTheLibrary(t *testing.T) {
	w := postgres(t, keyedBars)
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("kt_"+strings.Repeat("A", 43)), 0o600); err != nil {
		t.Fatal(err)
	}
	var file, notes strings.Builder
	c := w.command("feed", "init", w.url)
	c.Args = append(c.Args, "-addr", "kamas://ann:secret@[::1]:7080", "-ca", "my ca.pem", "-token-file", token, "-insecure-skip-verify")
	c.Stdout, c.Stderr = &file, &notes
	if err := c.Run(); err != nil {
		t.Fatal(err, &notes)
	}
	command := "kamaitachi catalog library all -apply -addr 'kamas://[::1]:7080' -token-file " + shellword.Quote(token) + " -ca 'my ca.pem' -insecure-skip-verify\n"
	if !strings.HasSuffix(file.String(), "\n; "+command) || !strings.HasSuffix(notes.String(), command) {
		t.Errorf("want %q at the end of\n%s\nand of\n%s", command, &file, &notes)
	}
}
