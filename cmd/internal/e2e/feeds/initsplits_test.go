//go:build unix

package feeds_test

import (
	"os"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

// actionsIn returns a schema with a table of actions that has a date and some other columns.
func actionsIn(table, date, columns string) string {
	return twoCompanies + companyBars + "CREATE TABLE " + table + " (company_id int, " + date + " date, " + columns +
		", PRIMARY KEY (company_id, " + date + "), FOREIGN KEY (company_id) REFERENCES companies (id));"
}

func splitsAs(columns string) string { return actionsIn("share_split", "ex_dt", columns) }

const (
	splitsFed, splitsCopied = "\n[feed share_split]\nquery", "\n[feed share_split]\nfrom"
	asksRatio               = "\nsql-split = ?"
	noRatio                 = "!nullif("
	// halves has a split of Alder whose numbers follow, and the prices that show it.
	halves = "INSERT INTO bars VALUES (1, '2024-01-03', 90), (1, '2024-01-04', 45); INSERT INTO share_split VALUES (1, '2024-01-04', "
)

var splitProposals = map[string]proposalCase{
	"new and old":      {splitsAs("old_shs int, new_shs int"), []string{splitsFed, "1e0 * s.new_shs / nullif(s.old_shs, 0) AS ", noQuestion}},
	"after and before": {splitsAs("shares_before int, shares_after int"), []string{splitsFed, "s.shares_after / nullif(s.shares_before", noQuestion}},
	"to and from":      {splitsAs("split_from int, split_to int"), []string{splitsFed, "s.split_to / nullif(s.split_from", asksRatio}},
	"from and to":      {splitsAs("split_from int, split_to int") + halves + "2, 1)", []string{"s.split_from / nullif(s.split_to", noQuestion}},
	"a fraction":       {splitsAs("numerator int, denominator int") + halves + "2, 1)", []string{"s.numerator / nullif(s.denominator", noQuestion}},
	"no ex-date":       {actionsIn("split_history", "day", "new_shs int, old_shs int"), []string{"\n[feed split_history]", "nullif(s.old_shs, 0)"}},
	"other actions":    {actionsIn("t", "ex_date", "ratio_new int, ratio_old int"), []string{fed, "nullif(t.ratio_old, 0)"}},
	"a ratio":          {splitsAs("ratio float8, new_shs int, old_shs int") + halves + "2, 2, 1)", []string{splitsCopied, noRatio, "after = share_split"}},
	"a split factor":   {splitsAs("split_factor float8") + halves + "0.5)", []string{"nullif(s.split_factor, 0) AS ", "!, s.split_factor", noQuestion}},
	"an unknown name":  {splitsAs("x float8") + halves + "2)", []string{splitsCopied, "alias = x=split", noQuestion}},
	"face values":      {splitsAs("old_par int, new_par int") + halves + "10, 5)", []string{"s.old_par / nullif(s.new_par", noQuestion}},
	"a ratio as text":  {splitsAs("ratio varchar(9)") + halves + "'2-for-1')", []string{splitsFed, "'-for-'", noQuestion}},
	"an unknown text":  {splitsAs("ratio varchar(9)") + halves + "'double')", []string{splitsFed, asksRatio}},
	"dividends":        {actionsIn("t", "ex_date", "before_tax int, after_tax int"), []string{fed, noRatio, noQuestion}},
	"no actions":       {actionsIn("t", "day", "new_shares int, old_shares int"), []string{fed, noRatio}},
}

// checkSplitsInTwoColumns feeds a 3-for-2 split, which integer division would lose, and a row with
// no old shares.
func checkSplitsInTwoColumns(w *world) {
	w.db.Exec(`INSERT INTO share_split VALUES (1, '2024-01-04', 3, 2), (2, '2024-01-04', 1, 0);
		INSERT INTO bars VALUES (1, '2024-01-02', 90), (1, '2024-01-03', 90), (1, '2024-01-04', 60), (1, '2024-01-05', 60),
			(2, '2024-01-02', 10), (2, '2024-01-03', 10), (2, '2024-01-04', 10), (2, '2024-01-05', 10)`)
	w.launch("-config", w.proposedFile()).says(`"the table equals the source" feed=bars`).says(`"the table equals the source" feed=share_split`)
	w.run(0, words("catalog library all -apply"), "bars: -splits share_split.split")
	w.screenEquals("SELECT ticker, name, CASE id WHEN 1 THEN 60 ELSE 10 END FROM companies ORDER BY 1", "bars", "v = ago(close, 3d)")
}

func TestInitDividesSplits(t *testing.T) {
	checkSplitsInTwoColumns(postgres(t, splitsAs("new_shs int, old_shs int")))
}

func TestMariaDBInitDividesSplits(t *testing.T) {
	checkSplitsInTwoColumns(mariaDB(t, splitsAs("new_shs int, old_shs int")))
}

const dropSplitTables = "DROP TABLE IF EXISTS t, share_split, split_history, bars, companies"

func TestInitFindsTheRatioOfSplits(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.Postgres(t), dropSplitTables, splitProposals)
}

func TestMariaDBInitFindsTheRatioOfSplits(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.MariaDB(t), dropSplitTables, splitProposals)
}

func TestAFeedMovesFromReplicationToPolling(t *testing.T) {
	w := postgres(t, splitsAs("ratio float8")+halves+"2)")
	config := w.proposedFile()
	w.launch("-config", config).says("streaming").stop()
	text, err := os.ReadFile(config)
	if err != nil {
		t.Fatal(err)
	}
	f := w.launch("-config", w.file(strings.Replace(string(text), "from = share_split", "query = SELECT * FROM share_split", 1)))
	const advice = "the feed share_split moves from replication to polling; run kamaitachi feed drop share_split, which keeps its data"
	f.says(`msg="` + advice).says(`feed=share_split error="` + advice).says("streaming")
	for line := range strings.Lines(f.log()) {
		if strings.Contains(line, "no longer configured") || strings.Contains(line, "left behind") ||
			strings.Contains(line, advice) && !strings.Contains(line, "feed=share_split") {
			t.Errorf("the log has %s", line)
		}
	}
	w.run(0, words("feed drop share_split"), "its data stays")
	f.says("msg=polling feed=share_split")
	w.screenEquals("SELECT 'A', 'Alder', 2", "share_split", "ratio", "ratio > 0")
}
