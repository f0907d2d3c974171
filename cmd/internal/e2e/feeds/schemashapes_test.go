//go:build unix

package feeds_test

import (
	"fmt"
	"strings"
	"testing"
)

// figuresWithNames is the view figures of a schema, given the names and sectors of its subjects. In
// SQL the sum of no dividends is NULL, and in a formula it is 0.
func figuresWithNames(names, condition string) string {
	return fmt.Sprintf(`SELECT subject, name, sector, pe, value_usd, day_change, coalesce(dividend_yield, 0)
		FROM figures JOIN (%s) n USING (subject) WHERE %s ORDER BY 1`, names, condition)
}

var wealthChanges = []string{
	"UPDATE md.snapshots SET px_last = {v} WHERE instrument_id = md5('i{a}')::uuid",
	"UPDATE md.eod_prices SET px_close = px_close + 1 WHERE instrument_id = md5('i{a}')::uuid",
	`INSERT INTO md.eod_prices (instrument_id, as_of, px_close) SELECT instrument_id, (updated_at AT TIME ZONE tz)::date, {v}
		FROM md.snapshots JOIN ref.instruments USING (instrument_id) JOIN ref.venues ON mic = venue
		WHERE instrument_id = md5('i{a}')::uuid ON CONFLICT DO NOTHING`,
	"DELETE FROM md.eod_prices WHERE px_open IS NULL AND instrument_id IN (md5('i{a}')::uuid, md5('i{b}')::uuid)",
	"UPDATE ref.instruments SET ric = 'R{n}.N', shares_out = {n} WHERE instrument_id = md5('i{a}')::uuid",
	"UPDATE ref.instruments SET is_deleted = instrument_id = md5('i' || 5 + {a} % 4)::uuid",
	"UPDATE ref.companies SET is_deleted = company_id = md5('c' || 3 + {a} % 3)::uuid",
	// The first company keeps a sector, because a screen rejects a tag kind that no subject has.
	`UPDATE ref.companies SET display_name = 'Firm {n}', sector_code = (ARRAY['20', '40'])[greatest({v} % 3, ({a} = 1)::int)]
		WHERE company_id = md5('c{a}')::uuid`,
	"UPDATE md.income_statements SET eps = {v} WHERE filing_id % 8 = {a} - 1",
	"UPDATE md.dividends SET is_deleted = NOT is_deleted, gross_amount = {v} / 8.0 WHERE dividend_id % 8 = {a} - 1",
	"UPDATE md.fx_fixings SET mid = {v} / 50.0 WHERE base_ccy = 'EUR'",
	"INSERT INTO ref.benchmark_constituents (benchmark_id, instrument_id, added_on) VALUES (1, md5('i{a}')::uuid, date '2020-01-01' + {n})",
	"UPDATE ref.benchmark_constituents SET removed_on = '2025-01-01' WHERE instrument_id = md5('i{a}')::uuid AND {a} > 1",
}

func TestLongWealthManagerSurvivesKills(t *testing.T) {
	const (
		names = `SELECT instrument_id, ric AS subject, coalesce(display_name, ric) AS name, title AS sector
			FROM ref.instruments LEFT JOIN ref.companies USING (company_id) LEFT JOIN ref.sectors USING (sector_code)`
		member  = "instrument_id IN (SELECT instrument_id FROM ref.benchmark_constituents WHERE benchmark_id = 1 AND removed_on IS NULL)"
		columns = `sector = tag("sector"), pe = px_close / ttm(income_statements.eps),
			cap = px_close * instruments.shares_out * of(tag("currency"), fx_fixings.usd),
			today = px_close / ago(px_close, 1d) - 1, yield = sum(dividends.dividend, last 1y) / px_close`
	)
	w := postgres(t, schemaFixture(t, "wealth"))
	w.run(0, words("feed init "+w.url), "feeds: 8;", "; [feed holdings]")
	w.survives(randomRun{config: w.proposedFile(), changes: wealthChanges, ids: 8,
		feeds:   "instruments instruments_numbers eod_prices income_statements balance_sheets dividends fx_fixings benchmark_constituents",
		prepare: func() { w.setFlow("income_statements", "eps") },
		check: func() {
			w.screenEquals(figuresWithNames(names, "true"), "eod_prices", columns)
			w.screenEquals(figuresWithNames(names, member), "eod_prices", columns, "-topic", "WORLD")
		}})
}

