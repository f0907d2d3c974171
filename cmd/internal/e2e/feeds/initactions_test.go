//go:build unix

package feeds_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// mixedActions returns a schema with a table of actions. Alder has a row with each list of a kind
// and numbers on 1 June 2023.
func mixedActions(numbers string, rows ...string) string {
	schema := twoCompanies + companyBars + "CREATE TABLE corp_action (id int PRIMARY KEY, company_id int NOT NULL, ex_dt date NOT NULL, " +
		"action_type varchar(20), " + numbers + ", FOREIGN KEY (company_id) REFERENCES companies (id));"
	for i, row := range rows {
		schema += fmt.Sprintf("INSERT INTO corp_action VALUES (%d, 1, '2023-06-01', %s);", i, row)
	}
	return schema
}

// fallsFrom gives Alder a price before 1 June 2023, and one of 100 on that day.
func fallsFrom(price int) string {
	return fmt.Sprintf("INSERT INTO bars VALUES (1, '2023-05-31', %d), (1, '2023-06-01', 100);", price)
}

const (
	plainNumbers     = "ratio_new int, ratio_old int, cash_amt float8"
	dropActionTables = "DROP TABLE IF EXISTS corp_action, bars, companies"
	newByOld         = "1e0 * c.ratio_new / nullif(c.ratio_old, 0)"
	noQuestion       = "!= ?"
)

// decided returns the texts of a file whose actions are fed without a question.
func decided(texts ...string) []string { return append(texts, "\n[feed corp_action]\n", noQuestion) }

var actionProposals = map[string]proposalCase{
	"names without prices": {mixedActions(plainNumbers, "'SPLIT', 2, 1, NULL", "'CASH_DIV', NULL, NULL, 1"),
		decided("'split' THEN "+newByOld, "unadjusted_action", "!stop-on", "after = corp_action")},
	"prices against names": {mixedActions(plainNumbers, "'SPLIT', 1, 2, NULL") + fallsFrom(203), decided("'split' THEN 1e0 * c.ratio_old / ")},
	"adjusted prices":      {mixedActions(plainNumbers, "'SPLIT', 2, 1, NULL") + fallsFrom(101), decided("'split' THEN " + newByOld)},
	"one ratio":            {mixedActions("ratio float8", "'SPLIT', 10") + fallsFrom(1080), decided("'split' THEN c.ratio")},
	"an inverted ratio":    {mixedActions("ratio float8", "'SPLIT', 0.5") + fallsFrom(198), decided("'split' THEN 1e0 / nullif(c.ratio, 0)")},
	"a ratio as text":      {mixedActions("ratio varchar(9)", "'SPLIT', '2:3'") + fallsFrom(150), decided("(c.ratio, ':', ")},
	"one ratio without prices": {mixedActions("ratio float8", "'SPLIT', 2"),
		[]string{"\n[feed corp_action]\n", "\nsql-split = ?", "; - sql-split = c.ratio ", "; - sql-split = skip"}},
	"no direction":           {mixedActions("split_to int, split_from int", "'SPLIT', 2, 1") + fallsFrom(100), []string{"\nsql-split = ?"}},
	"a reverse split":        {mixedActions("ratio float8", "'Reverse split', 10"), decided("'reverse split' THEN least(")},
	"a bonus of more shares": {mixedActions(plainNumbers, "'BONUS', 1, 10, NULL"), decided("'bonus' THEN 1 + " + newByOld)},
	"a bonus of all shares":  {mixedActions(plainNumbers, "'BONUS', 2, 1, NULL") + fallsFrom(200), decided("'bonus' THEN " + newByOld)},
	"a bonus of either":      {mixedActions(plainNumbers, "'BONUS', 2, 1, NULL"), []string{"\nsql-bonus = ?"}},
	"a percentage":           {mixedActions("ratio float8", "'STOCK_DIV', 25") + fallsFrom(126), decided("'stock_div' THEN 1 + c.ratio / 100.0")},
	"one column for both": {mixedActions("amount float8", "'SPLIT', 2", "'DIV', 3") + fallsFrom(200) + "UPDATE corp_action SET company_id = 2 WHERE id = 1",
		decided("'split' THEN c.amount", "'div', ")},
	"a rights issue":           {mixedActions(plainNumbers, "'RIGHTS', 1, 4, 20"), decided("neither splits nor dividends", "!'rights' THEN")},
	"an unknown split":         {mixedActions(plainNumbers, "'X7', 3, 1, NULL") + fallsFrom(300), decided("'x7' THEN " + newByOld)},
	"an unknown ratio":         {mixedActions(plainNumbers, "'X7', 3, 1, NULL") + fallsFrom(100), []string{"\nsql-x7 = ?"}},
	"an unknown payment":       {mixedActions(plainNumbers, "'X8', NULL, NULL, 2"), []string{"\nsql-dividend-x8 = ?"}},
	"a ratio without a kind":   {mixedActions(plainNumbers, "NULL, 2, 1, NULL"), []string{"\nsql-unnamed = ?"}},
	"a ratio of 1 by default":  {mixedActions(plainNumbers, "'DIVIDEND', 1, 1, 2"), decided("!'dividend' THEN")},
	"no rows":                  {mixedActions(plainNumbers), decided("'split' THEN " + newByOld)},
	"only dividends":           {mixedActions("cash_amt float8", "'CASH_DIV', 1"), decided("THEN c.cash_amt", "!after =", "unadjusted_action")},
	"a kind stays text":        {mixedActions(plainNumbers, "'x'') OR (1', 2, 1, NULL"), decided("!or (1")},
	"another doubt is not off": {strings.ReplaceAll(mixedActions(plainNumbers), "ex_dt date NOT NULL", "d1 date, d2 date"), []string{"\nuse = ?"}},
}

