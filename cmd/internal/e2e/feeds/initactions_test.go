//go:build unix

package feeds_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

// mixedActions returns a schema with a table of actions that has a row of each kind.
func mixedActions(date, numbers string, kinds ...string) string {
	schema := twoCompanies + companyBars + "CREATE TABLE corp_action (id int PRIMARY KEY, company_id int NOT NULL, action_type varchar(20) NOT NULL, " +
		date + " date NOT NULL, " + numbers + ", FOREIGN KEY (company_id) REFERENCES companies (id));"
	for i, kind := range kinds {
		schema += "INSERT INTO corp_action (id, company_id, action_type, " + date + ") VALUES (" + string(rune('1'+i)) + ", 1, '" + kind + "', '2023-06-01');"
	}
	return schema
}

func nullableKinds(schema string) string {
	return strings.Replace(schema, "action_type varchar(20) NOT NULL", "action_type varchar(20)", 1)
}

const (
	plainNumbers     = "ratio_new int, ratio_old int, cash_amt float8"
	warnsOfSplits    = "[feed corp_action] has the splits. Until you review it"
	dropActionTables = "DROP TABLE IF EXISTS corp_action, bars, companies"
)

var (
	actionsFed   = []string{"\n[feed corp_action]\n", "!Is it right", "!" + warnsOfSplits}
	actionsAsked = []string{"\n; [feed corp_action]\n", "Is it right", warnsOfSplits}
)

var actionProposals = map[string]proposalCase{
	"splits and dividends": {mixedActions("ex_dt", plainNumbers, "SPLIT", "CASH_DIV"), actionsFed},
	"only splits":          {mixedActions("ex_dt", "new_shs int, old_shs int", "Split", "Reverse split"), actionsFed},
	"a stock dividend":     {mixedActions("ex_dt", plainNumbers, "SPLIT", "STOCK_DIV"), actionsAsked},
	"a special dividend":   {mixedActions("ex_dt", plainNumbers, "split", "special_dividend"), actionsAsked},
	"a blank kind":         {mixedActions("ex_dt", plainNumbers, "SPLIT", ""), actionsAsked},
	"a row without a kind": {nullableKinds(mixedActions("ex_dt", plainNumbers, "SPLIT")) +
		"INSERT INTO corp_action VALUES (9, 2, NULL, '2023-07-03', 2, 1, NULL)", actionsAsked},
	"a kind in each row": {nullableKinds(mixedActions("ex_dt", plainNumbers, "SPLIT")), actionsFed},
	"no rows":            {mixedActions("ex_dt", plainNumbers), actionsAsked},
	"no ex-date":         {mixedActions("day", plainNumbers, "SPLIT", "CASH_DIV"), actionsAsked},
	"no direction":       {mixedActions("ex_dt", "split_to int, split_from int, cash_amt float8", "SPLIT", "CASH_DIV"), actionsAsked},
	"one ratio":          {mixedActions("ex_dt", "ratio float8, cash_amt float8", "SPLIT", "CASH_DIV"), actionsAsked},
	"a total amount":     {mixedActions("ex_dt", "ratio_new int, ratio_old int, total_amount float8", "SPLIT", "CASH_DIV"), actionsAsked},
	"another number":     {mixedActions("ex_dt", plainNumbers+", tax float8", "SPLIT", "CASH_DIV"), actionsAsked},
	"no splits":          {mixedActions("ex_dt", "cash_amt float8", "CASH_DIV"), []string{"Is it right", "!" + warnsOfSplits}},
}

func TestInitEnablesOnlyPlainActions(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.Postgres(t), dropActionTables, actionProposals)
}

func TestMariaDBInitEnablesOnlyPlainActions(t *testing.T) {
	t.Parallel()
	checkProposals(t, dbtest.MariaDB(t), dropActionTables, actionProposals)
}

func TestTheUneditedFileAdjustsForASplitAmongDividends(t *testing.T) {
	w := postgres(t, mixedActions("ex_dt", plainNumbers))
	if out := w.run(0, words("feed init "+w.url)); !strings.Contains(out, "\nwarning: "+warnsOfSplits) {
		t.Errorf("no warning for a table of unknown kinds:\n%s", out)
	}
	w.db.Exec(`INSERT INTO corp_action VALUES (1, 1, 'SPLIT', '2024-01-04', 3, 2, 0.4), (2, 1, 'CASH_DIV', '2024-01-04', NULL, NULL, 0.25);
		INSERT INTO bars VALUES (1, '2024-01-02', 90), (1, '2024-01-03', 90), (1, '2024-01-04', 60), (1, '2024-01-05', 60)`)
	w.launch("-config", w.proposedFile()).says(`"the table equals the source" feed=bars`).says(`"the table equals the source" feed=corp_action`)
	w.run(0, words("catalog library all -apply"), "bars: -splits corp_action.split")
	w.screenEquals("SELECT 'A', 'Alder', 60, 0.25", "bars", "v = ago(close, 3d), d = corp_action.dividend")
}
