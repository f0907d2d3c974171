package e2e_test

import (
	"database/sql"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
)

// changedDatabase returns shanghaiDatabase after a statement.
func changedDatabase(t *testing.T, statement string) string {
	t.Helper()
	path := shanghaiDatabase(t)
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Exec(statement); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestALegacyImportDecidesByBothDates(t *testing.T) {
	t.Parallel()
	const shift = "update finance_data set report_date = report_date + "
	for _, c := range []struct{ statement, flags, says, zone string }{
		{shift + "8 * 3600", "", "", ""},
		{shift + "0", "", "a midnight in Asia/Shanghai", "Asia/Shanghai"},
		{"update finance_data set end_date = null where id = 1", "", "a midnight in Asia/Shanghai", "Asia/Shanghai"},
		{"update finance_data set end_date = '1991-06-30', report_date = 678211200 where id = 1", "", "a midnight in Etc/GMT-8", "Etc/GMT-8"},
		{shift + "-3600", "", "disagree in 8 rows", ""},
		{shift + "-3600", "-market-zone Asia/Tokyo", "a midnight in Asia/Tokyo", "Asia/Tokyo"},
		{shift + "8 * 3600 where id > 3", "", "disagree in 3 rows", ""},
		{shift + "3 * 86400 where id = 5", "", "in all but 1 rows; row 5 has", ""},
		{"alter table finance_data drop column end_date", "", "", ""},
		{"alter table finance_data drop column end_date", "-market-zone Asia/Shanghai", "a midnight in Asia/Shanghai", "Asia/Shanghai"},
	} {
		dir := t.TempDir()
		out := wantOutput(t, 0, c.says, append([]string{"import", "-db", dir, changedDatabase(t, c.statement)}, strings.Fields(c.flags)...)...)
		if c.says == "" && (strings.Contains(out, "midnight") || strings.Contains(out, "disagree")) {
			t.Errorf("%s:\n%s", c.statement, out)
		}
		described := filepath.Join(t.TempDir(), "finance.json")
		must(t, "export", "-db", dir, "-catalog", described, filepath.Join(t.TempDir(), "finance.csv"))
		text := strings.Join(strings.Fields(string(read(t, described))), "")
		if strings.Contains(text, `"market_zone":"`+c.zone+`","local_midnights":true`) != (c.zone != "") || c.zone == "" && strings.Contains(text, "market_zone") {
			t.Errorf("%s: want the zone %q in %.300s", c.statement, c.zone, text)
		}
	}
}

func TestTheRemediesOfUndecidedDatesWork(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	addr, good := node.addrs["native"], shanghaiDatabase(t)
	wantOutput(t, 1, "omit -market-zone", "import", "-addr", addr, "-market-zone", "America/New_York", good)
	out := wantOutput(t, 0, "undo it first", "import", "-addr", addr, changedDatabase(t, "update finance_data set report_date = 1700000000 where id = 5"))
	_, id, _ := strings.Cut(out, "import -undo ")
	must(t, "import", "-addr", addr, "-yes", "-undo", strings.Fields(id)[0])
	if out := wantOutput(t, 0, "8 new", "import", "-addr", addr, "-rows-table", "stock_data", good); strings.Contains(out, "warning") {
		t.Errorf("a correct import warns:\n%s", out)
	}
	checkMigratedReports(t, httpFront{t, node.addrs["http"]})
}

// printedRepair returns the two commands of the repair in the output of an import. The backup goes
// to a temporary directory.
func printedRepair(t *testing.T, out string) (backup, repair []string) {
	t.Helper()
	_, commands, _ := strings.Cut(out, "run as an admin: kamaitachi ")
	commands, _, _ = strings.Cut(commands, "\n")
	first, second, found := strings.Cut(strings.ReplaceAll(commands, "'", ""), " && kamaitachi ")
	if !found {
		t.Fatalf("no repair is printed:\n%s", out)
	}
	backup = strings.Fields(first)
	backup[len(backup)-1] = filepath.Join(t.TempDir(), backup[len(backup)-1])
	return backup, strings.Fields(second)
}

func TestThePrintedRepairMovesAndMergesReports(t *testing.T) {
	t.Parallel()
	t.Run("standalone", func(t *testing.T) {
		t.Parallel()
		c := clustertest.Start(t, clustertest.Options{Nodes: 1, Alone: true})
		checkRepair(t, c.Nodes[0])
	})
	t.Run("shards", func(t *testing.T) {
		t.Parallel()
		c := clustertest.New(t, clustertest.Options{Nodes: 2})
		c.Shard(2, natstest.Start(t, 1).URLs()[0])
		c.StartEtcd()
		c.StartAll()
		c.AwaitShards(1)
		must(t, "catalog", "set", "-placement", "split", "-addr", c.Nodes[0].Native)
		checkRepair(t, c.Nodes[0])
	})
}

func checkRepair(t *testing.T, node *clustertest.Node) {
	addr, front, file := node.Native, httpFront{t, node.HTTP}, shanghaiDatabase(t)
	load := func(rows string) { must(t, "import", "-addr", addr, fileIn(t, t.TempDir(), "rows.csv", rows)) }
	load(fmt.Sprintf("subject,report_date,operating_income\n33:000001,%d,1400\n", fourthQuarter))
	backup, repair := printedRepair(t, wantOutput(t, 0, "has such dates already", "import", "-addr", addr, file))
	front.wantReports(legacyPeriod, fmt.Sprintf(`"from":%d`, fourthQuarter), "2023-12-30 1400")
	wantOutput(t, 1, "repair-dates", "catalog", "set", "-addr", addr, "-market-zone", "Asia/Shanghai", "-local-midnights", "true")

	load("subject,report_date,operating_income,assets\n33:000001,2023-12-31,1400,55\n33:000002,2023-09-30,1,66\n")
	must(t, backup...)
	before := must(t, "export", "-addr", addr)
	for _, zone := range []string{"UTC", "Asia/Tokyo", "America/New_York"} {
		wantOutput(t, 1, "8 report dates are not midnights", "repair-dates", "-addr", addr, "-market-zone", zone)
	}
	wantOutput(t, 1, "33:000002: operating_income is 1 at 2023-09-30, and 2300 at 2023-09-29T16:00:00Z", repair...)
	if after := must(t, "export", "-addr", addr); after != before {
		t.Fatalf("a repair with a conflict has changed the table:\n%s", after)
	}

	load("subject,report_date,operating_income\n33:000002,2023-09-30,2300\n")
	wantOutput(t, 0, "would move 8 reports", append(repair, "-dry-run")...)
	wantOutput(t, 0, "moved 8 reports to their days, and merged 2 ", repair...)
	wantOutput(t, 0, "moved 0 reports", repair...)
	checkMigratedReports(t, front)
	front.want(http.MethodPost, legacyPeriod, `{"subjects":"33:000001","ids":"assets,parent_holder_net_profit"}`,
		`"combine":"33:000001:2023_596001","assets":55,"parent_holder_net_profit":7}`)
	if out := wantOutput(t, 0, "0 new, 0 changed, 8 unchanged", "import", "-addr", addr, file); strings.Contains(out, "repair") {
		t.Errorf("an import after the repair:\n%s", out)
	}
}

func TestARestrictedUserOfMigratedReports(t *testing.T) {
	t.Parallel()
	dir, users := t.TempDir(), filepath.Join(t.TempDir(), "users")
	must(t, "import", "-db", dir, "-rows-table", "stock_data", shanghaiDatabase(t))
	tokens := map[string]string{}
	for _, table := range []string{"finance", "stock_data"} {
		tokens[table] = strings.TrimSpace(must(t, "user", "add", "-role", "read,write", "-tables", table, "-token", users, table))
	}
	addr := start(t, dir, "-set", "auth.users_file="+users).addrs["http"]
	reader, saver := httpFront{t, "finance:" + tokens["finance"] + "@" + addr}, httpFront{t, "stock_data:" + tokens["stock_data"] + "@" + addr}
	checkMigratedReports(t, reader)
	const body = `{"id":"33:000001","data":{"1672502400":[7]}}`
	reader.want(http.MethodPost, "/data/v1/save?id=1", body, `"code":403`)
	saver.want(http.MethodPost, "/data/v1/save?id=1", body, `"code":200`)
	saver.want(http.MethodGet, "/data/v1/get/33:000001", "", `"1672502400":[7]`)
	reader.want(http.MethodGet, "/data/v1/get/33:000001", "", `"code":403`)
	saver.want(http.MethodPost, legacyPeriod, `{"subjects":"33:000001","from":1}`, `"status_code":403`)
}

func TestALegacyDatabaseInAPipeIsMigratedToo(t *testing.T) {
	t.Parallel()
	file, err := os.Open(shanghaiDatabase(t))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	cmd := exec.CommandContext(t.Context(), kamaitachi(t), "import", "-db", t.TempDir(), "-format", "sqlite", "-")
	cmd.Stdin = io.MultiReader(file) // A reader that is no file becomes a pipe.
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "now has the market zone Asia/Shanghai") {
		t.Errorf("%v:\n%s", err, out)
	}
}