func TestInitAccountsForEveryAction(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.Postgres(t), dropActionTables, actionProposals)
}

func TestMariaDBInitAccountsForEveryAction(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.MariaDB(t), dropActionTables, actionProposals)
}

// checkActionsOfOneDay feeds a split, a bonus issue and two dividends of one day, and then actions
// that have no usable ratio.
func checkActionsOfOneDay(t *testing.T, open func(*testing.T, string) *world) {
	w := open(t, mixedActions(plainNumbers, "'SPLIT', 3, 2, 0.4", "'BONUS', 2, 1, NULL", "'CASH_DIV', NULL, NULL, 0.25", "'Special dividend', NULL, NULL, 1"))
	w.run(1, words("feed -config "+w.proposedFile()), "[feed corp_action] sql-bonus = ?")
	f := w.launch("-config", w.proposedFile("sql-bonus = 1 + "+newByOld))
	w.screenEquals("SELECT 'A', 'Alder', 4.5, 1.25", "corp_action", "split, dividend")

	const figures = "ratio = coalesce(split, 0), dividend, marker = coalesce(unadjusted_action, 0)"
	w.db.Exec("INSERT INTO corp_action VALUES (8, 2, '2023-07-03', 'EXTRA_DIV', NULL, NULL, 2), (9, 2, '2023-07-03', 'SCRIP', 2, 1, NULL)")
	f.says("no split ratio describes these corporate actions: B on 2023-07-03")
	for i, action := range []struct {
		row    string
		marker int
	}{
		{"'SCRIP', 2, 1", 1}, {"'Annual meeting', 1, 2", 0}, {"'Spin-off', 1, 1", 1}, {"'NAME_CHANGE', 2, 1", 0}, {"'RIGHTS_ISSUE', NULL, NULL", 1},
		{"'X9', NULL, NULL", 0}, {"'SPLIT', -2, 1", 1}, {"'BONUS', NULL, NULL", 0}, {"'SPLIT', 2, 0", 1},
	} {
		// The dividend shows that the change has arrived.
		w.db.Exec(fmt.Sprintf("BEGIN; DELETE FROM corp_action WHERE id = 9; INSERT INTO corp_action VALUES (9, 2, '2023-07-03', %s, NULL);"+
			"UPDATE corp_action SET cash_amt = %d WHERE id = 8; COMMIT", action.row, i+3))
		w.screenEquals(fmt.Sprintf("SELECT 'A', 'Alder', 4.5, 1.25, 0 UNION ALL SELECT 'B', 'Birch', 0, %d, %d", i+3, action.marker), "corp_action", figures)
	}
	w.shows("corp_action", protocol.FeedOK)
	w.db.Exec("UPDATE corp_action SET cash_amt = 2 WHERE id = 8; UPDATE corp_action SET ratio_old = 1 WHERE id = 9")
	w.screenEquals("SELECT 'A', 'Alder', 4.5, 1.25, 0 UNION ALL SELECT 'B', 'Birch', 2, 2, 0", "corp_action", figures)
}