var portalChanges = []string{
	"UPDATE tblRealtime SET lastPrice = {v} WHERE stockID = {a}",
	"UPDATE tblPriceHistory SET closePrice = closePrice + 1 WHERE stockID = {a}",
	`REPLACE INTO tblPriceHistory (stockID, priceDate, closePrice)
		SELECT stockID, DATE('1970-01-01' + INTERVAL tradeTime SECOND), {v} FROM tblRealtime WHERE stockID = {a}`,
	"DELETE FROM tblPriceHistory WHERE openPrice IS NULL AND stockID IN ({a}, {b})",
	`UPDATE tblEarnings SET symbol = 'S{n}' WHERE symbol = (SELECT symbol FROM tblStock WHERE stockID = {a});
		UPDATE tblStock SET symbol = 'S{n}' WHERE stockID = {a}`,
	"UPDATE tblStock SET delFlag = IF(stockID = {a}, 'Y', 'N') WHERE stockID > 1",
	// The first stock keeps a sector, as in wealthChanges.
	`UPDATE tblStock SET companyName = 'Firm {n}', sectorID = GREATEST({v} % 4, {a} = 1),
		currencyCode = ELT(1 + {v} % 3, 'USD', 'CAD', 'MXN') WHERE stockID = {a}`,
	"UPDATE tblEarnings SET EPS = {v} / 8, sharesOut = {n}, reportDate = qtrEndDate + INTERVAL 20 + {b} DAY WHERE id % 7 = {a}",
	"INSERT INTO tblDividend (stockID, exDate, divType, amount) VALUES ({a}, UTC_DATE() - INTERVAL 30 DAY, 'special', {v} / 8)",
	"DELETE FROM tblDividend WHERE stockID = {a} AND id % 2 = {v} % 2",
	"UPDATE tblForex SET perUSD = {v} / 8 WHERE currencyCode = 'MXN'",
	"REPLACE INTO tblIndexStock VALUES ('NA50', {a})",
	"DELETE FROM tblIndexStock WHERE stockID = {a} AND stockID > 1",
}

func TestLongMariaDBPortalSurvivesKills(t *testing.T) {
	const (
		names   = "SELECT stockID, symbol AS subject, companyName AS name, sectorName AS sector FROM tblStock LEFT JOIN tblSector USING (sectorID)"
		member  = "stockID IN (SELECT stockID FROM tblIndexStock WHERE indexCode = 'NA50')"
		columns = `sector = tag("sector"), pe = closePrice / ttm(tblEarnings.EPS),
			cap = closePrice * tblEarnings.sharesOut * of(tag("currency"), tblForex.usd),
			today = closePrice / ago(closePrice, 1d) - 1, yield = sum(tblDividend.dividend, last 1y) / closePrice`
	)
	w := mariaDB(t, schemaFixture(t, "portal"))
	w.run(0, words("feed init "+w.url), "feeds: 7;", "; [feed tblStockPick]", "declare-date = reportDate")
	w.survives(randomRun{config: w.proposedFile("market-zone = UTC"), changes: portalChanges, ids: 6,
		feeds:   "tblStock tblStock_numbers tblPriceHistory tblEarnings tblDividend tblForex tblIndexStock",
		prepare: func() { w.setFlow("tblEarnings", "EPS") },
		check: func() {
			w.screenEquals(figuresWithNames(names, "true"), "tblPriceHistory", columns)
			w.screenEquals(figuresWithNames(names, member), "tblPriceHistory", columns, "-topic", "NA50")
		}})
}

func TestLongRatesOfInitAreInDollars(t *testing.T) {
	tables := []struct{ name, indicator, rows string }{
		{"fx_inverse", "usd", "('USD', 'EUR', 0.8), ('USD', 'JPY', 100)"},
		{"fx_mixed", "usd", "('EUR', 'USD', 1.25), ('USD', 'JPY', 100), ('EUR', 'JPY', 125)"},
		{"fx_both", "usd", "('EUR', 'USD', 1.25), ('USD', 'EUR', 0.8), ('JPY', 'USD', 0.01), ('USD', 'JPY', 100)"},
	}
	var schema strings.Builder
	for _, table := range tables {
		fmt.Fprintf(&schema, `CREATE TABLE %s (base char(3), quote char(3), rate float8, day date DEFAULT '2024-01-02', PRIMARY KEY (base, quote, day));
			INSERT INTO %[1]s (base, quote, rate) VALUES %s;`, table.name, table.rows)
	}
	for name, start := range map[string]func(*testing.T, string) *world{"PostgreSQL": postgres, "MariaDB": mariaDB} {
		t.Run(name, func(t *testing.T) {
			w := start(t, schema.String())
			w.launch("-config", w.proposedFile())
			for _, table := range tables {
				w.screenEquals("SELECT 'fx:EUR', 'fx:EUR', 1.25 UNION ALL SELECT 'fx:JPY', 'fx:JPY', 0.01 UNION ALL SELECT 'fx:USD', 'fx:USD', 1",
					table.name, table.indicator)
			}
		})
	}
}
