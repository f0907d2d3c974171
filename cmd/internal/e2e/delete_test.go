package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// deletedMarket starts a node with four reports of two subjects, through the command line.
func deletedMarket(t *testing.T) (dir string, node *process) {
	t.Helper()
	dir = t.TempDir()
	file := filepath.Join(dir, "rows.csv")
	rows := "subject,report_date,report_type,declare_date,operating_income,net_profit\n" +
		"33:1,2022-12-31,0408,2023-04-01,1,10\n33:1,2023-12-31,0408,,2,20\n33:1,2023-09-30,0409,2024-04-01,3,30\n33:2,2023-12-31,0408,,4,40\n"
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	dir = filepath.Join(dir, "data")
	node = start(t, dir)
	must(t, "import", "-addr", node.addrs["native"], file)
	return dir, node
}

// TestDeletesOnTheCommandLine counts, refuses without a confirmation, deletes, and leaves a store
// that is whole.
func TestDeletesOnTheCommandLine(t *testing.T) {
	t.Parallel()
	dir, node := deletedMarket(t)
	addr := node.addrs["native"]
	says := func(want string, args ...string) {
		t.Helper()
		if out := must(t, append(args[:1:1], append([]string{"-addr", addr}, args[1:]...)...)...); !strings.Contains(out, want) {
			t.Errorf("kamaitachi %s says\n%swant %q", strings.Join(args, " "), out, want)
		}
	}
	refused := func(status int, want string, args ...string) {
		t.Helper()
		got, _, errs := run(t, append(args[:1:1], append([]string{"-addr", addr}, args[1:]...)...)...)
		if got != status || !strings.Contains(errs, want) {
			t.Errorf("kamaitachi %s: status %d, %q; want %d, %q", strings.Join(args, " "), got, errs, status, want)
		}
	}
	refused(2, "specify the table", "delete", "-subject", "33:1")
	refused(2, "specify what to delete", "delete", "-table", "1")
	refused(2, "-yes", "delete", "-table", "1", "-subject", "33:1")
	refused(1, "unknown table", "delete", "-table", "ops", "-all", "-yes")
	refused(1, "cannot be deleted", "delete", "-whole-table", "1", "-yes")
	says("would delete 3 reports with 6 values", "delete", "-table", "1", "-subject", "33:1", "-dry-run")
	says("would delete 2 reports with 4 values", "delete", "-table", "1", "-from", "2023", "-undeclared", "-dry-run")
	says("would delete 1 reports with 2 values", "delete", "-table", "1", "-declared-to", "2023-04-01", "-dry-run")
	says("deleted 1 reports with 2 values", "delete", "-table", "1", "-type", "0409", "-yes")
	says("nothing to do", "delete", "-table", "1", "-type", "0409", "-yes")
	says("deleted 0 reports with 3 values, 1 indicators", "delete", "-table", "1", "-indicator", "net_profit", "-yes")
	again := fileIn(t, t.TempDir(), "again.csv", "subject,report_date,net_profit\n33:1,2023-12-31,1\n")
	for _, flag := range []string{"-dry-run", "-create", "-replace"} {
		refused(1, "its position, 3, stays empty, and its id and code cannot be reused", "import", "-create", flag, again)
	}
	period := []string{"query", "period", "-addr", addr, "-subjects", "33:9,33:1", "-ids"}
	if status, _, errs := run(t, append(period, "net_profit")...); status != 1 || !strings.Contains(errs, `"net_profit" in table "finance": it was deleted`) {
		t.Errorf("a deleted indicator is answered with status %d, %q", status, errs)
	}
	_, save := ask(t, node.addrs["http"], "POST /data/v1/save?id=1", `{"id":"33:1","data":{"1672444800":[1,null,null,7]}}`)
	if !strings.Contains(save, "position 3") || !strings.Contains(save, "net_profit") {
		t.Errorf("a value for a deleted indicator is answered %s", save)
	}
	if status, _, errs := run(t, "subject", "rename", "-addr", addr, "-yes", "33:1", "33:2"); status != 1 || !strings.Contains(errs, "exists") {
		t.Errorf("a rename onto another subject: status %d, %q", status, errs)
	}
	if out := must(t, "subject", "rename", "-addr", addr, "-yes", "33:1", "33:9"); !strings.Contains(out, "renamed 2 reports") {
		t.Errorf("a rename says %q", out)
	}
	if out := must(t, append(period, "operating_income")...); !strings.Contains(out, "33:9") || strings.Contains(out, "33:1 ") {
		t.Errorf("after a rename the reports are\n%s", out)
	}
	says("deleted 1 reports with 1 values, 1 subjects", "delete", "-whole-subject", "33:2", "-yes")
	if status := node.stop(t); status != 0 {
		t.Errorf("the node ends with status %d", status)
	}
	report := must(t, "verify", "-db", dir)
	if line(t, report, "problems") != "0" || line(t, report, "reports") != "2" || line(t, report, "subjects") != "1" {
		t.Errorf("verify says\n%s", report)
	}
	restarted := start(t, dir)
	if out := must(t, "query", "period", "-addr", restarted.addrs["native"], "-ids", "operating_income", "-subjects", "33:9"); !strings.Contains(out, "33:9") {
		t.Errorf("after a restart the renamed subject is %q", out)
	}
}

// TestImportIsUndone imports twice, takes the second back, and keeps what it changed and what was
// changed since.
func TestImportIsUndone(t *testing.T) {
	t.Parallel()
	dir, node := deletedMarket(t)
	addr := node.addrs["native"]
	file := filepath.Join(t.TempDir(), "more.csv")
	rows := "subject,report_date,report_type,operating_income\n33:2,2023-12-31,0408,5\n33:2,2024-12-31,0408,6\n33:3,2024-12-31,0408,7\n33:3,2025-12-31,0408,8\n"
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	said := must(t, "import", "-addr", addr, file)
	_, rest, found := strings.Cut(said, ": import ")
	id, _, _ := strings.Cut(rest, ";")
	if !found || len(id) != 32 {
		t.Fatalf("the import says no id: %s", said)
	}
	ask(t, node.addrs["http"], "POST /data/v1/save?id=1", `{"id":"33:3","data":{"1767139200":[9]}}`) // 2025-12-31
	listed := must(t, "delete", "-addr", addr, "-list-imports")
	if !strings.Contains(listed, id) || !strings.Contains(listed, "4 reports, 3 created, 1 changed") || !strings.Contains(listed, file) {
		t.Errorf("the imports are\n%s", listed)
	}
	if status, _, errs := run(t, "delete", "-addr", addr, "-import", id); status != 2 || !strings.Contains(errs, "-yes") {
		t.Errorf("without a confirmation: status %d, %q", status, errs)
	}
	if status := node.stop(t); status != 0 { // what is remembered lies in the store
		t.Errorf("the node ends with status %d", status)
	}
	again := start(t, dir)
	out := must(t, "delete", "-addr", again.addrs["native"], "-import", id, "-yes")
	if !strings.Contains(out, "deleted 2 reports with 2 values; 2 reports are kept") {
		t.Errorf("taking it back says %q", out)
	}
	if status, _, errs := run(t, "delete", "-addr", again.addrs["native"], "-import", id, "-yes"); status != 1 || !strings.Contains(errs, "unknown import") {
		t.Errorf("taking it back twice: status %d, %q", status, errs)
	}
	if status := again.stop(t); status != 0 {
		t.Errorf("the node ends with status %d", status)
	}
	report := must(t, "verify", "-db", dir)
	if line(t, report, "problems") != "0" || line(t, report, "reports") != "5" {
		t.Errorf("verify says\n%s", report)
	}
}