func TestInitCombinesTheActionsOfOneDay(t *testing.T) { checkActionsOfOneDay(t, postgres) }

func TestMariaDBInitCombinesTheActionsOfOneDay(t *testing.T) { checkActionsOfOneDay(t, mariaDB) }

// checkSplitsPrecedePrices commits splits together with a quote or a bar. The regular polls of the
// splits are an hour apart.
func checkSplitsPrecedePrices(w *world) {
	today := time.Now().UTC().Format(time.DateOnly)
	w.db.Exec(`CREATE TABLE quotes (company_id int PRIMARY KEY, price float8, ts bigint, FOREIGN KEY (company_id) REFERENCES companies (id));` +
		fmt.Sprintf("INSERT INTO quotes VALUES (1, 100, %d); INSERT INTO bars VALUES (2, '2023-06-01', 100)", time.Now().Unix()))
	text, err := os.ReadFile(w.proposedFile("market-zone = UTC"))
	if err != nil {
		w.Fatal(err)
	}
	w.launch("-config", w.file(strings.Replace(string(text), "[feed corp_action]\npoll = 500ms", "[feed corp_action]\npoll = 1h", 1))).
		says("msg=polling feed=corp_action")
	w.screenEquals("SELECT ticker, name, 100 FROM companies ORDER BY 1", "bars", "close", "-subjects", "A,B")
	latest := func(table, subject, indicator string) float64 {
		var r protocol.Result
		if err := w.sdk.Period(w.Context(), &protocol.Period{View: protocol.View{Table: table, IDs: []string{indicator}}, Subjects: []string{subject}}, &r); err != nil {
			w.Fatal(err)
		}
		newest, value := int64(protocol.MinTime), protocol.Missing
		for i, h := range r.Heads {
			if h.ReportDate > newest {
				newest, value = h.ReportDate, r.Value(i, 0)
			}
		}
		return value
	}
	for i, change := range []string{"UPDATE quotes SET price = 20", "INSERT INTO bars VALUES (2, '" + today + "', 20)"} {
		subject := string(rune('A' + i))
		w.db.Exec(fmt.Sprintf("BEGIN; %s; INSERT INTO corp_action VALUES (%d, %[2]d, '%s', 'SPLIT', 5, 1, NULL); COMMIT", change, i+1, today))
		w.cluster.Within("the price arrives", func() bool { return latest("bars", subject, "close") == 20 })
		if split := latest("corp_action", subject, "split"); split != 5 {
			w.Errorf("the price of %s has arrived, and its split is %v", subject, split)
		}
	}
}

func TestASplitArrivesBeforeItsPrice(t *testing.T) {
	checkSplitsPrecedePrices(postgres(t, mixedActions(plainNumbers, "'SPLIT', 2, 1, NULL")))
}

func TestMariaDBSplitArrivesBeforeItsPrice(t *testing.T) {
	checkSplitsPrecedePrices(mariaDB(t, mixedActions(plainNumbers, "'SPLIT', 2, 1, NULL")))
}
