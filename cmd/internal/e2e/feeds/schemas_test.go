//go:build unix

package feeds_test

import (
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// schemaFixture returns a schema whose view figures has what a screen must show.
func schemaFixture(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/schemas/" + name + ".sql")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// proposedFile runs feed init and its statements for tables. It returns the path of the file, with
// frequent polls, and with the answers to its questions, such as "market-zone = UTC".
func (w *world) proposedFile(answers ...string) string {
	w.Helper()
	text := w.answeredProposal(answers)
	text = regexp.MustCompile(`(?m)^poll-load.*`).ReplaceAllString(text, "")
	text = strings.NewReplacer("poll = 30s", "poll = 500ms", "url = mysql", "poll = 500ms\nurl = mysql", "\nquery =", "\npoll = 500ms\nquery =").Replace(text)
	return w.file(text)
}

// answeredProposal runs feed init and its statements for tables, and returns the text of the file.
// Each answer must be asked for.
func (w *world) answeredProposal(answers []string) string {
	w.Helper()
	text, _, _ := strings.Cut(w.run(0, words("feed init "+w.url)), "\nfeeds: ")
	for _, statement := range regexp.MustCompile(`(?m)^;   (ALTER TABLE .*)`).FindAllStringSubmatch(text, -1) {
		w.db.Exec(statement[1])
	}
	for _, answer := range answers {
		key, _, _ := strings.Cut(answer, " = ")
		before, after, asked := strings.Cut(text, "\n"+key+" = ?")
		if !asked {
			w.Fatalf("init does not ask for %s:\n%s", key, text)
		}
		text = before + "\n" + answer + after
	}
	w.Log(text)
	return text
}

// screenEquals waits until a screen has the rows of a query.
func (w *world) screenEquals(sql, table, columns string, more ...string) {
	w.Helper()
	same := func(a, b string) bool {
		x, errX := strconv.ParseFloat(a, 64)
		y, errY := strconv.ParseFloat(b, 64)
		return a == b || errX == nil && errY == nil && math.Abs(x-y) <= 1e-9*math.Abs(y)
	}
	w.eventually(func() error {
		var notices strings.Builder
		c := w.command(append([]string{"screen", "-o", "csv", "-table", table, "-columns", columns}, more...)...)
		c.Stderr = &notices
		out, _ := c.Output()
		got, want := strings.Split(strings.TrimSpace(string(out)), "\n")[1:], w.db.Exec(sql)
		if !slices.EqualFunc(got, want, func(line string, row []string) bool { return slices.EqualFunc(strings.Split(line, ","), row, same) }) {
			time.Sleep(200 * time.Millisecond) // each attempt starts a process
			return fmt.Errorf("the screen has %q, want %q\n%s", got, want, &notices)
		}
		return nil
	})
}

// setFlow also keeps the old statements of the fixtures current.
func (w *world) setFlow(table, indicator string) {
	w.Helper()
	w.eventually(func() error { return w.command("screen", "-table", table, "-columns", indicator).Run() })
	w.run(0, words("catalog set -overdue never -table "+table+" "+indicator+"=flow"))
}

const (
	allFigures = "SELECT * FROM figures ORDER BY 1"
	// brokerageFigures are the columns of docs/guides/feed-a-database.md.
	brokerageFigures = `pe = usd / ttm(financial_statement.eps_diluted), cap = usd * security.shares_outstanding,
		today = close / ago(close, 1d) - 1, yield = sum(corporate_action.dividend, last 1y) / usd`
)

func TestInitFeedsABrokerage(t *testing.T) {
	w := postgres(t, schemaFixture(t, "brokerage"))
	w.run(0, words("feed init -subjects listing "+w.url), "feeds: 8;", "poll-load = 10%", "; [feed watchlist_item]", "\nfrom = daily_bar")
	w.run(0, words("feed -dry-run -config "+w.proposedFile()))
	w.launch("-config", w.proposedFile())
	w.setFlow("financial_statement", "eps_diluted")
	w.eventually(func() error {
		return w.command("catalog", "define", "-table", "daily_bar", `usd = close * of(tag("currency"), fx_rate.usd)`).Run()
	})
	w.screenEquals(allFigures, "daily_bar", brokerageFigures)
	w.screenEquals(`VALUES ('XNYS:ALD', 'Alder', 'Materials', '2010-06-01'), ('XNYS:BIR', 'Birch', '', '2015-01-05')`,
		"financial_statement", `sector = tag("sector"), listing_date`, "-topic", "BIG", "-at", "2024-07-01")
	w.screenEquals("SELECT 'XNYS:ALD', 'Alder', 2", "financial_statement", "eps_diluted", "-subjects", "XNYS:ALD", "-known-at", "2024-05-20")
	w.db.Exec(`UPDATE issuer SET deleted_at = CASE id WHEN 2 THEN now() END; UPDATE latest_quote SET last = last + 1, quoted_at = now();
		UPDATE listing SET ticker = 'ALDR' WHERE id = 2; UPDATE financial_statement SET deleted_at = now() WHERE revision = 3`)
	w.screenEquals(allFigures, "daily_bar", brokerageFigures)
}

func TestInitFeedsAStar(t *testing.T) {
	w := postgres(t, schemaFixture(t, "star"))
	w.launch("-config", w.proposedFile("market-zone = UTC", "quote-time-zone = UTC"))
	w.setFlow("FilingLines", "eps")
	w.screenEquals(allFigures, "FactPrices", `pe = ClosePrice / ttm(FilingLines.eps), cap = ClosePrice * DimSecurities.SharesOut,
		today = ClosePrice / ago(ClosePrice, 1d) - 1, yield = sum(Dividends.dividend, last 1y) / ClosePrice`)
	w.screenEquals("SELECT 'ALD', 'Alder', 'Materials'", "FactPrices", `g = tag("group")`, "-topic", "BIG")
}

func TestMariaDBInitFeedsASchemaWithoutForeignKeys(t *testing.T) {
	w := mariaDB(t, schemaFixture(t, "unconstrained"))
	w.launch("-config", w.proposedFile("quote-time-zone = UTC", "sql-split = c.value"))
	w.setFlow("fundamentals", "eps")
	w.screenEquals(allFigures, "eod_prices", `pe = close_px / ttm(fundamentals.eps), cap = close_px * stocks.shares * of(tag("currency"), fx_rates.usd),
		today = close_px / ago(close_px, 1d) - 1, yield = sum(corp_actions.dividend, last 1y) / close_px`)
	w.screenEquals("SELECT 'ALD', 'Alder', 'Materials'", "eod_prices", `s = tag("sector")`, "-topic", "BIG")
}

const mergerSchema = `
CREATE TABLE security (id int PRIMARY KEY, ticker varchar(9), name text, isin char(12), name_zh text, delisted_on date);
CREATE TABLE bars (security_id int REFERENCES security, day date, close int, PRIMARY KEY (security_id, day));
INSERT INTO security VALUES (1, 'A', 'Alder', 'US0378331005', '赤杨科技', NULL), (2, 'B', 'Birch', 'US5949181045', '桦木集团', NULL);
INSERT INTO bars VALUES (1, '2024-01-02', 1), (2, '2024-01-02', 2)`

func TestInitFeedsAliasesAndAMerger(t *testing.T) {
	w := postgres(t, mergerSchema)
	w.run(0, words("feed init "+w.url), "tags = alias.isin, alias.name_zh")
	f := w.launch("-config", w.proposedFile())
	w.screenEquals("VALUES ('A', 'Alder', 1), ('B', 'Birch', 2)", "bars", "close")
	if strings.Contains(f.log(), "ignoring the column") {
		t.Errorf("the feeder warns of a column that it feeds:\n%s", f.log())
	}
	w.run(0, words("query subjects -o csv -q US5949181045"), "\nB,Birch,")
	w.run(0, words("query subjects -o csv -q 赤杨"), "\nA,Alder,")

	// The acquirer takes the ticker first, and the delisting follows.
	w.db.Exec("UPDATE security SET ticker = 'B' WHERE id = 1")
	w.screenEquals("VALUES ('B~1', 'Alder', 1)", "bars", "close", "-subjects", "A")
	w.db.Exec("UPDATE security SET delisted_on = current_date + 1 WHERE id = 2")
	w.screenEquals("VALUES ('B', 'Alder', 1)", "bars", "close", "-subjects", "A,B,B~1")
	w.run(0, w.confirmed("verify security"))
}

const compositeSchema = `
CREATE TABLE listings (mic char(6), ticker varchar(9), name text, PRIMARY KEY (mic, ticker));
CREATE TABLE bars (ticker varchar(9), mic char(6), day date, close int, PRIMARY KEY (ticker, mic, day),
  FOREIGN KEY (mic, ticker) REFERENCES listings (mic, ticker));
CREATE TABLE quotes (mic char(6), ticker varchar(9), price int, ts timestamp NOT NULL, PRIMARY KEY (mic, ticker));
INSERT INTO listings VALUES ('X', 'A', 'Alder'), ('Y', 'A', 'Aspen');
INSERT INTO bars VALUES ('A', 'X', '2024-01-02', 1), ('A', 'Y', '2024-01-02', 2);
INSERT INTO quotes VALUES ('Y', 'A', 3, '2024-01-03 12:00')`

func checkCompositeKeys(w *world, answers ...string) {
	w.run(1, words("feed -config "+w.proposedFile()), "market-zone = ?")
	w.launch("-config", w.proposedFile(append(answers, "market-zone = UTC")...))
	w.screenEquals("SELECT 'X:A', 'Alder', 1 UNION ALL SELECT 'Y:A', 'Aspen', 3", "bars", "close")
	w.run(0, w.confirmed("verify bars"))
}

func TestInitFeedsCompositeKeys(t *testing.T) {
	checkCompositeKeys(postgres(t, compositeSchema), "quote-time-zone = UTC")
}

func TestMariaDBInitFeedsCompositeKeys(t *testing.T) { checkCompositeKeys(mariaDB(t, compositeSchema)) }

const untypedDatesSchema = `
CREATE TABLE stocks (ticker varchar(9) PRIMARY KEY, name text, list_date int);
CREATE TABLE daily (ticker varchar(9), trade_date varchar(8), close int, volume int, PRIMARY KEY (ticker, trade_date));
CREATE TABLE factors (ticker varchar(9), trade_date varchar(8), factor int, PRIMARY KEY (ticker, trade_date));
CREATE TABLE income (ticker varchar(9), end_date int, ann_date int NOT NULL, eps int, PRIMARY KEY (ticker, end_date));
CREATE TABLE scores (ticker varchar(9), ts bigint, score int, PRIMARY KEY (ticker, ts));
CREATE TABLE index_members (ticker varchar(9), index_code varchar(9), in_date text, out_date text);
INSERT INTO stocks VALUES ('A', 'Alder', 20100601), ('B', 'Birch', NULL);
INSERT INTO daily VALUES ('A', '20240130', 1, 20000101), ('A', '20240131', 2, 20000102), ('B', '20240131', 3, 20000103);
INSERT INTO factors SELECT ticker, trade_date, 4 FROM daily;
INSERT INTO income VALUES ('A', 20230930, 0, 5), ('A', 20231231, 20240325, 6);
INSERT INTO scores VALUES ('A', 1706659200000, 7);
INSERT INTO index_members VALUES ('A', 'BIG', '15/01/2020', ''), ('B', 'BIG', '15/01/2020', '15/01/2024')`

func checkUntypedDates(w *world) {
	file := w.proposedFile()
	w.db.Exec("UPDATE stocks SET list_date = 0 WHERE ticker = 'B'") // a placeholder that init has not seen
	w.launch("-config", file)
	w.screenEquals("SELECT 'A', 'Alder', '2010-06-01', '2024-01-31', 8, 20000102", "daily",
		"listing_date, report_date, adjusted = close * factors.factor, volume", "-topic", "BIG")
	w.screenEquals("SELECT 'A', 'Alder', '2024-01-31', 7", "scores", "report_date, score")
	w.screenEquals("SELECT 'A', 'Alder', '2024-03-25', 6", "income", "declare_date, eps")
	w.screenEquals("SELECT 'A', 'Alder', '2023-09-30', 5", "income", "report_date, eps", "-known-at", "2024-03-01")
	w.db.Exec("UPDATE daily SET trade_date = '20240129' WHERE ticker = 'B'")
	w.screenEquals("SELECT 'B', 'Birch', '2024-01-29', 3", "daily", "report_date, close", "-subjects", "B")
}

func TestInitFeedsTextAndIntegerDates(t *testing.T) {
	checkUntypedDates(postgres(t, untypedDatesSchema))
}

func TestMariaDBInitFeedsTextAndIntegerDates(t *testing.T) {
	checkUntypedDates(mariaDB(t, untypedDatesSchema))
}

func TestInitKeepsNamesAsText(t *testing.T) {
	const table = "\"t\"\"\"\"\"\"\n;   ALTER TABLE %s\x1b\""
	w := postgres(t, `CREATE TABLE "firms ; #" (id int PRIMARY KEY, ticker text, "LegalName" text, "Sector" text, delisted_on date);
		CREATE TABLE `+table+` ("a + b" int REFERENCES "firms ; #", "=day" date, "x, y'\" int, "v
[feed z]" int, PRIMARY KEY ("a + b", "=day"));
		INSERT INTO "firms ; #" VALUES (1, 'A', 'Alder', 'wood', '2024-02-01'); INSERT INTO `+table+` VALUES (1, '2024-01-02', 3, 4)`)
	w.launch("-config", w.proposedFile())
	w.screenEquals("SELECT 'A', 'Alder', 3, 4, 'wood'", "t_ALTER_TABLE_s", `x_y, v_feed_z, s = tag("Sector")`, "-subjects", "A")
}
