//go:build unix

package feeds_test

import (
	"os"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ratesIn returns a table of exchange rates with a column of some name, and its rows of one day.
func ratesIn(column, rows string) string {
	return "CREATE TABLE fx (ccy varchar(7), " + column + " float8, day date DEFAULT '2024-01-02', PRIMARY KEY (ccy, day));" +
		"INSERT INTO fx (ccy, " + column + ") VALUES " + rows
}

var rateProposals = map[string]proposalCase{
	"sizes show units":      {ratesIn("rate", "('EUR', 1.1), ('JPY', 0.007)"), []string{"\n[feed fx]", ", f.rate AS ", "'fx:USD'", noQuestion}},
	"sizes show an inverse": {ratesIn("usd_rate", "('EUR', 0.9), ('JPY', 150)"), []string{"nullif(f.usd_rate, 0) AS ", noQuestion}},
	"the name shows it":     {ratesIn("per_usd", "('EUR', 0.9)"), []string{"nullif(f.per_usd, 0) AS ", noQuestion}},
	"nothing shows it":      {ratesIn("rate", "('EUR', 0.9)"), []string{"\n[feed fx]", "\nsql-rate = ?"}},
	"they contradict":       {ratesIn("to_usd", "('JPY', 150)"), []string{"\nsql-rate = ?"}},
	"another base":          {ratesIn("rate", "('EUR', 1), ('USD', 1.1), ('JPY', 160)"), []string{"nullif(f.rate, 0) AS ", "!UNION", noQuestion}},
	"pairs as text":         {ratesIn("rate", "('EUR/USD', 1.1), ('EUR/JPY', 160)"), []string{"nullif(f.rate, 0) AS ", "'fx:EUR'", `"fx:EUR", "fx:JPY", "fx:USD"`}},
	"no dates": {"CREATE TABLE fx (ccy char(3) PRIMARY KEY, usd float8); INSERT INTO fx VALUES ('EUR', 1.1)",
		[]string{"\n[feed fx]", "\ndated-by", `"fx:EUR", "fx:USD"`}},
	"interest rates": {keyedBars + strings.ReplaceAll(ratesIn("rate", "('EUR', 1.1)"), " fx ", " interest_rate "), []string{"!fx:"}},
}

const dropRateTables = "DROP TABLE IF EXISTS fx, interest_rate, t"

func TestInitOrientsExchangeRates(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.Postgres(t), dropRateTables, rateProposals)
}

func TestMariaDBInitOrientsExchangeRates(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.MariaDB(t), dropRateTables, rateProposals)
}

// checkCurrencies feeds Alder, which trades in euros and pays in dollars, and Birch, which has
// changed the currency of its statements.
func checkCurrencies(t *testing.T, open func(*testing.T, string) *world) {
	w := open(t, listedOn("price_ccy", "'EUR'", "'USD'")+ratesIn("usd", "('EUR', 1.25);")+`
		CREATE TABLE results (company_id int, period_end date, currency char(3), eps int, PRIMARY KEY (company_id, period_end),
			FOREIGN KEY (company_id) REFERENCES companies (id));
		INSERT INTO results VALUES (1, '2023-09-30', 'USD', 1), (1, '2023-12-31', 'USD', 1), (2, '2023-09-30', 'HRK', 7), (2, '2023-12-31', 'EUR', 1);
		CREATE TABLE dividends (company_id int NOT NULL, ex_date date NOT NULL, amount float8, currency char(3), FOREIGN KEY (company_id) REFERENCES companies (id));
		INSERT INTO dividends VALUES (1, '2024-01-05', 5, 'USD'), (1, '2024-01-05', 1, 'EUR'), (2, '2024-01-05', 5, 'USD')`)
	w.launch("-config", w.proposedFile())
	w.screenEquals("SELECT 'A', 'Alder', 'fx:EUR', 'fx:USD', 1.25, 5 UNION ALL SELECT 'B', 'Birch', 'fx:USD', 'fx:EUR+HRK', 1, 5",
		"dividends", `a = tag("currency"), b = tag("reporting_currency"), rate = of(tag("currency"), fx.usd), dividend`)
}

func TestInitFeedsCurrencies(t *testing.T) { checkCurrencies(t, postgres) }

func TestMariaDBInitFeedsCurrencies(t *testing.T) { checkCurrencies(t, mariaDB) }

func checkDelistings(t *testing.T, open func(*testing.T, string) *world) {
	w := open(t, twoCompanies+companyBars+`ALTER TABLE companies ADD delisted_on date; UPDATE companies SET delisted_on = '2024-01-04' WHERE id = 1;
		INSERT INTO bars VALUES (1, '2024-01-02', 1), (2, '2024-01-02', 1)`)
	w.launch("-config", w.proposedFile())
	statusOn := func(day, want string) {
		t.Helper()
		w.screenEquals("SELECT 'A', 'Alder', '"+want+"'", "bars", "status", "-subjects", "A", "-at", day)
	}
	statusOn("2024-01-04", protocol.StatusDelisted)
	statusOn("2024-01-03", protocol.DefaultStatus)
	w.db.Exec("UPDATE companies SET delisted_on = '2024-01-08' WHERE id = 1")
	statusOn("2024-01-04", protocol.DefaultStatus)
	statusOn("2024-01-08", protocol.StatusDelisted)
	w.run(0, w.confirmed("verify companies"))
	w.db.Exec("UPDATE companies SET delisted_on = NULL")
	statusOn("2024-01-08", protocol.DefaultStatus)
}

func TestInitFeedsDelistings(t *testing.T) { checkDelistings(t, postgres) }

func TestMariaDBInitFeedsDelistings(t *testing.T) { checkDelistings(t, mariaDB) }

func TestNumbersWithoutDatesHaveAPastOnlyOnRequest(t *testing.T) {
	w := postgres(t, twoCompanies+companyBars+"ALTER TABLE companies ADD shares int DEFAULT 7; INSERT INTO bars VALUES (1, '2024-01-02', 1)")
	text, err := os.ReadFile(w.proposedFile())
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range []struct{ key, past string }{{"", ""}, {"backfill = true\n", "7"}, {"", ""}} {
		f := w.launch("-config", w.file(strings.Replace(string(text), "dated-by", run.key+"dated-by", 1)))
		f.says(`"the table equals the source" feed=companies_numbers`)
		w.screenEquals("SELECT ticker, name, 7 FROM companies ORDER BY 1", "companies", "shares")
		w.screenEquals("SELECT 'A', 'Alder', '"+run.past+"'", "bars", "v = companies.shares", "-at", "2024-01-02")
		f.stop()
	}
	w.run(0, words("catalog dump"), "overdue: never")
}
