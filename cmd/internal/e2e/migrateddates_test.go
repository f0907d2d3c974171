package e2e_test

import (
	"bytes"
	"compress/gzip"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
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

func TestALegacyImportStoresEachReportOnItsEndDate(t *testing.T) {
	t.Parallel()
	const shift, noEndDate = "update finance_data set report_date = report_date + ", "alter table finance_data drop column end_date"
	for _, c := range []struct{ statement, flags, says, zone string }{
		{shift + "8 * 3600", "", "8 new", ""},
		{shift + "0", "", "a midnight in Asia/Shanghai", "Asia/Shanghai"},
		{"update finance_data set end_date = null where id = 1", "", "8 new", "Asia/Shanghai"},
		{"insert into finance_data(subject_key, end_date, report_date, operating_income) values('x', '1991-06-30', 678211200, 1)", "",
			"9 new", "Etc/GMT-8"},
		{shift + "-3600", "", "8 new", "Etc/GMT-9"},
		{shift + "-3600", "-market-zone Asia/Tokyo", "8 new", "Asia/Tokyo"},
		{shift + "8 * 3600 where id = 5", "", "in 1 rows, report_date is not a midnight in Asia/Shanghai (row 5 has", "Asia/Shanghai"},
		{shift + "8 * 3600 where id > 3", "", "in 3 rows, report_date is not a midnight in UTC", ""},
		{shift + "id * 60", "-market-zone Asia/Shanghai", "in 8 rows", "Asia/Shanghai"},
		{noEndDate, "-market-zone Asia/Shanghai", "8 new", "Asia/Shanghai"},
	} {
		dir := t.TempDir()
		wantOutput(t, 0, c.says, append([]string{"import", "-db", dir, changedDatabase(t, c.statement)}, strings.Fields(c.flags)...)...)
		described, rows := filepath.Join(t.TempDir(), "finance.json"), filepath.Join(t.TempDir(), "finance.csv")
		must(t, "export", "-db", dir, "-catalog", described, rows)
		text := strings.Join(strings.Fields(string(read(t, described))), "")
		if strings.Contains(text, `"market_zone":"`+c.zone+`","local_midnights":true`) != (c.zone != "") || c.zone == "" && strings.Contains(text, "market_zone") {
			t.Errorf("%s: want the zone %q in %.300s", c.statement, c.zone, text)
		}
		for _, day := range []string{",2023-03-31,", ",2023-06-30,", ",2023-09-30,", ",2023-12-31,"} {
			if exported := string(read(t, rows)); strings.Count(exported, day) != 2 {
				t.Errorf("%s: want %s twice in:\n%s", c.statement, day, exported)
			}
		}
	}
}

func TestARefusedMigrationWritesNothing(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	addr, good := node.addrs["native"], shanghaiDatabase(t)
	catalog := must(t, "catalog", "dump", "-addr", addr)
	wantOutput(t, 1, "a midnight in Asia/Shanghai, not in America/New_York", "import", "-addr", addr, "-market-zone", "America/New_York", good)
	for statement, says := range map[string]string{
		"update finance_data set report_date = 1700000000 where id = 5":                  "different days in every zone: row 5 has",
		"update finance_data set report_date = 1700000000, end_date = null where id = 5": "Give them an end_date",
		"update finance_data set report_date = report_date + 60":                         "Name the zone of the market with -market-zone",
		"update finance_data set operating_income = 'much' where id = 8":                 "much",
		"alter table finance_data drop column end_date":                                  "add -market-zone Asia/Shanghai",
	} {
		wantOutput(t, 1, says, "import", "-addr", addr, changedDatabase(t, statement))
	}
	if now := must(t, "catalog", "dump", "-addr", addr); now != catalog {
		t.Errorf("a refused import has changed the catalog:\n%s", now)
	}
	must(t, "catalog", "set", "-addr", addr, "-market-zone", "Asia/Tokyo")
	runAdvice(t, wantOutput(t, 1, "has the market zone Asia/Tokyo", "import", "-addr", addr, good))
	if out := wantOutput(t, 0, "8 new", "import", "-addr", addr, good); strings.Contains(out, "warning") {
		t.Errorf("a correct import warns:\n%s", out)
	}
	checkMigratedReports(t, httpFront{t, node.addrs["http"]})
}

func TestAMigrationAddsNoTwinsToAFewInstants(t *testing.T) {
	t.Parallel()
	dir, file := t.TempDir(), changedDatabase(t, "update finance_data set report_date = report_date + 8 * 3600 where id != 4")
	must(t, "import", "-db", dir, fileIn(t, t.TempDir(), "old.csv", fmt.Sprintf("subject,report_date,assets\n33:000001,%d,1\n", fourthQuarter)))
	wantOutput(t, 1, "-table finance -market-zone Asia/Shanghai", "import", "-db", dir, file)
}

func TestAMigrationKeepsOtherTablesAndNames(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	addr := node.addrs["native"]
	own := fileIn(t, t.TempDir(), "own.csv", "subject,name,report_date,x\n33:000002,Vanke,2023-12-31,5\n33:000001,,2023-12-31,6\n")
	must(t, "import", "-addr", addr, "-create", "-table", "stock_data", own)
	file := changedDatabase(t, "insert into finance_data(subject_key, report_date, operating_income) values('33:3', 1703952000, 1)")
	wantOutput(t, 0, "is now the table stock_data_2,", "import", "-addr", addr, file)
	for _, p := range []*process{node, startGateway(t, []string{addr})} {
		f := httpFront{t, p.addrs["http"]}
		checkSeparateRows(t, f)
		for key, name := range map[string]string{"33:000001": "", "33:000002": "Vanke", "33:3": "33:3"} {
			for _, path := range []string{legacySnapshot, legacyPeriod} {
				f.want(http.MethodPost, path, fmt.Sprintf(`{"subjects":%q}`, key), fmt.Sprintf(`"name":%q`, name))
			}
		}
	}
	wantOutput(t, 0, "33:000001,2023-12-31", "export", "-addr", addr, "-table", "stock_data")
}

func TestAWriterCannotMigrateHalfway(t *testing.T) {
	t.Parallel()
	users := filepath.Join(t.TempDir(), "users")
	token := strings.TrimSpace(must(t, "user", "add", "-role", "read,write", "-token", users, "writer"))
	addr := "kama://writer:" + token + "@" + start(t, t.TempDir(), "-set", "auth.users_file="+users).addrs["native"]
	wantOutput(t, 1, "kamaitachi catalog set", "import", "-addr", addr, shanghaiDatabase(t))
	if out := must(t, "export", "-addr", addr); strings.Contains(out, "33:000001") {
		t.Errorf("reports were written:\n%s", out)
	}
}

func TestTheRemedyOfAStrayDateDeletesNothing(t *testing.T) {
	t.Parallel()
	addr, dir := start(t, t.TempDir()).addrs["native"], t.TempDir()
	must(t, "import", "-addr", addr, fileIn(t, dir, "old.csv",
		"subject,report_date,operating_income\na,2023-06-29T16:00:00Z,2\na,2023-09-29T16:00:00Z,3\na,2023-12-30T15:00:00Z,4\n"))
	repair := []string{"repair-dates", "-addr", addr, "-market-zone", "Asia/Shanghai"}
	wantOutput(t, 1, "import -mirror -table finance copy.csv", repair...)
	corrected := strings.Replace(must(t, "export", "-addr", addr), "2023-12-30T15:00:00Z", "2023-12-31", 1)
	must(t, "import", "-addr", addr, "-mirror", fileIn(t, dir, "copy.csv", corrected))
	must(t, repair...)
	if out := must(t, "export", "-addr", addr); strings.Count(out, "\na,") != 3 || strings.Contains(out, ":00Z") {
		t.Errorf("after the repair:\n%s", out)
	}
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
	load := func(rows string) {
		must(t, "import", "-addr", addr, "-duplicates", "keep", fileIn(t, t.TempDir(), "rows.csv", rows))
	}
	// This query stores the instants of the database.
	must(t, "import", "-addr", addr, file, "-query", "select subject_key as subject, report_date, year, period, operating_income, "+
		"parent_holder_net_profit from finance_data")
	must(t, "catalog", "set", "-addr", addr, "operating_income=ytd", "parent_holder_net_profit=ytd")
	backup, repair := printedRepair(t, wantOutput(t, 1, "stores report dates as instants", "import", "-addr", addr, file))
	front.wantReports(legacyPeriod, fmt.Sprintf(`"from":%d`, fourthQuarter), "2023-12-30 1400")
	wantOutput(t, 1, "repair-dates", "catalog", "set", "-addr", addr, "-market-zone", "Asia/Shanghai", "-local-midnights", "true")

	load("subject,report_date,operating_income,assets\n33:000001,2023-12-31,1400,55\n33:000002,2023-09-30,1,66\n")
	must(t, backup...)
	before := must(t, "export", "-addr", addr)
	for _, zone := range []string{"UTC", "Asia/Tokyo", "America/New_York"} {
		wantOutput(t, 1, "8 report dates are not midnights in the zone; nothing was changed. The zone that fits is Asia/Shanghai",
			"repair-dates", "-addr", addr, "-market-zone", zone)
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
	must(t, "import", "-db", dir, shanghaiDatabase(t))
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
	plain := read(t, shanghaiDatabase(t))
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	if _, err := packer.Write(plain); errors.Join(err, packer.Close()) != nil {
		t.Fatal(err)
	}
	for flags, content := range map[string][]byte{"": plain, "-format sqlite": plain, "-mirror": plain, "-partial": packed.Bytes()} {
		node := start(t, t.TempDir())
		cmd := exec.CommandContext(t.Context(), kamaitachi(t), append([]string{"import", "-addr", node.addrs["native"], "-"}, strings.Fields(flags)...)...)
		cmd.Stdin = bytes.NewReader(content)
		if out, err := cmd.CombinedOutput(); err != nil || strings.Count(string(out), " rows:") != 1 {
			t.Fatalf("%q: %v:\n%s", flags, err, out)
		}
		checkMigratedReports(t, httpFront{t, node.addrs["http"]})
		checkSeparateRows(t, httpFront{t, node.addrs["http"]})
	}
}
